package echo

import (
	"encoding/binary"
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/speaker/icmptap"
)

const (
	answered   icmptap.Result = "answered"
	noEndpoint icmptap.Result = "no_endpoint"
	forbidden  icmptap.Result = "forbidden"
)

// inputs are all that a table depends on.
type inputs struct {
	self      lb.NodeName
	services  map[lb.ServiceKey][]ServiceAddress
	layer2    []lb.Announcement
	nodes     []lb.Node
	neighbors []lb.Neighbor
	links     []lb.Link
}

// table decides about requests. It is immutable.
type table struct {
	targets map[netip.Addr]target
	// links has the indexes of the links on which requests are answered.
	links map[int]bool
	// broadcasts has the broadcast addresses of this node's networks.
	broadcasts map[netip.Addr]bool
	ownPods    []netip.Prefix
	// others has the other nodes by their MAC addresses.
	others map[lb.MAC]lb.Node
}

// target is an address that this node announces.
type target struct {
	services []ServiceAddress
	// owned means that this node answers all ARP or NDP requests for the address, and "routed" that
	// it advertises the address. With neither, it is a previous owner.
	owned, routed bool
}

// arrival says how a packet has reached this node.
type arrival struct {
	link int
	// from is the MAC address of the last hop. It is zero on a link without such addresses.
	from lb.MAC
}

func newTable(in inputs) *table {
	t := &table{targets: announced(in), links: map[int]bool{}, broadcasts: map[netip.Addr]bool{}, others: map[lb.MAC]lb.Node{}}
	if len(t.targets) == 0 {
		return t
	}
	for _, l := range in.links {
		if l.Name == lb.IPVSLink {
			continue // kube-proxy rejects ping to these addresses: see the chain KUBE-IPVS-FILTER in pkg/proxy/ipvs/proxier.go of Kubernetes
		}
		t.links[l.Index] = !l.BondPort // the bond shows the packet again, unless the port is inactive
		for _, p := range l.Addrs {
			delete(t.targets, p.Addr()) // the kernel answers
			if p.Addr().Is4() && p.Bits() < 31 {
				t.broadcasts[broadcastOf(p)] = true
			}
		}
	}
	nodes := map[lb.NodeName]lb.Node{}
	for _, n := range in.nodes {
		nodes[n.Name] = n
	}
	t.ownPods = nodes[in.self].PodRanges
	for _, n := range in.neighbors {
		t.others[lb.MACOf(n.MAC)] = nodes[n.Node]
	}
	delete(t.others, lb.MAC{})
	return t
}

// announced returns the addresses that some Service has, and that this node announces in some way.
func announced(in inputs) map[netip.Addr]target {
	targets := map[netip.Addr]target{}
	if len(in.services) == 0 {
		return targets
	}
	for _, addresses := range in.services {
		for _, a := range addresses {
			t := targets[a.Address]
			t.services = append(t.services, a)
			t.routed = t.routed || a.Routed
			targets[a.Address] = t
		}
	}
	held := map[netip.Addr]bool{}
	for _, a := range in.layer2 {
		if t, known := targets[a.Address]; known {
			t.owned = a.Role != lb.PreviousOwner
			targets[a.Address] = t
			held[a.Address] = true
		}
	}
	maps.DeleteFunc(targets, func(a netip.Addr, t target) bool { return !t.routed && !held[a] })
	return targets
}

func broadcastOf(p netip.Prefix) netip.Addr {
	a := p.Addr().As4()
	binary.BigEndian.PutUint32(a[:], binary.BigEndian.Uint32(a[:])|^uint32(0)>>p.Bits())
	return netip.AddrFrom4(a)
}

// judge returns "answered" if this node should answer, limits aside.
func (t *table) judge(r icmptap.Message, at arrival) icmptap.Result {
	to, announces := t.targets[r.To]
	switch {
	case !announces || !t.links[at.link]:
		return icmptap.Unrelated
	case t.broadcasts[r.From] || at.from[0]&1 != 0:
		return icmptap.Invalid
	case !t.isFirst(r, at, to):
		return icmptap.Duplicate
	case !slices.ContainsFunc(to.services, func(a ServiceAddress) bool { return a.Ready }):
		return noEndpoint
	case !slices.ContainsFunc(to.services, func(a ServiceAddress) bool { return a.permits(r.From) }):
		return forbidden
	}
	return answered
}

// isFirst reports whether this is the one node on the way of a request that answers it. Kernels
// forward a request that their speaker has answered, so a request from outside belongs to the first
// node that gets it. A request from a node or its pods belongs to the node that it is sent to: the
// owner, or the one that a router chooses.
func (t *table) isFirst(r icmptap.Message, at arrival, to target) bool {
	if inAny(t.ownPods, r.From) {
		return to.owned
	}
	node, fromNode := t.others[at.from]
	if !fromNode {
		return true
	}
	neverForwarded := r.Hops == 64 || r.Hops == 128 || r.Hops == 255
	beganThere := neverForwarded || slices.Contains(node.Addresses, r.From) || inAny(node.PodRanges, r.From)
	return beganThere && (to.owned || to.routed)
}
