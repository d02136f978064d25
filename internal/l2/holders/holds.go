package holders

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// address is the state of one address. All speakers track it, so a failover waits for no message.
type address struct {
	// addr is the key in Table.all, and never changes.
	addr netip.Addr
	// exists means that a Service has the address.
	exists bool
	// entries ends with the node that got new clients last.
	entries []entry
	// owner is the owner as of the last reconciliation, or "" if there was none.
	owner lb.NodeName
	// newClientsAt is the node that gets new clients, as far as this speaker knows. It differs from the
	// owner while that gives out another node's MAC address. A change restarts the drain time.
	newClientsAt lb.NodeName
	// drainStart is when a node last began or stopped getting new clients.
	drainStart Time
	// claimSeq is the Seq of the first ClaimSet with this speaker's current claim.
	claimSeq uint32
	// implied means that this node's claim is the first for the address, and undisputed. The others
	// know it from their own elections, so it needs no message (rule 1).
	implied bool
	// terms counts how often this node has become the owner.
	terms uint32
	// gratuitousFrom is a node that has just sent a gratuitous frame. The next reconciliation
	// clears it.
	gratuitousFrom lb.NodeName
	// yieldTo is the node to which this one yields although it has elected itself (rule 6), or "".
	yieldTo lb.NodeName

	// answer is how this node answers since the last reconciliation. It is zero if the node does
	// not.
	answer lb.Announcement
	// overlapEnds is the time until which this node answers broadcasts after it has stopped being
	// the owner.
	overlapEnds Time
	// burst is this node's last burst for the address.
	burst burst

	// due is the first deadline that the last reconciliation has set, or Never.
	due Time
	// queued means that the address waits for a reconciliation, so it is not queued twice.
	queued bool
	// inTransition means that the last reconciliation has left something to do or to wait for.
	inTransition bool
	// tracked means that the address is in Table.transitions. Due removes it once inTransition is
	// false.
	tracked bool
}

// entry is about one node. The hold follows the claim, except that it can begin earlier (rules 1
// and 7) and end earlier (rules 3 and 4).
type entry struct {
	// node is this node or another one. An address has at most one entry for it.
	node lb.NodeName
	// hold says whether clients may have the node's MAC address. With None and no claim, the entry
	// is deleted.
	hold Hold
	// claim is the last claim of the node's speaker. It is zero for this node.
	claim Claim
	// claimPending means that the claim has not raised the hold yet. That waits until the node is
	// reachable.
	claimPending bool
	// wasUnreachable means that the last reconciliation found the node unreachable. When it
	// returns, its claim raises the hold again.
	wasUnreachable bool
	// presumed means that the node is elected, but has not claimed ownership yet.
	presumed bool
}

// find returns nil if there is no entry. The result is valid until an entry is added.
func (a *address) find(node lb.NodeName) *entry {
	if i := slices.IndexFunc(a.entries, func(e entry) bool { return e.node == node }); i >= 0 {
		return &a.entries[i]
	}
	return nil
}

func (a *address) entryOf(node lb.NodeName) entry {
	if e := a.find(node); e != nil {
		return *e
	}
	return entry{}
}

