package rounds

import (
	"maps"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/speaker/servicestore"
)

// firstResultsTime is how long after its first routes a speaker may still learn that its node was
// broken from the start.
const firstResultsTime = 15 * time.Second

// history holds what the grades depend on, besides the signs of the nodes: when each Service has
// changed. BGP and layer 2 both go by it.
type history struct {
	// services holds the Services as they were last seen. It is nil before the first round.
	services servicestore.Services
	changes  map[lb.ServiceKey]fitness.Changes
	// sharing has the Services that may share their addresses.
	sharing *plan.AddressIndex
	// began and "now" are the times of the first and the last round.
	began, now fitness.Time
}

// record notes the Services of a round, and adds those that share an address with them. The
// Services of the first round have not changed.
func (h *history) record(services servicestore.Services, now fitness.Time) {
	first := h.services == nil
	if first {
		*h = history{services: servicestore.Services{}, changes: map[lb.ServiceKey]fitness.Changes{}, sharing: plan.NewAddressIndex(), began: now}
	}
	h.now = now
	var affected []lb.ServiceKey
	for key, svc := range services {
		before := h.services[key]
		if svc == before {
			continue
		}
		affected = append(affected, h.sharers(key)...)
		h.set(key, svc)
		affected = append(affected, h.sharers(key)...)
		if svc != nil && !first {
			h.changes[key] = svc.ChangesSince(before, h.changes[key], now)
		}
	}
	for _, key := range affected {
		services[key] = h.services[key]
	}
}

func (h *history) set(key lb.ServiceKey, svc *plan.ServiceEndpoints) {
	h.sharing.Set(key, nil)
	if svc == nil {
		delete(h.services, key)
		delete(h.changes, key)
		return
	}
	h.services[key] = svc
	if svc.Service.Request.HasSharingKey {
		h.sharing.Set(key, svc.Service.Addresses)
	}
}

// sharers returns the other Services that share addresses with a Service.
func (h *history) sharers(key lb.ServiceKey) []lb.ServiceKey {
	svc := h.services[key]
	if svc == nil || !svc.Service.Request.HasSharingKey {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(h.sharing.Group(key)), func(other lb.ServiceKey) bool { return other == key })
}

// withChanges returns a copy of a Service with its changes, or nil if it is gone.
func (h *history) withChanges(key lb.ServiceKey) *plan.ServiceEndpoints {
	if h.services[key] == nil {
		return nil
	}
	s := *h.services[key]
	s.Changes = h.changes[key]
	return &s
}

// sharingWith returns the sharers of a Service with their changes.
func (h *history) sharingWith(key lb.ServiceKey) (out []plan.ServiceEndpoints) {
	for _, other := range h.sharers(key) {
		out = append(out, *h.withChanges(other))
	}
	return out
}

// keepsRoutes reports whether a doubtful node leaves its routes as they are. It does not if it has
// advertised them before its checks had a result.
func (h *history) keepsRoutes(own fitness.Signs) bool {
	brokenFromTheStart := own.Proxy.IsBad() || own.PodNetwork.IPv4.IsBad() || own.PodNetwork.IPv6.IsBad()
	return !brokenFromTheStart || h.now >= h.began+firstResultsTime
}

// withGrades returns a view with what layer 2 knows about the nodes. The conditions of the Nodes in
// the view may be newer.
func withGrades(v plan.View, g ownership.Grades) plan.View {
	v.Advice = g.Advice
	v.CutOff = g.CutOff
	v.Fitness = fitness.Nodes{}
	if g.Gossips {
		v.Speakers = slices.Sorted(maps.Keys(g.Nodes))
	}
	for _, n := range v.Nodes {
		if !v.HasSpeaker(n.Name) && n.Name != v.Node {
			continue
		}
		known := g.Nodes[n.Name]
		known.NetworkUnavailable = n.NetworkUnavailable
		known.NetworkLost = known.NetworkLost && n.NetworkUnavailable
		if !g.Gossips && n.Name != v.Node {
			known.Signs = assumedElsewhere(g.Nodes[v.Node].Signs)
		}
		v.Fitness[n.Name] = known
	}
	return v
}

// assumedElsewhere returns the signs of the other nodes while gossip is off. What has worked here
// and has failed probably still works there. If it does not, all nodes mark their routes, and
// routers go on using them.
func assumedElsewhere(own fitness.Signs) (others fitness.Signs) {
	if own.Proxy == fitness.Failed {
		others.Proxy = fitness.Works
	}
	if own.Rules.Has(fitness.Failed) {
		others.Rules = fitness.Both(fitness.Works)
	}
	if own.PodNetwork.Has(fitness.Failed) {
		others.PodNetwork = fitness.Both(fitness.Works)
	}
	return others
}
