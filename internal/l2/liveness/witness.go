package liveness

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Speakers report failed nodes, so that the controller takes their pods out: see package deadpods.

const (
	// witnesses speakers, those before it by name, report a node. The controller needs two.
	witnesses = 4
	// reportTime is how long a report lasts. Kubernetes detects a failure itself within that time.
	reportTime = time.Minute
	// Flap damping: each return of a node without a reboot doubles the delay of the next report.
	// The delay is reset after flapResetTime without a failure.
	minFlapDelay  = 2 * time.Second
	maxFlapDelay  = 32 * time.Second
	flapResetTime = 10 * time.Minute
	// A path that misses refutedPings after another speaker has found its node working is unreliable: a
	// firewall may limit pings. Its silence supports no report until it has worked for refutedTime.
	refutedPings = 3
	refutedTime  = time.Minute
)

type witnessState struct {
	// report says that the node is silent, or is back. A new failure clears it.
	report lb.Silence
	// reportEnds is the time until which the report is published.
	reportEnds Time
	// incarnation is that of the node's speaker when the report began. If the same one returns, the
	// node has not rebooted.
	incarnation uint32
	// flapDelay is how long the node must be silent before a report. Each return without a reboot
	// doubles it.
	flapDelay time.Duration
	// lastFailedAt is the time of the last failure of the gossip path. It tells a new failure from
	// a known one.
	lastFailedAt Time
}

// reliability says whether the silence of a path is evidence against its node.
type reliability struct {
	// falseMisses counts the pings in a row that got no reply although the node was known to work.
	falseMisses int
	// unreliable is set after refutedPings false misses. A reply resets it once the refutedTime has
	// passed.
	unreliable bool
	// unreliableAt is the time of the last false miss that has set unreliable.
	unreliableAt Time
}

func (r *reliability) recordFalseMiss(now Time) {
	r.falseMisses++
	if r.falseMisses >= refutedPings {
		r.unreliable = true
		r.unreliableAt = now
	}
}

// recordReply records a reply. While the node has no speaker, the lack of refutations proves nothing.
func (r *reliability) recordReply(now Time, speakerRuns bool) {
	r.falseMisses = 0
	if speakerRuns && now >= r.unreliableAt+refutedTime {
		r.unreliable = false
	}
}

func (t *Tracker) updateSilences() {
	t.updateWitnessSince()
	var all []lb.Silence
	after := t.position(t.me.Name)
	closerWitnesses := 0
	for i := range t.others {
		n := t.others[(after+i)%len(t.others)]
		t.updateReport(n, closerWitnesses < witnesses)
		if t.hasReport(n) {
			all = append(all, n.report)
			t.recheckAt(n.reportEnds)
		}
		if n.health.SpeakerUp && !n.isMetalLB() {
			closerWitnesses++
		}
	}
	if !slices.Equal(all, t.own.silences) {
		t.out.StatusChanged = true
	}
	t.own.silences = all
}

// updateWitnessSince disqualifies this node as a witness while the fault may be here.
func (t *Tracker) updateWitnessSince() {
	l := t.own.gossip
	if l == nil || l.suspect || l.silent() {
		t.own.witnessSince = Never
		return
	}
	for _, n := range t.others {
		if t.justFailed(n) {
			t.recheckAt(n.gossipPath.failedAt + reportTime)
		}
	}
	somebodyReplies := slices.ContainsFunc(l.paths, (*path).replies)
	if t.halfFailed() || !somebodyReplies {
		t.own.witnessSince = Never
		return
	}
	t.own.witnessSince = min(t.own.witnessSince, max(t.now, l.until))
}

// justFailed reports whether a node has failed within the reportTime, and is still silent.
func (t *Tracker) justFailed(n *node) bool {
	return n.gossipPath.stillDown() && t.now < n.gossipPath.failedAt+reportTime
}

// halfFailed reports whether this node may have just ended up in the minority of a partition.
func (t *Tracker) halfFailed() bool {
	nodes, failed := 1, 0
	for _, n := range t.others {
		switch {
		case t.justFailed(n):
			nodes++
			failed++
		case n.gossipPath.canFail():
			nodes++
		}
	}
	return failed > 1 && 2*failed >= nodes
}

// updateReport updates what this speaker has to say about a node. Only a witness begins a report.
func (t *Tracker) updateReport(n *node, isWitness bool) {
	p := n.gossipPath
	if p.stillDown() && n.lastFailedAt != p.failedAt { // a new failure
		if t.now >= n.lastFailedAt+flapResetTime {
			n.flapDelay = 0
		}
		n.lastFailedAt = p.failedAt
		n.report = lb.Silence{}
		n.reportEnds = 0
	}
	reported := n.report.Node != ""
	sameSpeakerIsBack := !p.failed && n.lastStateAt > n.lastFailedAt && n.meta.Incarnation == n.incarnation
	switch {
	case !reported && isWitness && t.justFailed(n):
		t.reportSilence(n)
	case reported && !n.report.Over && sameSpeakerIsBack:
		n.report = lb.Silence{Node: n.Name, Over: true}
		n.reportEnds = t.now + reportTime
		n.flapDelay = min(max(2*n.flapDelay, minFlapDelay), maxFlapDelay)
	}
}

// reportSilence begins a report, if the silence is credible and has lasted long enough.
func (t *Tracker) reportSilence(n *node) {
	p := n.gossipPath
	credible := p.failedAt >= t.own.witnessSince && !p.unreliable
	if !credible || !t.podsUnreachable(n) {
		return
	}
	begins := p.failedAt + n.flapDelay
	ends := p.failedAt + reportTime
	t.recheckAt(begins)
	t.recheckAt(ends)
	if t.now >= begins {
		n.report = lb.Silence{Node: n.Name, For: t.now - n.failedSince}
		n.reportEnds = ends
		n.incarnation = n.meta.Incarnation
	}
}

// reportNeedsPings reports whether the silence of a node is reported, or will be after its delay.
// Its first reply has to end the report, or to prevent it.
func (n *node) reportNeedsPings(now Time) bool {
	delayed := n.gossipPath.stillDown() && now < n.gossipPath.failedAt+n.flapDelay
	reported := now < n.reportEnds && !n.report.Over
	return delayed || reported
}

// hasReport reports whether Status.Silences lists a node, as silent or as back.
func (t *Tracker) hasReport(n *node) bool {
	switch {
	case t.now >= n.reportEnds:
		return false
	case n.gossipPath.stillDown():
		return n.gossipPath.failedAt >= t.own.witnessSince
	}
	return n.report.Over
}

// podsUnreachable reports whether the failure of a node's gossip address cuts off its pods. Gossip
// may have a network of its own.
func (t *Tracker) podsUnreachable(n *node) bool {
	if t.cluster == nil {
		return false
	}
	return n.allPathsFailed() || slices.ContainsFunc(t.cluster.Nodes, func(o lb.Node) bool {
		return o.Name == n.Name && slices.Contains(o.Addresses, n.Addr.Addr())
	})
}
