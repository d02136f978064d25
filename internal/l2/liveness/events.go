package liveness

import (
	"net/netip"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Event is a fact from outside. The Tracker keeps the slices of an event, except those of [Replies], so the caller must not change them afterwards.
type Event interface{ apply(*Tracker) }

// Cluster is what the Tracker has to know of the objects in Kubernetes.
type Cluster struct {
	// Nodes is sorted by name.
	Nodes []lb.Node
	Pools []lb.Pool
	// Tolerance is how long the other nodes should wait for this node while it is silent.
	Tolerance time.Duration
}

// Links are all links of this node. A link on which the speaker cannot open its sockets must be marked as unusable.
type Links []lb.Link

// NotForwarding lists the sysctls that turn the forwarding of packets off.
type NotForwarding []string

// Peer is the speaker of a node, with its gossip address.
type Peer struct {
	Name lb.NodeName
	Addr netip.AddrPort
}

// Pods are the nodes with a speaker pod at the start of this speaker, whether its speaker runs or not.
type Pods []Peer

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

func (c Cluster) apply(t *Tracker) {
	t.cluster = &c
	t.changed = true
}

func (n NotForwarding) apply(t *Tracker) {
	t.own.notForwarding = n
	t.changed = true
}
