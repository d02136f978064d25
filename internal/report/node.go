package report

import (
	"net/netip"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Version is the version of status.node that this package writes.
const Version = 1

// Node is what a speaker reports about its node. It is the zero value for a speaker of MetalLB.
type Node struct {
	// Links is nil while the speaker starts.
	Links *Links
	// ProxyDown means that the health check of kube-proxy fails.
	ProxyDown bool
	// Unforwarded lists announced addresses whose packets the kernel does not forward. Readers get the first of each IP family.
	Unforwarded []Unforwarded
	// Host is nil while the speaker starts.
	Host     *lb.Host
	Gateways []netip.Addr
	// PauseTolerance is nil while the speaker starts.
	PauseTolerance *PauseTolerance
	Silences       []lb.Silence
	// Conflicts are the addresses of Services that other machines use.
	Conflicts []lb.Conflict
	// Probe is the answer to the last request. It is nil unless the speaker can probe.
	Probe *lb.ProbeResult
	// Problems holds messages for people, by reason. Show them, but do not parse them. A speaker need not set those that follow from Links and
	// ProxyDown.
	Problems map[lb.Reason][]string

	// Typed means that the speaker writes status.node, so it reads spec.probe. Only [Decode] sets it.
	Typed bool
	// Unread says what [Decode] could not read. It is empty if it has read everything.
	Unread string
}

// Links says where a node can announce addresses.
type Links struct {
	// Networks is empty if the node has no usable link. In a decoded report, nil means that the networks are unknown.
	Networks []lb.Network
	// Lost lists the networks of links that have no carrier, or reach no other node.
	Lost []lb.Network
	// NotForwarding lists the sysctls that turn the forwarding of packets off: see [lb.ForwardingSetting].
	NotForwarding []string
}

// Unforwarded is an address whose packets do not reach the pods. Message gives the cause and the remedy.
type Unforwarded struct {
	Address netip.Addr
	Message string
}

// PauseTolerance is how long the other nodes wait for a node while it is silent. Origin tells people where the duration comes from.
type PauseTolerance struct {
	Duration time.Duration
	Origin   string
}
