package holders

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// address is what this speaker knows about the clients of an address. Each speaker knows that for all addresses, so a failover waits for no message.
type address struct {
	addr netip.Addr
	// exists means that a Service has the address.
	exists bool
	// entries ends with the node that got new clients last.
	entries []entry
	// owner is the last owner. "front" is the node that gets new clients, as far as this speaker knows.
	owner, front lb.NodeName
	// moved is the last time at which a node began or stopped getting new clients. The drain time counts from it.
	moved Time
	// saidIn is the first statement that has the present word of this speaker.
	saidIn uint32
	// implied means that this node is the first owner, and nobody has disputed that. The others
	// know that from their own elections, so it needs no message (rule 1).
	implied bool
	// terms is for Word.Terms.
	terms uint32
	// claimed is the node of a gratuitous frame that has just arrived. yieldTo has the address although this node is elected.
	claimed, yieldTo lb.NodeName

	// answer is how this node answers. Until the time overlapEnds, it answers all requests although it is no longer the owner.
	answer      lb.Announcement
	overlapEnds Time
	burst       burst

	// due is the time at which the address has to be settled again.
	due Time
	// "listed" means that the address is in Table.unsettled, which it leaves a step after it is no longer unsettled.
	queued, unsettled, listed bool
}

// entry is about one node. The hold follows the word, except that it can begin earlier (rules 1 and 7) and end earlier (rules 3 and 4).
type entry struct {
	node lb.NodeName
	hold Hold
	// word is the last word of the node's speaker. It is zero for this node.
	word Word
	// unread means that the word is new, and has not been counted yet. That waits while the node is unreachable, which "away" means.
	unread, away bool
	// elected means that the node has won an election, and has not said yet that it has noticed that.
	elected bool
}

// find returns nil if there is no entry. The result is valid until an entry is added.
func (a *address) find(node lb.NodeName) *entry {
	if i := slices.IndexFunc(a.entries, func(e entry) bool { return e.node == node }); i >= 0 {
		return &a.entries[i]
	}
	return nil
}

// of returns the entry of a node, or the zero value.
func (a *address) of(node lb.NodeName) entry {
	if e := a.find(node); e != nil {
		return *e
	}
	return entry{}
}

func (a *address) holders() (count int) {
	for _, e := range a.entries {
		if e.hold != None {
			count++
		}
	}
	return count
}

func (a *address) lastHolder() lb.NodeName {
	for _, e := range slices.Backward(a.entries) {
		if e.hold >= Certain {
			return e.node
		}
	}
	return ""
}

// raise lets a node have at least this hold.
func (a *address) raise(now Time, node lb.NodeName, hold Hold) {
	e := a.of(node)
	if hold <= e.hold {
		return
	}
	if e.hold == None {
		a.moved = now
	}
	e.node = node
	e.hold = hold
	a.entries = slices.DeleteFunc(a.entries, func(o entry) bool { return o.node == node })
	a.entries = append(a.entries, e)
}

// leaveOnly records that a burst has given the present MAC address of a node to all clients.
func (a *address) leaveOnly(node lb.NodeName) {
	for i := range a.entries {
		e := &a.entries[i]
		e.unread = false
		if e.node == node {
			e.hold = min(e.hold, Certain)
		} else {
			e.hold = None
		}
	}
}

// hear records the word of another speaker, and reports whether it is new. A word that is only repeated brings back no hold.
func (a *address) hear(now Time, from lb.NodeName, word Word) (isNew bool) {
	before := a.of(from)
	if word.equal(before.word) {
		return false
	}
	if a.find(from) == nil {
		a.entries = append(a.entries, entry{node: from})
	}
	e := a.find(from)
	e.word = word
	e.unread = true
	endsOldHold := before.word.Hold != None && !e.elected
	if word.Hold == None && (endsOldHold || word.Gives != "") {
		e.hold = None
	}
	if word.Gives != "" {
		e.elected = false
	}
	stopsGiving := before.word.Gives != "" && word.Gives != before.word.Gives
	if stopsGiving || word.Terms > before.word.Terms {
		a.moved = now
	}
	if from == a.yieldTo && word.Gives == "" {
		a.yieldTo = ""
	}
	return true
}

// isSettled reports whether only the owner holds an address, and nothing is left to do or to wait for.
func (a *address) isSettled() bool {
	othersMatter := slices.ContainsFunc(a.entries, func(e entry) bool { return e.hold != None && (e.node != a.owner || e.hold != Certain) })
	return !othersMatter && a.due == Never && a.yieldTo == "" && !a.burst.unfinished && a.front == a.owner
}

// isOwnedAlone reports whether this node announces its own MAC address with gratuitous frames,
// and no other node holds the address or says anything about it.
func (a *address) isOwnedAlone() bool {
	announces := a.answer.Address.IsValid() && a.answer.Role == lb.Owner && a.answer.Absent == ""
	return announces && len(a.entries) == 1
}

// settling is one application of the rules to an address.
type settling struct {
	*address
	*Situation
	table  *Table
	now    Time
	result Result
}

