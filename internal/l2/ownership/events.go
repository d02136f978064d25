package ownership

import (
	"net/netip"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// Event is a fact from outside. The Machine keeps the slices of an event, except those of [Replies], so the caller must not change them afterwards.
type Event interface{ apply(*Machine) }

// Cluster holds the configuration and the Nodes. The first Cluster must come in the same step as all existing Services.
type Cluster struct {
	// View is the result of [plan.NewView] with the flags of the speaker. The Machine adds speakers, reports and links.
	View plan.View
	// Tolerance is how long the other nodes should wait for this node while it is silent.
	Tolerance time.Duration
}

// Service is a new, changed or deleted Service.
type Service struct {
	Key lb.ServiceKey
	// ServiceEndpoints is nil if the Service was deleted, or Herald does not handle it. The caller keeps the history for its Changes.
	*plan.ServiceEndpoints
	// Pending means that kube-proxy on this node does not forward to the node's new endpoint yet.
	Pending bool
}

// Links are all links of this node. A link on which the speaker cannot open its sockets must be marked as unusable.
type Links []lb.Link

// Signs is what the checks of this node show.
type Signs fitness.Signs

// NotForwarding lists the sysctls that turn the forwarding of packets off.
type NotForwarding []string

// Peer is the speaker of a node, with its gossip address.
type Peer struct {
	Name lb.NodeName
	Addr netip.AddrPort
}

// Pods describes the speaker pods at the start of this speaker.
type Pods struct {
	// Peers are the nodes with a speaker pod, whether its speaker runs or not.
	Peers []Peer
	// Restarted means that an earlier speaker has probably run on this node since the node booted.
	Restarted bool
}

// Searched means that the first search for the other speakers has ended.
type Searched struct{}

// Member is a speaker that gossip has found, or whose metadata has changed.
type Member struct {
	Peer
	Report Report
}

// Gone is a speaker that gossip has lost.
type Gone struct {
	Name lb.NodeName
	// Silent estimates how long the speaker has not answered.
	Silent time.Duration
}

// Closed is a speaker that has closed a connection which it keeps open as long as it runs.
type Closed lb.NodeName

// Pong is a speaker that has answered a probe: see Actions.Probes.
type Pong lb.NodeName

// Target is a receiver of pings. Its kernel answers.
type Target struct {
	// Link is the index of the link to use, or 0 to follow the routes.
	Link int
	Addr netip.Addr
	// MAC is zero for an ICMP echo request. Otherwise, the ping is an ARP probe for Addr to this MAC address.
	MAC lb.MAC
}

// Replies are the targets that have answered since the last step. The caller must pass all replies that have arrived, in every step.
// The event is a pointer, so that the caller can reuse its memory.
type Replies []Target

// Neighbors is the kernel's neighbor table.
type Neighbors struct {
	// Nodes holds the MAC addresses of the nodes in Actions.Nodes.
	Nodes []lb.Neighbor
	// Hosts are other machines, default gateways first.
	Hosts []netip.Addr
	// Gateways are the default gateways, sorted.
	Gateways []netip.Addr
}

// Claim is a gratuitous ARP or unsolicited NA of another machine for an address that this node answers for.
type Claim struct {
	Address netip.Addr
	MAC     lb.MAC
}

func (c Cluster) apply(m *Machine) {
	m.cluster = &c
	m.recordConditions()
	m.services.all = true
	m.changed = true
}

func (n NotForwarding) apply(m *Machine) {
	m.own.notForwarding = n
	m.changed = true
}
