package liveness

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Two speakers exchange their States whenever they may have different knowledge: one has started or changed, or could not reach the other.

// An unanswered State is sent again after firstRetry, and then with pauses that double up to lastRetry.
const (
	firstRetry = 250 * time.Millisecond
	lastRetry  = 4 * time.Second
)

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
func (t *Tracker) ask(n *node) {
	n.asked++
	n.askAt = t.now
	n.since = t.now
	n.retry = firstRetry
	t.exchangeDue = t.now
}

// Ask starts an exchange with the speaker of another node.
func (t *Tracker) Ask(name lb.NodeName) { t.ask(t.peer(name)) }

// AskAll starts an exchange with each other speaker.
func (t *Tracker) AskAll() {
	for _, n := range t.peers {
		t.ask(n)
	}
}

// exchange sends the States that are due.
func (t *Tracker) exchange() {
	if t.now < t.exchangeDue {
		return
	}
	t.exchangeDue = Never
	for _, n := range t.peers {
		t.exchangeWith(n)
		if n.askAt != 0 {
			t.exchangeDue = min(t.exchangeDue, n.askAt)
		}
	}
}

// exchangeWith sends a State to a speaker if this one has a request that is due, or owes an answer.
func (t *Tracker) exchangeWith(n *node) {
	staysAway := !t.alive(n) && t.now >= n.since+returnTime
	if n.isOld() || n.leaving || staysAway {
		n.askAt = 0
	}
	asks := n.askAt != 0 && t.now >= n.askAt
	if asks {
		n.askAt = t.now + n.retry
		n.retry = min(2*n.retry, lastRetry)
	}
	reachable := n.gossipPath == nil || !n.gossipPath.broken()
	sends := asks && reachable || n.owed != 0
	if !sends {
		return
	}
	s := &State{
		From:    t.me.Name,
		Answer:  n.owed,
		Report:  t.me.report,
		Details: t.me.details,
		Broken:  n.brokenPaths(),
	}
	if asks {
		s.Ask = n.asked
	}
	n.owed = 0
	t.out.Send = append(t.out.Send, Send{To: []Peer{n.Peer}, State: s})
}

// brokenPaths lets a new speaker know that some of its paths have answered before. Otherwise, a
// rollout would give addresses back to a node whose switch port has failed.
func (n *node) brokenPaths() (out []LinkPair) {
	for _, p := range n.paths {
		if p.broken() && p != n.gossipPath && len(out) < maxLinks {
			out = append(out, LinkPair{p.link.Name, p.far})
		}
	}
	return out
}

// Receive handles a State, and reports whether that comes from the present speaker of a node. It proves that this speaker runs, even if gossip has
// not found it again yet.
func (t *Tracker) Receive(s *State) (current bool) {
	n := t.peer(s.From)
	if n == nil || s.Report.Run == n.formerRun {
		return false
	}
	t.setReport(n, s.Report)
	if n.leaving {
		return false
	}
	if n.stoppedAt != 0 && n.hangs {
		t.resumed(n)
	}
	if !n.member {
		n.assumed = t.now + rejoinTime
		t.out.Rejoin = true
	}
	if s.Answer == n.asked {
		n.askAt = 0
	}
	if s.Ask != 0 {
		n.owed = s.Ask
		t.exchangeDue = t.now
	}
	if s.Report.Run != n.detailsOf.Run || s.Report.Seq >= n.detailsOf.Seq {
		t.setDetails(n, s)
	}
	n.toldAt = t.now
	return true
}

// setDetails records what a State says about the node that has sent it.
func (t *Tracker) setDetails(n *node, s *State) {
	for _, l := range s.Links {
		i := slices.IndexFunc(n.details.Links, func(o Link) bool { return o.Name == l.Name && o.MAC != l.MAC })
		if i >= 0 {
			t.noteNewMAC(n, l.Name)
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
		t.own.rewire = true
	}
	if n.outOfTouch && !s.Starting {
		n.outOfTouch = false
		t.own.rewire = true
	}
	n.details = details
	n.detailsOf = s.Report
	n.broken = s.Broken
	t.updateNetworksOf(n)
}