// settle applies the rules, and returns the word of this speaker.
func (s *settling) settle() (word Word) {
	if !s.Exists {
		s.result.Released = s.exists
		s.release()
		return Word{}
	}
	s.exists = true
	owner := s.chooseOwner()
	leads := owner == s.table.self && s.Announces && s.Server != ""
	s.countWords()
	s.noteNewMACs()
	s.believeOwners(leads)
	s.countGivenMACs()
	s.changeOwner(owner, leads)
	if leads {
		word = s.lead()
	} else {
		word = s.follow(owner)
	}
	s.entries = slices.DeleteFunc(s.entries, func(e entry) bool { return e.hold == None && e.word.isZero() })
	return word
}

// release forgets all that this speaker has found out about an address that no Service has. Other speakers may know of a new one already.
func (s *settling) release() {
	entries := slices.DeleteFunc(s.entries, func(e entry) bool { return e.word.isZero() })
	for i := range entries {
		entries[i] = entry{node: entries[i].node, word: entries[i].word, unread: true}
	}
	*s.address = address{addr: s.addr, entries: entries, due: Never, listed: s.listed}
}

// settleAt lets the address be settled again at a time, if that is still to come.
func (s *settling) settleAt(t Time) {
	if s.now < t {
		s.due = min(s.due, t)
	}
}

// countWords makes holders of the nodes that say so. A node that has been unreachable may have kept its clients, whatever this one has sent.
func (s *settling) countWords() {
	for _, e := range slices.Clone(s.entries) {
		n := s.node(e.node)
		ownsInVain := e.word.Gives == e.node && e.word.Hold == Certain && !n.Serves // see countGivenMACs
		s.find(e.node).unread = e.unread && !n.Reachable && !e.word.Fails
		s.find(e.node).away = !n.Reachable
		if (e.unread || e.away) && n.Reachable && !ownsInVain {
			s.raise(s.now, e.node, e.word.Hold)
		}
	}
}

func (s *settling) noteNewMACs() {
	for i := range s.entries {
		if e := &s.entries[i]; e.hold != None && s.node(e.node).NewMAC {
			e.hold = FormerMAC
		}
	}
}

// fails reports whether the clients of a holder have no service. If this speaker may have missed the reason, the holder's own word counts.
func (s *settling) fails(e entry) bool {
	n := s.node(e.node)
	saysSo := e.word.Fails && n.Speaks && s.node(s.table.self).Stale && !s.Pending
	return e.hold == FormerMAC || !n.Serves || saysSo
}

// believeOwners ends the holds that another owner does not count (rule 4). A node that can send a burst itself has no need to believe it.
func (s *settling) believeOwners(leads bool) {
	if leads && !s.Unheard && !s.Quiet {
		return
	}
	for i := range s.entries {
		owner := &s.entries[i]
		if owner.word.Gives == "" || !s.node(owner.node).Speaks {
			continue
		}
		if len(owner.word.Holders) == 1 && owner.word.Hold == Certain { // all clients have its present MAC address
			owner.hold = min(owner.hold, Certain)
		}
		for i, e := range s.entries {
			if !slices.Contains(owner.word.Holders, e.node) && s.endsOnWordOf(owner.node, e, leads) {
				s.entries[i].hold = None
			}
		}
	}
}

// endsOnWordOf reports whether a hold ends if an owner does not count it. Otherwise, the holder's own word has to end it.
func (s *settling) endsOnWordOf(owner lb.NodeName, e entry, leads bool) bool {
	if e.node == s.table.self {
		gives := leads || s.table.said[s.addr].Gives != ""
		return !gives && s.table.speakers[owner].read >= s.saidIn
	}
	unconfirmed := s.node(e.node).Speaks && e.word.Hold == None
	return e.node != s.Owner && (unconfirmed || s.fails(e))
}

// countGivenMACs makes holders of the nodes whose MAC addresses other speakers give out. One that cannot serve is left out, or two owners would
// take the clients from each other without end. Its next word brings it back.
func (s *settling) countGivenMACs() {
	var buffer [4]lb.NodeName
	given := append(buffer[:0], s.claimed)
	s.claimed = ""
	for _, e := range s.entries {
		if e.word.Gives != "" && s.node(e.node).Speaks {
			given = append(given, e.word.Gives)
		}
	}
	for _, node := range given {
		if node != "" && s.node(node).Serves {
			s.raise(s.now, node, Certain)
		}
	}
}

// changeOwner records the owner. It begins the overlap on the previous one, and tells a new one whom it succeeds.
func (s *settling) changeOwner(owner lb.NodeName, leads bool) {
	self := s.table.self
	if leads && s.table.said[s.addr].Gives == "" {
		s.terms++
	}
	if leads && s.owner != self {
		s.result.GainedFrom = s.predecessor()
	}
	if owner != self && s.table.said[s.addr].Gives != "" {
		s.overlapEnds = s.now + overlapTime
	}
	s.owner = owner
}

// predecessor returns the other node that had the address last, or "".
func (s *settling) predecessor() lb.NodeName {
	last := s.owner
	for _, e := range s.entries { // a new speaker has seen no owner itself
		if s.node(e.node).Speaks {
			last = cmp.Or(last, e.word.Gives)
		}
	}
	last = cmp.Or(last, s.lastHolder())
	if last == s.table.self {
		return ""
	}
	return last
}

// moveFront records the node that gets new clients.
func (s *settling) moveFront(node lb.NodeName) {
	if node != s.front {
		s.front = node
		s.moved = s.now
	}
}
