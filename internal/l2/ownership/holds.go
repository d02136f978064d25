package ownership

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/l2/conflict"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

const (
	// burstTime is the length of a burst. Its first three frames go out within burstWindow. Some clients ignore the first two.
	burstTime   = 5 * time.Second
	burstWindow = 1200 * time.Millisecond
	// blindTime is how long a speaker may lack the API server before it says so, and gets advice.
	blindTime = 10 * time.Second
	// overlapTime is how long the previous owner goes on answering all requests. The speakers do not all learn of a change at the same moment.
	overlapTime = 500 * time.Millisecond
	// checkTime is how long after the return of a speaker a client may still ask all nodes, because its last check got no answer.
	// It includes the time to notice that the speaker has stopped again before the next check.
	checkTime = 3 * time.Second
	// ProxyTime is the longest time that kube-proxy may take to start forwarding to a new endpoint.
	ProxyTime = 15 * time.Second
)

// RefreshTimes are the times of the frames that Actions.Refresh asks for. The first comes after the bursts of a failover, and after the
// States of nodes that have just returned.
var RefreshTimes = [...]time.Duration{300 * time.Millisecond, 1500 * time.Millisecond}

// address is what this speaker knows about the clients of an address. Each speaker computes that for all addresses, so a failover waits for no message.
type address struct {
	addr  netip.Addr
	owner *node
	holds []hold
	// front is the last owner whose MAC address was given out, and "moved" the time at which that began.
	front *node
	moved Time
	// burst is the time of the last burst. ownBurst means that this node sent it, and "needed" that clients had no service without it.
	burst            Time
	ownBurst, needed bool
	bursts           uint32
	// burstBy is the node that had to send the last burst.
	burstBy lb.NodeName
	// toldBurst is the time of the last burst that another speaker has told of.
	toldBurst Time
	// unseenHold means that the last burst had to take clients that this node got with a stale view. The owner may not know of them.
	unseenHold bool
	// unheard means that clients may have missed a burst since the holds in the state "ended" were ended. "owesBurst" means that some of them
	// need it even if these nodes can serve again: a node has a new MAC address, or only an earlier speaker knew the holds.
	unheard, owesBurst bool
	// yieldTo is a node that has taken the address while gossip does not work, at the time yieldedAt.
	yieldTo   *node
	yieldedAt Time
	// ownedAt is the time at which this node last became the owner.
	ownedAt Time
	// overlapEnds is the time until which this node answers all requests, although it is no longer the owner.
	overlapEnds Time
	// lingerEnds is the time until which this node answers unicast requests, although the owner should have taken its clients.
	lingerEnds Time

	// answer is how this node answers. Its Address is invalid if the node does not answer.
	answer lb.Announcement
	// due is the time at which the address has to be settled again.
	due Time
	// queued and unsettled say whether the address is in the lists of the same names.
	queued, unsettled bool
}

// hold means that clients may have the MAC address of a node in their caches.
type hold struct {
	node *node
	// maybe means that nobody knows whether this MAC address was ever given out.
	maybe bool
	// ended means that a burst has moved the clients. The hold is kept while they may not have heard that burst.
	ended bool
}

