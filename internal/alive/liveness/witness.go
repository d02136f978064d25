package liveness

import (
	"cmp"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Speakers report failed nodes, so that the controller takes their pods out: see package deadpods.

// witnesses speakers, those before it by name, report a node. The controller needs two.
const witnesses = 4

// credibility says when this node may report a failure. After a gap, switch ports may return late.
type credibility struct {
	// witnessSince is when this node's link became steady, or Never while the fault may be here.
	witnessSince Time
	// gapSince is when this node lost its link or half of the nodes, or 0 once they are back.
	gapSince Time
	// doubtEnds is when all nodes that work should be back after such a gap.
	doubtEnds Time
}

type witnessState struct {
	// report says that the node is silent, or is back. A new failure clears it.
	report lb.Silence
	// reportDue is when a report that is held back may begin, which can be Never. Otherwise, it is 0.
	reportDue Time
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

func (t *Tracker) updateSilences() {
	t.updateCredibility()
	var all []lb.Silence
	var unanswered []lb.NodeName
	after := t.position(t.me.Name)
	closerWitnesses := 0
	for i := range t.others {
		n := t.others[(after+i)%len(t.others)]
		t.updateReport(n, closerWitnesses < witnesses)
		if t.now < n.reportEnds && (n.gossipPath.stillDown() || n.report.Over) {
			all = append(all, n.report)
			t.recheckAt(n.reportEnds)
		}
		if n.reportDue != 0 && n.gossipPath.stillDown() {
			unanswered = append(unanswered, n.Name)
		}
		if n.health.SpeakerUp && !n.isMetalLB() {
			closerWitnesses++
		}
	}
	if !slices.Equal(all, t.own.silences) || !slices.Equal(unanswered, t.own.unanswered) {
		t.out.StatusChanged = true
	}
	t.own.silences = all
	t.own.unanswered = unanswered
}

func (t *Tracker) updateCredibility() {
	c := &t.own.credibility
	l := cmp.Or(t.own.gossip, t.own.tunnel)
	linkWorks := !l.suspect && !l.silent()
	c.witnessSince = min(c.witnessSince, max(t.now, l.until))
	if !linkWorks || t.halfFailed(t.now) {
		c.witnessSince = Never
	}
	// A node that was off long before a gap says nothing about this node's link.
	gapBegan := cmp.Or(c.gapSince, t.now)
	switch {
	case !linkWorks || t.halfFailed(gapBegan):
		c.gapSince = gapBegan
	case c.gapSince != 0:
		wait := holdDownTime
		if t.now >= c.gapSince+longGap {
			wait = switchTime
		}
		c.doubtEnds = max(c.doubtEnds, t.now+wait)
		c.gapSince = 0
	}
}

// justFailed reports whether a node is still silent, and failed at most the reportTime before "at".
func (n *node) justFailed(at Time) bool {
	return n.gossipPath.stillDown() && at < n.gossipPath.failedAt+reportTime
}

// halfFailed reports whether this node may have been in the minority of a partition since a time.
func (t *Tracker) halfFailed(since Time) bool {
	nodes, failed := 1, 0
	for _, n := range t.others {
		switch {
		case n.justFailed(since):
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
		n.witnessState = witnessState{lastFailedAt: p.failedAt, flapDelay: n.flapDelay}
	}
	t.recheckAt(p.failedAt + reportTime)
	isPending := n.reportDue != 0 || t.now < n.reportEnds
	reported := n.report.Node != ""
	sameSpeakerIsBack := !p.failed && n.lastStateAt > n.lastFailedAt && n.meta.Incarnation == n.incarnation
	switch {
	case p.stillDown() && isPending, !reported && isWitness && n.justFailed(t.now):
		t.reportSilence(n)
	case reported && !n.report.Over && sameSpeakerIsBack:
		n.report = lb.Silence{Node: n.Name, Over: true}
		n.reportEnds = t.now + reportTime
		n.flapDelay = min(max(2*n.flapDelay, minFlapDelay), maxFlapDelay)
	}
}

// reportSilence begins a report, or holds it back. It logs the first reason for that.
func (t *Tracker) reportSilence(n *node) {
	due, reason := t.earliestReport(n)
	somebodyReplies := slices.ContainsFunc(t.own.gossip.paths, (*path).replies)
	switch {
	case !t.podsUnreachable(n):
	case t.now < due:
		if n.reportDue == 0 {
			t.note("pods of a silent node stay for now: "+reason, n.Name, t.own.gossip.Name)
		}
		n.reportDue = due
		n.reportEnds = 0
		t.recheckAt(due)
	case n.reportEnds == 0 && somebodyReplies:
		n.report = lb.Silence{Node: n.Name, For: t.now - n.failedSince}
		n.reportDue = 0
		n.reportEnds = t.now + reportTime
		n.incarnation = n.meta.Incarnation
	}
}

// earliestReport returns when the failure of a node may be reported, and why not sooner.
func (t *Tracker) earliestReport(n *node) (Time, string) {
	p := n.gossipPath
	unwitnessed := p.failedAt < t.own.witnessSince
	switch {
	case unwitnessed && t.own.gapSince != 0:
		return Never, "this node may be cut off itself, or has just returned"
	case unwitnessed && t.now < t.own.doubtEnds:
		return t.own.doubtEnds, "its switch port may return later than this one"
	case p.unreliableAt != 0:
		return max(p.failedAt, p.silentSince) + max(longGap, n.flapDelay), "it has dropped pings before"
	}
	return p.failedAt + n.flapDelay, "it has returned without a reboot before"
}

// reportNeedsPings reports whether the silence of a node is reported, or will be after a delay.
// Its first reply has to end the report, or to prevent it.
func (n *node) reportNeedsPings(now Time) bool {
	delayed := n.gossipPath.stillDown() && now < n.reportDue && n.reportDue != Never
	reported := now < n.reportEnds && !n.report.Over
	return delayed || reported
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
