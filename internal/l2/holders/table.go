package holders

import (
	"iter"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// A change of the own words is told after tellDelay, so that the messages do not compete with the first frames of a failover. The delay grows
// with the size of a statement.
const tellDelay, tellDelayPerAddress = 200 * time.Millisecond, 100 * time.Microsecond

// Table holds what one speaker knows about the holders of all addresses. It is not safe for concurrent use.
type Table struct {
	self lb.NodeName
	// linkCheck is how long it takes to notice that a link does not work.
	linkCheck time.Duration
	started   bool

	all map[netip.Addr]*address
	// queue holds the addresses to settle. "unsettled" holds those that have another holder than their owner, or a deadline.
	// "due" is the first deadline.
	queue, unsettled []*address
	due              Time

	speakers map[lb.NodeName]*speaker
	// said holds the own words, and "seq" counts their changes. "words" is their form in the statement wordsIn.
	said         map[netip.Addr]Word
	seq, wordsIn uint32
	words        []Words
	// tellAt is the time at which the other speakers have to get a statement.
	tellAt Time
}

// New returns the Table of a node. The argument linkCheck is how long it takes until [Situation.Unheard] shows a fault.
func New(self lb.NodeName, linkCheck time.Duration) *Table {
	return &Table{
		self: self, linkCheck: linkCheck, due: Never, tellAt: Never,
		all: map[netip.Addr]*address{}, speakers: map[lb.NodeName]*speaker{}, said: map[netip.Addr]Word{},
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

// QueueUnsettled is enough instead of Queue for a change that leaves all owners and their links as they are.
func (t *Table) QueueUnsettled() {
	for _, a := range t.unsettled {
		if a.unsettled {
			t.enqueue(a)
		}
	}
}

// Assume lets a node count as a holder, although it has not said so.
func (t *Table) Assume(now Time, addr netip.Addr, node lb.NodeName, hold Hold) {
	a := t.address(addr)
	a.raise(now, node, hold)
	t.enqueue(a)
}

// LastHolder returns the node that got new clients at an address last, or "".
func (t *Table) LastHolder(addr netip.Addr) lb.NodeName {
	if a := t.all[addr]; a != nil {
		return a.lastHolder()
	}
	return ""
}

// HasHolder reports whether any node is known to hold an address, or says so.
func (t *Table) HasHolder(addr netip.Addr) bool {
	a := t.all[addr]
	return a != nil && slices.ContainsFunc(a.entries, func(e entry) bool { return max(e.hold, e.word.Hold) >= Certain })
}

// Owners yields the addresses of all Services in any order, each with the node that answers for it, or "".
func (t *Table) Owners() iter.Seq2[netip.Addr, lb.NodeName] {
	return func(yield func(netip.Addr, lb.NodeName) bool) {
		for addr, a := range t.all {
			if a.exists && !yield(addr, a.owner) {
				return
			}
		}
	}
}

// Claim records a gratuitous frame that gives the MAC address of another node to the clients.
func (t *Table) Claim(addr netip.Addr, node lb.NodeName) {
	if a := t.all[addr]; a != nil {
		a.claimed = node
		t.enqueue(a)
	}
}

// Due returns the addresses that have to be settled now, sorted. The caller has to settle all of them.
func (t *Table) Due(now Time) []netip.Addr {
	t.unsettled = slices.DeleteFunc(t.unsettled, func(a *address) bool {
		a.listed = a.unsettled
		return !a.unsettled
	})
	if now >= t.due {
		t.due = Never
		for _, a := range t.unsettled {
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
		out = append(out, e.node, e.word.Gives)
	}
	return append(out, a.claimed, a.yieldTo)
}

// Settle applies the rules to an address that is due.
func (t *Table) Settle(now Time, addr netip.Addr, s *Situation) Result {
	a := t.all[addr]
	a.queued = false
	a.due = Never
	before := a.answer
	wasImplied := a.implied
	isNew := len(a.entries) == 0
	undisputed := (isNew || wasImplied) && a.claimed == ""
	step := settling{table: t, address: a, Situation: s, now: now}
	word := step.settle()
	changed := t.say(a, word)
	a.implied = undisputed && a.isOwnedAlone()
	if (changed || wasImplied) && !a.implied {
		t.tellSoon(now)
	}

	a.unsettled = !a.isSettled()
	if a.unsettled && !a.listed {
		a.listed = true
		t.unsettled = append(t.unsettled, a)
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

// startsBurst reports whether package responder starts a burst for an announcement with the role [lb.Owner].
func startsBurst(before, now lb.Announcement) bool {
	wasOwner := before.Address.IsValid() && before.Role == lb.Owner
	return !wasOwner || before.Absent != now.Absent || before.Bursts != now.Bursts
}

func (t *Table) say(a *address, word Word) (changed bool) {
	if word.equal(t.said[a.addr]) {
		return false
	}
	t.said[a.addr] = word
	if word.isZero() {
		delete(t.said, a.addr)
	}
	t.seq++
	a.saidIn = t.seq
	return true
}

func (t *Table) tellSoon(now Time) {
	if t.tellAt == Never {
		t.tellAt = now + tellDelay + time.Duration(len(t.said))*tellDelayPerAddress
	}
}

// MustTell reports whether all other speakers have to get a statement now. It does so once for each change.
func (t *Table) MustTell(now Time) bool {
	if now < t.tellAt {
		return false
	}
	t.tellAt = Never
	return true
}

// Next returns the time at which Due or MustTell has something to do.
func (t *Table) Next() Time { return min(t.due, t.tellAt) }
