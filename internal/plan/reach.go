package plan

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/election"
	"github.com/herald-lb/herald/internal/lb"
)

// Report holds what a speaker reports about its node.
type Report struct {
	// Networks lists the networks in which the node can announce: see [Networks]. Nil means that they are unknown, as with speakers of MetalLB.
	Networks []lb.Network
	// ProxyDown means that kube-proxy on the node has failed. Traffic to the node may then not reach the pods.
	ProxyDown bool
}

// reach rates how well a node can announce an address. Clients send ARP and NDP requests in the network that contains the address, so
// nodes in that network rate highest. If there is no such node, any node with a link can announce: a router may have a route to the address.
type reach int

const (
	noLink reach = 2 * iota
	offLink
	onLink
	// proxyUp is added if kube-proxy works on the node.
	proxyUp reach = 1
)

// hasLink reports whether the node has a link for the address at all.
func (r reach) hasLink() bool { return r >= offLink }

// cordonPenalty outweighs all preferences, so that a cordoned node ranks last. The node stays a candidate: a cordon must not cause an outage.
const cordonPenalty = 1 << 20

// withBestReach returns the permitted nodes that have the best reach for an address. It lowers the score of cordoned nodes.
// The result reuses the memory of the slice "permitted", and overwrites its elements.
func (p *layer2Planner) withBestReach(permitted []election.Candidate, ads []l2Advertisement, a netip.Addr) (best candidates) {
	for _, c := range permitted {
		if contains(p.cordoned, c.Node) {
			c.Score -= cordonPenalty // must come after withoutMetalLB, because MetalLB's election ignores a cordon
		}
		r := p.reach(ads, c.Node, a)
		if len(best.nodes) == 0 || r > best.reach {
			best = candidates{permitted[:0], r}
		}
		if r == best.reach {
			best.nodes = append(best.nodes, c)
		}
	}
	return best
}

// reach returns how well a node can announce an address with these advertisements.
func (p *layer2Planner) reach(ads []l2Advertisement, node lb.NodeName, a netip.Addr) reach {
	report := p.view.Reports[node]
	r := connection(ads, node, report.Networks, a)
	if report.Networks == nil {
		r = p.unknownReach(a)
	}
	if !report.ProxyDown {
		r += proxyUp
	}
	return r
}

// connection returns how well a node with these networks is connected to the network of an address.
func connection(ads []l2Advertisement, node lb.NodeName, networks []lb.Network, a netip.Addr) reach {
	r := noLink
	for _, n := range networks {
		switch {
		case r == onLink || !n.HasFamily(a) || !permits(ads, node, n.Link):
		case n.Addr.Bits() > 0 && n.Addr.Contains(a):
			r = onLink
		default:
			r = offLink
		}
	}
	return r
}

// unknownReach returns the reach of a node with unknown networks. Such a node counts as connected to the networks of all eligible nodes.
func (p *layer2Planner) unknownReach(a netip.Addr) reach {
	if slices.ContainsFunc(p.prefixes, func(n netip.Prefix) bool { return n.Contains(a) }) {
		return onLink
	}
	return offLink
}

// knownPrefixes returns the networks of these nodes, each once.
func knownPrefixes(reports map[lb.NodeName]Report, nodes []lb.NodeName) []netip.Prefix {
	var out []netip.Prefix
	for _, node := range nodes {
		for _, n := range reports[node].Networks {
			if prefix := n.Addr.Masked(); prefix.Bits() > 0 && !slices.Contains(out, prefix) {
				out = append(out, prefix)
			}
		}
	}
	return out
}

// Networks returns the networks in which a node can announce. Link-local networks do not count, because they are the same on every link.
func Networks(links []lb.Link) []lb.Network {
	var out []lb.Network
	for _, l := range links {
		for _, family := range []netip.Addr{netip.IPv4Unspecified(), netip.IPv6Unspecified()} {
			if !l.Usable(family) {
				continue
			}
			found := networksOf(l, family)
			if len(found) == 0 {
				found = []lb.Network{{Link: l.Name, Addr: netip.PrefixFrom(family, 0)}}
			}
			out = append(out, found...)
		}
	}
	return out
}

// networksOf returns the networks of one family on a link, each once.
func networksOf(l lb.Link, family netip.Addr) []lb.Network {
	var out []lb.Network
	for _, p := range l.Addrs {
		n := lb.Network{Link: l.Name, Addr: p}
		known := slices.ContainsFunc(out, func(o lb.Network) bool { return o.Masked() == n.Masked() })
		if n.HasFamily(family) && !p.IsSingleIP() && !p.Addr().IsLinkLocalUnicast() && !known {
			out = append(out, n)
		}
	}
	return out
}

// answeringLinks returns the links on which this node answers for an address, or nil for all links. The result omits the links without
// a network if the advertisements do not restrict the links, and if some link is in the network of the address. A link without a network,
// such as a macvlan, often leads to the same segment. If the node answered on both links, clients would get two MAC addresses.
func (p *layer2Planner) answeringLinks(a netip.Addr, permitted []string) (out []string) {
	hasNetwork := func(n lb.Network) bool { return n.HasFamily(a) && n.Addr.Bits() > 0 }
	if permitted != nil || !slices.ContainsFunc(p.own, func(n lb.Network) bool { return hasNetwork(n) && n.Addr.Contains(a) }) ||
		!slices.ContainsFunc(p.own, func(n lb.Network) bool { return n.HasFamily(a) && !hasNetwork(n) }) {
		return permitted
	}
	for _, n := range p.own {
		if hasNetwork(n) {
			out = append(out, n.Link)
		}
	}
	return lb.SortedSet(out)
}

func (p *layer2Planner) canAnnounce(addr netip.Addr, permitted []string) bool {
	return slices.ContainsFunc(p.view.Links, func(l lb.Link) bool {
		return l.Usable(addr) && (permitted == nil || slices.Contains(permitted, l.Name))
	})
}

// whyNoLink explains for each permitted link why the address cannot be announced on it.
func (p *layer2Planner) whyNoLink(addr netip.Addr, permitted []string) string {
	if permitted == nil {
		return fmt.Sprintf("node %s has no usable interface for %s", p.view.Node, lb.FamilyOf(addr))
	}
	var reasons []string
	for _, name := range permitted {
		i := slices.IndexFunc(p.view.Links, func(l lb.Link) bool { return l.Name == name })
		switch {
		case i < 0:
			reasons = append(reasons, name+" does not exist")
		case p.view.Links[i].UnusableReason != "":
			reasons = append(reasons, name+" is unusable ("+p.view.Links[i].UnusableReason+")")
		default:
			reasons = append(reasons, name+" cannot announce "+lb.FamilyOf(addr))
		}
	}
	return fmt.Sprintf("node %s cannot use any interface of the L2Advertisement: %s", p.view.Node, strings.Join(reasons, ", "))
}
