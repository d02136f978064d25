package lb

import (
	"net/netip"
	"time"
)

// Conflict is an address that another machine uses.
type Conflict struct {
	Address netip.Addr
	MAC     string
	// Node is empty unless the machine is a node.
	Node NodeName
}

// Quarantined is an address that the controller does not assign, because another machine has
// answered a probe.
type Quarantined struct {
	Conflict
	Since, LastSeen time.Time
}

// ProbeRequest asks a speaker to find out whether other machines use some addresses.
type ProbeRequest struct {
	// ID is not zero.
	ID        uint64
	Addresses []netip.Addr
	Pace      Pace
}

// Pace says how much of a link's budget of frames some queries may use.
type Pace uint8

const (
	// Prompt queries wait only for a limit that the user has set.
	Prompt Pace = iota
	// Measured queries keep the link within its budget.
	Measured
	// AtRest queries leave room for a new Service.
	AtRest
)

// ARPPingPause is the time between two pings at rest on a link where pings are ARP frames.
const ARPPingPause = 550 * time.Millisecond

// ProbeResult is the answer to the ProbeRequest with the same ID.
type ProbeResult struct {
	ID   uint64
	Used []Conflict
	// Proxies are the MAC addresses of machines that answer for every address. Their answers do not
	// count.
	Proxies []string
	// Progress is about a newer request, whose frames wait for the budget of the link.
	Progress ProbeProgress
}

// ProbeProgress shows that a speaker still works on a request. Count grows every few seconds.
type ProbeProgress struct{ ID, Count uint64 }

const (
	// MaxProbes limits the addresses in a ProbeRequest.
	MaxProbes = 128
	// SingleService is the number of addresses of a Service with one of each family. More addresses
	// are probed like those of many Services.
	SingleService = 2
	// MaxConflicts limits the conflicts that one speaker reports.
	MaxConflicts = 256
)

// Machine returns the MAC address, followed by the node if there is one.
func (c Conflict) Machine() string {
	if c.Node == "" {
		return c.MAC
	}
	return c.MAC + " of node " + string(c.Node)
}

// String returns "192.0.2.1 is used by 02:00:00:00:00:01".
func (c Conflict) String() string { return c.Address.String() + " is used by " + c.Machine() }

// Query asks who has an address.
type Query struct {
	Address netip.Addr
	Link    string
	// InUse means that clients may use the address. Such a query is never duplicate address
	// detection, whose answer changes the caches of all hosts.
	InUse bool
}

// Round is a set of different queries whose sender needs to know when they have left the node.
type Round struct {
	ID      uint64
	Pace    Pace
	Queries []Query
	// Newcomers are the addresses that the node has probed for a single new Service. Their bursts
	// have to share the budget with the probes.
	Newcomers []netip.Addr
}

// Listening says which frames of other machines a node needs.
type Listening struct {
	// Addresses are those for which it needs claims and answers. Reserved is the part of them that
	// no node announces. The node answers probes for these, so that no other machine takes them.
	// Both are sorted.
	Addresses, Reserved []netip.Addr
}

// NoProbeAnswer is in the message of a Service that waits for speakers that do not answer.
const NoProbeAnswer = "no speaker answers the question"
