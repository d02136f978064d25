package holders

import (
	"cmp"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

const (
	// BurstTime is the length of a burst. Its third frame goes out just after burstWindow. Some clients ignore the first two.
	BurstTime   = 5 * time.Second
	burstWindow = time.Second
	// overlapTime is how long the previous owner goes on answering all requests. The speakers do not all learn of a change at the same moment.
	overlapTime = 500 * time.Millisecond
)

// burst is the last burst with which this node has moved clients.
type burst struct {
	// to is the node whose MAC address it gives out, or "" if it has been cut short.
	to     lb.NodeName
	began  Time
	number uint32
	// unfinished means that it has ended no holds yet. "heard" means that the link has worked since it began.
	unfinished, heard bool
}

// chooseOwner returns the elected node, unless this one has to yield to another (rule 6).
func (s *settling) chooseOwner() lb.NodeName {
	self := s.table.self
	mayYield := s.Owner == self || s.Owner == "" && s.node(self).Stale
	switch {
	case !mayYield && s.Deaf: // the claim stays, because the claimant will not repeat it
		return s.Owner
	case !mayYield:
		s.yieldTo = ""
	case s.Deaf:
		s.yieldTo = s.claimant()
		s.result.TakenBy = s.yieldTo
	default:
		s.yieldTo = s.betterOwner()
	}
	return cmp.Or(s.yieldTo, s.Owner)
}

// claimant returns the node that has taken the address from this one with a gratuitous frame, or "".
func (s *settling) claimant() lb.NodeName {
	node := s.yieldTo
	crosses := s.now < s.burst.began+burstWindow && s.claimed > s.table.self // of two bursts at the same time, only one may yield
	if s.claimed != "" && !crosses {
		node = s.claimed
	}
	if !s.node(node).Reachable {
		return ""
	}
	return node
}

// betterOwner returns a node that says that it owns the address, and has the better right to it, or "". Both nodes come to the same result.
func (s *settling) betterOwner() lb.NodeName {
	for _, e := range s.entries {
		n := s.node(e.node)
		if e.word.Gives != "" && n.Speaks && n.Reachable && s.yieldsTo(n, e.word) {
			return e.node
		}
	}
	return ""
}

func (s *settling) yieldsTo(n Node, word Word) bool {
	me := s.node(s.table.self)
	if s.Owner == "" || n.Stale != me.Stale {
		return me.Stale
	}
	if n.Name == s.yieldTo {
		return n.Serves || n.Name < me.Name
	}
	// The word of the previous owner is no objection, unless it has read that this node is the owner.
	knowsOfThisOwner := s.table.said[s.addr].Gives != "" && s.table.speakers[n.Name].read >= s.saidIn
	if !knowsOfThisOwner {
		return false
	}
	thinksThisNodeServes := slices.Contains(word.Holders, me.Name)
	if n.Serves != thinksThisNodeServes {
		return n.Serves
	}
	return n.Name < me.Name
}

// absentHolder returns the holder whose clients may be asking all nodes, or "". They must not be moved (rule 5).
func (s *settling) absentHolder() lb.NodeName {
	for _, e := range slices.Backward(s.entries) {
		until := s.node(e.node).AbsentUntil
		if e.hold == Certain && s.now < until && !s.fails(e) {
			s.settleAt(until)
			return e.node
		}
	}
	return ""
}

// target returns the node whose MAC address this node gives out as the owner.
func (s *settling) target() lb.NodeName {
	if absent := s.absentHolder(); absent != "" {
		return absent
	}
	for _, e := range slices.Backward(s.entries) {
		if s.Pending && e.hold == Certain && !s.fails(e) {
			return e.node
		}
	}
	return s.Server
}

// lead answers as the owner, and returns the word for that.
func (s *settling) lead() Word {
	self := s.table.self
	target := s.target()
	s.moveFront(target)
	s.raise(s.now, target, Certain)
	s.result.Failed = s.failedHolder(target)
	moves := s.result.Failed != "" || s.isDrained(target)
	if moves && !s.Quiet {
		s.moveClients(target)
	} else {
		s.burst.unfinished = false
	}
	sole := s.holders() == 1 && s.of(target).hold == Certain

	// Gratuitous frames are harmless if they give the MAC address of the only holder. A stand-in sends them only during a burst.
	s.answer = lb.Announcement{Address: s.addr, Role: lb.QuietOwner, Links: s.Links}
	draws := (moves || sole) && !s.Quiet
	if !draws || s.burst.to != target {
		s.burst.to = ""
	}
	if target != self {
		s.answer.Absent = target
		draws = s.burst.to != "" && s.now < s.burst.began+BurstTime
		s.settleAt(s.burst.began + BurstTime)
	}
	if draws {
		s.answer.Role = lb.Owner
		s.answer.Bursts = s.burst.number
	}
	word := Word{Hold: s.of(self).hold, Gives: target}
	for _, e := range s.entries {
		willCount := e.unread && e.word.Hold != None // its node must not take that for the end of its hold
		if e.hold != None || willCount {
			word.Holders = append(word.Holders, e.node)
		}
	}
	slices.Sort(word.Holders)
	return word
}

// failedHolder returns a holder whose clients need a burst, or "". It prefers the previous owner.
func (s *settling) failedHolder(target lb.NodeName) (failed lb.NodeName) {
	for _, e := range s.entries {
		mustLeave := e.hold != None && e.node != target && s.fails(e) || e.hold == FormerMAC
		if mustLeave && (failed == "" || e.node == s.result.GainedFrom) {
			failed = e.node
		}
	}
	return failed
}

// isDrained reports whether the other holders have had their drain time. That does not run while this node stands in.
func (s *settling) isDrained(target lb.NodeName) bool {
	if s.holders() < 2 || target != s.Server || s.Pending {
		return false
	}
	s.settleAt(s.moved + s.DrainTime)
	return s.now >= s.moved+s.DrainTime
}

// moveClients begins a burst unless one is under way, and ends the other holds when the clients must have heard it (rule 3).
func (s *settling) moveClients(target lb.NodeName) {
	b := &s.burst
	heard := !s.Unheard && !s.node(target).UnknownMAC
	goesOn := b.to == target && (b.unfinished || s.now < b.began+burstWindow)
	if !goesOn || heard && !b.heard {
		*b = burst{to: target, began: s.now, number: b.number + 1}
	}
	b.heard = heard
	b.unfinished = !heard || s.now < b.began+s.table.linkCheck
	if b.unfinished {
		s.settleAt(b.began + s.table.linkCheck)
	} else {
		s.leaveOnly(target)
	}
}

// follow answers while another node is the owner, or none is, and returns the word for that.
func (s *settling) follow(owner lb.NodeName) Word {
	self := s.table.self
	s.burst.to = ""
	s.burst.unfinished = false
	s.presumeHolder(owner)
	s.endUntoldDrain(owner)

	own := s.of(self)
	word := Word{Hold: own.hold, Fails: own.hold != None && s.fails(own)}
	if own.hold != None {
		word.Terms = s.terms
	}
	switch {
	case owner == "" || owner == self:
		s.answer = lb.Announcement{}
	case s.overlaps():
		s.answer = lb.Announcement{Address: s.addr, Role: lb.QuietOwner, Links: s.answer.Links, Absent: s.answer.Absent}
		s.settleAt(s.overlapEnds)
	case own.hold != None && !word.Fails:
		s.answer = lb.Announcement{Address: s.addr, Role: lb.PreviousOwner}
	default:
		s.answer = lb.Announcement{}
	}
	return word
}

// presumeHolder counts a node that has just been elected as a holder (rule 1). It may fail before it can say so.
func (s *settling) presumeHolder(owner lb.NodeName) {
	front := s.Server
	if owner != s.Owner {
		front = owner
	} else if owner == s.table.self {
		front = ""
	}
	isNew := front != s.front
	s.moveFront(front)
	if isNew && front != "" && s.absentHolder() == "" {
		s.raise(s.now, front, Certain)
		e := s.find(front)
		e.elected = e.word.Gives == ""
	}
}

// endUntoldDrain ends the other holds after the drain time if the owner says nothing, as a speaker of MetalLB does.
func (s *settling) endUntoldDrain(owner lb.NodeName) {
	othersHold := slices.ContainsFunc(s.entries, func(e entry) bool { return e.hold != None && e.node != s.front })
	if s.front == "" || s.of(owner).word.Gives != "" || !othersHold {
		return
	}
	s.settleAt(s.moved + s.DrainTime)
	if s.now >= s.moved+s.DrainTime {
		s.raise(s.now, s.front, Certain)
		s.leaveOnly(s.front)
	}
}

// overlaps reports whether this node has just stopped being the owner, and goes on answering as before.
func (s *settling) overlaps() bool {
	answeredAll := s.answer.Address.IsValid() && s.answer.Role != lb.PreviousOwner
	given := s.of(cmp.Or(s.answer.Absent, s.table.self))
	return answeredAll && s.now < s.overlapEnds && given.hold != None && !s.fails(given)
}
