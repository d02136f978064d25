package plan

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Routes holds the routes that this node advertises to each peer, for all Services. It is not safe
// for concurrent use.
type Routes struct {
	byService map[lb.ServiceKey][]lb.AdvertisedRoute
	byPeer    map[lb.PeerName]*mergedList[netip.Prefix, lb.Route]
}

// NewRoutes returns empty Routes.
func NewRoutes() *Routes {
	return &Routes{byService: map[lb.ServiceKey][]lb.AdvertisedRoute{}, byPeer: map[lb.PeerName]*mergedList[netip.Prefix, lb.Route]{}}
}

// Set replaces the routes of a Service. The caller must not change them afterwards.
func (r *Routes) Set(service lb.ServiceKey, routes []lb.AdvertisedRoute) {
	for _, route := range r.byService[service] {
		for _, peer := range route.Peers {
			r.byPeer[peer].remove(service, route.Prefix)
		}
	}
	delete(r.byService, service)
	if len(routes) == 0 {
		return
	}
	r.byService[service] = routes
	for i := range routes {
		for _, peer := range routes[i].Peers {
			r.of(peer).add(service, &routes[i].Route)
		}
	}
}

func (r *Routes) of(peer lb.PeerName) *mergedList[netip.Prefix, lb.Route] {
	if r.byPeer[peer] == nil {
		r.byPeer[peer] = newMergedList(func(r lb.Route) netip.Prefix { return r.Prefix }, netip.Prefix.Compare, mergeRoutes)
	}
	return r.byPeer[peer]
}

// Sessions returns a session for each peer, sorted by name. Peers without routes get a session,
// too. The result is a snapshot: later calls do not modify it.
func (r *Routes) Sessions(peers []lb.Peer) []lb.Session {
	out := make([]lb.Session, 0, len(peers))
	for _, p := range peers {
		out = append(out, lb.Session{Peer: p, Routes: r.of(p.Name).sorted()})
	}
	slices.SortFunc(out, func(a, b lb.Session) int { return cmp.Compare(a.Peer.Name, b.Peer.Name) })
	maps.DeleteFunc(r.byPeer, func(name lb.PeerName, l *mergedList[netip.Prefix, lb.Route]) bool {
		return len(l.values) == 0 && !slices.ContainsFunc(peers, func(p lb.Peer) bool { return p.Name == name })
	})
	return out
}

// mergeRoutes merges two routes that have the same prefix and come from different Services or
// advertisements. The result has the communities of both, and the higher weight. For the other
// attributes, it takes the values that a router would prefer (RFC 4271, section 9.1.2): the highest
// LOCAL_PREF, the shortest path, the lowest MED. A missing MED counts as the lowest. So a shared or
// aggregated route terminates only if all its Services do: the others may have no endpoint on
// another node.
func mergeRoutes(a, b lb.Route) lb.Route {
	return lb.Route{Prefix: a.Prefix, Attributes: lb.Attributes{
		LocalPref:        max(a.LocalPref, b.LocalPref),
		MED:              lowerMED(a.MED, b.MED),
		Prepend:          min(a.Prepend, b.Prepend),
		Communities:      union(a.Communities, b.Communities, cmp.Compare),
		LargeCommunities: union(a.LargeCommunities, b.LargeCommunities, lb.LargeCommunity.Compare),
		Weight:           max(a.Weight, b.Weight),
		Backup:           a.Backup && b.Backup,
		Terminating:      a.Terminating && b.Terminating,
	}}
}

func lowerMED(a, b *uint32) *uint32 {
	if a == nil || b == nil {
		return nil
	}
	if *b < *a {
		return b
	}
	return a
}

// union returns the distinct values of both slices, sorted, in a new slice.
func union[T comparable](a, b []T, compare func(T, T) int) []T {
	out := slices.Concat(a, b)
	slices.SortFunc(out, compare)
	return slices.Compact(out)
}
