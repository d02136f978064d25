package ownership

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/l2/holders"
	"github.com/herald-lb/herald/internal/lb"
)

// Two speakers exchange their States whenever they may have different knowledge: one has started or changed, or could not reach the other.

// An unanswered State is sent again after firstRetry, and then with pauses that double up to lastRetry.
const (
	firstRetry = 250 * time.Millisecond
	lastRetry  = 4 * time.Second
)

// exchanges is the state of the exchanges with all speakers.
type exchanges struct {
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
	n.askAt = m.now
	n.since = m.now
	n.retry = firstRetry
	m.exchanges.due = m.now
}

func (m *Machine) askAll() {
	for _, n := range m.peers {
		m.ask(n)
	}
}

// exchange sends the States that are due.
func (m *Machine) exchange() {
	if m.now < m.exchanges.due {
		return
	}
	m.exchanges.due = Never
	for _, n := range m.peers {
		m.exchangeWith(n)
		if n.askAt != 0 {
			m.exchanges.due = min(m.exchanges.due, n.askAt)
		}
	}
}

// exchangeWith sends a State to a speaker if this one has a request that is due, or owes an answer.
func (m *Machine) exchangeWith(n *node) {
	staysAway := !m.alive(n) && m.now >= n.since+returnTime
	if n.isOld() || n.leaving || staysAway {
		n.askAt = 0
	}
	asks := n.askAt != 0 && m.now >= n.askAt
	if asks {
		n.askAt = m.now + n.retry
		n.retry = min(2*n.retry, lastRetry)
	}
	reachable := n.gossipPath == nil || !n.gossipPath.broken()
	sends := asks && reachable || n.owed != 0
	if !sends {
		return
	}
	s := &State{
		From:    m.me.Name,
		Answer:  n.owed,
		Report:  m.me.report,
		Details: m.me.details,
		Broken:  n.brokenPaths(),
		Says:    m.statementFor(n),

		FormerSigns: n.formerSigns(),
		Advice:      n.given,
	}
	if asks {
		s.Ask = n.asked
	}
	n.owed = 0
	m.sendTo(n, Message{State: s})
}

// brokenPaths lets a new speaker know that some of its paths have answered before.
func (n *node) brokenPaths() (out []LinkPair) {
	for _, p := range n.paths {
		if p.broken() && p != n.gossipPath && len(out) < maxLinks {
			out = append(out, LinkPair{p.link.Name, p.far})
		}
	}
	return out
}

// statementFor returns what another speaker has to know about holders. The first few speakers tell a new one what they remember.
func (m *Machine) statementFor(to *node) *holders.Statement {
	if !m.start.done {
		return nil
	}
	s := m.holders.StatementFor(to.Name)
	mayBeStarting := to.details.Starting || to.detailsOf.Run != to.report.Run
	if mayBeStarting && m.isAmongFirst(func(n *node) bool { return n.standing.speaks && m.holders.HasHeard(n.Name) }) {
		s.Memory = m.holders.Memory()
	}
	return s
}

// receiveState handles a State. It proves that its speaker runs, even if gossip has not found the speaker again yet.
func (m *Machine) receiveState(s *State) {
	n := m.peer(s.From)
	if n == nil || s.Report.Run == n.formerRun {
		return
	}
	m.setReport(n, s.Report)
	if n.leaving {
		return
	}
	if n.stoppedAt != 0 && n.hangs {
		m.resumed(n)
	}
	if !n.member {
		n.assumed = m.now + rejoinTime
		m.out.Rejoin = true
	}
	if s.Answer == n.asked {
		n.askAt = 0
	}
	if s.Ask != 0 {
		n.owed = s.Ask
		m.exchanges.due = m.now
	}
	if s.Report.Run != n.detailsOf.Run || s.Report.Seq >= n.detailsOf.Seq {
		m.setDetails(n, s)
	}
	m.inheritSigns(s.FormerSigns)
	n.receiveAdvice(s.Advice)
	n.toldAt = m.now
	if s.Says != nil {
		m.holders.Hear(m.now, n.Name, s.Says)
	}
}

// setDetails records what a State says about the node that has sent it.
func (m *Machine) setDetails(n *node, s *State) {
	for _, l := range s.Links {
		i := slices.IndexFunc(n.details.Links, func(o Link) bool { return o.Name == l.Name && o.MAC != l.MAC })
		if i >= 0 {
			n.newMACs = append(n.newMACs, l.Name)
			n.neighbors = slices.DeleteFunc(n.neighbors, func(o lb.Neighbor) bool { return lb.MACOf(o.MAC) == n.details.Links[i].MAC })
		}
	}
	details := s.Details
	if details.Starting { // the new speaker may not have read its links and its Node yet
		details.Tolerance = max(details.Tolerance, n.details.Tolerance)
		if details.Links == nil {
			details.Links = n.details.Links
		}
	}
	if s.Broken != nil || !slices.Equal(details.Links, n.details.Links) || !slices.Equal(details.Lost, n.details.Lost) {
		m.own.rewire = true
	}
	if n.outOfTouch && !s.Starting {
		n.outOfTouch = false
		m.own.rewire = true
	}
	n.details = details
	n.detailsOf = s.Report
	n.broken = s.Broken
	m.updateNetworksOf(n)
}