func (a *address) holderCount() (count int) {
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

func (a *address) raiseHold(now Time, node lb.NodeName, hold Hold) {
	e := a.entryOf(node)
	if hold <= e.hold {
		return
	}
	if e.hold == None {
		a.drainStart = now
	}
	e.node = node
	e.hold = hold
	a.entries = slices.DeleteFunc(a.entries, func(o entry) bool { return o.node == node })
	a.entries = append(a.entries, e)
}

// endOtherHolds records that a burst has given the present MAC address of a node to all clients.
func (a *address) endOtherHolds(node lb.NodeName) {
	for i := range a.entries {
		e := &a.entries[i]
		e.claimPending = false
		if e.node == node {
			e.hold = min(e.hold, Certain)
		} else {
			e.hold = None
		}
	}
}

// setClaim stores another speaker's claim. A repeated claim does not revive an ended hold.
func (a *address) setClaim(now Time, from lb.NodeName, claim Claim) (isNew bool) {
	before := a.entryOf(from)
	if claim.equal(before.claim) {
		return false
	}
	if a.find(from) == nil {
		a.entries = append(a.entries, entry{node: from})
	}
	e := a.find(from)
	e.claim = claim
	e.claimPending = true
	endsOldHold := before.claim.Hold != None && !e.presumed
	if claim.Hold == None && (endsOldHold || claim.NextHop != "") {
		e.hold = None
	}
	if claim.NextHop != "" {
		e.presumed = false
	}
	nextHopChanged := before.claim.NextHop != "" && claim.NextHop != before.claim.NextHop
	if nextHopChanged || claim.Terms > before.claim.Terms {
		a.drainStart = now
	}
	if from == a.yieldTo && claim.NextHop == "" {
		a.yieldTo = ""
	}
	return true
}

// isStable reports whether only the owner holds an address, and nothing is left to do or to wait for.
func (a *address) isStable() bool {
	mustEnd := func(e entry) bool { return e.hold != None && (e.node != a.owner || e.hold != Certain) }
	nothingPending := a.due == Never && a.yieldTo == "" && !a.burst.unfinished
	return nothingPending && a.newClientsAt == a.owner && !slices.ContainsFunc(a.entries, mustEnd)
}

// isOwnedAlone reports whether this node announces its own MAC address with gratuitous frames,
// and no other node holds or claims the address.
func (a *address) isOwnedAlone() bool {
	announces := a.answer.Address.IsValid() && a.answer.Role == lb.Owner && a.answer.StandInFor == ""
	return announces && len(a.entries) == 1
}

// reconciler is one application of the rules to an address.
type reconciler struct {
	// address is the state that the rules read and change.
	*address
	// Situation holds the facts, and is only read.
	*Situation
	// table has this node's last claim, and the acknowledgements of the other speakers.
	table *Table
	// now is the time of the step.
	now Time
	// result is filled in while the rules are applied.
	result Result
}

func (s *reconciler) reconcile() (claim Claim) {
	if !s.Exists {
		s.result.Released = s.exists
		s.release()
		return Claim{}
	}
	s.exists = true
	owner := s.chooseOwner()
	isOwner := owner == s.table.self && s.Announces && s.ServingNode != ""
	s.applyClaims()
	s.markFormerMACs()
	s.applyHolderLists(isOwner)
	s.addNextHops()
	s.changeOwner(owner, isOwner)
	if isOwner {
		claim = s.answerAsOwner()
	} else {
		claim = s.answerAsBackup(owner)
	}
	s.entries = slices.DeleteFunc(s.entries, func(e entry) bool { return e.hold == None && e.claim.isZero() })
	return claim
}

// release resets an address that no Service has. Claims stay: their senders may already know of a
// new Service with this address.
func (s *reconciler) release() {
	entries := slices.DeleteFunc(s.entries, func(e entry) bool { return e.claim.isZero() })
	for i := range entries {
		entries[i] = entry{node: entries[i].node, claim: entries[i].claim, claimPending: true}
	}
	*s.address = address{addr: s.addr, entries: entries, due: Never, tracked: s.tracked}
}

// requeueAt schedules the next reconciliation, unless the time has passed.
func (s *reconciler) requeueAt(t Time) {
	if s.now < t {
		s.due = min(s.due, t)
	}
}

// applyClaims turns claims into holds. It does so again when a node becomes reachable: its clients
// may have missed this node's bursts.
func (s *reconciler) applyClaims() {
	for _, e := range slices.Clone(s.entries) {
		n := s.node(e.node)
		failedOwner := e.claim.NextHop == e.node && e.claim.Hold == Certain && !n.Serves // see addNextHops
		mustWait := !n.Reachable && !e.claim.CannotServe
		s.find(e.node).claimPending = e.claimPending && mustWait
		s.find(e.node).wasUnreachable = !n.Reachable
		isDue := n.Reachable && (e.claimPending || e.wasUnreachable)
		if isDue && !failedOwner {
			s.raiseHold(s.now, e.node, e.claim.Hold)
		}
	}
}

func (s *reconciler) markFormerMACs() {
	for i := range s.entries {
		if e := &s.entries[i]; e.hold != None && s.node(e.node).NewMAC {
			e.hold = FormerMAC
		}
	}
}

// cannotServe reports whether a holder's clients have no service. A stale speaker may not see the
// reason, so it also trusts the holder's claim.
func (s *reconciler) cannotServe(e entry) bool {
	n := s.node(e.node)
	claimsFailure := e.claim.CannotServe && n.SpeakerUp && s.node(s.table.self).Stale && !s.ProxyPending
	return e.hold == FormerMAC || !n.Serves || claimsFailure
}

// applyHolderLists ends the holds that another owner does not list (rule 4). An owner that can send
// a burst relies on that instead.
func (s *reconciler) applyHolderLists(isOwner bool) {
	if isOwner && !s.LinkSuspect && !s.Resyncing {
		return
	}
	for i := range s.entries {
		owner := &s.entries[i]
		if owner.claim.NextHop == "" || !s.node(owner.node).SpeakerUp {
			continue
		}
		soleHolder := len(owner.claim.Holders) == 1 && owner.claim.Hold == Certain
		if soleHolder { // all clients have its present MAC address
			owner.hold = min(owner.hold, Certain)
		}
		for i, e := range s.entries {
			if !slices.Contains(owner.claim.Holders, e.node) && s.ownerCanEnd(owner.node, e, isOwner) {
				s.entries[i].hold = None
			}
		}
	}
}

// ownerCanEnd reports whether an owner's list can end a hold. If not, the holder's claim has to.
func (s *reconciler) ownerCanEnd(owner lb.NodeName, e entry, isOwner bool) bool {
	if e.node == s.table.self {
		claimsOwnership := isOwner || s.table.ownClaims[s.addr].NextHop != ""
		return !claimsOwnership && s.table.speakers[owner].ack >= s.claimSeq
	}
	unconfirmed := s.node(e.node).SpeakerUp && e.claim.Hold == None
	return e.node != s.Owner && (unconfirmed || s.cannotServe(e))
}

// addNextHops makes holders of the next hops of other speakers. It skips a node that cannot serve
// until its next claim, or two owners would take the clients from each other forever.
func (s *reconciler) addNextHops() {
	var buffer [4]lb.NodeName
	nextHops := append(buffer[:0], s.gratuitousFrom)
	s.gratuitousFrom = ""
	for _, e := range s.entries {
		if e.claim.NextHop != "" && s.node(e.node).SpeakerUp {
			nextHops = append(nextHops, e.claim.NextHop)
		}
	}
	for _, node := range nextHops {
		if node != "" && s.node(node).Serves {
			s.raiseHold(s.now, node, Certain)
		}
	}
}

// changeOwner records the owner, and starts this node's term or its overlap.
func (s *reconciler) changeOwner(owner lb.NodeName, isOwner bool) {
	self := s.table.self
	if isOwner && s.table.ownClaims[s.addr].NextHop == "" {
		s.terms++
	}
	if isOwner && s.owner != self {
		s.result.GainedFrom = s.predecessor()
	}
	if owner != self && s.table.ownClaims[s.addr].NextHop != "" {
		s.overlapEnds = s.now + overlapTime
	}
	s.owner = owner
}

// predecessor returns the other node that had the address last, or "".
func (s *reconciler) predecessor() lb.NodeName {
	last := s.owner
	for _, e := range s.entries { // a new speaker has seen no owner itself
		if s.node(e.node).SpeakerUp {
			last = cmp.Or(last, e.claim.NextHop)
		}
	}
	last = cmp.Or(last, s.lastHolder())
	if last == s.table.self {
		return ""
	}
	return last
}

func (s *reconciler) setNewClientsAt(node lb.NodeName) {
	if node != s.newClientsAt {
		s.newClientsAt = node
		s.drainStart = s.now
	}
}
