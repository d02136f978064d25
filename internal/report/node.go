package report

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// Version is the version of status.node that this package writes.
const Version = 7

// secondChanceVersion is the first version that has status.node.secondChance.
const secondChanceVersion = 6

// nudgesVersion is the first version whose speakers hand connections over, and nudge their clients.
const nudgesVersion = 7

// Node is what a speaker reports about its node. It is the zero value for a speaker of MetalLB.
type Node struct {
	// Started is when the speaker's process started. It is zero for an older speaker.
	Started time.Time
	// Links is nil while the speaker starts.
	Links *Links
	// ProxyDown means that the health check of kube-proxy fails.
	ProxyDown bool
	// NonStrictARP means that kube-proxy in IPVS mode lets the kernel answer ARP for Services.
	NonStrictARP bool
	// GossipAddressLost means that no link has the address that gossip uses.
	GossipAddressLost bool
	// Signs are the results of the speaker's checks.
	Signs fitness.Signs
	// WithoutAPI lists the other nodes whose speakers have lost the API server.
	WithoutAPI []lb.NodeName
	// CutOff means that the node reaches no other node.
	CutOff bool
	// Unanswered lists the silent nodes that are not in Silences. Herald does not act on it.
	Unanswered []lb.NodeName
	// Routes is nil for an older speaker, and while the speaker starts.
	Routes *Routes
	// Unforwarded lists announced addresses whose packets the kernel does not forward. Readers get
	// the first of each network: see [Node.NetworkOf].
	Unforwarded []Unforwarded
	// Host is nil while the speaker starts.
	Host     *lb.Host
	Gateways []netip.Addr
	// PauseTolerance is nil while the speaker starts.
	PauseTolerance *PauseTolerance
	Silences       []lb.Silence
	LossyPaths     []lb.LossyPath
	// Filter is nil for an older speaker, and while the speaker starts.
	Filter *lb.FilterStatus
	// SecondChance is nil for an older speaker, and while the speaker starts.
	SecondChance *lb.SecondChance
	// PredatesSecondChance means that the report has an older version. Only [Decode] sets it.
	PredatesSecondChance bool
	// PredatesNudges is like PredatesSecondChance, for a speaker that has the second chance.
	PredatesNudges bool
	// BFDPriorityRefused means that BFD runs without real-time priority.
	BFDPriorityRefused bool
	// Conflicts are the addresses of Services that other machines use.
	Conflicts []lb.Conflict
	// Probe is the answer to the last request. It is nil unless the speaker can probe.
	Probe *lb.ProbeResult
	// Problems holds messages for people, by reason. Show them, but do not parse them. A speaker
	// need not set those that follow from Links and ProxyDown.
	Problems map[lb.Reason][]string

	// Unread says what [Decode] could not read. It is empty if it has read everything.
	Unread string
}

// NetworkOf returns the network of the node that has an address. All other addresses of an IP
// family count as one network.
func (n Node) NetworkOf(a netip.Addr) netip.Prefix {
	best, _ := a.Prefix(0)
	if n.Links == nil {
		return best
	}
	for _, network := range n.Links.Networks {
		if network.Addr.Contains(a) && network.Addr.Bits() > best.Bits() {
			best = network.Addr.Masked()
		}
	}
	return best
}

// Links says where a node can announce addresses.
type Links struct {
	// Networks is empty if the node has no usable link. In a decoded report, nil means that the
	// networks are unknown.
	Networks []lb.Network
	// Lost lists the networks of links that have no carrier, or reach no other node.
	Lost []lb.Network
	// NotForwarding lists the sysctls that turn the forwarding of packets off: see
	// [lb.ForwardingSetting].
	NotForwarding []string
}

// Routes says which BGP routes of a node are the last choice because the node is not fit. Nil means
// that this is unknown.
type Routes struct {
	LastChoice []netip.Addr
	// Incomplete means that LastChoice lacks some addresses.
	Incomplete bool
}

// HasLastChoice reports whether any route is known to be the last choice.
func (r *Routes) HasLastChoice() bool { return r != nil && len(r.LastChoice) > 0 }

// IsLastChoice reports whether the routes of an address are the last choice.
func (r *Routes) IsLastChoice(a netip.Addr) (lastChoice, isKnown bool) {
	if r == nil {
		return false, false
	}
	listed := slices.Contains(r.LastChoice, a)
	return listed, listed || !r.Incomplete
}

// Unforwarded is an address whose packets do not reach the pods. Message gives the cause and the
// remedy.
type Unforwarded struct {
	Address netip.Addr
	Message string
}

// PauseTolerance is how long the other nodes wait for a node while it is silent. Origin tells
// people where the duration comes from.
type PauseTolerance struct {
	Duration time.Duration
	Origin   string
}
