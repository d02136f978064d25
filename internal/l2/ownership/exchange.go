package ownership

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Two speakers exchange their States whenever they may have different knowledge: one has started or changed, or could not reach the other. Holders
// are merged by union. A holder too many costs a needless burst at worst, while a missing holder can leave clients without service.

// An unanswered State is sent again after firstRetry, and then with pauses that double up to lastRetry.
const (
	firstRetry = 250 * time.Millisecond
	lastRetry  = 4 * time.Second
)

// exchanges is the state of the exchanges with all speakers.
type exchanges struct {
	// received holds the States whose holders have not been merged yet.
	received []*State
	// oldSpeakers means that old speakers may have taken clients of this node. They do not tell which.
	oldSpeakers bool
	// due is the time at which the next State has to be sent.
	due Time
}

// exchangeState is the state of the exchange with one speaker.
type exchangeState struct {
	// asked is the number of the last request. askAt is the time to send it, or 0 if it has been answered.
	asked        uint32
	askAt, since Time
	retry        time.Duration
	// owed is the number of a request that this speaker has to answer.
	owed uint32
	// toldAt is the time of the last State from the speaker. "broken" is its field Broken.
	toldAt Time
	broken []LinkPair
}

// ask starts an exchange.
func (m *Machine) ask(n *node) {
	n.asked++
	n.askAt, n.since, n.retry, m.exchanges.due = m.now, m.now, firstRetry, m.now
}

// exchange sends the States that are due.
func (m *Machine) exchange() {
	if m.now < m.exchanges.due {
		return
	}
	m.exchanges.due = Never
	for _, n := range m.peers {
		if n.isOld() || !m.alive(n) && m.now >= n.since+returnTime || n.leaving {
			n.askAt = 0
		}
		asks := n.askAt != 0 && m.now >= n.askAt
		if asks {
			n.askAt, n.retry = m.now+n.retry, min(2*n.retry, lastRetry)
		}
		if reachable := n.gossipPath == nil || !n.gossipPath.failed || n.gossipPath.returnedAt != 0; asks && reachable || n.owed != 0 {
			s := &State{From: m.me.Name, Answer: n.owed, Report: m.me.report, Details: m.me.details, Broken: n.brokenPaths(), Gone: m.goneSpeakers(), Holds: m.holdsFor(n)}
			if n.owed = 0; asks {
				s.Ask = n.asked
			}
			m.sendTo(n, Message{State: s})
		}
		if n.askAt != 0 {
			m.exchanges.due = min(m.exchanges.due, n.askAt)
		}
	}
}

// goneSpeakers returns the speakers that have disappeared while gossip worked at this node.
func (m *Machine) goneSpeakers() (out []lb.NodeName) {
	for _, n := range m.peers {
		if !n.member && m.now >= n.assumed && !m.deaf() && m.start.done && len(out) < maxLinks {
			out = append(out, n.Name)
		}
	}
	return out
}

// brokenPaths lets a new speaker know that some of its paths have answered before.
func (n *node) brokenPaths() (out []LinkPair) {
	for _, p := range n.paths {
		if p.failed && p.returnedAt == 0 && p != n.gossipPath && len(out) < maxLinks {
			out = append(out, LinkPair{p.link.Name, p.far})
		}
	}
	return out
}

// holdsFor returns the holders of the addresses that another speaker has to learn from this one: those that one of the two holds, that the other
// owns, or whose holder has no speaker to tell it.
func (m *Machine) holdsFor(to *node) (out []Holds) {
	if !m.start.done {
		return nil
	}
	type kind struct {
		holders   string
		uncertain bool
		age       time.Duration
	}
	groups, names := map[kind]int{}, []string{}
	for _, s := range m.services.list {
		for _, addr := range s.ServiceEndpoints.Service.Addresses {
			a, k := m.addresses.all[addr], kind{}
			needed := a.owner == to
			names = names[:0]
			for _, h := range a.holds {
				if k.uncertain = k.uncertain || h.maybe && !h.ended; !h.maybe && !h.ended {
					names, needed = append(names, string(h.node.Name)), needed || h.node == m.me || h.node == to || !h.node.standing.speaks
				}
			}
			if !needed || len(names) == 0 {
				continue
			}
			if names = names[max(0, len(names)-maxHolders):]; len(names) > 1 || k.uncertain {
				k.age = (m.now - a.moved + time.Second - 1).Truncate(time.Second) // rounded up, so that exchanges prolong no drain
			}
			k.holders = strings.Join(names, " ")
			i, known := groups[k]
			if !known {
				i, groups[k] = len(out), len(out)
				out = append(out, Holds{Uncertain: k.uncertain, Age: k.age})
				for _, name := range names {
					out[i].Holders = append(out[i].Holders, lb.NodeName(name))
				}
			}
			out[i].Addresses = append(out[i].Addresses, addr)
		}
	}
	return out
}