// settle applies the rules to an address.
func (m *Machine) settle(a *address) {
	a.due = Never
	e := m.electionOf(a)
	if len(e.services) == 0 {
		m.forgetAddress(a)
		return
	}
	if m.yields(a, e) {
		e.owner = a.yieldTo
		e.announces = false
		e.pending = false
	} else {
		a.yieldTo = nil
	}

	// Have clients lost their service?
	heardAgain := a.unheard && !m.cannotMove(a, e)
	failed, why := m.endHolds(a, e, heardAgain)
	missedBurst := a.owesBurst && heardAgain && e.announces
	needed := failed != nil || a.holders() == 0 || missedBurst || m.lostBurst(a, e)

	// Whose MAC address do new clients get?
	formerFront := a.front
	target, targetEnds := m.target(a, e)
	m.settleAt(a, targetEnds)
	if target != nil && (target == e.owner || !a.heldBy(target)) {
		m.giveOut(a, target)
	}
	if target == m.me && formerFront != m.me && m.awaitsOthersBurst(a) {
		needed = true // the previous owner may have lost the address before it noticed the failure
	}

	// Do the other clients have to move?
	drainEnds := m.drainEnds(a, e)
	m.settleAt(a, drainEnds)
	drained := m.now >= drainEnds
	if drained {
		target = a.front
	}
	burst := needed || drained
	m.recordLinger(a, e, needed && target != nil, drained)
	if burst || target == nil {
		m.moveClients(a, e, target)
		a.needed = needed && !m.isAdvised() // without the API server, this speaker learns of a cause long after the others
	}
	if burst && target != nil {
		m.tellBurst(a, e)
	}
	m.forgetEnded(a, m.cannotMove(a, e))

	// What does this node do about it?
	m.reportTakeover(a, e, formerFront, failed, why, burst && target != nil)
	m.changeOwner(a, e)
	answer, answerEnds := m.answerFor(a, e, target)
	m.settleAt(a, answerEnds)
	m.setAnswer(a, answer)
	a.unsettled = !a.isSettled()
}

// forgetAddress forgets an address that no Service has any more.
func (m *Machine) forgetAddress(a *address) {
	m.setAnswer(a, lb.Announcement{})
	a.unsettled = false
	delete(m.addresses.all, a.addr)
	m.detector.Handle(m.now, conflict.Released(a.addr))
}

// yields reports whether this node wins the election, but still leaves the address to a node that has claimed it.
func (m *Machine) yields(a *address, e election) bool {
	if a.yieldTo == nil || e.owner != m.me {
		return false
	}
	talksAgain := !m.deaf() && a.yieldTo.toldAt > a.yieldedAt
	return !talksAgain && m.mayYield() && m.mayHaveTaken(a.yieldTo, a, e)
}

// cannotMove reports whether the clients of an address may get no burst: there is no owner, or this node cannot send one.
func (m *Machine) cannotMove(a *address, e election) bool {
	nobodySends := e.owner == nil
	keepsQuiet := m.own.rejoins && e.announces
	if nobodySends || keepsQuiet {
		return true
	}
	return m.unheard(a.addr) || !m.knowsMAC(a.front, a.addr)
}

// mayHaveTaken reports whether a node that claims an address can serve it. A node without gossip may have outdated endpoints, too.
func (m *Machine) mayHaveTaken(n *node, a *address, e election) bool {
	why := m.failure(n, a, e)
	return why == "" || why == lb.NoLocalEndpoints && m.mayYield()
}

// mayYield reports whether other nodes may know better who owns an address, because this node hears nobody on the link of gossip.
func (m *Machine) mayYield() bool { return m.deaf() || m.own.gossip.quiet() }

// endHolds ends the holds of nodes that cannot serve their clients, and returns one of these nodes. If clients can hear this node again, the holds
// that ended in the meantime are checked again.
func (m *Machine) endHolds(a *address, e election, heardAgain bool) (failed *node, why lb.Reason) {
	for i := range a.holds {
		h := &a.holds[i]
		newMAC := h.node.newMACs != nil && h.node.hasNewMAC(a.addr)
		if newMAC {
			a.owesBurst = true
		}
		if h.ended && !heardAgain {
			continue
		}
		reason := m.failure(h.node, a, e)
		if newMAC {
			reason = lb.NoUsableLink
		}
		if reason == "" && m.mustLeavePod(h.node, a, e) {
			reason = lb.NoLocalEndpoints
		}
		h.ended = reason != ""
		if h.ended && (failed == nil || h.node == a.owner) {
			failed = h.node
			why = reason
		}
	}
	return failed, why
}

// mustLeavePod reports whether the clients of a node have to move, because its last local pod terminates.
func (m *Machine) mustLeavePod(n *node, a *address, e election) bool {
	return !e.pending && !m.missesChanges() && e.podTerminates(n, a.addr)
}

// hasNewMAC reports whether a node has just got a new MAC address on the link in the network of an address. If it has no such link, any link counts.
func (n *node) hasNewMAC(a netip.Addr) bool {
	for _, network := range slices.Concat(n.standing.carries, n.standing.serves.Lost) {
		if network.Contains(a) {
			return slices.Contains(n.newMACs, network.Link)
		}
	}
	return true
}

