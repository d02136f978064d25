package liveness

import (
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// On a link without addresses and without IPv6, pings are ARP frames, which switches may limit. So they are rare until one of them is missed.
// The link of gossip still shows at once that a node has failed. Only the failure of a port takes longer to notice.

// Unsent is a ping of the last step that was not sent. It must come in the next step.
type Unsent Target

func (e Unsent) apply(t *Tracker) {
	t.eachLink(func(l *link) {
		for _, p := range l.paths {
			if p.asked && p.Target == Target(e) {
				p.asked = false
				l.unsent = true
			}
		}
	})
}

// usesARP reports whether the pings of a path are ARP frames.
func (p *path) usesARP() bool { return p.MAC != lb.MAC{} }

// stirTime is how long pings by ARP are frequent after a change. In that time, a link can count as cut off and a path as failed.
const stirTime = cutOffTime + shakyTime

// stir has to be called when a path falls silent or answers again, or a link changes its state. Decisions compare the paths of all links, and need
// fresh answers for that.
func (t *Tracker) stir() { t.own.stirredUntil = t.now + stirTime }

// stirFor is like stir for a path. It ignores a node that only drops some pings, because that may go on forever.
func (t *Tracker) stirFor(p *path) {
	if !p.refuted {
		t.stir()
	}
}

// rationsPings reports whether a link is at rest, as far as its pings by ARP go.
func (t *Tracker) rationsPings(l *link) bool {
	newlyQuiet := l.quietRounds > 0 && t.now < max(l.quietSince+stirTime, t.demand.LastBurstEnds)
	if newlyQuiet || t.now < t.own.stirredUntil {
		return false
	}
	return !slices.ContainsFunc(l.paths, func(p *path) bool {
		if !p.usesARP() || !p.isTrusted() || !l.works() {
			return false
		}
		undecided := p.missed < decisive || t.now < p.silentSince+t.tolerance(p.node)+stirTime
		return p.checks > 0 || p.missed > 0 && undecided
	})
}

// rationedPath returns the path that gets the next ping by ARP of a link at rest, or nil if it is too early. That is the path that has waited
// longest. Every second time, paths that are watched or silent go first.
func (t *Tracker) rationedPath(l *link) (chosen *path) {
	if t.now < l.rationedAt+lb.ARPPingPause {
		return nil
	}
	preferred := func(p *path) bool { return l.rations%2 == 0 && (p.watched || p.missed > 0) && !p.node.dead }
	for _, p := range l.paths {
		switch {
		case !p.usesARP():
		case chosen == nil, preferred(p) && !preferred(chosen):
			chosen = p
		case preferred(p) == preferred(chosen) && p.askedAt < chosen.askedAt:
			chosen = p
		}
	}
	return chosen
}
