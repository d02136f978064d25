package lb

import (
	"net/netip"
	"slices"
)

// NodePool is the part of a pool that offers the nodes' own addresses. Its Services get ports on these addresses.
type NodePool struct {
	// Addresses are sorted by node.
	Addresses []NodeAddress
	// Reserved holds the ports that no Service gets, unless they are in Allowed.
	Reserved, Allowed []PortRange
	// Refusal says why no Service may use the pool. It is empty otherwise.
	Refusal string
	// Unchecked means that no speaker has told yet whether the cluster can use such a pool.
	Unchecked bool
}

// NodeAddress is an address of a node in a [NodePool].
type NodeAddress struct {
	Node    NodeName
	Address netip.Addr
	// Inner is the InternalIP to which a router translates Address. kube-proxy sees only this address, so a Service has to list both.
	// It is invalid if the node has Address itself.
	Inner netip.Addr
	// Unsure means that no speaker has told whether a router translates the address.
	Unsure bool
}

// Has reports whether an address is in the pool.
func (p *NodePool) Has(a netip.Addr) bool {
	return p != nil && slices.ContainsFunc(p.Addresses, func(n NodeAddress) bool { return n.Address == a })
}

// UseOf returns what a port is reserved for, or "" if Services may have it.
func (p *NodePool) UseOf(port Port) string {
	contains := func(r PortRange) bool { return r.Contains(port) }
	if i := slices.IndexFunc(p.Reserved, contains); i >= 0 && !slices.ContainsFunc(p.Allowed, contains) {
		return p.Reserved[i].Use
	}
	return ""
}

// PortRange is a range of ports, including both ends.
type PortRange struct {
	// Protocol is empty for all protocols.
	Protocol    string
	First, Last uint16
	// Use says what the ports are for, such as "SSH".
	Use string
}

// Contains reports whether the port is in the range.
func (r PortRange) Contains(p Port) bool {
	return (r.Protocol == "" || r.Protocol == p.Protocol) && r.First <= p.Number && p.Number <= r.Last
}
