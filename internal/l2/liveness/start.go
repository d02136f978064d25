package liveness

import "time"

const (
	// stateWait limits how long a new speaker waits for the States of the others.
	stateWait = time.Second
	// pingWait limits how long it waits for the first answer of a node whose speaker does not run.
	pingWait = 200 * time.Millisecond
)

// start is the state of a new speaker. It takes no address before it knows who holds what.
type start struct {
	// searched is the time at which the first search for the other speakers ended.
	searched Time
	// done means that the speaker takes part in elections.
	done bool
}

func (e Pods) apply(t *Tracker) {
	for _, p := range e {
		if p.Name != t.me.Name && t.peer(p.Name) == nil {
			n := t.addPeer(p)
			n.report.Unusable = true
			n.absentSince = t.now
			n.listed = t.now
		}
	}
}

func (Searched) apply(t *Tracker) {
	t.start.searched = t.now
	t.changed = true
}

// tryToStart ends the start, as soon as this speaker knows its inputs and has heard enough of the other nodes.
func (t *Tracker) tryToStart() {
	hasInputs := t.cluster != nil && t.own.known != 0 && t.start.searched != 0
	if t.start.done || !hasInputs {
		return
	}
	for _, n := range t.peers {
		if until := t.awaitedUntil(n); t.now < until {
			t.recheckAt(until)
			return
		}
	}
	t.start.done = true
	t.out.StatusChanged = true
}

// awaitedUntil returns the time until which a new speaker waits for the State or the first answer of a node, or 0.
func (t *Tracker) awaitedUntil(n *node) Time {
	switch {
	case t.alive(n) && !n.isOld() && n.toldAt == 0:
		return t.start.searched + stateWait
	case !t.alive(n) && !n.gossipPath.known:
		return max(n.listed, t.own.known) + pingWait
	}
	return 0
}
