package ownership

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
		r.unreliable, r.wrongAt = true, now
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
func (m *Machine) updateSilences() {
	if l := m.own.gossip; l == nil || l.unheard || l.quiet() || m.lostHalf() {
		m.own.trusted = Never
	} else {
		m.own.trusted = min(m.own.trusted, max(m.now, l.until))
	}
	var all []lb.Silence
	after, between := m.position(m.me.Name), 0
	for i := range m.peers {
		n := m.peers[(after+i)%len(m.peers)]
		if m.updateTestimony(n, between < witnesses) {
			all = append(all, n.silence)
		}
		if n.standing.speaks && !n.isOld() {
			between++
		}
	}
	m.out.StatusChanged = m.out.StatusChanged || !slices.Equal(all, m.own.silences)
	m.own.silences = all
}

// lostHalf reports whether so many nodes have just failed that this node may be in the smaller part of a split network. In a pair, a host
// has answered if the link is not quiet.
func (m *Machine) lostHalf() bool {
	nodes, lost := 1, 0
	for _, n := range m.peers {
		switch p := n.gossipPath; {
		case p.failed && p.returnedAt == 0 && m.before(p.failedAt+reportTime):
			nodes, lost = nodes+1, lost+1
		case p.known && !p.failed:
			nodes++
		}
	}
	return lost > 1 && 2*lost >= nodes
}

// updateTestimony reports whether there is something to say about a node.
func (m *Machine) updateTestimony(n *node, mayReport bool) bool {
	p := n.gossipPath
	silent := p.failed && p.returnedAt == 0
	if silent && n.lostAt != p.failedAt {
		if m.now >= n.lostAt+calmTime {
			n.delay = 0
		}
		n.lostAt, n.silence, n.reportEnds = p.failedAt, lb.Silence{}, 0
	}
	switch reported := n.silence.Node != ""; {
	case silent && !reported:
		credible := p.failedAt >= m.own.trusted && !p.unreliable
		if mayReport && credible && m.cutsPods(n) && m.before(p.failedAt+reportTime) && !m.before(p.failedAt+n.delay) {
			n.silence, n.reportEnds, n.run = lb.Silence{Node: n.Name, For: m.now - n.failedSince}, p.failedAt+reportTime, n.report.Run
		}
	case silent:
		return p.failedAt >= m.own.trusted && m.before(n.reportEnds)
	case reported && !n.silence.Over && !p.failed && n.toldAt > n.lostAt && n.report.Run == n.run:
		n.silence, n.reportEnds = lb.Silence{Node: n.Name, Over: true}, m.now+reportTime
		n.delay = min(max(2*n.delay, firstFlap), lastFlap)
	}
	return silent != n.silence.Over && m.before(n.reportEnds)
}

// cutsPods reports whether the failure of a node's gossip address cuts off its pods. Gossip may have a network of its own.
func (m *Machine) cutsPods(n *node) bool {
	if m.cluster == nil {
		return false
	}
	return n.allPathsFailed() || slices.ContainsFunc(m.cluster.View.Nodes, func(o lb.Node) bool {
		return o.Name == n.Name && slices.Contains(o.Addresses, n.Addr.Addr())
	})
}
