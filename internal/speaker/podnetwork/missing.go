package podnetwork

import (
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// routePatience covers the time in which a plugin spreads the route to a node's first pod.
const routePatience = 5 * time.Second

// routeFamily follows the routes to the pods of other nodes in one IP family. It has no clock.
type routeFamily struct {
	surveyor
	// birdRoutes returns a route for each gateway. It reads the whole table.
	birdRoutes func(ipv6 bool) map[netip.Addr]route
	// due has the time from which each missing route counts. It is nil before the first reading.
	due map[lb.NodeName]fitness.Time
}

// read returns what the routes show. "waits" means that a missing route does not count yet.
// The first reading has no patience, so that a restart of the speaker hides no fault.
func (f *routeFamily) read(nodes []Node, now fitness.Time) (r fitness.Routes, waits bool) {
	kind, missing := f.findMissing(nodes)
	due := map[lb.NodeName]fitness.Time{}
	var lasting []lb.NodeName
	for _, name := range missing {
		at, isKnown := f.due[name]
		if !isKnown && f.due != nil {
			at = now + routePatience
		}
		due[name] = at
		if now >= at {
			lasting = append(lasting, name)
		}
	}
	f.due = due
	return fitness.Routes{Kind: kind, Missing: fitness.NodeSetOf(lasting...)}, len(lasting) < len(missing)
}

// findMissing returns the nodes with serving pods that should have a route, and have none.
//
// A route is expected where a like node has one: many plugins set routes within a subnet, and leave
// the rest to the router. With only one other node there is nothing to compare with, and package
// fitness goes by whether that node has the route back.
func (f *routeFamily) findMissing(nodes []Node) (kind fitness.RouteKind, missing []lb.NodeName) {
	if f.runsCilium() {
		return fitness.NoRoutes, nil
	}
	others := slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool {
		return n.Name == f.self || !n.Ready || len(n.Addresses) == 0
	})
	viaBIRD := sync.OnceValue(func() map[netip.Addr]route { return f.birdRoutes(f.ipv6) })
	var routed, unrouted []Node
	for _, n := range others {
		r := f.anyRouteTo(n, viaBIRD)
		switch {
		case r.onLink, f.isTunnel(r):
			kind = fitness.Tunneled
			routed = append(routed, n)
		case r.gateway.IsValid():
			routed = append(routed, n)
		case !r.exists() && f.placeOf(n, nil).pod.IsValid():
			unrouted = append(unrouted, n)
		}
	}
	if len(routed) > 0 && kind == fitness.NoRoutes {
		kind = fitness.Direct
	}
	if len(unrouted) == 0 {
		return kind, nil
	}
	expectsNeighbors := len(routed) > 0 || len(others) == 1
	expectsAll := slices.ContainsFunc(routed, func(n Node) bool { return !f.isNeighbor(n) })
	for _, n := range unrouted {
		if expectsAll || expectsNeighbors && f.isNeighbor(n) {
			missing = append(missing, n.Name)
		}
	}
	return kind, missing
}

// anyRouteTo returns a route to some pods of a node. Calico ignores the range of the Node, so where
// no pod is known, only the gateway of a route shows whose pods it leads to.
func (f *routeFamily) anyRouteTo(n Node, viaBIRD func() map[netip.Addr]route) route {
	if r := f.routeTo(f.placeOf(n, nil)); r.exists() {
		return r
	}
	for _, pod := range n.Pods {
		if !f.isInPodNetwork(pod, n) {
			continue
		}
		if r := f.lookUp(pod); r.exists() {
			return r
		}
	}
	for _, gateway := range n.Addresses {
		if r := viaBIRD()[gateway]; r.exists() {
			return r
		}
	}
	return route{}
}

// isNeighbor reports whether no router lies between this node and another.
func (f *routeFamily) isNeighbor(n Node) bool {
	r := f.lookUp(n.Addresses[0])
	return r.exists() && !r.gateway.IsValid()
}
