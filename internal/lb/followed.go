package lb

import (
	"cmp"
	"math/bits"
	"net/netip"
	"slices"
)

// Followed is an item of a pool's followNetwork: host parts in one of the nodes' networks.
type Followed struct {
	// Within and Link limit the networks to follow. An empty Link stands for all links.
	Within netip.Prefix
	Link   string
	// Hosts are the host parts, such as ::200-::250.
	Hosts []Range
	// Network is the network in use. It is invalid if there has never been one.
	Network netip.Prefix
	// FoundOn holds the links on which the nodes have had Network.
	FoundOn NodeLinks
	// Earlier lists the last networks before it.
	Earlier []netip.Prefix
	// Stored means that the status of the pool shows Network, so that the speakers know it.
	Stored bool
}

// NodeLinks names one link of each node. The zero value means that the links are unknown.
type NodeLinks struct {
	// Usual is the link of the nodes that are not in Others.
	Usual  string
	Others map[NodeName]string
}

// Of returns the link of a node, or "".
func (l NodeLinks) Of(node NodeName) string { return cmp.Or(l.Others[node], l.Usual) }

// Set sets the link of a node. Set Usual first.
func (l *NodeLinks) Set(node NodeName, link string) {
	if link == l.Of(node) {
		return
	}
	if l.Others == nil {
		l.Others = map[NodeName]string{}
	}
	l.Others[node] = link
}

// HostBits returns the number of bits that the highest host part needs.
func (f Followed) HostBits() (n int) {
	for _, r := range f.Hosts {
		last := r.Last.AsSlice()
		if i := slices.IndexFunc(last, func(b byte) bool { return b != 0 }); i >= 0 {
			n = max(n, 8*(len(last)-1-i)+bits.Len8(last[i]))
		}
	}
	return n
}

// Fits reports whether the item can follow a network.
func (f Followed) Fits(network netip.Prefix) bool {
	return network.Bits() >= max(1, f.Within.Bits()) && f.Within.Contains(network.Addr()) && network.Addr().BitLen()-network.Bits() >= f.HostBits()
}

// Ranges returns the addresses of the host parts in the network.
func (f Followed) Ranges() (out []Range) {
	for i := 0; i < len(f.Hosts) && f.Network.IsValid(); i++ {
		out = append(out, Range{f.inNetwork(f.Hosts[i].First), f.inNetwork(f.Hosts[i].Last)})
	}
	return out
}

// AddressOf returns the address of a host part. The result is false if the item has no such address.
func (f Followed) AddressOf(host netip.Addr) (netip.Addr, bool) {
	if !f.Network.IsValid() || !slices.ContainsFunc(f.Hosts, func(r Range) bool { return r.Contains(host) }) {
		return netip.Addr{}, false
	}
	return f.inNetwork(host), true
}

// Successor returns the address that replaces one from an earlier network.
func (f Followed) Successor(a netip.Addr) (netip.Addr, bool) {
	i := slices.IndexFunc(f.Earlier, func(network netip.Prefix) bool { return network.Contains(a) })
	if i < 0 {
		return netip.Addr{}, false
	}
	return f.AddressOf(combine(a, f.Earlier[i].Addr(), func(x, y byte) byte { return x &^ y }))
}

func (f Followed) inNetwork(host netip.Addr) netip.Addr {
	return combine(f.Network.Addr(), host, func(x, y byte) byte { return x | y })
}

// combine applies an operation to the bytes of two addresses of the same family.
func combine(a, b netip.Addr, operation func(x, y byte) byte) netip.Addr {
	x, y := a.AsSlice(), b.AsSlice()
	for i := range x {
		x[i] = operation(x[i], y[i])
	}
	out, _ := netip.AddrFromSlice(x)
	return out
}

// hostParts contain the addresses that users write for a host part, such as ::200 or 0.0.0.200.
var hostParts = []netip.Prefix{netip.MustParsePrefix("0.0.0.0/8"), netip.MustParsePrefix("::/64")}

// IsHostPart reports whether an address has zeros in place of a network.
func IsHostPart(a netip.Addr) bool {
	return slices.ContainsFunc(hostParts, func(p netip.Prefix) bool { return p.Contains(a) })
}
