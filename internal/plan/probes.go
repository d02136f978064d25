package plan

import (
	"iter"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// DetectsConflicts reports whether an address is in a pool that looks for other machines with its
// addresses.
func (p *Planner) DetectsConflicts(a netip.Addr) bool {
	return slices.ContainsFunc(p.view.Config.Pools, func(pool lb.Pool) bool { return pool.Contains(a) && pool.DetectsConflicts(a) })
}

// Probers yields the nodes that can find out whether another machine uses an address, sorted. These
// are the nodes that could announce it for some Service.
func (p *Planner) Probers(a netip.Addr) iter.Seq[lb.NodeName] {
	return p.connectedTo(a, p.advertising(a))
}

// Keeper returns the node that looks after an address of a Service while no node announces it, or "".
func (p *Planner) Keeper(svc lb.Service, a netip.Addr) lb.NodeName {
	for node := range p.connectedTo(a, p.selecting(svc, a)) {
		return node
	}
	return ""
}

// advertising returns the L2Advertisements of the pool of an address.
func (p *Planner) advertising(a netip.Addr) []l2Advertisement {
	return p.layer2Planner.byPool[p.view.PoolOf(lb.Service{}, a)]
}

// connectedTo yields the nodes in the network of an address. If the advertisements select none, it
// yields the nodes with any permitted link.
func (p *Planner) connectedTo(a netip.Addr, ads []l2Advertisement) iter.Seq[lb.NodeName] {
	return func(yield func(lb.NodeName) bool) {
		found := len(ads) == 0
		for _, want := range []reach{onLink, offLink} {
			if found || want == onLink && !p.inKnownNetwork(a) {
				continue
			}
			for _, node := range p.eligible {
				networks := p.view.Reports[node].Networks
				if node == p.view.Node && networks == nil { // gossip is off
					networks = p.own
				}
				if connection(ads, node, networks, a) != want {
					continue
				}
				found = true
				if !yield(node) {
					return
				}
			}
		}
	}
}

// ProbeLinks returns the links of this node on which another machine with an address would be a
// conflict. Other networks may use the same addresses.
func (p *Planner) ProbeLinks(a netip.Addr) (links []string) {
	ads := p.advertising(a)
	inNetwork := connection(ads, p.view.Node, p.own, a) == onLink
	for _, n := range p.own {
		if answersIn(n, ads, p.view.Node, a, inNetwork) && !slices.Contains(links, n.Link) {
			links = append(links, n.Link)
		}
	}
	return links
}
