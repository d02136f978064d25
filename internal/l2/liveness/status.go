package liveness

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// Status is what a speaker reports about the links and nodes.
type Status struct {
	// Started means that the speaker takes part in elections.
	Started bool
	plan.Report
	// Omitted lists the networks for which gossip metadata has no room. All speakers ignore them.
	Omitted []lb.Network
	// Silences lists the nodes that this speaker has just lost, or has found again.
	Silences []lb.Silence
	// Gateways are the default gateways of this node.
	Gateways []netip.Addr
	// Pinged means that some other node replies to pings.
	Pinged bool
	Stats
}

// Stats counts events since the start.
type Stats struct {
	// Suspicions counts how often this speaker asked for indirect pings.
	Suspicions uint64
	// FalseFailures counts failed nodes that replied within a second, or that gossip still listed.
	FalseFailures uint64
	// Late counts the ping rounds that ended late, because this process got no CPU time.
	Late uint64
	// Failed counts nodes. Crashed and Hung count speakers.
	Failed, Crashed, Hung Detections
}

// Detections counts failures, and the total time for which they went unnoticed.
type Detections struct {
	Count uint64
	Time  time.Duration
}

func (d *Detections) add(after time.Duration) {
	d.Count++
	d.Time += after
}

// Status returns the current status. The caller must not change it.
func (t *Tracker) Status() Status {
	return Status{
		Started:  t.start.done,
		Report:   t.me.health.Report,
		Omitted:  t.own.omitted,
		Silences: t.own.silences,
		Gateways: t.own.gateways,
		Pinged:   slices.ContainsFunc(t.peers, func(n *node) bool { return n.gossipPath.replies() }),
		Stats:    t.stats,
	}
}
