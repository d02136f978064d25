package plan

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// Report holds what a speaker reports about its node.
type Report struct {
	// Networks lists the networks in which the node can announce: see [Networks]. Nil means that
	// they are unknown, as with speakers of MetalLB.
	Networks []lb.Network
	// Lost lists the networks of links that have no carrier, or reach no other node.
	Lost []lb.Network
	// NotForwarding lists the sysctls that turn the forwarding of packets off: see
	// [lb.ForwardingSetting].
	NotForwarding []string
}

// reach rates how well a node can announce an address. Clients send ARP and NDP requests in the
// network that contains the address, so nodes in that network rate highest. If there is no such
// node, any node with a link can announce: a router may have a route to the address.
type reach int

const (
	noLink reach = iota
	// lostLink is like offLink, but the node has lost the link that the clients probably use.
	lostLink
	offLink
	onLink
)

// hasLink reports whether the node has a link for the address at all.
func (r reach) hasLink() bool { return r >= lostLink }

// reach returns how well a node can announce an address with these advertisements.
func (p *layer2Planner) reach(ads []l2Advertisement, node lb.NodeName, a netip.Addr) reach {
	return p.reachWith(p.view.Reports[node], ads, node, a)
}

// reachWith is like reach, but uses the given report about the node.
func (p *layer2Planner) reachWith(report Report, ads []l2Advertisement, node lb.NodeName, a netip.Addr) reach {
	r := connection(ads, node, report.Networks, a)
	switch {
	case report.Networks == nil && p.inKnownNetwork(a): // a node with unknown networks counts as connected to the networks of all eligible nodes
		r = onLink
	case report.Networks == nil:
		r = offLink
	case r == offLink && p.lostLinkToClients(report, ads, node, a):
		r = lostLink
	}
	return r
}

// lostLinkToClients reports whether a node has lost the link that clients probably use for an
// address outside all known networks.
func (p *layer2Planner) lostLinkToClients(report Report, ads []l2Advertisement, node lb.NodeName, a netip.Addr) bool {
	if len(report.Lost) == 0 || p.view.HasMetalLB {
		return false
	}
	return !p.inKnownNetwork(a) && lostPlainLink(ads, node, report, a) != ""
}

// lostPlainLink returns the name of a permitted link without an address that the node has lost, or
// "". If an address is in no known network, its clients are probably on such a link.
func lostPlainLink(ads []l2Advertisement, node lb.NodeName, report Report, a netip.Addr) string {
	for _, n := range report.Lost {
		if n.HasFamily(a) && !lb.HasAddress(report.Lost, n.Link) && permits(ads, node, n.Link) {
			return n.Link
		}
	}
	return ""
}

// whyUnreachable returns why no client can reach an address on its owner, or "".
func (p *layer2Planner) whyUnreachable(svc lb.Service, ads []l2Advertisement, owner lb.NodeName, a netip.Addr) string {
	const lost = "node %s has lost its connection on the interface %s: check the cable and the switch port"
	report := p.view.Reports[owner]
	if setting := notForwarding(ads, owner, report, a); setting != "" {
		return fmt.Sprintf("%s is 0 on node %s, so the node forwards no packets to pods: set this sysctl to 1", setting, owner)
	}
	connected := connection(ads, owner, report.Networks, a)
	switch {
	case report.Networks == nil || connected == onLink:
		return ""
	case connected == noLink:
		for _, n := range report.Lost {
			if n.HasFamily(a) && permits(ads, owner, n.Link) {
				return fmt.Sprintf(lost, owner, n.Link)
			}
		}
		return ""
	}
	// An owner outside a known network is reached through a router, unless it has lost its own link
	// to that network.
	concerned := p.eligible
	if p.inKnownNetwork(a) {
		concerned = []lb.NodeName{owner}
	}
	for _, node := range concerned {
		for _, n := range p.view.Reports[node].Lost {
			if n.Contains(a) && permits(ads, node, n.Link) {
				return fmt.Sprintf(lost, node, n.Link)
			}
		}
	}
	if link := lostPlainLink(ads, owner, report, a); link != "" && !p.inKnownNetwork(a) {
		return fmt.Sprintf(lost+". If clients use another interface, name it in spec.interfaces of the L2Advertisement", owner, link)
	}
	return p.whyMisplaced(svc, ads, owner, a)
}

