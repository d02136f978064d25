package reach

import (
	"net/netip"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// recoveryTime is how long all connections must succeed before an outage is over. While a Service
// still has a dead pod, only a share of them fails.
const recoveryTime = 2 * time.Second

// Outage is a time in which connections to an address failed.
type Outage struct {
	Address netip.Addr `json:"address"`
	Start   time.Time  `json:"start"`
	// Length lasts from the first failed connection to the success after the last one.
	Length metav1.Duration `json:"length"`
	Failed int             `json:"failed"`
	// Ongoing means that the last connection has failed, too.
	Ongoing bool `json:"ongoing,omitempty"`
	// Before and After name the nodes that announce the address.
	Before string `json:"before"`
	After  string `json:"after"`
}

// Outages finds the outages in a series of connections to one address.
type Outages struct {
	// Current is nil while there is no outage.
	Current *Outage
}

// Add takes the connections in the order of their start. It returns an outage that is now over.
func (o *Outages) Add(start time.Time, answered bool) (over *Outage) {
	if !answered && o.Current == nil {
		o.Current = &Outage{Start: start}
	}
	c := o.Current
	switch {
	case c == nil:
	case !answered:
		c.Failed++
		c.Ongoing = true
		c.Length.Duration = start.Sub(c.Start)
	case c.Ongoing:
		c.Ongoing = false
		c.Length.Duration = start.Sub(c.Start)
	case start.Sub(c.Start) >= c.Length.Duration+recoveryTime:
		o.Current = nil
		return c
	}
	return nil
}

// Watchable returns each address that has answered, with its first port whose server does not greet.
// If all greet, it has the first of these.
func (r Result) Watchable() (out []*Target) {
	for _, t := range r.Targets {
		i := slices.IndexFunc(out, func(o *Target) bool { return o.Address == t.Address })
		switch {
		case t.Kind != Address || !answers(t):
		case i < 0:
			out = append(out, t)
		case out[i].Greets && !t.Greets:
			out[i] = t
		}
	}
	return out
}
