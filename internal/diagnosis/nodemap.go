package diagnosis

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// NodeMap shows what each node does in each network and for each BGPPeer.
type NodeMap struct {
	// Networks lists the networks in which speakers can announce addresses. An invalid prefix
	// stands for all addresses outside these networks.
	Networks []netip.Prefix
	// Totals holds, for each entry of Networks, the sum of NodeState.Layer2 over all nodes.
	Totals []int
	Peers  []lb.PeerName
	// Nodes is empty if the user may not read Nodes.
	Nodes []NodeState
	// Layer2Unknown, BGPUnknown and SessionsUnknown mean that the user may not read
	// ServiceL2Status, ServiceBGPStatus or BGPSessionState, respectively.
	Layer2Unknown, BGPUnknown, SessionsUnknown bool
}

// NodeState describes the announcements and BGP sessions of a node.
type NodeState struct {
	NodeSummary
	// Layer2 holds, for each entry of NodeMap.Networks, the number of addresses that the node
	// answers for.
	Layer2 []int
	// BGP counts the addresses that the node advertises.
	BGP int
	// Sessions are in the order of NodeMap.Peers. A session is nil if the peer does not select the
	// node. Of several, one with a problem is shown.
	Sessions []*Session
}

// IsIn reports whether the node is connected to a network. It returns Unknown if the speaker does
// not report its networks.
func (n NodeSummary) IsIn(network netip.Prefix) Health {
	switch {
	case n.Networks == nil:
		return Unknown
	case slices.ContainsFunc(n.Networks, func(o lb.Network) bool { return o.Addr.Masked() == network }):
		return Good
	}
	return Bad
}

// NodeMap returns the state of all nodes, sorted by name.
func (d *Diagnosis) NodeMap() NodeMap {
	addresses := mergeShared(d.addressesByService())
	sessions := d.BGPSessions().Sessions
	out := NodeMap{
		Networks: networksIn(d.View.Reports, addresses), Nodes: make([]NodeState, len(d.View.Nodes)),
		Layer2Unknown: d.Lacks("ServiceL2Status"), BGPUnknown: d.Lacks("ServiceBGPStatus"), SessionsUnknown: d.Lacks("BGPSessionState"),
	}
	out.Totals = make([]int, len(out.Networks))
	for _, s := range sessions {
		out.Peers = append(out.Peers, s.Peer)
	}
	out.Peers = slices.Compact(out.Peers) // the sessions are sorted by peer

	nodes := map[lb.NodeName]*NodeState{}
	for i, n := range d.nodeSummaries() {
		out.Nodes[i] = NodeState{NodeSummary: n, Layer2: make([]int, len(out.Networks)), Sessions: make([]*Session, len(out.Peers))}
		nodes[n.Node] = &out.Nodes[i]
	}
	for _, a := range addresses {
		if n := nodes[a.Layer2]; n != nil {
			network := networkOf(out.Networks, a.Address)
			n.Layer2[network]++
			out.Totals[network]++
		}
		for _, node := range a.BGP {
			if n := nodes[node]; n != nil {
				n.BGP++
			}
		}
	}
	for i, s := range sessions {
		n := nodes[s.Node]
		if n == nil {
			continue
		}
		shown := &n.Sessions[slices.Index(out.Peers, s.Peer)]
		if *shown == nil || (*shown).ServedByOtherPeer || s.Problem != nil {
			*shown = &sessions[i]
		}
	}
	return out
}

// networksIn returns the networks that speakers report. It adds an invalid prefix if there is no
// network, or if a node answers for an address outside all networks.
func networksIn(reports map[lb.NodeName]plan.Report, addresses []Address) []netip.Prefix {
	var out []netip.Prefix
	for _, report := range reports {
		for _, n := range report.Networks {
			if n.Addr.Bits() > 0 { // otherwise, the interface has no address of this family
				out = append(out, n.Addr.Masked())
			}
		}
	}
	slices.SortFunc(out, netip.Prefix.Compare)
	out = slices.Compact(out)
	if len(out) == 0 || slices.ContainsFunc(addresses, func(a Address) bool { return a.Layer2 != "" && networkOf(out, a.Address) < 0 }) {
		out = append(out, netip.Prefix{})
	}
	return out
}

// networkOf returns the index of the smallest network that contains the address. If no network
// contains the address, networkOf returns the index of the invalid prefix, or -1 if the list has no
// invalid prefix.
func networkOf(networks []netip.Prefix, a netip.Addr) int {
	found := -1
	for i, n := range networks {
		isFallback := !n.IsValid() && found < 0
		isSmallest := found < 0 || n.Bits() > networks[found].Bits()
		if isFallback || n.Contains(a) && isSmallest {
			found = i
		}
	}
	return found
}
