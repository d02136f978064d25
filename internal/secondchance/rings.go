package secondchance

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// Time is a reading of a monotonic clock. It must be positive, because zero stands for "not set".
type Time = time.Duration

// The filter has room for so many rings, with so many ranges in all.
const (
	MaxRings  = 32
	MaxRanges = 4096
)

// Facts is what a speaker knows at one moment.
type Facts struct {
	Self   lb.NodeName
	Groups []Group
	// Links are those of this node.
	Links []Link
	// Tunnel is nil unless the rings run in the tunnel.
	Tunnel *Underlay
	// Nodes are the nodes that have or had a speaker, this one included.
	Nodes map[lb.NodeName]Node
	// Fitness holds the results of the nodes' checks.
	Fitness fitness.Nodes
	// Answered lists the addresses that have answered a probe since the last update.
	Answered []netip.Addr
}

// Link is a link of this node.
type Link struct {
	Index int
	Name  string
	// BridgeMAC is the address of the link if that is a bridge.
	BridgeMAC []byte
	Networks  []lb.Network
	// Down means that the link does not work, or has not recovered yet.
	Down bool
	// Silent means that nobody replies to pings on the link.
	Silent bool
}

// Node is what the failure detector knows about a node.
type Node struct {
	// Gossip is the address of its speaker.
	Gossip netip.Addr
	// Incarnation identifies its speaker.
	Incarnation uint32
	// Networks are those in which the node last forwarded packets.
	Networks []lb.Network
	// FailedSince estimates when the node stopped replying to pings, or is 0 if it replies.
	FailedSince Time
	// ShutDown means that its speaker has left, and expected no successor.
	ShutDown bool
}

// addressIn returns the address by which all speakers know a node in a subnet, if it has one.
func (n Node) addressIn(subnet netip.Prefix) netip.Addr {
	if subnet.Contains(n.Gossip) {
		return n.Gossip
	}
	for _, network := range n.Networks {
		if network.Addr.Masked() == subnet {
			return network.Addr.Addr()
		}
	}
	return netip.Addr{}
}

// Ring says where the unknown segments go that arrive on a link for some addresses. They leave on
// the same link, so that they pass a strict rp_filter as the client's own do, or in the tunnel.
type Ring struct {
	Link Link
	// Entries are the links on which clients arrive, if Link is the tunnel.
	Entries []Link
	// Ranges holds the first and last address of each range, sorted.
	Ranges [][2]netip.Addr
	// Self is the address by which the other nodes know this one.
	Self netip.Addr
	// Others are the other nodes, in the order of the ring, beginning with the next one.
	Others []netip.Addr
	// Carriers are those of the Others that get segments, in the same order.
	Carriers []netip.Addr
}

// place is a node in a subnet.
type place struct {
	node   lb.NodeName
	subnet netip.Prefix
}

// member is a node in a ring.
type member struct {
	place
	address netip.Addr
}

// membersOn returns the ring of a group on a link, beginning with this node, or nil. Of several
// subnets, all nodes choose the one with the most nodes, and then the lowest.
func (p *Planner) membersOn(l Link, g Group, f Facts) (best []member) {
	for _, network := range l.Networks {
		if network.Addr.Bits() == 0 || !network.HasFamily(g.ranges[0][0]) {
			continue
		}
		members := p.membersIn(network.Addr.Masked(), g, f)
		winsTie := len(members) == len(best) && best != nil && members[0].subnet.Compare(best[0].subnet) < 0
		if len(members) > len(best) || winsTie {
			best = members
		}
	}
	return beginningWith(f.Self, best)
}

// beginningWith rotates a ring. It returns nil if the node is not in it, or its size is wrong.
func beginningWith(node lb.NodeName, members []member) []member {
	at := slices.IndexFunc(members, func(m member) bool { return m.node == node })
	if at < 0 || len(members) < 2 || len(members) > lb.MaxRingNodes {
		return nil
	}
	return slices.Concat(members[at:], members[:at])
}

// site is where a group has a ring.
type site struct {
	link    Link
	entries []Link
	// members begins with this node. It is nil if no ring forms.
	members []member
}

// sitesOf returns the tunnel, or else each link on which the clients of a group can arrive.
func (p *Planner) sitesOf(g Group, f Facts) (sites []site) {
	isUnused := func(l Link) bool { return !g.usesLink(l.Name) }
	entries := slices.DeleteFunc(workingFirst(f.Links), isUnused)
	if f.Tunnel != nil {
		return []site{{link: f.Tunnel.link(f.Links), entries: entries, members: p.membersInTunnel(g, f)}}
	}
	for _, l := range entries {
		sites = append(sites, site{link: l, members: p.membersOn(l, g, f)})
	}
	return sites
}

// membersIn returns the nodes of a group in a subnet, but at most one more than a ring can have.
func (p *Planner) membersIn(subnet netip.Prefix, g Group, f Facts) (out []member) {
	for _, name := range g.nodes {
		node, hasSpeaker := f.Nodes[name]
		if !hasSpeaker {
			continue
		}
		at := place{name, subnet}
		address := cmp.Or(node.addressIn(subnet), p.addresses[at])
		isTaken := func(m member) bool { return m.address == address } // as on each node's docker0
		if !address.IsValid() || slices.ContainsFunc(out, isTaken) {
			continue
		}
		out = append(out, member{at, address})
		if len(out) > lb.MaxRingNodes {
			break
		}
	}
	return out
}
