package ownership

import (
	"cmp"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

const (
	// probeInterval is the time between two probes of the next speaker by name. An interval of 150 ms would double the CPU time of idle speakers.
	probeInterval = 500 * time.Millisecond
	// probePause is the time between two probes while the speaker does not answer.
	probePause = 40 * time.Millisecond
	// rejoinTime is how long gossip may take to find a speaker that it can reach.
	rejoinTime = 7 * time.Second
	// switchTime is how long the ports of a switch may take to return one after another.
	switchTime = time.Minute
)

// node is this node or another node.
type node struct {
	Peer
	// report is the newest report of the node's speaker. "details" belongs to the report detailsOf, which may be older.
	report, detailsOf Report
	details           Details
	// formerRun is the run of the previous speaker, whose reports may still arrive.
	formerRun uint32
	// gossiped is the last report from gossip. runAt is the time at which the run in "report" last changed.
	gossiped Report
	runAt    Time
	// networks are those in which the node last forwarded packets, or nil if they are unknown.
	networks []lb.Network
	// newMACs names the links whose MAC address has changed in this step.
	newMACs   []string
	neighbors []lb.Neighbor
	// outOfTouch means that a link or a path has been interrupted since the speaker told its details. The neighbor table may know better.
	outOfTouch bool

	paths      []*path
	gossipPath *path
	// failedSince estimates when the node or its speaker last stopped answering.
	failedSince Time
	// nodeDoubt follows a false alarm about the node, and speakerDoubt one about its speaker.
	nodeDoubt, speakerDoubt doubt

	// signs are those of the newest report. "succeeds" means that a new speaker starts, and that they are still those of its predecessor.
	signs    fitness.Signs
	succeeds bool

	speaker
	freeze
	exchangeState
	adviceState
	testimony
	standing standing
}

// speaker holds what is known about the speaker of another node.
type speaker struct {
	// member means that gossip lists the speaker. Until the time "assumed", the speaker counts as running although gossip does not list it.
	member  bool
	assumed Time
	// leaving means that the speaker has said that it stops, and "returns" that it expects a successor.
	leaving, returns bool
	// stoppedAt is the time at which the speaker crashed or began to hang, before gossip noticed it.
	stoppedAt Time
	hangs     bool
	// absentSince is the time since which the node has had no usable speaker. "listed" is the time at which only its pod was known.
	absentSince, listed Time
	// backAt is the time at which the last absence ended.
	backAt Time
	// dead means that the node has failed or shut down without a speaker. It may have rebooted since.
	dead bool
	// wasLeaving means that the present absence began with a leave message.
	wasLeaving bool

	// ponged means that the speaker has answered a probe at some time. "unanswered" counts the probes since its last answer, and
	// probedSince is the time of the first.
	ponged                bool
	unanswered            int
	probedSince, probedAt Time
}

// alive reports whether the speaker of a node runs.
func (m *Machine) alive(n *node) bool {
	return m.inGossip(n) && !n.leaving && n.stoppedAt == 0
}

// inGossip reports whether gossip lists the speaker of a node, or may only have failed to find it so far.
func (m *Machine) inGossip(n *node) bool { return n.member || m.now < n.assumed }

// isOld reports whether the speaker is an older one.
func (n *node) isOld() bool { return n.report.Run == 0 }

// position returns the index that a node has or would have in m.peers.
func (m *Machine) position(name lb.NodeName) int {
	i, _ := slices.BinarySearchFunc(m.peers, name, func(n *node, name lb.NodeName) int { return cmp.Compare(n.Name, name) })
	return i
}

// peer returns another node, or nil if it is unknown.
func (m *Machine) peer(name lb.NodeName) *node {
	if i := m.position(name); i < len(m.peers) && m.peers[i].Name == name {
		return m.peers[i]
	}
	return nil
}

func (m *Machine) addPeer(p Peer) *node {
	n := &node{Peer: p}
	m.peers = slices.Insert(m.peers, m.position(p.Name), n)
	m.own.rewire = true
	m.changed = true
	return n
}

// forgetDeletedNodes removes the nodes that have neither a speaker nor a Node object.
func (m *Machine) forgetDeletedNodes() {
	if m.planner == nil {
		return
	}
	before := len(m.peers)
	m.peers = slices.DeleteFunc(m.peers, func(n *node) bool {
		inUse := n.member || n.standing.speaks || n.standing.forwards
		deleted := !inUse && !m.planner.HasNode(n.Name)
		if deleted {
			m.holders.Forget(n.Name)
		}
		return deleted
	})
	if len(m.peers) < before {
		m.own.rewire = true
	}
}

func (e Member) apply(m *Machine) {
	if e.Name == m.me.Name {
		return
	}
	n := m.peer(e.Name)
	if n == nil {
		n = m.addPeer(e.Peer)
	}
	if !n.member {
		m.ask(n)
		if n.report.Run == e.Report.Run && !n.leaving { // the speaker has only been silent
			n.stoppedAt = 0
			n.hangs = false
		}
	}
	if n.Peer != e.Peer {
		m.own.rewire = true
	}
	n.Peer = e.Peer
	n.member = true
	n.assumed = 0
	n.gossiped = e.Report
	m.setReport(n, e.Report)
	if n.report.Seq != n.detailsOf.Seq && n.askAt == 0 {
		m.ask(n)
	}
}

// setReport records a report, unless a newer one is known. A new run is a new speaker. An old speaker has no run, so each of its reports may come
// from a new speaker.
func (m *Machine) setReport(n *node, r Report) {
	m.changed = true
	hasRun := r.Run != 0
	ofFormerSpeaker := hasRun && r.Run == n.formerRun
	ofSameSpeaker := hasRun && r.Run == n.report.Run
	if ofFormerSpeaker || ofSameSpeaker && r.Seq < n.report.Seq {
		return
	}
	if !ofSameSpeaker {
		n.formerRun = n.report.Run
		n.leaving = false
		n.returns = false
		n.stoppedAt = 0
		n.hangs = false
		n.unanswered = 0
		n.runAt = m.now
		n.succeeds = true
		n.received = nil
		m.holders.Forget(n.Name)
		m.ask(n)
	}
	n.report = r
	n.recordSigns()
	m.updateNetworksOf(n)
}

// confirmRun drops a run that gossip does not confirm. Its State was a replay, which would otherwise hide the real speaker for good.
func (m *Machine) confirmRun(n *node) {
	unconfirmed := n.member && n.gossiped.Run != 0 && n.gossiped.Run != n.report.Run
	if !unconfirmed {
		return
	}
	if deadline := n.runAt + rejoinTime; m.now < deadline {
		m.recheckAt(deadline)
		return
	}
	n.formerRun = 0
	m.setReport(n, n.gossiped)
	n.formerRun = 0 // gossip may only be late
}

// updateNetworksOf keeps the last networks of a node while its new speaker has not told any.
func (m *Machine) updateNetworksOf(n *node) {
	before := n.networks
	detailsAreCurrent := !n.isOld() && n.detailsOf.Run == n.report.Run && n.detailsOf.Seq >= n.report.Seq
	knowsItsLinks := !n.details.Starting || n.details.Recovering != nil
	if detailsAreCurrent && knowsItsLinks {
		n.networks = append(append([]lb.Network{}, n.report.Networks...), n.details.Recovering...)
	} else if !n.report.Unusable {
		n.networks = n.report.Networks
	}
	if !slices.Equal(before, n.networks) {
		m.own.rewire = true
	}
}

func (e Gone) apply(m *Machine) {
	n := m.peer(e.Name)
	if n == nil || !n.member {
		return
	}
	if m.alive(n) && !n.hasFailedPath() {
		n.failedSince = m.now - e.Silent
	}
	n.member = false
	n.assumed = 0
	m.changed = true
	if m.gossipFails(n) {
		n.assumed = Never
	}
}

// gossipFails reports whether the fault is in the network of gossip, and may be at this node. Perhaps the switch has failed for all nodes.
func (m *Machine) gossipFails(n *node) bool {
	if m.deaf() {
		return true
	}
	l := m.own.gossip
	if l == nil || !l.quiet() {
		return false
	}
	othersAreSilentToo := slices.ContainsFunc(l.paths, func(p *path) bool { return p.node != n && p.canFail() })
	return othersAreSilentToo && n.answersBeside(l)
}

// answersBeside reports whether a node answers on another link than this one.
func (n *node) answersBeside(l *link) bool {
	return slices.ContainsFunc(n.paths, func(p *path) bool { return p.link != l && p.answers() && !p.link.quiet() })
}

// limitAssumption limits how long a speaker counts as running, as soon as gossip has a chance to find it.
func (m *Machine) limitAssumption(n *node) {
	switch {
	case n.member || m.now >= n.assumed:
	case m.gossipFails(n):
		n.assumed = Never
	case n.gossipPath.answers() && !n.isOld() && n.assumed > m.now+rejoinTime:
		n.assumed = m.now + returnTime // its State prolongs that
		m.ask(n)
	case n.gossipPath.answers():
		n.assumed = min(n.assumed, m.now+rejoinTime)
	default:
		n.assumed = min(n.assumed, m.now+switchTime)
	}
	m.recheckAt(n.assumed)
}

// left records that a speaker has said that it stops.
func (m *Machine) left(name lb.NodeName, returns bool) {
	if n := m.peer(name); n != nil {
		n.leaving = true
		n.wasLeaving = true
		n.returns = returns
		if !returns {
			n.dead = true
		}
		n.failedSince = m.now
		m.changed = true
	}
}

func (e Closed) apply(m *Machine) {
	if n := m.peer(lb.NodeName(e)); n != nil && m.alive(n) {
		m.broadcast(Message{Crashed: n.Name})
		m.stopped(n, 0)
	}
}

// stopped records that a speaker has crashed, or has been silent for some time while its node answers.
func (m *Machine) stopped(n *node, silent time.Duration) {
	if n == nil || !m.alive(n) {
		return
	}
	n.stoppedAt = m.now
	n.hangs = silent > 0
	n.failedSince = m.now - silent
	m.changed = true
	if n.hangs {
		m.stats.Hung.add(silent)
	} else {
		m.stats.Crashed.add(0)
	}
	m.note("speaker has crashed or hangs", n.Name, "")
}

// probeSpeakers probes the next speaker by name to notice if it hangs, and silent speakers to notice if they continue.
func (m *Machine) probeSpeakers() {
	after := m.position(m.me.Name)
	found := false
	for i := range m.peers {
		n := m.peers[(after+i)%len(m.peers)]
		isNext := !found && n.standing.speaks && n.networks != nil
		mayContinue := !m.alive(n) && !n.leaving && (n.member || n.standing.forwards)
		switch {
		case isNext:
			found = true
			m.probe(n)
		case mayContinue && m.now >= n.probedAt+probeInterval:
			n.probedAt = m.now
			m.out.Probes = append(m.out.Probes, n.Peer)
		default:
			n.unanswered = 0
		}
	}
}

// probe sends the next probe to a speaker if that is due, or decides that the speaker hangs.
func (m *Machine) probe(n *node) {
	if !n.gossipPath.answers() || !n.ponged { // the node is silent, too, or a firewall drops the probes
		n.unanswered = 0
	}
	pause := m.probeRest(n)
	if n.unanswered > 0 {
		pause = probePause
	}
	silent := m.now - n.probedSince
	switch {
	case m.now < n.probedAt+pause, m.pace.unneeded:
	case n.unanswered >= decisive && silent >= m.speakerTolerance(n):
		m.broadcast(Message{Crashed: n.Name, Silent: silent})
		m.stopped(n, silent)
		m.recheck = m.now
	default:
		n.unanswered++
		if n.unanswered == 1 {
			n.probedSince = m.now
		}
		n.probedAt = m.now
		m.out.Probes = append(m.out.Probes, n.Peer)
	}
}

func (e Pong) apply(m *Machine) {
	n := m.peer(lb.NodeName(e))
	if n == nil {
		return
	}
	n.ponged = true
	n.unanswered = 0
	// After a crash, the answer may come from a new speaker, which has not published its report yet.
	sameSpeaker := n.hangs || m.now >= n.stoppedAt+returnTime
	if n.stoppedAt != 0 && sameSpeaker {
		m.resumed(n)
	} else if !n.member && n.askAt == 0 {
		m.ask(n)
	}
}

// resumed records that a stopped speaker runs after all.
func (m *Machine) resumed(n *node) {
	if !n.hangs || m.now < n.stoppedAt+doubtTolerance {
		n.speakerDoubt.renew(m.now)
	}
	n.stoppedAt = 0
	n.hangs = false
	m.changed = true
	m.ask(n)
}
