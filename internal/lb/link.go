package lb

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"slices"
)

// Link is a network interface of this node, as the kernel reports it at one moment.
type Link struct {
	Name  string
	Index int
	// MAC is the hardware address in the node's answers.
	MAC net.HardwareAddr
	// Addrs are the addresses with their prefix lengths, sorted. Addresses that may soon be gone
	// are at the end.
	Addrs []netip.Prefix
	// Preferred lists the addresses whose preferred lifetime has not ended (RFC 4862 section
	// 5.5.4), sorted. Unlike Addrs, it includes those that the kernel still checks for duplicates:
	// their network is known already.
	Preferred []netip.Prefix
	// ARP means that IPv4 addresses can be announced here: the link is up, has carrier, supports
	// broadcast and ARP, and is not a port of another link.
	ARP bool
	// NDP means that IPv6 addresses can be announced here: the link meets the conditions for ARP,
	// and has a link-local address. Without a link-local address, the kernel does not use IPv6 on
	// the link.
	NDP bool
	// Bonded means that the link is a bond, or sends through a bond. A bond drops packets for a
	// moment when one of its ports fails.
	Bonded bool
	// BondPort means that the link is a port of a bond.
	BondPort bool
	// Bridge means that the link is a Linux bridge.
	Bridge bool
	// VRF is the VRF device that the link is in, or that the link is. It is empty for the default VRF.
	VRF string
	// UnusableReason says why neither ARP nor NDP is possible, such as "down", "no carrier",
	// "port of bridge br0" or "excluded by ^veth.*". It is empty otherwise.
	UnusableReason string
}

// These are the values of UnusableReason for a link that transmits nothing.
const (
	LinkDown  = "down"
	NoCarrier = "no carrier"
)

// Disconnected reports whether the link transmits nothing.
func (l Link) Disconnected() bool {
	return l.UnusableReason == LinkDown || l.UnusableReason == NoCarrier
}

// Usable reports whether addresses of addr's IP family can be announced on the link.
func (l Link) Usable(addr netip.Addr) bool {
	if addr.Is4() {
		return l.ARP
	}
	return l.NDP
}

// LinkLocal returns the first link-local IPv6 address, or the zero Addr.
func (l Link) LinkLocal() netip.Addr {
	for _, p := range l.Addrs {
		if a := p.Addr(); a.Is6() && a.IsLinkLocalUnicast() {
			return a
		}
	}
	return netip.Addr{}
}

// Equal reports whether all fields are equal.
func (l Link) Equal(o Link) bool {
	sameDevice := l.Name == o.Name && l.Index == o.Index && bytes.Equal(l.MAC, o.MAC) && l.Bridge == o.Bridge
	sameAddresses := slices.Equal(l.Addrs, o.Addrs) && slices.Equal(l.Preferred, o.Preferred)
	sameUsability := l.ARP == o.ARP && l.NDP == o.NDP && l.UnusableReason == o.UnusableReason
	sameMembership := l.Bonded == o.Bonded && l.BondPort == o.BondPort && l.VRF == o.VRF
	return sameDevice && sameAddresses && sameUsability && sameMembership
}

// String returns "eth0(2)" or "eth0(2): no carrier".
func (l Link) String() string {
	if l.UnusableReason != "" {
		return fmt.Sprintf("%s(%d): %s", l.Name, l.Index, l.UnusableReason)
	}
	return fmt.Sprintf("%s(%d)", l.Name, l.Index)
}

// Neighbor is the hardware address of another node on a link of this node.
type Neighbor struct {
	Node NodeName
	// Link is the index of the link.
	Link int
	MAC  net.HardwareAddr
}

// LossyPath is a path to another node that steadily loses some pings. The fault may be at either end.
type LossyPath struct {
	// Node is the other node.
	Node NodeName
	// Link is the link of this node, or "" for a tunnel.
	Link string
}

// IPVSLink is the link to which kube-proxy in IPVS mode adds the addresses of Services.
const IPVSLink = "kube-ipvs0"
