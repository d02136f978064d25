package plan

import (
	"net/netip"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Weights remembers the weights that this node has advertised. After each change of a weight,
// routers move some connections to other nodes. If the Service has externalTrafficPolicy Local,
// these connections break. This type therefore ignores small changes, and keeps at least
// WeightInterval between two changes. It is not safe for concurrent use.
type Weights struct {
	byService map[lb.ServiceKey]map[netip.Prefix]advertisedWeight
}

type advertisedWeight struct {
	weight int
	since  time.Time
	// postponed is true if a change is waiting for the end of WeightInterval.
	postponed bool
}

// WeightInterval is the shortest time between two changes of a weight.
const WeightInterval = 10 * time.Second

// NewWeights returns empty Weights.
func NewWeights() *Weights {
	return &Weights{byService: map[lb.ServiceKey]map[netip.Prefix]advertisedWeight{}}
}

// Damp overwrites the weights in a Service's routes with the weights to advertise now. If a change
// has to wait, Damp returns the remaining time, but only in the first call that postpones the
// change. The caller must evaluate the Service again after that time.
func (w *Weights) Damp(service lb.ServiceKey, routes []lb.AdvertisedRoute, now time.Time) (postponed time.Duration) {
	before := w.byService[service]
	delete(w.byService, service)
	for i := range routes {
		r := &routes[i]
		if r.Weight == 0 {
			continue
		}
		last, known := before[r.Prefix]
		wait := last.since.Add(WeightInterval).Sub(now)
		switch {
		case !known || isLargeChange(last.weight, r.Weight) && wait <= 0:
			last = advertisedWeight{weight: r.Weight, since: now}
		case isLargeChange(last.weight, r.Weight) && !last.postponed:
			last.postponed, postponed = true, max(postponed, wait)
		}
		r.Weight = last.weight
		if w.byService[service] == nil {
			w.byService[service] = map[netip.Prefix]advertisedWeight{}
		}
		w.byService[service][r.Prefix] = last
	}
	return postponed
}

// isLargeChange reports whether the weight changes by at least a quarter.
func isLargeChange(before, after int) bool { return 4*max(after-before, before-after) >= before }
