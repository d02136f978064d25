package ownership

import (
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// Each speaker assumes that the owner sends the bursts that it would send itself. That holds only while both have the same view. So a speaker whose
// view may be stale tells of the bursts that it has sent, and speakers tell each other of the bursts that they count on.

// staleLag is how long before its check falters a speaker may have stopped learning of changes.
const staleLag = 3 * time.Second

// staleness is the last period in which a speaker lacked the API server. It ends Never while it lasts.
type staleness struct{ staleSince, staleUntil Time }

// updateStaleness has to be called when the signs of a node may have changed.
func (n *node) updateStaleness(now Time) {
	if !n.lacksAPI() {
		n.staleUntil = min(n.staleUntil, now)
		return
	}
	if n.staleUntil != Never {
		n.staleSince = now - staleLag
	}
	n.staleUntil = Never
}

// viewMayBeStale reports whether the speaker of a node may have missed changes, or is still catching up.
func (n *node) viewMayBeStale() bool { return n.lacksAPI() || n.signs.API == fitness.Recovered }

func (n *node) lacksAPI() bool { return n.signs.API == fitness.Faltering || n.signs.API.IsBad() }

// lostBurst reports whether the speaker that had to send the last burst may have begun to hang before it did.
func (m *Machine) lostBurst(a *address, e election) bool {
	sender := m.peer(a.burstBy)
	if !a.needed || sender == nil || sender == e.owner || m.now >= a.burst+blindTime {
		return false
	}
	exited := sender.leaving || sender.stoppedAt != 0 && !sender.hangs
	stalled := !m.alive(sender) && !exited && sender.standing.forwards
	return stalled && sender.failedSince < a.burst+returnTime
}

// awaitsOthersBurst reports whether clients depend on a burst that another node should be sending right now, or may not have known of.
func (m *Machine) awaitsOthersBurst(a *address) bool {
	underWay := a.needed && !a.ownBurst && m.now < a.burst+burstWindow
	return underWay || m.lacksConfirmation(a)
}

// lacksConfirmation reports whether clients needed a burst of a speaker with a stale view, and that speaker has not told of it.
func (m *Machine) lacksConfirmation(a *address) bool {
	if !a.needed || a.ownBurst || m.now >= a.burst+blindTime {
		return false
	}
	sender := m.peer(a.burstBy)
	wasStale := sender != nil && sender.staleSince < a.burst && a.burst <= sender.staleUntil
	confirmed := a.toldBurst+overlapTime > a.burst
	return wasStale && !confirmed
}

// tellBurst tells of a burst that this speaker has just sent or assumed, if its view may be stale. An answer may cause the next burst, so it pauses.
func (m *Machine) tellBurst(a *address, e election) {
	a.unseenHold = m.me.viewMayBeStale() && a.givesOwnMAC() && !a.heldBy(m.me)
	concernsOthers := m.me.lacksAPI() && e.announces || a.unseenHold
	if concernsOthers && m.now >= m.exchanges.burstToldAt+firstRetry {
		m.exchanges.burstToldAt = m.now
		m.askAll()
	}
}

// burstAge returns the value for Holds.BurstAge.
func (m *Machine) burstAge(a *address) time.Duration {
	if !a.ownBurst {
		return 0
	}
	return m.ageOfBurst(a)
}

// awaitedAge returns the value for Holds.AwaitedAge.
func (m *Machine) awaitedAge(a *address, to *node) time.Duration {
	mayNotKnow := a.unseenHold || m.lacksConfirmation(a)
	if !mayNotKnow || a.burstBy != to.Name {
		return 0
	}
	return m.ageOfBurst(a)
}

// ageOfBurst returns the time since the last burst, or 0 if that no longer matters. It rounds up, so that addresses form few groups.
func (m *Machine) ageOfBurst(a *address) time.Duration {
	const step = 100 * time.Millisecond
	if m.now >= a.burst+blindTime {
		return 0
	}
	return (m.now - a.burst).Truncate(step) + step
}

// mergeBursts records the burst that another speaker has sent, and the one that it counts on.
func (m *Machine) mergeBursts(a *address, h Holds) {
	if h.BurstAge > 0 {
		a.toldBurst = max(a.toldBurst, m.now-h.BurstAge)
	}
	sent := a.ownBurst && a.burst+overlapTime > m.now-h.AwaitedAge
	if h.AwaitedAge > 0 && !sent {
		a.unheard = true
		a.owesBurst = true
		m.queueAddress(a)
	}
}

// predatesBurst reports whether a list of holders belongs to a drain that this node has ended. A speaker with a stale view ends none.
func (m *Machine) predatesBurst(a *address, h Holds, from lb.NodeName) bool {
	sender := m.peer(from)
	drainsHere := len(h.Holders) > 1 && h.Holders[len(h.Holders)-1] == m.me.Name
	ended := a.ownBurst && !a.needed && a.burst > m.now-h.Age+time.Second
	return drainsHere && ended && sender != nil && sender.viewMayBeStale()
}

// recordLinger has to be called before a burst ends the holds. The owner may see no need for that burst, and leave the clients of this node here.
func (m *Machine) recordLinger(a *address, e election, needed, drained bool) {
	switch {
	case drained || e.owner == m.me:
		a.lingerEnds = 0
	case needed && a.heldBy(m.me):
		a.lingerEnds = m.now + m.drainTime(a, e)
	}
}

// lingers reports whether this node goes on answering the clients that still have its MAC address. After a burst, there are none.
func (m *Machine) lingers(a *address, e election) bool {
	return m.now < a.lingerEnds && e.owner != nil && m.canServe(m.me, a, e) && !m.mustLeavePod(m.me, a, e)
}
