package secondchance

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// The tunnel joins the nodes by the addresses of their gossip, which are usually their InternalIPs.
// To the planner, it is one more link, in whose subnets all nodes have an address. Each node assigns
// these inner addresses for itself.

// Underlay is the state of the network of gossip, which carries the tunnel.
type Underlay struct {
	// Down and Silent are as in [Link].
	Down, Silent bool
}

// TunnelEnd is a node in the tunnel.
type TunnelEnd struct {
	// Outer is the node's address in the network.
	Outer netip.Addr
	// Inner has its addresses in the rings.
	Inner []netip.Addr
}

// link returns the tunnel as a link. A ring never gives up on the hops of a link that is down,
// because no client arrives there. That holds for the tunnel only if all links are down.
func (u Underlay) link(own []Link) Link {
	hasClients := slices.ContainsFunc(own, func(l Link) bool { return !l.Down })
	return Link{Name: lb.TunnelLink, Down: u.Down && !hasClients, Silent: u.Silent}
}

// The first address of a subnet is this node's, and the filter needs the second.
const ownSlot, firstPeerSlot = 1, 3

// membersInTunnel returns the ring of a group, beginning with this node, or nil.
func (p *Planner) membersInTunnel(g Group, f Facts) (members []member) {
	subnet := lb.TunnelSubnet(g.ranges[0][0])
	for _, name := range g.nodes {
		outer := f.Nodes[name].outer()
		if outer.IsValid() && outer.Is4() == f.Nodes[f.Self].outer().Is4() {
			members = append(members, member{place: place{name, subnet}})
		}
		if len(members) > lb.MaxRingNodes {
			return nil
		}
	}
	members = beginningWith(f.Self, members)
	for i, m := range members {
		slot := ownSlot
		if i > 0 {
			slot = p.slotOf(m.node)
		}
		octets := subnet.Addr().AsSlice()
		octets[len(octets)-2] |= byte(slot >> 8)
		octets[len(octets)-1] |= byte(slot)
		members[i].address, _ = netip.AddrFromSlice(octets)
	}
	return members
}

// outer is invalid for a node without a speaker.
func (n Node) outer() netip.Addr { return n.Gossip.Unmap() }

// slotOf returns the host part of a node's inner addresses. A node keeps its slot, and a new one
// gets none that was just in use, so that no node inherits the proof of another's hop.
func (p *Planner) slotOf(node lb.NodeName) int {
	if slot, isKnown := p.slots[node]; isKnown {
		return slot
	}
	taken := slices.Collect(maps.Values(p.slots))
	slot := firstPeerSlot
	for slices.Contains(taken, slot) {
		slot++
	}
	if p.slots == nil {
		p.slots = map[lb.NodeName]int{}
	}
	p.slots[node] = slot
	return slot
}

// keepSlots takes over the slots of the nodes that are in a ring, and returns the ends of the
// tunnel. They begin with this node.
func (p *Planner) keepSlots(before *Planner, f Facts) (ends []TunnelEnd) {
	inner := map[lb.NodeName][]netip.Addr{}
	for at, address := range p.addresses {
		inner[at.node] = append(inner[at.node], address)
	}
	p.slots = map[lb.NodeName]int{}
	for _, node := range slices.Sorted(maps.Keys(inner)) {
		slices.SortFunc(inner[node], netip.Addr.Compare)
		end := TunnelEnd{Outer: f.Nodes[node].outer(), Inner: inner[node]}
		if node == f.Self {
			ends = slices.Insert(ends, 0, end)
			continue
		}
		ends = append(ends, end)
		p.slots[node] = before.slots[node]
	}
	return ends
}
