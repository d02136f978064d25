package liveness

import "slices"

// A node that has lost most others cannot tell their failure from a fault of its own switch port, so it takes their addresses. When one of them answers
// again, it was probably this node that was cut off, and clients can hear it from now on. Its gratuitous frames would take them from working nodes. So
// it sends none until the others have told it their state. The same holds for a speaker that has not run for a while: the others may have moved its clients.

// noteSleep begins such a pause if this step comes much later than the speaker has asked for.
func (t *Tracker) noteSleep(due Time) {
	slept := t.now-aloneTime > due
	if slept && t.start.done && t.gossips() && len(t.peers) > 0 {
		t.own.wokeAt = t.now
		t.changed = true
		t.out.Rejoin = true
		t.out.Reunited = true
		t.AskAll()
		t.beginRejoin()
	}
}

func (t *Tracker) beginRejoin() {
	t.own.rejoins = true
	t.own.rejoinedAt = t.now
	t.round.hurry = true
	t.changes.Rejoin = true
}

// noteReturn begins such a pause, if this node was not with the majority on the link of a path that has just returned.
func (t *Tracker) noteReturn(returned *path) {
	if !t.own.rejoins && returned.link.lacksMajority() {
		t.beginRejoin()
	}
}

// lacksMajority reports whether at least half of the nodes on a link have failed.
func (l *link) lacksMajority() bool {
	lead := 1
	for _, p := range l.paths {
		switch {
		case p.node == nil || !p.known:
		case p.failed:
			lead--
		default:
			lead++
		}
	}
	return lead <= 0
}

// awaitsReturn reports whether this node has to learn at once which nodes are back on a link.
func (t *Tracker) awaitsReturn(l *link) bool {
	bursting := t.now < t.demand.LastBurstEnds
	return t.own.rejoins || bursting && l.lacksMajority()
}

// endRejoin ends the pause when no returned path waits for the state of its speaker. Not all paths return in the same round.
func (t *Tracker) endRejoin() {
	if allBack := t.own.rejoinedAt + 2*t.interval(); t.own.rejoins && t.now < allBack {
		t.recheckAt(allBack)
		return
	}
	owesState := func(n *node) bool {
		canTell := !n.hasFailed() && !n.isOld()
		return canTell && (n.askAt != 0 || n.toldAt < t.own.wokeAt)
	}
	if waitEnds := t.own.wokeAt + stateWait; t.own.wokeAt != 0 && t.now < waitEnds && slices.ContainsFunc(t.peers, owesState) {
		t.recheckAt(waitEnds)
		return
	}
	waits := func(p *path) bool { return p.failed && p.returnedAt != 0 }
	hasWaitingPath := func(n *node) bool { return slices.ContainsFunc(n.paths, waits) }
	if t.own.rejoins && !slices.ContainsFunc(t.peers, hasWaitingPath) {
		t.own.rejoins = false
		t.changes.Rejoin = true
	}
}