// whyMisplaced returns why the owner of an address is in the wrong network, or "". With the policy
// Local, only nodes with pods can own it. Clients ask in the address's own network, where another
// selected node is, unless the pool says that a router leads to the owner.
func (p *layer2Planner) whyMisplaced(svc lb.Service, ads []l2Advertisement, owner lb.NodeName, a netip.Addr) string {
	own := p.view.Reports[owner].Networks
	if !svc.LocalTraffic || connection(ads, owner, own, a) != offLink || p.isRouted(svc, a) {
		return ""
	}
	own = lb.Filter(own, func(n lb.Network) bool { return permits(ads, owner, n.Link) })
	var inside []lb.NodeName
	for _, node := range p.eligible {
		networks := p.view.Reports[node].Networks
		if !selectsNode(ads, node) || connection(ads, node, networks, a) != onLink {
			continue
		}
		if mayShareLink(own, networks, a) {
			return ""
		}
		inside = append(inside, node)
	}
	if len(inside) == 0 { // the pool then has a warning
		return ""
	}
	const format = "externalTrafficPolicy is Local, and node %s with its pod is not in the network of %s: " +
		"run pods on %s, for example by a node affinity, or set the policy to Cluster; " +
		"if a router leads to that node, annotate the pool with metallb.io/routed=true"
	return fmt.Sprintf(format, owner, a, lb.JoinNames(inside))
}

func (p *layer2Planner) isRouted(svc lb.Service, a netip.Addr) bool {
	name := p.view.PoolOf(svc, a)
	return slices.ContainsFunc(p.view.Config.Pools, func(pool lb.Pool) bool { return pool.Name == name && pool.Routed })
}

// mayShareLink reports whether a node outside the network of an address may still get the requests
// for it. A link without an address can lead anywhere, and one LAN can carry several networks.
func mayShareLink(outside, inside []lb.Network, a netip.Addr) bool {
	leadsToClients := func(link string) bool {
		return slices.ContainsFunc(inside, func(n lb.Network) bool { return n.Link == link && n.Contains(a) })
	}
	for _, own := range outside {
		isOnTheirLink := func(n lb.Network) bool {
			return n.Addr.Bits() > 0 && n.Addr.Masked() == own.Addr.Masked() && leadsToClients(n.Link)
		}
		if !lb.HasAddress(outside, own.Link) || slices.ContainsFunc(inside, isOnTheirLink) {
			return true
		}
	}
	return false
}

// notForwarding returns a sysctl that is 0, if the node forwards packets for an address on none of
// the links on which they can arrive.
func notForwarding(ads []l2Advertisement, node lb.NodeName, report Report, a netip.Addr) (setting string) {
	if len(report.NotForwarding) == 0 {
		return ""
	}
	inNetwork := connection(ads, node, report.Networks, a) == onLink
	for _, n := range report.Networks {
		if !answersIn(n, ads, node, a, inNetwork) {
			continue
		}
		setting = lb.ForwardingSetting(n.Link, a)
		if !slices.Contains(report.NotForwarding, setting) {
			return ""
		}
	}
	return setting
}

// answersIn reports whether a node would answer for an address in one of its networks. A node that
// is in the network of the address (inNetwork) answers only there.
func answersIn(n lb.Network, ads []l2Advertisement, node lb.NodeName, a netip.Addr, inNetwork bool) bool {
	if inNetwork && !n.Contains(a) {
		return false
	}
	return n.HasFamily(a) && permits(ads, node, n.Link)
}

// connection returns how well a node with these networks is connected to the network of an address.
func connection(ads []l2Advertisement, node lb.NodeName, networks []lb.Network, a netip.Addr) reach {
	r := noLink
	for _, n := range networks {
		switch {
		case r == onLink || !n.HasFamily(a) || !permits(ads, node, n.Link):
		case n.Contains(a):
			r = onLink
		default:
			r = offLink
		}
	}
	return r
}

// inKnownNetwork reports whether an eligible node is in the network of an address.
func (p *layer2Planner) inKnownNetwork(a netip.Addr) bool {
	return slices.ContainsFunc(p.prefixes, func(n netip.Prefix) bool { return n.Contains(a) })
}

// UsesPlainLink reports whether this node may have to announce on a link that has no address.
func (p *Planner) UsesPlainLink(link string) bool {
	outside := func(r lb.Range) bool {
		return !slices.ContainsFunc(p.own, func(n lb.Network) bool { return n.Contains(r.First) })
	}
	return slices.ContainsFunc(p.view.Config.Pools, func(pool lb.Pool) bool {
		return slices.ContainsFunc(p.layer2Planner.byPool[pool.Name], func(ad l2Advertisement) bool {
			return slices.Contains(ad.Links, link) || ad.Links == nil && slices.ContainsFunc(pool.Ranges, outside)
		})
	})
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

// Networks returns the networks in which a node can announce. Link-local networks do not count,
// because they are the same on every link.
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

// answeringLinks returns the links on which this node answers for an address, or nil for all links.
// The result omits the links without a network if the advertisements do not restrict the links, and
// if some link is in the network of the address. A link without a network, such as a macvlan, often
// leads to the same segment. If the node answered on both links, clients would get two MAC addresses.
func (p *layer2Planner) answeringLinks(a netip.Addr, permitted []string) (out []string) {
	hasNetwork := func(n lb.Network) bool { return n.HasFamily(a) && n.Addr.Bits() > 0 }
	if permitted != nil || !slices.ContainsFunc(p.own, func(n lb.Network) bool { return n.Contains(a) }) ||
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
