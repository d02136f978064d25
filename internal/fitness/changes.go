package fitness

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Changes says when a Service last changed so that a node with its old rules fails some clients. An
// additional endpoint is no such change: the old rules still lead to pods that work. The zero value
// is a Service that has not changed since the observer started. Values are immutable.
type Changes struct {
	// all is the time of the last change that concerns all nodes, or 0.
	all Time
	// local has the same for each node, for Services whose traffic stays on the node.
	local map[lb.NodeName]Time
	// added has the time at which the Service got each address. The old rules still serve its other
	// addresses.
	added map[netip.Addr]Time
}

// Rules is what a proxy builds the rules of a Service from.
type Rules struct {
	Service   lb.Service
	Endpoints []lb.Endpoint
}

// After returns the Changes after a Service has gone from one state to another. For a new Service,
// "before" is the zero value. An observer does not call it for the Services that it finds when it
// starts.
func (c Changes) After(before, after Rules, now Time) Changes {
	if needsNewRules(before.Service, after.Service) {
		return Changes{all: now}
	}
	c.added = withAdded(c.added, before.Service.Addresses, after.Service.Addresses, now)
	broken := brokenNodes(before.Endpoints, after.Endpoints, after.Service.LocalTraffic)
	if len(broken) == 0 {
		return c
	}
	if !after.Service.LocalTraffic {
		return Changes{all: now}
	}
	local := map[lb.NodeName]Time{}
	maps.Copy(local, c.local)
	for _, node := range broken {
		local[node] = now
	}
	maps.DeleteFunc(local, func(node lb.NodeName, _ Time) bool { return !hasEndpoint(after.Endpoints, node) })
	c.local = local
	return c
}

// withAdded returns the times at which a Service got its present addresses.
func withAdded(added map[netip.Addr]Time, before, after []netip.Addr, now Time) map[netip.Addr]Time {
	if containsAll(before, after) {
		return added
	}
	out := make(map[netip.Addr]Time, len(after))
	for _, a := range after {
		out[a] = now
		if slices.Contains(before, a) {
			out[a] = added[a]
		}
	}
	return out
}

// outdates reports whether a node that has learned of no change after a time has rules that fail
// clients.
func (d Demand) outdates(node lb.NodeName, knownUntil Time) bool {
	last := max(d.Changes.all, d.Changes.local[node], d.Changes.added[d.Address])
	return last > 0 && last > knownUntil
}

// needsNewRules reports whether the old rules have no address or lack a port that clients can now
// use, or if they route in another way.
func needsNewRules(before, after lb.Service) bool {
	if before.UID != after.UID || before.LocalTraffic != after.LocalTraffic {
		return true
	}
	getsFirstAddress := len(before.Addresses) == 0 && len(after.Addresses) > 0
	return getsFirstAddress || !containsAll(before.Ports, after.Ports)
}

func containsAll[T comparable](all, some []T) bool {
	return !slices.ContainsFunc(some, func(v T) bool { return !slices.Contains(all, v) })
}

// brokenNodes returns the nodes of the endpoints that break old rules: those that have stopped
// serving, and the first ones that serve.
func brokenNodes(before, after []lb.Endpoint, local bool) (out []lb.NodeName) {
	type target struct {
		lb.Target
		node lb.NodeName
	}
	// Without local traffic, all nodes use the same endpoints, and form one group.
	type group struct {
		node lb.NodeName
		ipv6 bool
	}
	groupOf := func(e lb.Endpoint) group {
		if local {
			return group{e.Node, e.IPv6}
		}
		return group{ipv6: e.IPv6}
	}
	if slices.Equal(before, after) {
		return nil
	}
	serves := map[target]bool{}
	for _, e := range after {
		if e.Serving {
			serves[target{e.Target, e.Node}] = true
		}
	}
	served := map[group]bool{}
	for _, e := range before {
		if !e.Serving {
			continue
		}
		served[groupOf(e)] = true
		if !serves[target{e.Target, e.Node}] {
			out = append(out, e.Node)
		}
	}
	for _, e := range after {
		if e.Serving && !served[groupOf(e)] {
			out = append(out, e.Node)
		}
	}
	return out
}

func hasEndpoint(endpoints []lb.Endpoint, node lb.NodeName) bool {
	return slices.ContainsFunc(endpoints, func(e lb.Endpoint) bool { return e.Serving && e.Node == node })
}