// forgetEnded forgets the holds that have ended, once it is clear that the link worked during the burst.
func (m *Machine) forgetEnded(a *address, unheard bool) {
	waits := len(a.holds) > a.holders() || a.owesBurst
	a.unheard = waits && unheard
	if !waits || unheard {
		return
	}
	if clearAt := a.burst + quietPings*m.interval(); m.now < clearAt {
		m.settleAt(a, clearAt)
		return
	}
	a.holds = slices.DeleteFunc(a.holds, func(h hold) bool { return h.ended })
	a.owesBurst = false
}

// failure returns why a node cannot serve the clients that have its MAC address, or "" if it can.
func (m *Machine) failure(n *node, a *address, e election) lb.Reason {
	if !n.standing.forwards {
		return m.whySilent(n)
	}
	why := m.plannedFailure(n, a, e)
	if why == lb.NodeNetworkUnavailable && m.me.lacksAPI() && !m.grading.asReleased { // the condition may have ended
		why = ""
	}
	if m.isAdvised() {
		return m.advisedFailure(n, a.addr, why)
	}
	return why
}

// plannedFailure returns why a node that forwards packets cannot serve one of the Services at an address, or "".
func (m *Machine) plannedFailure(n *node, a *address, e election) lb.Reason {
	report := n.standing.serves
	report.Networks = n.standing.carries
	for _, s := range e.services {
		if why := m.planner.Failure(n.Name, report, e.ownerName(), s.input(), a.addr); why != "" {
			return why
		}
	}
	return ""
}

// whySilent returns the reason for users why a node does not forward or answer.
func (m *Machine) whySilent(n *node) lb.Reason {
	switch {
	case n.wasLeaving:
		return lb.MemberLeft
	case n == m.me, m.alive(n) && n.report.Unusable && !n.allPathsFailed():
		return lb.NoUsableLink
	case m.stalls(n):
		return lb.NoSpeaker
	}
	return lb.MemberDead
}

// absent reports whether a node that forwards the packets for an address has no speaker that answers for the address.
func (m *Machine) absent(n *node, a *address, e election) bool {
	s := &n.standing
	missesAddress := n != m.me && m.gossips() && m.ranksAsReleased(n) && !e.isSeenByReleased(a.addr)
	if !s.speaks || missesAddress && m.knowsMAC(n, a.addr) {
		return true
	}
	recovering := len(s.carries) > len(s.serves.Networks)
	return recovering && m.planner.Failure(n.Name, s.serves, e.ownerName(), e.services[0].input(), a.addr) != ""
}

// target returns the node whose MAC address clients get, or nil. That is the owner, with two exceptions. The clients of an absent holder ask
// all nodes when their check gets no answer, and must not be moved. And an owner that does not forward packets leaves the clients to a node that does.
// The result changes by itself at the time "ends".
func (m *Machine) target(a *address, e election) (target *node, ends Time) {
	checksEndHere := m.own.wokeAt + checkTime
	justWoke := m.own.wokeAt != 0 && m.now < checksEndHere
	hasClients := a.front == m.me && a.heldBy(m.me)
	if justWoke && hasClients && e.announces { // this node was absent itself
		return m.me, checksEndHere
	}
	var last *node
	for _, h := range slices.Backward(a.holds) {
		if h.ended || h.maybe {
			continue
		}
		if m.absent(h.node, a, e) {
			return h.node, Never
		}
		checksEnd := h.node.backAt + checkTime
		if h.node != e.owner && m.now < checksEnd && m.knowsMAC(h.node, a.addr) {
			return h.node, checksEnd
		}
		last = cmp.Or(last, h.node)
	}
	unknownOwner := e.owner == nil && m.isAdvised()
	if last != nil && (e.pending || unknownOwner) {
		return last, Never
	}
	if e.owner == nil || !e.localTraffic() || m.canServe(e.owner, a, e) {
		return e.owner, Never
	}
	for _, n := range m.peers {
		if m.canServe(n, a, e) {
			return n, Never
		}
	}
	return nil, Never
}

