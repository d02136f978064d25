package lb

import (
	"net/netip"
	"slices"
)

// NodePool is the part of a pool that offers the nodes' own addresses. Its Services get ports on
// these addresses.
type NodePool struct {
	// Addresses are sorted by node.
	Addresses []NodeAddress
	// Reserved holds the ports that no Service gets, unless they are in Allowed.
	Reserved, Allowed []PortRange
	// Refusal says why no Service may use the pool. It is empty otherwise.
	Refusal string
	// Warning says how the pool may harm the cluster. It is empty otherwise.
	Warning string
	// Unchecked means that no speaker has told yet whether the cluster can use such a pool.
	Unchecked bool
}

// NodeAddress is an address of a node in a [NodePool].
type NodeAddress struct {
	Node    NodeName
	Address netip.Addr
	// Inner is the InternalIP to which a router translates Address. kube-proxy sees only this
	// address, so a Service has to list both. It is invalid if the node has Address itself.
	Inner netip.Addr
	// Unsure means that no speaker has told whether a router translates the address.
	Unsure bool
}

// Has reports whether an address is in the pool.
func (p *NodePool) Has(a netip.Addr) bool {
	return p != nil && slices.ContainsFunc(p.Addresses, func(n NodeAddress) bool { return n.Address == a })
}

// UseOf returns what a port is reserved for, or "" if Services may have it.
func (p *NodePool) UseOf(port Port) string { return p.useOf(port, true) }

// StrictUseOf is like UseOf for a Service that has the port already.
func (p *NodePool) StrictUseOf(port Port) string { return p.useOf(port, false) }

func (p *NodePool) useOf(port Port, isNew bool) string {
	if slices.ContainsFunc(p.Allowed, func(r PortRange) bool { return r.Contains(port) }) {
		return ""
	}
	for _, r := range p.Reserved {
		if r.Contains(port) && (isNew || !r.OnlyNew) {
			return r.Use
		}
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
	// OnlyNew means that a Service which has one of the ports keeps it.
	OnlyNew bool
}

// Contains reports whether the port is in the range.
func (r PortRange) Contains(p Port) bool {
	return (r.Protocol == "" || r.Protocol == p.Protocol) && r.First <= p.Number && p.Number <= r.Last
}

// CommonPorts returns the ports that the nodes of most clusters need. kube-proxy would send their
// traffic to the pods of a Service instead, also the traffic between nodes. A new entry needs
// OnlyNew: otherwise, an upgrade would take the port from a running Service.
func CommonPorts() []PortRange {
	return []PortRange{
		{Protocol: "TCP", First: 22, Last: 22, Use: "SSH"},
		{Protocol: "TCP", First: 179, Last: 179, Use: "BGP"},
		{Protocol: "TCP", First: 2379, Last: 2380, Use: "etcd"},
		{Protocol: "UDP", First: 3784, Last: 3785, Use: "BFD"},
		{Protocol: "UDP", First: 4784, Last: 4784, Use: "BFD"},
		{Protocol: "UDP", First: 4789, Last: 4789, Use: "the pod network (VXLAN)"},
		{Protocol: "UDP", First: 6081, Last: 6081, Use: "the pod network (Geneve)"},
		{Protocol: "TCP", First: 6443, Last: 6443, Use: "the API server"},
		{First: 7946, Last: 7949, Use: "Herald"},
		{Protocol: "UDP", First: 8472, Last: 8472, Use: "the pod network (VXLAN)"},
		{Protocol: "TCP", First: 9120, Last: 9120, Use: "Herald"},
		{Protocol: "TCP", First: 9345, Last: 9345, Use: "RKE2"},
		{Protocol: "TCP", First: 10248, Last: 10259, Use: "the kubelet and other programs of Kubernetes"},
		{First: 30000, Last: 32767, Use: "NodePorts"},
		{Protocol: "TCP", First: 50000, Last: 50001, Use: "the API of Talos"},
		{Protocol: "UDP", First: 51820, Last: 51821, Use: "the pod network (WireGuard)"},

		{Protocol: "TCP", First: 4240, Last: 4240, Use: "Cilium's health checks", OnlyNew: true},
		{Protocol: "TCP", First: 4244, Last: 4244, Use: "Cilium's Hubble", OnlyNew: true},
		{Protocol: "TCP", First: 5473, Last: 5473, Use: "Calico's Typha", OnlyNew: true},
		{Protocol: "TCP", First: 8132, Last: 8132, Use: "Konnectivity of k0s", OnlyNew: true},
		{Protocol: "TCP", First: 9443, Last: 9443, Use: "the API of k0s", OnlyNew: true},
		{Protocol: "TCP", First: 16443, Last: 16443, Use: "the API server of MicroK8s", OnlyNew: true},
		{Protocol: "TCP", First: 19001, Last: 19001, Use: "the database of MicroK8s", OnlyNew: true},
		{Protocol: "TCP", First: 25000, Last: 25000, Use: "the cluster agent of MicroK8s", OnlyNew: true},
		{Protocol: "UDP", First: 51871, Last: 51871, Use: "the pod network (Cilium's WireGuard)", OnlyNew: true},
	}
}
