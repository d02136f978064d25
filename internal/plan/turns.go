package plan

import (
	"iter"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Turns returns when this node restarts its sessions with each peer. Up to [lb.MaxTurns] nodes have
// a turn each, in the order of their names. More nodes share the turns, but not the only nodes of a
// route.
func (p *bgpPlanner) Turns(services iter.Seq[*ServiceEndpoints]) map[lb.PeerName]lb.Turn {
	out := map[lb.PeerName]lb.Turn{}
	for _, peer := range p.Peers() {
		var partners map[lb.NodeName][]lb.NodeName
		group := lb.TurnGroupOf(peer, p.view.Config.Peers)
		if len(group.Nodes) > lb.MaxTurns {
			partners = p.partners(group, services)
		}
		out[peer.Name] = turnOf(p.view.Node, group, partners)
	}
	return out
}

// partners returns, for each node, the earlier nodes with which it must not share a turn. One such
// pair is enough to keep a route.
func (p *bgpPlanner) partners(group lb.TurnGroup, services iter.Seq[*ServiceEndpoints]) map[lb.NodeName][]lb.NodeName {
	advertises := map[lb.NodeName]bool{}
	for _, n := range p.view.Nodes {
		advertises[n.Name] = lb.InSorted(group.Nodes, n.Name) && p.view.Obstacle(n) == ""
	}
	out := map[lb.NodeName][]lb.NodeName{}
	separate := func(nodes []lb.NodeName) {
		nodes = slices.DeleteFunc(slices.Clone(nodes), func(n lb.NodeName) bool { return !advertises[n] })
		if len(nodes) >= 2 {
			out[nodes[1]] = append(out[nodes[1]], nodes[0])
		}
	}
	for _, ad := range p.view.Config.BGPAdvertisements {
		if slices.ContainsFunc(group.Peers, ad.SelectsPeer) {
			separate(ad.Nodes)
		}
	}
	for s := range services {
		if s != nil && s.Service.LocalTraffic {
			separate(ServingNodes(s.Endpoints))
		}
	}
	return out
}

// turnOf deals out the turns by rank, up to the given node. A node skips the turns of its partners,
// unless they have all turns.
func turnOf(node lb.NodeName, group lb.TurnGroup, partners map[lb.NodeName][]lb.NodeName) lb.Turn {
	count := group.TurnCount()
	if count == 0 {
		return lb.Turn{}
	}
	turns := map[lb.NodeName]int{}
	for rank, n := range group.Nodes {
		taken := map[int]bool{}
		for _, partner := range partners[n] {
			taken[turns[partner]] = true
		}
		turn := rank % count
		for taken[turn] && len(taken) < count {
			turn = (turn + 1) % count
		}
		if n == node {
			return lb.Turn{Index: turn, Count: count}
		}
		turns[n] = turn
	}
	return lb.Turn{}
}
