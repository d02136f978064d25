package proposal

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// nodeLink is a link of a node.
type nodeLink struct {
	node lb.NodeName
	link string
}

// nodeNetwork is a network in which nodes can announce addresses.
type nodeNetwork struct {
	prefix netip.Prefix
	links  []nodeLink
	// nodeAddresses are the InternalIPs and ExternalIPs in the network.
	nodeAddresses []netip.Addr
	hasGateway    bool
}

func (n nodeNetwork) nodes() (out []lb.NodeName) {
	for _, l := range n.links {
		out = append(out, l.node)
	}
	return lb.SortedSet(out)
}

// isMain reports whether clients are likely to reach the network. Other networks are often for
// storage or for virtual machines.
func (n nodeNetwork) isMain() bool { return n.hasGateway || len(n.nodeAddresses) > 0 }

// carrierSpace is for carrier-grade NAT (RFC 6598).
var carrierSpace = netip.MustParsePrefix("100.64.0.0/10")

// isPublicIPv4 reports whether the other addresses of the network probably belong to a provider.
func (n nodeNetwork) isPublicIPv4() bool {
	a := n.prefix.Addr()
	return a.Is4() && !a.IsPrivate() && !carrierSpace.Contains(a)
}

// nodeNetworks returns the networks that could have a pool. Those with more addresses of nodes come
// first, and private ones before public ones.
func nodeNetworks(d *diagnosis.Diagnosis) (out []nodeNetwork) {
	links := map[netip.Prefix][]nodeLink{}
	for node, networks := range d.Objects.NodeNetworks {
		for _, n := range networks {
			links[n.Addr] = append(links[n.Addr], nodeLink{node, n.Link})
		}
	}
	var addresses []netip.Addr
	for _, n := range d.View.Nodes {
		addresses = append(addresses, slices.Concat(n.Addresses, n.ExternalAddresses)...)
	}
	internal := d.Objects.InternalRanges()
	for _, p := range slices.SortedFunc(maps.Keys(links), netip.Prefix.Compare) {
		n := nodeNetwork{prefix: p, links: links[p], hasGateway: slices.ContainsFunc(d.Objects.Gateways, p.Contains)}
		n.nodeAddresses = lb.Filter(addresses, p.Contains)
		forPods := !n.isMain() && slices.ContainsFunc(internal, p.Overlaps)
		if p.Bits() > 0 && d.Objects.HasFamily(p.Addr()) && !forPods {
			out = append(out, n)
		}
	}
	slices.SortStableFunc(out, func(a, b nodeNetwork) int {
		return cmp.Or(len(b.nodeAddresses)-len(a.nodeAddresses), publicity(a.prefix)-publicity(b.prefix))
	})
	return out
}

func publicity(p netip.Prefix) int {
	if p.Addr().IsPrivate() {
		return 0
	}
	return 1
}

// lan holds networks on the same links: at most one of each IP family, IPv4 first. A dual-stack
// Service needs both in one pool.
type lan []nodeNetwork

func (l lan) sharesLink(n nodeNetwork) bool {
	return slices.ContainsFunc(l, func(own nodeNetwork) bool {
		return slices.ContainsFunc(n.links, func(link nodeLink) bool { return slices.Contains(own.links, link) })
	})
}

func (l lan) hasFamily(a netip.Addr) bool {
	return slices.ContainsFunc(l, func(n nodeNetwork) bool { return n.prefix.Addr().Is4() == a.Is4() })
}

// groupLANs puts networks on the same links together. Each wanted network gets a LAN, unless a
// better one of its family is on its links. Each other network only completes a LAN that lacks its
// family.
func groupLANs(wanted, others []nodeNetwork) (lans []lan, unused []nodeNetwork) {
	for k, n := range slices.Concat(wanted, others) {
		i := slices.IndexFunc(lans, func(l lan) bool { return l.sharesLink(n) })
		switch {
		case i >= 0 && !lans[i].hasFamily(n.prefix.Addr()):
			lans[i] = append(lans[i], n)
			slices.SortFunc(lans[i], func(a, b nodeNetwork) int { return a.prefix.Compare(b.prefix) })
		case i < 0 && k < len(wanted):
			lans = append(lans, lan{n})
		default:
			unused = append(unused, n)
		}
	}
	return lans, unused
}
