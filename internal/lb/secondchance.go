package lb

import "net/netip"

// MaxRingNodes is the largest number of nodes in one subnet that pass segments to each other.
const MaxRingNodes = 16

// SecondChance says whether a node passes the TCP segments of connections that it does not know to
// other nodes. An open connection then survives a move of its address or route.
type SecondChance struct {
	// State is that of the filter for this job, or one of the two states below.
	State FilterState
	// Message has details for people. It may be empty. In the state working, it says that the
	// node's own firewall drops the probes.
	Message string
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
