package ownership

import (
	"fmt"
	"hash/crc32"
	"net/netip"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// A speaker without the API server has a stale view of Nodes, Services and endpoints, so its own elections would fight those of the others. The
// first speakers by name that have the API server therefore tell it the results for its node, and it follows one of them.

const (
	maxAdvisers = 3
	// maxAdvised limits each list in an Advice.
	maxAdvised = 16384
	// Advice takes a look at all Services, so the pause between two of them grows with their number.
	advicePause, advicePausePerService = 50 * time.Millisecond, 100 * time.Microsecond
	// catchUpTime limits how long a speaker waits for its watches after the API server is back. Their backoff is up to one minute.
	catchUpTime = 70 * time.Second
)

// Advice is the part of a State for a speaker that has lost the API server.
type Advice struct {
	// Seq orders the advice of one run of the sender.
	Seq uint32 `json:"seq"`
	// Owned, Kept and Outdated are described in [plan.Advice].
	Owned    []netip.Addr `json:"owned,omitempty"`
	Kept     []netip.Addr `json:"kept,omitempty"`
	Outdated []netip.Addr `json:"outdated,omitempty"`
	// Digest is a checksum of the sender's Nodes, Services and endpoints.
	Digest uint32 `json:"digest"`
}

func (a *Advice) hasSameAddresses(o *Advice) bool {
	sameOwner := slices.Equal(a.Owned, o.Owned) && slices.Equal(a.Kept, o.Kept)
	return sameOwner && slices.Equal(a.Outdated, o.Outdated)
}

// adviceState is the advice between this speaker and another one.
type adviceState struct{ given, received *Advice }

// advising is the state of this speaker as an adviser, and as a speaker without the API server.
type advising struct {
	// outdated means that the given advice may be wrong. "next" is the earliest time to correct it.
	outdated bool
	next     Time
	seq      uint32

	// source is the advice that this speaker follows, or nil. "followed" holds its lists.
	source   *Advice
	followed *plan.Advice
	// catchingUp means that the API server is back, but that this speaker still says the opposite, until the time caughtUp.
	catchingUp bool
	caughtUp   Time
	// current means that it already knows what its adviser knows.
	current bool
}

// advise corrects the advice for the other speakers. It returns the time at which it has to run again.
func (m *Machine) advise() (due Time) {
	all := &m.advice
	if !all.outdated {
		return Never
	}
	if m.now < all.next {
		return all.next
	}
	all.outdated = false
	for _, n := range m.peers {
		if !n.signs.API.IsBad() || !m.alive(n) || !m.isAdviser() {
			n.given = nil
			continue
		}
		all.next = m.now + advicePause + time.Duration(len(m.services.list))*advicePausePerService
		advice := m.adviceFor(n)
		if n.given == nil || !advice.hasSameAddresses(n.given) || advice.Digest != n.given.Digest {
			all.seq++
			advice.Seq = all.seq
			n.given = advice
			m.ask(n)
		}
	}
	return Never
}

func (n *node) canAdvise() bool { return n.standing.speaks && n.signs.API == fitness.Works }

// deniesFailedLink reports whether a speaker counts on a link that has failed as seen from here. One of the two nodes is cut off, and does not know.
func (n *node) deniesFailedLink() bool {
	return len(n.standing.serves.Networks) < len(n.report.Networks)
}

func (m *Machine) isAdviser() bool { return m.me.canAdvise() && m.isAmongFirst((*node).canAdvise) }

// isAmongFirst reports whether fewer than maxAdvisers of the selected nodes come before this one by name.
func (m *Machine) isAmongFirst(selected func(*node) bool) bool {
	earlier := 0
	for _, n := range m.peers[:m.position(m.me.Name)] {
		if selected(n) {
			earlier++
		}
	}
	return earlier < maxAdvisers
}

func (m *Machine) adviceFor(n *node) *Advice {
	advice := &Advice{Digest: m.digest()}
	for _, s := range m.services.list {
		for _, addr := range s.ServiceEndpoints.Service.Addresses {
			owner := m.electionOf(addr).owner
			owns := owner == n
			// Kubernetes soon calls the pods of such a node not ready. If no other node can take over, the node goes on as it is.
			keeps := owner == nil && m.holders.LastHolder(addr) == n.Name
			if owns {
				advice.Owned = appendAdvised(advice.Owned, addr)
			}
			if keeps {
				advice.Kept = appendAdvised(advice.Kept, addr)
			}
			if m.planner.Outdates(n.Name, *s.ServiceEndpoints, addr) {
				advice.Outdated = appendAdvised(advice.Outdated, addr)
			}
		}
	}
	return advice
}

func appendAdvised(list []netip.Addr, a netip.Addr) []netip.Addr {
	if len(list) == maxAdvised {
		return list
	}
	return append(list, a)
}

// digest returns a checksum of the Nodes, Services and endpoints that does not depend on their order.
func (m *Machine) digest() (sum uint32) {
	var text []byte
	add := func(values ...any) {
		text = fmt.Appendln(text[:0], values...)
		sum += crc32.ChecksumIEEE(text)
	}
	for _, n := range m.cluster.View.Nodes {
		add(n.Name, n.Excluded, n.Cordoned, n.NetworkUnavailable)
	}
	for _, s := range m.services.list {
		add(s.Key, s.ServiceEndpoints.Service.Addresses, s.ServiceEndpoints.Service.Homes, s.ServiceEndpoints.Service.LocalTraffic)
		for _, e := range s.Endpoints {
			add(s.Key, e.Node, e.Target.Address, e.Serving, e.Terminating)
		}
	}
	return sum
}

// receiveAdvice keeps the newest advice of a speaker. States may overtake each other.
func (n *node) receiveAdvice(a *Advice) {
	if a != nil && (n.received == nil || a.Seq > n.received.Seq) {
		n.received = a
	}
}

// updateCatchUp lets this node count as one without the API server until it knows what its adviser knows. It would otherwise win addresses
// that it has never heard of.
func (m *Machine) updateCatchUp() {
	all := &m.advice
	if all.source == nil || m.signs.checked.API.IsBad() {
		all.catchingUp = false
		all.current = false
		return
	}
	if !all.catchingUp {
		all.caughtUp = m.now + catchUpTime
	}
	if m.now+stateWait < all.caughtUp && m.digest() == all.source.Digest {
		all.caughtUp = m.now + stateWait
		all.current = true
		m.holders.QueueUnsettled()
	}
	all.catchingUp = m.now < all.caughtUp
	if all.catchingUp {
		m.recheckAt(min(all.caughtUp, m.now+stateWait))
	}
}

// chooseAdvice chooses the advice to follow. It reports whether that has other addresses than before.
func (m *Machine) chooseAdvice() (changed bool) {
	var chosen *Advice
	for _, n := range slices.Backward(m.peers) {
		if !m.start.done || !m.me.signs.API.IsBad() {
			n.received = nil
		}
		if n.received != nil && n.canAdvise() && !n.deniesFailedLink() {
			chosen = n.received
		}
	}
	all := &m.advice
	before := all.source
	all.source = chosen
	if chosen == before || chosen != nil && before != nil && chosen.hasSameAddresses(before) {
		return false
	}
	m.out.Regraded = true
	all.followed = nil
	if chosen != nil {
		all.followed = &plan.Advice{Owned: sets.New(chosen.Owned...), Kept: sets.New(chosen.Kept...), Outdated: sets.New(chosen.Outdated...)}
	}
	return true
}

func (m *Machine) isAdvised() bool { return m.advice.followed != nil }

// missesChanges reports whether another speaker knows of changes that this one does not. Its own endpoints then end no holds.
func (m *Machine) missesChanges() bool { return m.isAdvised() && !m.advice.current }

// advisedFailure corrects the reason why a node cannot serve its clients, which a speaker without the API server has found with stale objects.
func (m *Machine) advisedFailure(n *node, a netip.Addr, found lb.Reason) lb.Reason {
	advice := m.advice.followed
	stays := advice.Owned.Has(a) || advice.Kept.Has(a)
	switch {
	case n == m.me && advice.Outdated.Has(a) && !stays:
		return lb.APIServerLost
	case n != m.me && found == lb.NoLocalEndpoints && m.missesChanges():
		return ""
	}
	return found
}
