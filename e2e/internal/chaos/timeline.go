package chaos

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/e2e/internal/chaos/arpprobe"
	"github.com/herald-lb/herald/e2e/lab"
)

// timeline records which hosts answered for each address at which time.
type timeline struct {
	spans map[netip.Addr][]span
	end   time.Time // time of the last probe
}

// span is a period in which the same hosts answered. It ends where the next span starts.
type span struct {
	start time.Time
	hosts []lab.Host
}

func newTimeline() *timeline { return &timeline{spans: map[netip.Addr][]span{}} }

// add records the changes that a probe found. Each network has its own probe, so results can arrive
// out of order.
func (t *timeline) add(at time.Time, changes map[netip.Addr][]lab.Host) {
	if at.After(t.end) {
		t.end = at
	}
	for address, hosts := range changes {
		t.spans[address] = append(t.spans[address], span{at, hosts})
	}
}

// discard removes the spans that ended before the given time.
func (t *timeline) discard(before time.Time) {
	for address, spans := range t.spans {
		for len(spans) > 1 && !spans[1].start.After(before) {
			spans = spans[1:]
		}
		t.spans[address] = slices.Clone(spans)
	}
}

// current returns the hosts that answer for an address now, and since when. For an address that was
// not probed yet it returns no hosts and the time of the last probe.
func (t *timeline) current(address netip.Addr) (hosts []lab.Host, since time.Time) {
	spans := t.spans[address]
	if len(spans) == 0 {
		return nil, t.end
	}
	last := spans[len(spans)-1]
	return last.hosts, last.start
}

// currentOfAny returns all hosts that answer for at least one of the addresses now.
func (t *timeline) currentOfAny(addresses []netip.Addr) (all []lab.Host) {
	for _, a := range addresses {
		hosts, _ := t.current(a)
		all = append(all, hosts...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// tolerance is the longest gap that does not count as an outage. A gap this short means that an
// answer came late, during the next probe.
const tolerance = arpprobe.Interval + arpprobe.Interval/2

// longestUnanswered returns the longest period in which no host answered for an address. It ignores
// the excluded intervals and everything before the given time.
func (t *timeline) longestUnanswered(address netip.Addr, since time.Time, excluded []interval) (longest time.Duration) {
	t.each(address, since, func(hosts []lab.Host, i interval) {
		if len(hosts) > 0 {
			return
		}
		for _, remaining := range i.subtract(excluded) {
			if length := remaining.length(); length > tolerance {
				longest = max(longest, length)
			}
		}
	})
	return longest
}

// timeWithDuplicates returns how long, in total, several hosts have answered for an address since
// the given time.
func (t *timeline) timeWithDuplicates(address netip.Addr, since time.Time) (total time.Duration) {
	t.each(address, since, func(hosts []lab.Host, i interval) {
		if len(hosts) > 1 {
			total += i.length()
		}
	})
	return total
}

func (t *timeline) each(address netip.Addr, since time.Time, visit func(hosts []lab.Host, i interval)) {
	spans := t.spans[address]
	for n, s := range spans {
		i := interval{s.start, t.end}
		if n+1 < len(spans) {
			i.end = spans[n+1].start
		}
		if i.start.Before(since) {
			i.start = since
		}
		if i.end.After(i.start) {
			visit(s.hosts, i)
		}
	}
}
