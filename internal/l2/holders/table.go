package holders

import (
	"iter"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Changed claims wait for sendDelay, so that they do not compete with the first frames of a
// failover. The delay grows with the number of claims.
const sendDelay, sendDelayPerAddress = 200 * time.Millisecond, 100 * time.Microsecond

// Table holds what one speaker knows about the holders of all addresses. It is not safe for
// concurrent use.
type Table struct {
	// self is the name of this node.
	self lb.NodeName
	// linkDetectTime is how long a link must work during a burst before the burst ends other holds.
	linkDetectTime time.Duration
	// started is set by Start. From then on, snapshots are ignored.
	started bool

	// all holds the addresses that a Service has, or that some speaker still claims.
	all map[netip.Addr]*address
	// queue holds the addresses that the next call of Due returns.
	queue []*address
	// transitions holds the addresses with a deadline, or with a holder besides the owner.
	transitions []*address
	// due is the first deadline of the transitions, or Never. It may be too early, but never too
	// late.
	due Time

	// speakers has an entry for each other speaker from its first ClaimSet until Forget.
	speakers map[lb.NodeName]*speaker
	// ownClaims holds this speaker's claims, as of the last reconciliation of each address.
	ownClaims map[netip.Addr]Claim
	// seq counts the changes of ownClaims, and is sent as ClaimSet.Seq.
	seq uint32
	// groupsSeq is the value of seq for which the groups were built.
	groupsSeq uint32
	// groups caches ownClaims in the form in which they are sent.
	groups []ClaimGroup
	// sendAt is when the other speakers have to get the changed claims, or Never.
	sendAt Time
}

// New returns the Table of a node. [Situation.LinkSuspect] must show a fault within linkDetectTime.
func New(self lb.NodeName, linkDetectTime time.Duration) *Table {
	return &Table{
		self: self, linkDetectTime: linkDetectTime, due: Never, sendAt: Never,
		all: map[netip.Addr]*address{}, speakers: map[lb.NodeName]*speaker{}, ownClaims: map[netip.Addr]Claim{},
	}
}

func (t *Table) address(addr netip.Addr) *address {
	a := t.all[addr]
	if a == nil {
		a = &address{addr: addr}
		t.all[addr] = a
	}
	return a
}

func (t *Table) enqueue(a *address) {
	if !a.queued {
		a.queued = true
		t.queue = append(t.queue, a)
	}
}

// Queue has to be called if the Situation of an address may have changed.
func (t *Table) Queue(addr netip.Addr) { t.enqueue(t.address(addr)) }

// QueueTransitions replaces Queue after a change that affects no owner and no owner's links.
func (t *Table) QueueTransitions() {
	for _, a := range t.transitions {
		if a.inTransition {
			t.enqueue(a)
		}
	}
}

// Assume makes a node a holder without a claim.
func (t *Table) Assume(now Time, addr netip.Addr, node lb.NodeName, hold Hold) {
	a := t.address(addr)
	a.raiseHold(now, node, hold)
	t.enqueue(a)
}

// LastHolder returns the node that got new clients at an address last, or "".
func (t *Table) LastHolder(addr netip.Addr) lb.NodeName {
	if a := t.all[addr]; a != nil {
		return a.lastHolder()
	}
	return ""
}

// HasHolder reports whether any node certainly holds an address, or claims to.
func (t *Table) HasHolder(addr netip.Addr) bool {
	a := t.all[addr]
	return a != nil && slices.ContainsFunc(a.entries, func(e entry) bool { return max(e.hold, e.claim.Hold) >= Certain })
}

// Owners yields the addresses of all Services in any order, each with the node that answers for it,
// or "".
func (t *Table) Owners() iter.Seq2[netip.Addr, lb.NodeName] {
	return func(yield func(netip.Addr, lb.NodeName) bool) {
		for addr, a := range t.all {
			if a.exists && !yield(addr, a.owner) {
				return
			}
		}
	}
}

// ReceiveGratuitous records a gratuitous frame with the MAC address of another node.
func (t *Table) ReceiveGratuitous(addr netip.Addr, node lb.NodeName) {
	if a := t.all[addr]; a != nil {
		a.gratuitousFrom = node
		t.enqueue(a)
	}
}

// Due returns the addresses that have to be reconciled now, sorted. The caller has to reconcile all
// of them.
func (t *Table) Due(now Time) []netip.Addr {
	t.transitions = slices.DeleteFunc(t.transitions, func(a *address) bool {
		a.tracked = a.inTransition
		return !a.inTransition
	})
	if now >= t.due {
		t.due = Never
		for _, a := range t.transitions {
			if now >= a.due {
				t.enqueue(a)
			} else {
				t.due = min(t.due, a.due)
			}
		}
	}
	var out []netip.Addr
	for _, a := range t.queue {
		out = append(out, a.addr)
	}
	t.queue = t.queue[:0]
	slices.SortFunc(out, netip.Addr.Compare)
	return out
}

// Nodes appends the nodes that the Situation of an address has to describe. A node may appear twice.
func (t *Table) Nodes(out []lb.NodeName, addr netip.Addr) []lb.NodeName {
	a := t.all[addr]
	for _, e := range a.entries {
		out = append(out, e.node, e.claim.NextHop)
	}
	return append(out, a.gratuitousFrom, a.yieldTo)
}

// Reconcile applies the rules to an address that is due.
func (t *Table) Reconcile(now Time, addr netip.Addr, s *Situation) Result {
	a := t.all[addr]
	a.queued = false
	a.due = Never
	before := a.answer
	wasImplied := a.implied
	isNew := len(a.entries) == 0
	disputed := a.gratuitousFrom != ""
	step := reconciler{table: t, address: a, Situation: s, now: now}
	claim := step.reconcile()
	changed := t.setOwnClaim(a, claim)
	isFirstClaim := isNew || wasImplied && !changed
	a.implied = isFirstClaim && !disputed && a.isOwnedAlone()
	if (changed || wasImplied) && !a.implied {
		t.tellSoon(now)
	}

	a.inTransition = !a.isStable()
	if a.inTransition && !a.tracked {
		a.tracked = true
		t.transitions = append(t.transitions, a)
	}
	t.due = min(t.due, a.due)
	if !s.Exists && len(a.entries) == 0 {
		delete(t.all, addr)
	}
	step.result.Answer = a.answer
	step.result.Changed = !a.answer.Equal(before)
	step.result.Burst = a.answer.Role == lb.Owner && a.answer.Address.IsValid() && startsBurst(before, a.answer)
	return step.result
}

// startsBurst reports whether package responder starts a burst for an [lb.Owner] announcement.
func startsBurst(before, now lb.Announcement) bool {
	wasOwner := before.Address.IsValid() && before.Role == lb.Owner
	return !wasOwner || before.StandInFor != now.StandInFor || before.Bursts != now.Bursts
}

func (t *Table) setOwnClaim(a *address, claim Claim) (changed bool) {
	if claim.equal(t.ownClaims[a.addr]) {
		return false
	}
	t.ownClaims[a.addr] = claim
	if claim.isZero() {
		delete(t.ownClaims, a.addr)
	}
	t.seq++
	a.claimSeq = t.seq
	return true
}

func (t *Table) tellSoon(now Time) {
	if t.sendAt == Never {
		t.sendAt = now + sendDelay + time.Duration(len(t.ownClaims))*sendDelayPerAddress
	}
}

// MustSend reports whether all other speakers have to get a ClaimSet now. It does so once for each
// change.
func (t *Table) MustSend(now Time) bool {
	if now < t.sendAt {
		return false
	}
	t.sendAt = Never
	return true
}

// Next returns the time at which Due or MustSend has something to do.
func (t *Table) Next() Time { return min(t.due, t.sendAt) }
