package deadpods

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Place is the node whose kube-proxy chooses the endpoints.
type Place struct {
	Node lb.NodeName
	// Zone is the label topology.kubernetes.io/zone.
	Zone string
}

// Filtered is a port of a pod from which a node keeps its clients.
type Filtered struct {
	lb.Socket
	// Node is the dead node.
	Node lb.NodeName
}

// ChooseSockets returns the ports of the pods on dead nodes that a node filters, sorted. "ports"
// must hold all Services of these pods, and all that have their addresses.
//
// A filter cannot tell through which Service a flow has come, so one Service can protect a socket:
// by opting out, or by having no other pod for this node. Its clients then wait for the dead node.
func ChooseSockets(ports []lb.ServicePort, dead []lb.NodeName, here Place) []Filtered {
	isDead := func(b lb.Backend) bool { return slices.Contains(dead, b.Node) }
	isAlive := func(b lb.Backend) bool { return !isDead(b) }
	chosen := map[lb.Socket]lb.NodeName{}
	protected := map[lb.Socket]bool{}
	reused := map[netip.Addr]bool{} // another pod can get the address of a dead one
	for _, p := range ports {
		protects := p.OptsOut || !slices.ContainsFunc(usedBy(here, p.Backends), isAlive)
		for _, b := range p.Backends {
			switch {
			case b.Node == "": // the API servers list the addresses of their nodes in this way
			case isAlive(b):
				reused[b.Socket.Address.Addr()] = true
			case protects:
				protected[b.Socket] = true
			case p.Handled:
				chosen[b.Socket] = b.Node
			}
		}
	}
	var out []Filtered
	for socket, node := range chosen {
		if !protected[socket] && !reused[socket.Address.Addr()] {
			out = append(out, Filtered{socket, node})
		}
	}
	slices.SortFunc(out, func(a, b Filtered) int {
		return cmp.Or(a.Address.Compare(b.Address), cmp.Compare(a.Protocol, b.Protocol))
	})
	return out
}

// usedBy returns the endpoints among which kube-proxy chooses (pkg/proxy/topology.go in Kubernetes).
// With a traffic policy Local, it chooses only pods of its own node, which no filter concerns.
func usedBy(here Place, all []lb.Backend) []lb.Backend {
	ready := lb.Filter(all, func(b lb.Backend) bool { return b.Serving && !b.Terminating })
	if len(ready) == 0 {
		return lb.Filter(all, func(b lb.Backend) bool { return b.Serving })
	}
	forNode := hinted(ready, string(here.Node), func(h lb.Hints) []string { return h.Nodes })
	forZone := hinted(ready, here.Zone, func(h lb.Hints) []string { return h.Zones })
	switch {
	case len(forNode) > 0:
		return forNode
	case len(forZone) > 0:
		return forZone
	}
	return ready
}

// hinted returns the endpoints with a name in one kind of hints, if all endpoints have that kind.
func hinted(all []lb.Backend, name string, kind func(lb.Hints) []string) []lb.Backend {
	if slices.ContainsFunc(all, func(b lb.Backend) bool { return len(kind(b.Hints)) == 0 }) {
		return nil
	}
	return lb.Filter(all, func(b lb.Backend) bool { return slices.Contains(kind(b.Hints), name) })
}
