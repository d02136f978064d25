package liveness

import (
	"slices"
	"time"
)

// At rest, pings are most of what a speaker costs, so it sends only those that a timely failover needs. Anything unusual ends the rest, and
// everything that follows the first missing answer has the same timing at each pace.

const (
	// pingsInTolerance is the number of rounds within a pause tolerance, so that the wait for the next ping adds little to it.
	pingsInTolerance = 4
	// tolerantPause limits the time between these rounds. They also show that this node is cut off, which has no tolerance.
	tolerantPause = 250 * time.Millisecond
	// unneededPause is the time between two rounds without pings. A speaker that asked for no step could not notice that it has slept.
	unneededPause = time.Second
)

// pace says how often this speaker pings.
type pace struct {
	// resting means that all nodes and links are as they should be. "unneeded" means that, besides, a failure would concern no Service.
	resting, unneeded bool
	// pause is the time from the beginning of a round to that of the next one.
	pause time.Duration
}

// choosePace sets the pace. A shorter pause applies at once.
func (t *Tracker) choosePace() {
	switch {
	case !t.mayRest():
		t.pace = pace{pause: t.interval()}
	case !t.demand.Pings:
		t.pace = pace{resting: true, unneeded: true, pause: unneededPause}
	default:
		tolerated := min(t.leastTolerance()/pingsInTolerance, tolerantPause)
		t.pace = pace{resting: true, pause: max(tolerated, t.interval())}
	}
	t.out.Resting = t.pace.resting
	if r := &t.round; !r.open {
		r.next = min(r.next, max(t.now, r.began+t.pace.pause))
	}
}

// mayRest reports whether pings would notice a failure, and nothing is in doubt.
func (t *Tracker) mayRest() bool {
	watches := t.start.done && t.config.Interval > 0 && t.config.Pings != Nobody && len(t.peers) > 0
	justChanged := t.now < max(t.own.stirredUntil, t.demand.LastBurstEnds)
	if !watches || justChanged || t.own.rejoins {
		return false
	}
	return !t.own.routed.isUnsettled() && !slices.ContainsFunc(t.own.links, (*link).isUnsettled)
}

// isUnsettled reports whether a link waits for answers. One without carrier gets none.
func (l *link) isUnsettled() bool {
	if l.state == down {
		return false
	}
	return l.state != up || l.quietRounds > 0 || slices.ContainsFunc(l.paths, (*path).isUnsettled)
}

// isUnsettled reports whether the node of a path, or its speaker, has to be asked again soon. Gossip finds a dead node when it returns.
func (p *path) isUnsettled() bool {
	n := p.node
	if n == nil || n.dead && !p.watched {
		return false
	}
	inDoubt := p.missed > 0 || p.checks > 0 || p.failed
	neverAnswered := p.watched && !p.known
	missedProbe := n.unanswered > 1
	return inDoubt || neverAnswered || missedProbe || !n.standing.Speaks
}

// leastTolerance returns the shortest pause tolerance of this node and of the nodes that it watches.
func (t *Tracker) leastTolerance() time.Duration {
	least := t.me.details.Tolerance
	t.eachLink(func(l *link) {
		for _, p := range l.paths {
			if p.watched {
				least = min(least, p.node.details.Tolerance)
			}
		}
	})
	return least
}

// spares reports whether a path gets no ping in this round, although it is watched. The second watcher of a node shortens the mean wait for the
// next ping by a few milliseconds, which counts only if the node owns addresses.
func (t *Tracker) spares(p *path) bool {
	awaitsAnswer := p.silentSince != 0
	if !t.pace.resting || !p.second || awaitsAnswer {
		return false
	}
	ownsAddresses := slices.Contains(t.demand.Owners, p.node.Name)
	return !ownsAddresses && t.round.count%spotCheck != 0
}

// probeRest returns the time between two probes of a speaker that answers. There is one probe in the pause tolerance of its node.
// A program with a Config.HangTime has already spent all the time that it can spare.
func (t *Tracker) probeRest(n *node) time.Duration {
	if !t.pace.resting || t.config.HangTime > 0 {
		return probeInterval
	}
	return min(max(n.details.Tolerance, probeInterval), 2*probeInterval)
}
