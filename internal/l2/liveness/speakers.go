package liveness

import (
	"cmp"
	"slices"
	"time"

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
	networks  []lb.Network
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
	signs    string
	succeeds bool

	speaker
	exchangeState
	testimony
	standing  Standing
	described Node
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
func (t *Tracker) alive(n *node) bool {
	return t.inGossip(n) && !n.leaving && n.stoppedAt == 0
}

// inGossip reports whether gossip lists the speaker of a node, or may only have failed to find it so far.
func (t *Tracker) inGossip(n *node) bool { return n.member || t.now < n.assumed }

// isOld reports whether the speaker is an older one.
func (n *node) isOld() bool { return n.report.Run == 0 }

// position returns the index that a node has or would have in t.peers.
func (t *Tracker) position(name lb.NodeName) int {
	i, _ := slices.BinarySearchFunc(t.peers, name, func(n *node, name lb.NodeName) int { return cmp.Compare(n.Name, name) })
	return i
}

// peer returns another node, or nil if it is unknown.
func (t *Tracker) peer(name lb.NodeName) *node {
	if i := t.position(name); i < len(t.peers) && t.peers[i].Name == name {
		return t.peers[i]
	}
	return nil
}

func (t *Tracker) addPeer(p Peer) *node {
	n := &node{Peer: p}
	t.peers = slices.Insert(t.peers, t.position(p.Name), n)
	t.own.rewire = true
	t.changed = true
	return n
}

// forgetDeletedNodes removes the nodes that have neither a speaker nor a Node object.
func (t *Tracker) forgetDeletedNodes() {
	if !t.start.done {
		return
	}
	before := len(t.peers)
	t.peers = slices.DeleteFunc(t.peers, func(n *node) bool {
		inUse := n.member || n.standing.Speaks || n.standing.Forwards
		return !inUse && !t.cluster.hasNode(n.Name)
	})
	if len(t.peers) < before {
		t.own.rewire = true
	}
}

func (c *Cluster) hasNode(name lb.NodeName) bool {
	return slices.ContainsFunc(c.Nodes, func(n lb.Node) bool { return n.Name == name })
}

func (e Member) apply(t *Tracker) {
	if e.Name == t.me.Name {
		return
	}
	n := t.peer(e.Name)
	if n == nil {
		n = t.addPeer(e.Peer)
	}
	if !n.member {
		t.ask(n)
		if n.report.Run == e.Report.Run && !n.leaving { // the speaker has only been silent
			n.stoppedAt = 0
			n.hangs = false
		}
	}
	if n.Peer != e.Peer {
		t.own.rewire = true
	}
	n.Peer = e.Peer
	n.member = true
	n.assumed = 0
	n.gossiped = e.Report
	t.setReport(n, e.Report)
	if n.report.Seq != n.detailsOf.Seq && n.askAt == 0 {
		t.ask(n)
	}
}

// setReport records a report, unless a newer one is known. A new run is a new speaker. An old speaker has no run, so each of its reports may come
// from a new speaker.
func (t *Tracker) setReport(n *node, r Report) {
	t.changed = true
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
		n.runAt = t.now
		n.succeeds = true
		t.ask(n)
	}
	n.report = r
	if !r.Unusable || !n.succeeds {
		n.signs = r.Signs
		n.succeeds = false
	}
	t.updateNetworksOf(n)
}

// confirmRun drops a run that gossip does not confirm. Its State was a replay, which would otherwise hide the real speaker for good.
func (t *Tracker) confirmRun(n *node) {
	unconfirmed := n.member && n.gossiped.Run != 0 && n.gossiped.Run != n.report.Run
	if !unconfirmed {
		return
	}
	if deadline := n.runAt + rejoinTime; t.now < deadline {
		t.recheckAt(deadline)
		return
	}
	n.formerRun = 0
	t.setReport(n, n.gossiped)
	n.formerRun = 0 // gossip may only be late
}

// updateNetworksOf keeps the last networks of a node while its new speaker has not told any.
func (t *Tracker) updateNetworksOf(n *node) {
	before := n.networks
	detailsAreCurrent := !n.isOld() && n.detailsOf.Run == n.report.Run && n.detailsOf.Seq >= n.report.Seq
	knowsItsLinks := !n.details.Starting || n.details.Recovering != nil
	if detailsAreCurrent && knowsItsLinks {
		n.networks = append(append([]lb.Network{}, n.report.Networks...), n.details.Recovering...)
	} else if !n.report.Unusable {
		n.networks = n.report.Networks
	}
	if !slices.Equal(before, n.networks) {
		t.own.rewire = true
	}
}

