package liveness

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// A speaker reports the nodes that it has lost, so that the controller can take their pods out of Services: see package deadpods.

const (
	// witnesses is the number of speakers that report a node: those before it by name. The controller needs two.
	witnesses = 4
	// reportTime is how long a speaker reports a silence or its end. Kubernetes notices a failure itself within that time.
	reportTime = time.Minute
	// A node that has come back without a reboot must be silent for firstFlap before the next report, and twice as long after each further
	// return, up to lastFlap. That ends when it has not failed for calmTime.
	firstFlap = 2 * time.Second
	lastFlap  = 32 * time.Second
	calmTime  = 10 * time.Minute
	// A path that misses refutedPings after another speaker has found its node working is unreliable: a firewall may limit pings. Its silence
	// supports no report until it has worked for refutedTime.
	refutedPings = 3
	refutedTime  = time.Minute
)

// testimony is what this speaker reports about another node.
type testimony struct {
	// silence is reported until the time "reportEnds". It belongs to the run "run" of the node's speaker.
	silence    lb.Silence
	reportEnds Time
	run        uint32
	// delay is how long the node must be silent before a report. lostAt is the time of its last failure.
	delay  time.Duration
	lostAt Time
}

// reliability says whether the silence of a path is evidence against its node.
type reliability struct {
	// wrong counts the pings in a row that got no answer although the node was known to work.
	wrong int
	// wrongAt is the last time at which that made the path unreliable.
	unreliable bool
	wrongAt    Time
}

// missedWrongly records a missing answer on a refuted path.
func (r *reliability) missedWrongly(now Time) {
	r.wrong++
	if r.wrong >= refutedPings {
		r.unreliable = true
		r.wrongAt = now
	}
}

// gotAnswer records an answer. While the node has no speaker, the lack of refutations proves nothing.
func (r *reliability) gotAnswer(now Time, speakerRuns bool) {
	r.wrong = 0
	if speakerRuns && now >= r.wrongAt+refutedTime {
		r.unreliable = false
	}
}

// updateSilences updates Status.Silences.
func (t *Tracker) updateSilences() {
	t.updateTrust()
	var all []lb.Silence
	after := t.position(t.me.Name)
	closerWitnesses := 0
	for i := range t.peers {
		n := t.peers[(after+i)%len(t.peers)]
		t.updateTestimony(n, closerWitnesses < witnesses)
		if t.testifiesAbout(n) {
			all = append(all, n.silence)
			t.recheckAt(n.reportEnds)
		}
		if n.standing.Speaks && !n.isOld() {
			closerWitnesses++
		}
	}
	if !slices.Equal(all, t.own.silences) {
		t.out.StatusChanged = true
	}
	t.own.silences = all
}

// updateTrust records since when the silence of another node says something about that node, and not about this one.
func (t *Tracker) updateTrust() {
	l := t.own.gossip
	if l == nil || l.unheard || l.quiet() {
		t.own.trusted = Never
		return
	}
	for _, n := range t.peers {
		if t.justLost(n) {
			t.recheckAt(n.gossipPath.failedAt + reportTime)
		}
	}
	somebodyAnswers := slices.ContainsFunc(l.paths, (*path).answers)
	if t.lostHalf() || !somebodyAnswers {
		t.own.trusted = Never
		return
	}
	t.own.trusted = min(t.own.trusted, max(t.now, l.until))
}

// justLost reports whether a node has failed within the reportTime, and is still silent.
func (t *Tracker) justLost(n *node) bool {
	return n.gossipPath.broken() && t.now < n.gossipPath.failedAt+reportTime
}

// lostHalf reports whether so many nodes have just failed that this node may be in the smaller part of a split network.
func (t *Tracker) lostHalf() bool {
	nodes, lost := 1, 0
	for _, n := range t.peers {
		switch {
		case t.justLost(n):
			nodes++
			lost++
		case n.gossipPath.canFail():
			nodes++
		}
	}
	return lost > 1 && 2*lost >= nodes
}

// updateTestimony updates what this speaker has to say about a node. Only a witness begins a report.
func (t *Tracker) updateTestimony(n *node, isWitness bool) {
	p := n.gossipPath
	if p.broken() && n.lostAt != p.failedAt { // a new failure
		if t.now >= n.lostAt+calmTime {
			n.delay = 0
		}
		n.lostAt = p.failedAt
		n.silence = lb.Silence{}
		n.reportEnds = 0
	}
	reported := n.silence.Node != ""
	sameSpeakerIsBack := !p.failed && n.toldAt > n.lostAt && n.report.Run == n.run
	switch {
	case !reported && isWitness && t.justLost(n):
		t.reportSilence(n)
	case reported && !n.silence.Over && sameSpeakerIsBack:
		n.silence = lb.Silence{Node: n.Name, Over: true}
		n.reportEnds = t.now + reportTime
		n.delay = min(max(2*n.delay, firstFlap), lastFlap)
	}
}

// reportSilence begins the report about a silent node, if its silence is credible and has lasted long enough.
func (t *Tracker) reportSilence(n *node) {
	p := n.gossipPath
	credible := p.failedAt >= t.own.trusted && !p.unreliable
	if !credible || !t.cutsPods(n) {
		return
	}
	begins := p.failedAt + n.delay
	ends := p.failedAt + reportTime
	t.recheckAt(begins)
	t.recheckAt(ends)
	if t.now >= begins {
		n.silence = lb.Silence{Node: n.Name, For: t.now - n.failedSince}
		n.reportEnds = ends
		n.run = n.report.Run
	}
}

// reportNeedsPings reports whether the silence of a node is reported, or will be after its delay.
// Its first answer has to end the report, or to prevent it.
func (n *node) reportNeedsPings(now Time) bool {
	delayed := n.gossipPath.broken() && now < n.gossipPath.failedAt+n.delay
	reported := now < n.reportEnds && !n.silence.Over
	return delayed || reported
}

// testifiesAbout reports whether Status.Silences has an entry for a node: it is silent, or its silence is over.
func (t *Tracker) testifiesAbout(n *node) bool {
	switch {
	case t.now >= n.reportEnds:
		return false
	case n.gossipPath.broken():
		return n.gossipPath.failedAt >= t.own.trusted
	}
	return n.silence.Over
}

// cutsPods reports whether the failure of a node's gossip address cuts off its pods. Gossip may have a network of its own.
func (t *Tracker) cutsPods(n *node) bool {
	if t.cluster == nil {
		return false
	}
	return n.allPathsFailed() || slices.ContainsFunc(t.cluster.Nodes, func(o lb.Node) bool {
		return o.Name == n.Name && slices.Contains(o.Addresses, n.Addr.Addr())
	})
}