// canServe reports whether a node can serve the clients that have its MAC address.
func (m *Machine) canServe(n *node, a *address, e election) bool { return m.failure(n, a, e) == "" }

// giveOut records that clients get the MAC address of a node.
func (m *Machine) giveOut(a *address, n *node) {
	isLast := len(a.holds) > 0 && a.holds[len(a.holds)-1] == hold{node: n}
	if a.front != n || !isLast {
		a.holds = slices.DeleteFunc(a.holds, func(h hold) bool { return h.node == n })
		a.holds = append(a.holds, hold{node: n})
	}
	if a.front != n {
		a.front = n
		a.moved = m.now
	}
}

// drainEnds returns the time at which the other holders have had their drain time, or Never if no drain is under way.
func (m *Machine) drainEnds(a *address, e election) Time {
	if a.holders() < 2 || !a.heldBy(a.front) {
		return Never
	}
	ownerIsFront := a.front == e.owner && !e.pending
	if !ownerIsFront && !m.absent(a.front, a, e) {
		return Never
	}
	if !m.gossips() { // no speaker would notice if a holder failed
		return a.moved
	}
	if m.me.viewMayBeStale() { // the address may have moved back; an adviser tells when the drain is over
		return Never
	}
	return a.moved + m.drainTime(a, e)
}

func (m *Machine) drainTime(a *address, e election) time.Duration {
	services := make([]plan.ServiceEndpoints, len(e.services))
	for i, s := range e.services {
		services[i] = *s.ServiceEndpoints
	}
	return m.planner.DrainTime(a.addr, services...)
}

// moveClients records that the owner moves all clients to the target with a burst. Without a target, the next owner will have to do that.
func (m *Machine) moveClients(a *address, e election, target *node) {
	for i := range a.holds {
		a.holds[i].ended = a.holds[i].node != target
	}
	if target == nil {
		return
	}
	a.front = target
	a.burst = m.now
	a.ownBurst = e.announces
	a.burstBy = e.ownerName()
	if e.announces {
		m.addresses.lastBurst = m.now
		a.bursts = a.bursts + 1
	}
}

// changeOwner records the new owner. If that is another node, it needs to know the holders that only this node may know.
func (m *Machine) changeOwner(a *address, e election) {
	if a.owner == m.me && e.owner != m.me && e.owner != nil {
		a.overlapEnds = m.now + overlapTime
		if e.owner.isOld() && e.owner.networks != nil && e.localTraffic() {
			a.overlapEnds = m.now + ProxyTime // a speaker of commit 197dc21 does not answer until its kube-proxy forwards
		}
		thirdHolder := slices.ContainsFunc(a.holds, func(h hold) bool { return !h.ended && h.node != m.me && h.node != e.owner })
		mayBeUnseen := m.now < a.ownedAt+overlapTime
		if thirdHolder || mayBeUnseen {
			m.ask(e.owner)
		}
	}
	if a.owner != m.me && e.owner == m.me {
		a.ownedAt = m.now
	}
	a.owner = e.owner
}

// holders counts the holds that have not ended.
func (a *address) holders() (count int) {
	for _, h := range a.holds {
		if !h.ended {
			count++
		}
	}
	return count
}

// givesOwnMAC reports whether this node answers broadcast requests with its own MAC address.
func (a *address) givesOwnMAC() bool {
	return a.answer.Address.IsValid() && a.answer.Role != lb.PreviousOwner && a.answer.Absent == ""
}

func (a *address) heldBy(n *node) bool {
	return slices.ContainsFunc(a.holds, func(h hold) bool { return h.node == n && !h.ended })
}

// add adds a holder that this speaker has learned of.
func (a *address) add(n *node, maybe bool) {
	i := slices.IndexFunc(a.holds, func(h hold) bool { return h.node == n })
	switch {
	case i < 0:
		a.holds = slices.Insert(a.holds, 0, hold{node: n, maybe: maybe})
	case a.holds[i].ended, a.holds[i].maybe && !maybe:
		a.holds[i] = hold{node: n, maybe: maybe}
	}
}
