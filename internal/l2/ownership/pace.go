package ownership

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
func (m *Machine) choosePace() {
	switch {
	case !m.mayRest():
		m.pace = pace{pause: m.interval()}
	case len(m.services.list) == 0 && !m.me.viewMayBeStale():
		m.pace = pace{resting: true, unneeded: true, pause: unneededPause}
	default:
		tolerated := min(m.leastTolerance()/pingsInTolerance, tolerantPause)
		m.pace = pace{resting: true, pause: max(tolerated, m.interval())}
	}
	m.out.Resting = m.pace.resting
	if r := &m.round; !r.open {
		r.next = min(r.next, max(m.now, r.began+m.pace.pause))
	}
}

// mayRest reports whether pings would notice a failure, and nothing is in doubt.
func (m *Machine) mayRest() bool {
	watches := m.start.done && m.config.Interval > 0 && m.config.Pings != Nobody && len(m.peers) > 0
	justChanged := m.now < max(m.own.stirredUntil, m.lastBurst+burstTime)
	if !watches || justChanged || m.own.rejoins {
		return false
	}
	return !m.own.routed.isUnsettled() && !slices.ContainsFunc(m.own.links, (*link).isUnsettled)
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
	return inDoubt || neverAnswered || missedProbe || !n.standing.speaks
}

// leastTolerance returns the shortest pause tolerance of this node and of the nodes that it watches.
func (m *Machine) leastTolerance() time.Duration {
	least := m.me.details.Tolerance
	m.eachLink(func(l *link) {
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
func (m *Machine) spares(p *path) bool {
	awaitsAnswer := p.silentSince != 0
	if !m.pace.resting || !p.second || awaitsAnswer {
		return false
	}
	ownsAddresses := len(m.services.byOwner[p.node.Name]) > 0
	return !ownsAddresses && m.round.count%spotCheck != 0
}

// probeRest returns the time between two probes of a speaker that answers. There is one probe in the pause tolerance of its node.
// A program with a Config.HangTime has already spent all the time that it can spare.
func (m *Machine) probeRest(n *node) time.Duration {
	if !m.pace.resting || m.config.HangTime > 0 {
		return probeInterval
	}
	return min(max(n.details.Tolerance, probeInterval), 2*probeInterval)
}
