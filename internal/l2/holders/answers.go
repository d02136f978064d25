package holders

import (
	"cmp"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

const (
	// BurstTime is the length of a burst. Its third frame follows burstWindow: some clients ignore
	// the first two.
	BurstTime   = 5 * time.Second
	burstWindow = time.Second
	// overlapTime is how long the previous owner still answers broadcasts, because the new owner
	// may learn of the change later.
	overlapTime = 500 * time.Millisecond
)

// burst is the last burst with which this node has moved clients.
type burst struct {
	// nextHop is the node that the burst points clients to, or "" if it was cut short.
	nextHop lb.NodeName
	// began is when the burst started. It starts again when a suspect link begins to work.
	began Time
	// number counts this node's bursts for the address. A new number makes the responder send one.
	number uint32
	// unfinished means that the burst has ended no holds yet, because its frames may not have got
	// through.
	unfinished bool
	// linkWorked means that frames could reach the clients when the burst was last looked at.
	linkWorked bool
}

// chooseOwner returns the elected node, unless this one has to yield to another (rule 6).
func (s *reconciler) chooseOwner() lb.NodeName {
	self := s.table.self
	mayYield := s.Owner == self || s.Owner == "" && s.node(self).Stale
	switch {
	case !mayYield && s.Isolated: // keep yieldTo: the preemptor will not repeat its frame
		return s.Owner
	case !mayYield:
		s.yieldTo = ""
	case s.Isolated:
		s.yieldTo = s.preemptor()
		s.result.TakenBy = s.yieldTo
	default:
		s.yieldTo = s.betterOwner()
	}
	return cmp.Or(s.yieldTo, s.Owner)
}

// preemptor returns the node that has taken the address from this one with a gratuitous frame, or "".
func (s *reconciler) preemptor() lb.NodeName {
	node := s.yieldTo
	// Of two owners that burst at the same time, only one may yield.
	winsTie := s.now < s.burst.began+burstWindow && s.gratuitousFrom > s.table.self
	if s.gratuitousFrom != "" && !winsTie {
		node = s.gratuitousFrom
	}
	if !s.node(node).Reachable {
		return ""
	}
	return node
}

// betterOwner returns a rival owner that takes precedence, or "". Both nodes get the same result.
func (s *reconciler) betterOwner() lb.NodeName {
	for _, e := range s.entries {
		n := s.node(e.node)
		isRival := e.claim.NextHop != "" && n.SpeakerUp && n.Reachable
		if isRival && s.yieldsTo(n, e.claim) {
			return e.node
		}
	}
	return ""
}

func (s *reconciler) yieldsTo(n Node, claim Claim) bool {
	me := s.node(s.table.self)
	if s.Owner == "" || n.Stale != me.Stale {
		return me.Stale
	}
	if n.Name == s.yieldTo {
		return n.Serves || n.Name < me.Name
	}
	// The previous owner is a rival only if it keeps its claim after acknowledging ours.
	knowsOfThisOwner := s.table.ownClaims[s.addr].NextHop != "" && s.table.speakers[n.Name].ack >= s.claimSeq
	if !knowsOfThisOwner {
		return false
	}
	thinksThisNodeServes := slices.Contains(claim.Holders, me.Name)
	if n.Serves != thinksThisNodeServes {
		return n.Serves
	}
	return n.Name < me.Name
}

// absentHolder returns the holder that needs a stand-in to keep its clients (rule 5), or "".
func (s *reconciler) absentHolder() lb.NodeName {
	for _, e := range slices.Backward(s.entries) {
		until := s.node(e.node).StandInUntil
		if e.hold == Certain && s.now < until && !s.cannotServe(e) {
			s.requeueAt(until)
			return e.node
		}
	}
	return ""
}

// nextHop returns the node whose MAC address this node gives out as the owner.
func (s *reconciler) nextHop() lb.NodeName {
	if absent := s.absentHolder(); absent != "" {
		return absent
	}
	for _, e := range slices.Backward(s.entries) {
		if s.ProxyPending && e.hold == Certain && !s.cannotServe(e) {
			return e.node
		}
	}
	return s.ServingNode
}

// answerAsOwner answers as the owner, and returns the claim for that.
func (s *reconciler) answerAsOwner() Claim {
	self := s.table.self
	nextHop := s.nextHop()
	s.setNewClientsAt(nextHop)
	s.raiseHold(s.now, nextHop, Certain)
	s.result.Failed = s.failedHolder(nextHop)
	needsBurst := s.result.Failed != "" || s.isDrained(nextHop)
	if needsBurst && !s.Resyncing {
		s.moveClients(nextHop)
	} else {
		s.burst.unfinished = false
	}
	sole := s.holderCount() == 1 && s.entryOf(nextHop).hold == Certain

	// Gratuitous frames for the only holder are harmless. A stand-in sends them only in a burst.
	s.answer = lb.Announcement{Address: s.addr, Role: lb.QuietOwner, Links: s.Links}
	sendsGratuitous := (needsBurst || sole) && !s.Resyncing
	if !sendsGratuitous || s.burst.nextHop != nextHop {
		s.burst.nextHop = ""
	}
	if nextHop != self {
		s.answer.StandInFor = nextHop
		sendsGratuitous = s.burst.nextHop != "" && s.now < s.burst.began+BurstTime
		s.requeueAt(s.burst.began + BurstTime)
	}
	if sendsGratuitous {
		s.answer.Role = lb.Owner
		s.answer.Bursts = s.burst.number
	}
	claim := Claim{Hold: s.entryOf(self).hold, NextHop: nextHop}
	for _, e := range s.entries {
		holdPending := e.claimPending && e.claim.Hold != None // if unlisted, it would give up its hold
		if e.hold != None || holdPending {
			claim.Holders = append(claim.Holders, e.node)
		}
	}
	slices.Sort(claim.Holders)
	s.result.Keepers = s.keepers()
	return claim
}

// keepers returns the other holders whose clients need no burst before the drain ends.
func (s *reconciler) keepers() (out []lb.NodeName) {
	for _, e := range s.entries {
		if e.node != s.table.self && e.hold == Certain && !s.cannotServe(e) {
			out = append(out, e.node)
		}
	}
	slices.Sort(out)
	return out
}

// failedHolder returns a holder whose clients need a burst, or "". It prefers the previous owner.
func (s *reconciler) failedHolder(nextHop lb.NodeName) (failed lb.NodeName) {
	for _, e := range s.entries {
		mustLeave := e.hold != None && e.node != nextHop && s.cannotServe(e) || e.hold == FormerMAC
		if mustLeave && (failed == "" || e.node == s.result.GainedFrom) {
			failed = e.node
		}
	}
	return failed
}

// isDrained reports whether the drain time is over. No drain ends while this node stands in.
func (s *reconciler) isDrained(nextHop lb.NodeName) bool {
	if s.holderCount() < 2 || nextHop != s.ServingNode || s.ProxyPending {
		return false
	}
	s.requeueAt(s.drainStart + s.DrainTime)
	return s.now >= s.drainStart+s.DrainTime
}

// moveClients starts or continues a burst, and ends the other holds once it got through (rule 3).
func (s *reconciler) moveClients(nextHop lb.NodeName) {
	b := &s.burst
	linkWorks := !s.LinkSuspect && !s.node(nextHop).UnknownMAC
	goesOn := b.nextHop == nextHop && (b.unfinished || s.now < b.began+burstWindow)
	if !goesOn || linkWorks && !b.linkWorked {
		*b = burst{nextHop: nextHop, began: s.now, number: b.number + 1}
	}
	b.linkWorked = linkWorks
	b.unfinished = !linkWorks || s.now < b.began+s.table.linkDetectTime
	if b.unfinished {
		s.requeueAt(b.began + s.table.linkDetectTime)
	} else {
		s.endOtherHolds(nextHop)
	}
}

// answerAsBackup answers while this node is not the owner, and returns its claim.
func (s *reconciler) answerAsBackup(owner lb.NodeName) Claim {
	self := s.table.self
	s.burst.nextHop = ""
	s.burst.unfinished = false
	s.presumeHolder(owner)
	s.expireDrain(owner)

	own := s.entryOf(self)
	claim := Claim{Hold: own.hold, CannotServe: own.hold != None && s.cannotServe(own)}
	if own.hold != None {
		claim.Terms = s.terms
	}
	switch {
	case owner == "" || owner == self:
		s.answer = lb.Announcement{}
	case s.overlaps():
		s.answer = lb.Announcement{Address: s.addr, Role: lb.QuietOwner, Links: s.answer.Links, StandInFor: s.answer.StandInFor}
		s.requeueAt(s.overlapEnds)
	case own.hold != None && !claim.CannotServe:
		s.answer = lb.Announcement{Address: s.addr, Role: lb.PreviousOwner}
	default:
		s.answer = lb.Announcement{}
	}
	return claim
}

// presumeHolder makes a newly elected node a holder (rule 1): it may fail before it sends a claim.
func (s *reconciler) presumeHolder(owner lb.NodeName) {
	newClientsAt := s.ServingNode
	if owner != s.Owner {
		newClientsAt = owner
	} else if owner == s.table.self {
		newClientsAt = ""
	}
	isNew := newClientsAt != s.newClientsAt
	s.setNewClientsAt(newClientsAt)
	if isNew && newClientsAt != "" && s.absentHolder() == "" {
		s.raiseHold(s.now, newClientsAt, Certain)
		e := s.find(newClientsAt)
		e.presumed = e.claim.NextHop == ""
	}
}

// expireDrain ends a drain on time if the owner sends no claims, like a speaker of MetalLB.
func (s *reconciler) expireDrain(owner lb.NodeName) {
	othersHold := slices.ContainsFunc(s.entries, func(e entry) bool { return e.hold != None && e.node != s.newClientsAt })
	if s.newClientsAt == "" || s.entryOf(owner).claim.NextHop != "" || !othersHold {
		return
	}
	s.requeueAt(s.drainStart + s.DrainTime)
	if s.now >= s.drainStart+s.DrainTime {
		s.raiseHold(s.now, s.newClientsAt, Certain)
		s.endOtherHolds(s.newClientsAt)
	}
}

// overlaps reports whether this node has just stopped being the owner, and goes on answering as before.
func (s *reconciler) overlaps() bool {
	answeredAll := s.answer.Address.IsValid() && s.answer.Role != lb.PreviousOwner
	nextHop := s.entryOf(cmp.Or(s.answer.StandInFor, s.table.self))
	return answeredAll && s.now < s.overlapEnds && nextHop.hold != None && !s.cannotServe(nextHop)
}
