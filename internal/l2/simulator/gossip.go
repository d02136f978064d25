package simulator

import (
	"time"

	"github.com/herald-lb/herald/internal/l2/ownership"
)

// gossip is what memberlist knows in one speaker.
type gossip struct {
	report ownership.Report
	// members has an entry for each node.
	members []member
	// searching means that the speaker looks for missing speakers right now.
	searching bool
}

type member struct {
	listed bool
	report ownership.Report
	// pending is the change that gossip is about to notice. Its timer is void unless it has the number "turn".
	pending change
	turn    int
}

type change int

const (
	nothing change = iota
	learns
	finds
	loses
)

// talks reports whether gossip passes between a speaker and the speaker of another node.
func (w *world) talks(s *speaker, n *node) bool {
	return s.runs() && n.speaker.runs() && w.connected(s.node, n, 0)
}

// reportFor returns the metadata of a speaker as another speaker sees it.
func reportFor(reader, writer *speaker) ownership.Report {
	r := writer.report
	if reader.old || writer.old {
		r.Run, r.Seq = 0, 0
	}
	return r
}

// syncGossip starts the timers after which a speaker notices what has changed.
func (w *world) syncGossip(s *speaker) {
	for _, n := range w.nodes {
		m, due, delay := &s.members[n.index], nothing, time.Duration(0)
		switch talks := w.talks(s, n); {
		case n == s.node || !s.runs():
		case talks && m.listed && (m.report.Seq != n.speaker.report.Seq || m.report.Run != n.speaker.report.Run), talks && !m.listed && s.searching:
			due, delay = learns, w.between(2*ms, 300*ms)
		case talks && !m.listed:
			due, delay = finds, w.between(time.Second, 5*time.Second)
		case !talks && m.listed && n.speaker != nil && n.speaker.leaving && w.connected(s.node, n, 0):
			due, delay = loses, w.between(2*ms, 200*ms)
		case !talks && m.listed:
			due, delay = loses, w.between(1500*ms, 2500*ms)
		}
		if due == m.pending {
			continue
		}
		m.pending, m.turn = due, m.turn+1
		if turn := m.turn; due != nothing {
			w.after(delay, func() {
				if m.turn == turn {
					w.notice(s, n)
				}
			})
		}
	}
	s.searching = false
}

// notice tells a speaker the present state of another node's speaker. If it finds that speaker, the other one finds it, too.
func (w *world) notice(s *speaker, n *node) {
	m := &s.members[n.index]
	m.pending, m.turn = nothing, m.turn+1
	switch {
	case w.talks(s, n):
		m.listed, m.report = true, n.speaker.report
		w.deliver(s, ownership.Member{Peer: peerOf(n), Report: reportFor(s, n.speaker)})
		if !n.speaker.members[s.node.index].listed {
			w.notice(n.speaker, s.node)
		}
	case s.runs() && m.listed:
		m.listed = false
		w.tell("%s: gossip loses %s", s.node.name, n.name)
		w.deliver(s, ownership.Gone{Name: n.name, Silent: 2 * time.Second})
	}
}

// search is the first search of a new speaker. It takes longer if a node does not answer at all.
func (w *world) search(s *speaker) {
	wait := w.between(5*ms, 50*ms)
	for _, n := range w.nodes {
		if n != s.node && (!w.connected(s.node, n, 0) || n.paused || n.speaker != nil && n.speaker.hangs) {
			wait = time.Second
		}
	}
	join := func() {
		for _, n := range w.nodes {
			if n != s.node && w.talks(s, n) {
				w.notice(s, n)
				w.notice(n.speaker, s.node)
			}
		}
	}
	w.after(3*ms, join)
	w.after(wait, func() { w.deliver(s, ownership.Searched{}) })
}

// gossipFor carries out the actions that need gossip.
func (w *world) gossipFor(s *speaker, a *ownership.Actions) {
	for _, p := range a.Probes {
		if w.talks(s, w.named(p.Name)) && !w.lost() {
			s.inbox = append(s.inbox, ownership.Pong(p.Name))
		}
	}
	if a.Publish != nil {
		s.report = *a.Publish
		for _, n := range w.nodes {
			if n.speaker != nil {
				w.syncGossip(n.speaker)
			}
		}
	}
	for _, send := range a.Send {
		for _, to := range send.To {
			w.send(s, w.named(to.Name), send.Message)
		}
	}
	if a.Rejoin {
		s.searching = true
		w.syncGossip(s)
	}
}

func (w *world) broadcast(s *speaker, m ownership.Message) {
	for _, n := range w.nodes {
		if n != s.node {
			w.send(s, n, m)
		}
	}
}

// send sends a message. It waits in the receiver's socket while that process or node is frozen.
func (w *world) send(from *speaker, n *node, m ownership.Message) {
	to, delay := n.speaker, w.between(ms/5, ms)
	if to == nil || !w.connected(from.node, n, 0) || m.State == nil && w.lost() || m.State != nil && (from.old || to.old) {
		return
	}
	if m.State != nil {
		if delay *= 3; w.lost() {
			delay += 200 * ms
		}
	}
	w.after(delay, func() { w.deliver(to, m) })
}

// closeConnections tells the two speakers before a crashed one that its connections have ended.
func (w *world) closeConnections(n *node) {
	guards := 0
	for i := 1; i < len(w.nodes) && guards < 2; i++ {
		if s := w.nodes[(n.index+len(w.nodes)-i)%len(w.nodes)].speaker; s != nil && s.members[n.index].listed {
			if guards++; w.connected(s.node, n, 0) {
				w.deliver(s, ownership.Closed(n.name))
			}
		}
	}
}
