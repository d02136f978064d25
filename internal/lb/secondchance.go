package lb

import "net/netip"

// MaxRingNodes is the largest number of nodes in one subnet that pass segments to each other.
const MaxRingNodes = 16

// The link and the UDP port of the tunnel in which the rings can run.
const (
	TunnelLink = "herald-tunnel"
	TunnelPort = 7948
)

// TunnelSubnet returns the subnet that the tunnel has for the IP family of an address.
func TunnelSubnet(family netip.Addr) netip.Prefix {
	if family.Is4() {
		return netip.MustParsePrefix("169.254.72.0/22")
	}
	return netip.MustParsePrefix("fe80::72:0/118")
}

// SecondChance says whether a node passes the TCP segments of connections that it does not know to
// other nodes. An open connection then survives a move of its address or route.
type SecondChance struct {
	// State is that of the filter for this job, or one of the two states below.
	State FilterState
	// Message has details for people. It may be empty. In the state working, it says that the
	// node's own firewall drops the probes.
	Message string
	// Tunnel means that the rings run in the tunnel. The hops then have its subnets.
	Tunnel bool
	// Hops is sorted by subnet. It has an entry for each subnet in which the node has a ring. A
	// node has one ring for each link and IP family, in the subnet with the most nodes.
	Hops []ProvenHops
	// OmittedPools names the pools for which the filter has no room, sorted.
	OmittedPools []PoolName
}

const (
	// SecondChanceOff means that the speaker runs with --second-chance=false.
	SecondChanceOff FilterState = "off"
	// SecondChanceNoGossip means that gossip is off, so the speaker does not know the other nodes.
	SecondChanceNoGossip FilterState = "noGossip"
)

// ProvenHops lists the nodes of a subnet that take the segments which this node passes to them.
type ProvenHops struct {
	Subnet netip.Prefix
	// Nodes is sorted.
	Nodes []NodeName
}