func (e Gone) apply(t *Tracker) {
	n := t.peer(e.Name)
	if n == nil || !n.member {
		return
	}
	if t.alive(n) && !n.hasFailedPath() {
		n.failedSince = t.now - e.Silent
	}
	n.member = false
	n.assumed = 0
	t.changed = true
	if t.gossipFails(n) {
		n.assumed = Never
	}
}

// gossipFails reports whether the fault is in the network of gossip, and may be at this node. Perhaps the switch has failed for all nodes.
func (t *Tracker) gossipFails(n *node) bool {
	if t.deaf() {
		return true
	}
	l := t.own.gossip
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
func (t *Tracker) limitAssumption(n *node) {
	switch {
	case n.member || t.now >= n.assumed:
	case t.gossipFails(n):
		n.assumed = Never
	case n.gossipPath.answers() && !n.isOld() && n.assumed > t.now+rejoinTime:
		n.assumed = t.now + returnTime // its State prolongs that
		t.ask(n)
	case n.gossipPath.answers():
		n.assumed = min(n.assumed, t.now+rejoinTime)
	default:
		n.assumed = min(n.assumed, t.now+switchTime)
	}
	t.recheckAt(n.assumed)
}

// left records that a speaker has said that it stops.
func (t *Tracker) left(name lb.NodeName, returns bool) {
	if n := t.peer(name); n != nil {
		n.leaving = true
		n.wasLeaving = true
		n.returns = returns
		if !returns {
			n.dead = true
		}
		n.failedSince = t.now
		t.changed = true
	}
}

func (e Closed) apply(t *Tracker) {
	if n := t.peer(lb.NodeName(e)); n != nil && t.alive(n) {
		t.broadcast(Notice{Crashed: n.Name})
		t.stopped(n, 0)
	}
}

// stopped records that a speaker has crashed, or has been silent for some time while its node answers.
func (t *Tracker) stopped(n *node, silent time.Duration) {
	if n == nil || !t.alive(n) {
		return
	}
	n.stoppedAt = t.now
	n.hangs = silent > 0
	n.failedSince = t.now - silent
	t.changed = true
	if n.hangs {
		t.stats.Hung.add(silent)
	} else {
		t.stats.Crashed.add(0)
	}
	t.note("speaker has crashed or hangs", n.Name, "")
}

// probeSpeakers probes the next speaker by name to notice if it hangs, and silent speakers to notice if they continue.
func (t *Tracker) probeSpeakers() {
	after := t.position(t.me.Name)
	found := false
	for i := range t.peers {
		n := t.peers[(after+i)%len(t.peers)]
		isNext := !found && n.standing.Speaks && n.networks != nil
		mayContinue := !t.alive(n) && !n.leaving && (n.member || n.standing.Forwards)
		switch {
		case isNext:
			found = true
			t.probe(n)
		case mayContinue && t.now >= n.probedAt+probeInterval:
			n.probedAt = t.now
			t.out.Probes = append(t.out.Probes, n.Peer)
		default:
			n.unanswered = 0
		}
	}
}

// probe sends the next probe to a speaker if that is due, or decides that the speaker hangs.
func (t *Tracker) probe(n *node) {
	if !n.gossipPath.answers() || !n.ponged { // the node is silent, too, or a firewall drops the probes
		n.unanswered = 0
	}
	pause := t.probeRest(n)
	if n.unanswered > 0 {
		pause = probePause
	}
	silent := t.now - n.probedSince
	switch {
	case t.now < n.probedAt+pause, t.pace.unneeded:
	case n.unanswered >= decisive && silent >= t.speakerTolerance(n):
		t.broadcast(Notice{Crashed: n.Name, Silent: silent})
		t.stopped(n, silent)
		t.recheck = t.now
	default:
		n.unanswered++
		if n.unanswered == 1 {
			n.probedSince = t.now
		}
		n.probedAt = t.now
		t.out.Probes = append(t.out.Probes, n.Peer)
	}
}

func (e Pong) apply(t *Tracker) {
	n := t.peer(lb.NodeName(e))
	if n == nil {
		return
	}
	n.ponged = true
	n.unanswered = 0
	// After a crash, the answer may come from a new speaker, which has not published its report yet.
	sameSpeaker := n.hangs || t.now >= n.stoppedAt+returnTime
	if n.stoppedAt != 0 && sameSpeaker {
		t.resumed(n)
	} else if !n.member && n.askAt == 0 {
		t.ask(n)
	}
}

// resumed records that a stopped speaker runs after all.
func (t *Tracker) resumed(n *node) {
	if !n.hangs || t.now < n.stoppedAt+doubtTolerance {
		n.speakerDoubt.renew(t.now)
	}
	n.stoppedAt = 0
	n.hangs = false
	t.changed = true
	t.ask(n)
}
