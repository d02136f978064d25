package config

import (
	"net/netip"
	"slices"
)

// podRanges returns the networks in which pods have addresses. Calico and Cilium ignore the
// podCIDRs of the Nodes by default. So these count only if no pod of their IP family is known, or
// if one is in them. A pod outside of them stands for a small network around its address.
func (o Objects) podRanges() (out []netip.Prefix) {
	var declared []netip.Prefix
	ofNodes := map[netip.Addr]bool{}
	for _, n := range o.Nodes {
		declared = append(declared, n.PodRanges...)
		for _, a := range slices.Concat(n.Addresses, n.ExternalAddresses) {
			ofNodes[a] = true
		}
	}
	seen, confirmed := map[bool]bool{}, map[bool]bool{} // by family: true is IPv4
	for _, pod := range o.PodAddresses {
		contains := func(p netip.Prefix) bool { return p.Bits() > 0 && p.Contains(pod) }
		switch {
		case slices.ContainsFunc(declared, contains):
			confirmed[pod.Is4()] = true
		case ofNodes[pod] || slices.ContainsFunc(o.Networks, contains): // it uses the network of its node
		default:
			seen[pod.Is4()] = true
			out = append(out, around(pod))
		}
	}
	for _, p := range declared {
		if v4 := p.Addr().Is4(); confirmed[v4] || !seen[v4] {
			out = append(out, p)
		}
	}
	slices.SortFunc(out, netip.Prefix.Compare)
	return slices.Compact(out)
}

// around returns the network of 256 addresses that contains an address.
func around(a netip.Addr) netip.Prefix { return netip.PrefixFrom(a, a.BitLen()-8).Masked() }