// receiveState handles a State. It proves that its speaker runs, even if gossip has not found the speaker again yet.
func (m *Machine) receiveState(s *State) {
	n := m.peer(s.From)
	if n == nil || s.Report.Run == n.formerRun {
		return
	}
	if m.setReport(n, s.Report); n.leaving {
		return
	}
	if n.stoppedAt != 0 && n.hangs {
		m.resumed(n)
	}
	if !n.member {
		n.assumed, m.out.Rejoin = m.now+rejoinTime, true
	}
	for _, name := range s.Gone {
		if gone := m.peer(name); gone != nil && !gone.gossipPath.answers() {
			gone.assumed = 0
		}
	}
	if s.Answer == n.asked {
		n.askAt = 0
	}
	if s.Ask != 0 {
		n.owed, m.exchanges.due = s.Ask, m.now
	}
	if s.Report.Run != n.detailsOf.Run || s.Report.Seq >= n.detailsOf.Seq {
		for _, l := range s.Links {
			if slices.ContainsFunc(n.details.Links, func(o Link) bool { return o.Name == l.Name && o.MAC != l.MAC }) {
				n.newMACs = append(n.newMACs, l.Name)
			}
		}
		details := s.Details
		if details.Starting { // the new speaker may not have read its links and its Node yet
			details.Tolerance = max(details.Tolerance, n.details.Tolerance)
			if details.Links == nil {
				details.Links = n.details.Links
			}
		}
		m.own.rewire = m.own.rewire || s.Broken != nil || !slices.Equal(details.Links, n.details.Links) || !slices.Equal(details.Lost, n.details.Lost)
		n.details, n.detailsOf, n.broken = details, s.Report, s.Broken
		m.updateNetworksOf(n)
	}
	n.toldAt = m.now
	m.exchanges.received = append(slices.DeleteFunc(m.exchanges.received, func(o *State) bool { return o.From == s.From }), s)
}

// mergeHolds adds the holders in the received States.
func (m *Machine) mergeHolds() {
	starting := !m.start.merged
	if m.exchanges.oldSpeakers {
		m.addOldSpeakers()
	}
	for _, s := range m.exchanges.received {
		for _, h := range s.Holds {
			for _, addr := range h.Addresses {
				if a := m.addresses.all[addr]; a != nil && len(h.Holders) > 0 && !m.bursting(a) {
					m.merge(a, h, s.From, starting)
				}
			}
		}
	}
	if m.exchanges.received = nil; starting {
		m.start.merged = true
		m.assumeHolders()
	}
}

// bursting reports whether this node is moving all clients of an address right now. What the others know about its holders is then out of date.
func (m *Machine) bursting(a *address) bool {
	return a.ownBurst && a.answer.Role == lb.Owner && m.now < a.burst+burstWindow && !m.unheard(a.addr)
}

// merge adds holders to an address. It skips nodes that have failed, because their clients have usually been moved, and a refresh is enough. But a
// new speaker cannot know that, and a node whose kube-proxy has failed may have taken clients while it heard no better node.
func (m *Machine) merge(a *address, h Holds, from lb.NodeName, starting bool) {
	e, added := m.electionOf(a), false
	if len(e.services) == 0 {
		return
	}
	front := m.named(h.Holders[len(h.Holders)-1])
	for _, name := range slices.Backward(h.Holders) {
		if n := m.named(name); n != nil && (starting || a.heldBy(n) || name == from && n.standing.serves.ProxyDown || m.failure(n, a, e) == "") {
			added = a.add(n, false) || added
		} else {
			m.out.Refresh = true
		}
	}
	if h.Uncertain && starting {
		m.eachNode(func(n *node) { added = a.add(n, true) || added })
	} else if h.Uncertain {
		added = m.addAll(a, e, func(*node) bool { return true }) || added
	}
	if a.front == nil && a.heldBy(front) {
		a.front = front
	}
	switch {
	case a.front != front && a.heldBy(front): // the other speaker still gives out another MAC address
		a.moved = m.now
	case added || len(h.Holders) > 1:
		a.moved = max(a.moved, m.now-h.Age)
	default:
		return
	}
	m.queueAddress(a)
}

// addAll adds the selected nodes as possible holders, if they can serve an address. It reports whether any of them is new.
func (m *Machine) addAll(a *address, e election, selected func(*node) bool) (added bool) {
	m.eachNode(func(n *node) {
		if selected(n) && !a.heldBy(n) && m.failure(n, a, e) == "" && !slices.ContainsFunc(e.services, func(s *service) bool {
			return s.Terminates(n.Name, e.ownerName(), a.addr)
		}) {
			added = a.add(n, true) || added
		}
	})
	return added
}

// addOldSpeakers makes the nodes of old speakers possible holders of all addresses that this node holds.
func (m *Machine) addOldSpeakers() {
	if m.exchanges.oldSpeakers = false; !slices.ContainsFunc(m.peers, (*node).isOld) {
		return
	}
	for _, s := range m.services.list {
		for _, addr := range s.ServiceEndpoints.Service.Addresses {
			if a := m.addresses.all[addr]; a.heldBy(m.me) && m.addAll(a, m.electionOf(a), (*node).isOld) {
				a.moved = m.now
				m.queueAddress(a)
			}
		}
	}
}

// A node that sends a gratuitous frame is a holder. If gossip does not work, the frame is also the only sign that the fault is at this node, and
// that the others have taken over.
func (c Claim) apply(m *Machine) {
	a := m.addresses.all[c.Address]
	i := slices.IndexFunc(m.own.macs, func(n lb.Neighbor) bool { return bytes.Equal(n.MAC, c.MAC[:]) })
	if a == nil || i < 0 || !m.start.merged || a.queued {
		return
	}
	n, e := m.peer(m.own.macs[i].Node), m.electionOf(a)
	if n == nil || !m.mayHaveTaken(n, a, e) {
		return
	}
	crosses := a.ownBurst && m.now < a.burst+burstWindow && n.Name > m.me.Name // of two bursts at the same time, only one may yield
	if e.owner == m.me && m.mayYield() && !crosses {
		a.yieldTo = n
	}
	if !m.bursting(a) && m.failure(n, a, e) == "" {
		a.add(n, false)
		a.moved = m.now
	}
	m.queueAddress(a)
}
