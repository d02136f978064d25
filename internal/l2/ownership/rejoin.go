package ownership

import "slices"

// A node that has lost most others cannot tell their failure from a fault of its own switch port, so it takes their addresses. When one of them answers
// again, it was probably this node that was cut off, and clients can hear it from now on. Its gratuitous frames would take them from working nodes. So
// it sends none until the others have told it their state. The same holds for a speaker that has not run for a while: the others may have moved its clients.

// noteSleep begins such a pause if this step comes much later than the speaker has asked for.
func (m *Machine) noteSleep(due Time) {
	slept := m.now-aloneTime > due
	if slept && m.start.done && m.gossips() && len(m.peers) > 0 {
		m.own.wokeAt = m.now
		m.changed = true
		m.out.Rejoin = true
		m.out.Reunited = true
		m.askAll()
		m.beginRejoin()
	}
}

func (m *Machine) beginRejoin() {
	m.own.rejoins = true
	m.own.rejoinedAt = m.now
	m.round.hurry = true
	m.queueAllAddresses()
}

// noteReturn begins such a pause, if this node was not with the majority on the link of a path that has just returned.
func (m *Machine) noteReturn(returned *path) {
	if !m.own.rejoins && returned.link.lacksMajority() {
		m.beginRejoin()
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
func (m *Machine) awaitsReturn(l *link) bool {
	bursting := m.now < m.lastBurst+burstTime
	return m.own.rejoins || bursting && l.lacksMajority()
}

// endRejoin ends the pause when no returned path waits for the state of its speaker. Not all paths return in the same round.
func (m *Machine) endRejoin() {
	if allBack := m.own.rejoinedAt + 2*m.interval(); m.own.rejoins && m.now < allBack {
		m.recheckAt(allBack)
		return
	}
	owesState := func(n *node) bool {
		canTell := !n.hasFailed() && !n.isOld()
		return canTell && (n.askAt != 0 || n.toldAt < m.own.wokeAt)
	}
	if waitEnds := m.own.wokeAt + stateWait; m.own.wokeAt != 0 && m.now < waitEnds && slices.ContainsFunc(m.peers, owesState) {
		m.recheckAt(waitEnds)
		return
	}
	waits := func(p *path) bool { return p.failed && p.returnedAt != 0 }
	hasWaitingPath := func(n *node) bool { return slices.ContainsFunc(n.paths, waits) }
	if m.own.rejoins && !slices.ContainsFunc(m.peers, hasWaitingPath) {
		m.own.rejoins = false
		m.queueAllAddresses()
	}
}

func (m *Machine) queueAllAddresses() {
	for _, s := range m.services.list {
		m.services.enqueue(s)
	}
}
