package lb

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// Network is a network in which a node can announce addresses.
type Network struct {
	// Link is the name of the network interface.
	Link string
	// Addr is an address of the node in the network, with the prefix length. 0.0.0.0/0 and ::/0
	// stand for a link that has no address of that IP family.
	Addr netip.Prefix
}

// Masked returns the network without the host bits of the address.
func (n Network) Masked() Network { return Network{n.Link, n.Addr.Masked()} }

// HasFamily reports whether the network has the same IP family as the address.
func (n Network) HasFamily(a netip.Addr) bool { return n.Addr.Addr().Is4() == a.Is4() }

// Contains reports whether an address is in the network. A link without an address has no network
// that contains anything.
func (n Network) Contains(a netip.Addr) bool { return n.Addr.Bits() > 0 && n.Addr.Contains(a) }

// HasAddress reports whether a link has an address in one of these networks.
func HasAddress(networks []Network, link string) bool {
	return slices.ContainsFunc(networks, func(n Network) bool { return n.Link == link && n.Addr.Bits() > 0 })
}

// ForwardingSetting returns the name of the sysctl that lets the kernel forward packets that arrive
// on a link for an address.
func ForwardingSetting(link string, a netip.Addr) string {
	if a.Is4() {
		return "net.ipv4.conf." + link + ".forwarding"
	}
	return "net.ipv6.conf.all.forwarding"
}

// String returns "eth0 192.0.2.1/24". The kernel allows no spaces in the name of a link.
func (n Network) String() string { return n.Link + " " + n.Addr.String() }

// MarshalText returns the same as String.
func (n Network) MarshalText() ([]byte, error) { return []byte(n.String()), nil }

// UnmarshalText parses the result of String.
func (n *Network) UnmarshalText(text []byte) error {
	link, prefix, found := strings.Cut(string(text), " ")
	addr, err := netip.ParsePrefix(prefix)
	if err != nil || !found {
		return fmt.Errorf("invalid network %q: want a link and a prefix", text)
	}
	n.Link, n.Addr = link, addr
	return nil
}
