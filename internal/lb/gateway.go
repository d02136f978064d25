package lb

import (
	"net/netip"
	"slices"
	"time"
)

// Gateway is a next hop of a default route of this node.
type Gateway struct {
	// Address has the name of the link as its zone if it is an IPv6 link-local address.
	Address netip.Addr
	Link    string
	// VRF is the VRF device whose table has the route. It is empty for the main table.
	VRF string
	// Metric is the metric of the route. The kernel prefers the lowest.
	Metric uint32
}

// GatewayRule says which default gateways of a node are the routers of a peer.
type GatewayRule struct {
	// Within lists the networks that a gateway must be in.
	Within []netip.Prefix
	// Created is the time when the BGPPeer was created. If two rules find the same router, the
	// older one has the session.
	Created time.Time
}

// Admits reports whether a gateway is within the networks. Every host can advertise itself as a
// link-local gateway, so only a link-local network admits one, and ::/0 does not.
func (r GatewayRule) Admits(gateway netip.Addr) bool {
	return slices.ContainsFunc(r.Within, func(network netip.Prefix) bool {
		return network.Contains(gateway.WithZone("")) && IsLinkLocalIPv6(network.Addr()) == IsLinkLocalIPv6(gateway)
	})
}

func (r GatewayRule) mayCarry(a netip.Addr) bool {
	return slices.ContainsFunc(r.Within, func(network netip.Prefix) bool {
		return network.Addr().Is4() == a.Is4() || IsLinkLocalIPv6(network.Addr())
	})
}

// IsLinkLocalIPv6 reports whether an address is in fe80::/10.
func IsLinkLocalIPv6(a netip.Addr) bool { return a.Is6() && a.IsLinkLocalUnicast() }

// At returns the peer with one gateway as its router. A session with a link-local gateway is
// unnumbered.
func (p Peer) At(gateway netip.Addr) Peer {
	p.Gateways = nil
	p.IsGateway = true
	p.Address = gateway
	p.Interface = gateway.Zone()
	return p
}
