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
	// Report lists the networks that this node serves or has lost, and the sysctls that keep it
	// from forwarding.
	plan.Report
	// Omitted lists the networks for which gossip metadata has no room. All speakers ignore them.
	Omitted []lb.Network
	// Silences lists the nodes that this speaker has just lost, or has found again.
	Silences []lb.Silence
	// Unanswered lists the nodes that are silent, but not in Silences, because the fault may be here
	// or soon be over. Only people are told.
	Unanswered []lb.NodeName
	// LossyPaths lists the paths to other nodes that steadily lose some pings.
	LossyPaths []lb.LossyPath
	// Gateways are the default gateways of this node.
	Gateways []netip.Addr
	// Pinged means that some other node replies to pings.
	Pinged bool
	// Stats are the counters for the metrics.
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
	// Failed counts the paths to nodes that have failed.
	Failed Detections
	// Crashed counts the speakers that have exited without a leave message.
	Crashed Detections
	// Hung counts the speakers that have stopped replying while their nodes replied.
	Hung Detections
}

// Detections counts failures, and the total time for which they went unnoticed.
type Detections struct {
	// Count grows by one with each failure.
	Count uint64
	// Time is the sum of the estimated times from each failure to its detection.
	Time time.Duration
}

func (d *Detections) add(after time.Duration) {
	d.Count++
	d.Time += after
}

// Status returns the current status. The caller must not change it.
func (t *Tracker) Status() Status {
	return Status{
		Started:    t.start.done,
		Report:     t.me.health.Report,
		Omitted:    t.own.omitted,
		Silences:   t.own.silences,
		Unanswered: t.own.unanswered,
		LossyPaths: t.own.lossyPaths,
		Gateways:   t.own.gateways,
		Pinged:     slices.ContainsFunc(t.others, func(n *node) bool { return n.gossipPath.replies() }),
		Stats:      t.stats,
	}
}
