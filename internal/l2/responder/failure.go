package responder

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// failure is the last failure of an endpoint. It is forgotten when the link changes.
type failure struct {
	// message is the text of the last error. The same one is not logged again.
	message string
	// silent means that the last attempt to open the endpoint failed.
	silent bool
	// count is the number of recent failures. Each doubles the pause.
	count int
	// retry is the earliest time of the next attempt to open the endpoint.
	retry time.Time
}

const (
	firstRetry = 100 * time.Millisecond
	lastRetry  = 30 * time.Second
)

// again returns f updated with another failure. The pause doubles with each failure, unless the
// previous failure was long ago.
func (f failure) again(err error, now time.Time) failure {
	if now.Sub(f.retry) > 2*lastRetry {
		f.count = 0
	}
	pause := min(firstRetry<<min(f.count, 16), lastRetry)
	return failure{message: err.Error(), count: f.count + 1, retry: now.Add(pause)}
}

func (a *Announcer) nextRetry(now time.Time) <-chan time.Time {
	var first time.Time
	for p, f := range a.failures {
		if a.responders[p] == nil && (first.IsZero() || f.retry.Before(first)) {
			first = f.retry
		}
	}
	if first.IsZero() {
		return nil
	}
	return time.After(first.Sub(now))
}

// silent returns the endpoints that cannot be opened. It leaves out an endpoint whose open socket
// has just failed, because reopening often succeeds.
func (a *Announcer) silent() map[endpoint]string {
	out := map[endpoint]string{}
	for p, f := range a.failures {
		if a.responders[p] == nil && f.silent {
			out[p] = f.message
		}
	}
	return out
}

// Silent returns the sorted error messages of the sockets that cannot be opened. This node cannot
// answer on the affected links.
func (a *Announcer) Silent() []string {
	applied := a.applied.Load()
	if applied == nil {
		return nil
	}
	return slices.Sorted(maps.Values(applied.silent))
}

// JoinErrors returns a sorted message for each link on which a multicast group cannot be joined.
func (a *Announcer) JoinErrors() (out []string) {
	applied := a.applied.Load()
	if applied == nil {
		return nil
	}
	for _, r := range applied.responders {
		if err := r.joinError.Load(); err != nil {
			out = append(out, r.link+": "+(*err).Error())
		}
	}
	slices.Sort(out)
	return out
}

// WithoutSilent returns the links, with ARP or NDP turned off where the Announcer cannot open the
// socket for that protocol. Other nodes must then announce on the networks of the affected links.
// Pass the original links to Set, so that the Announcer retries. [Announcer.Changed] signals a new
// result.
func (a *Announcer) WithoutSilent(links []lb.Link) []lb.Link {
	applied := a.applied.Load()
	if applied == nil || len(applied.silent) == 0 {
		return links
	}
	out := slices.Clone(links)
	for i := range out {
		byProtocol := func(a, b endpoint) int { return cmp.Compare(a.protocol, b.protocol) }
		for _, p := range slices.SortedFunc(maps.Keys(endpoints(links[i:i+1])), byProtocol) {
			message, silent := applied.silent[p]
			switch {
			case !silent:
				continue
			case p.protocol == protocolARP:
				out[i].ARP = false
			default:
				out[i].NDP = false
			}
			if !out[i].ARP && !out[i].NDP {
				out[i].UnusableReason = message
			}
		}
	}
	return out
}
