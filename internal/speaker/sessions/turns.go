package sessions

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// turns keeps the old settings of established sessions until it is this node's turn to restart
// them. All nodes see an edit at about the same time, so they need no messages to take turns.
type turns struct {
	ofPeer   map[lb.PeerName]lb.Turn
	sessions map[lb.SessionName]*schedule
}

// schedule says when one session restarts.
type schedule struct {
	// running has the settings that the session uses, and wanted the latest ones.
	running, wanted lb.Peer
	// start is the time at which the first turn began. edited is the time of the last edit that
	// needs a restart.
	start, edited time.Time
	due           time.Time
}

// restart is the end of an established session because its settings have changed.
type restart struct {
	session lb.SessionName
	peer    lb.PeerName
	router  lb.Remote
	fields  []string
	at      time.Time
}

// admit returns the sessions to run now, and the restarts that this causes. Routes never wait.
func (t *turns) admit(wanted []lb.Session, states []lb.SessionState, now time.Time) (sessions []lb.Session, restarts []restart) {
	next := map[lb.SessionName]*schedule{}
	for _, session := range wanted {
		name := session.Peer.SessionName()
		s := t.sessions[name]
		if s == nil {
			s = &schedule{running: session.Peer, wanted: session.Peer}
		}
		next[name] = s
		s.want(session.Peer, t.ofPeer[session.Peer.Name], now)
		endsSession := s.waits() && isEstablished(name, states)
		if endsSession && now.Before(s.due) && !isTakenOver(s.running, wanted) {
			sessions = append(sessions, withSettings(session, s.running))
			continue
		}
		if endsSession {
			restarts = append(restarts, restart{name, s.running.Name, s.running.Remote, lb.RestartFields(s.running, s.wanted), now})
		}
		s.running = s.wanted
		sessions = append(sessions, session)
	}
	t.sessions = next
	return sessions, restarts
}

// want records the latest settings, and finds the next turn if they need a restart.
func (s *schedule) want(p lb.Peer, turn lb.Turn, now time.Time) {
	isEdit := len(lb.RestartFields(s.wanted, p)) > 0
	hasTurn := s.waits()
	s.wanted = p
	if !isEdit {
		return
	}
	// While other nodes may still restart for the last edit, the turns go on. Otherwise, the first
	// node would restart together with one of them.
	round := time.Duration(turn.Count) * lb.TurnTime
	if round == 0 || now.Sub(s.edited) > round+lb.TurnTime {
		s.start = now
	}
	s.edited = now
	if hasTurn {
		return
	}
	s.due = s.start.Add(time.Duration(turn.Index) * lb.TurnTime)
	for s.due.Before(now) {
		s.due = s.due.Add(round)
	}
}

func (s *schedule) waits() bool { return len(lb.RestartFields(s.running, s.wanted)) > 0 }

// next returns when admit has to be called again. It returns false if no session waits.
func (t *turns) next(states []lb.SessionState, now time.Time) (time.Time, bool) {
	var times []time.Time
	for name, s := range t.sessions {
		switch {
		case !s.waits():
		case isEstablished(name, states):
			times = append(times, s.due)
		default:
			times = append(times, now)
		}
	}
	if len(times) == 0 {
		return time.Time{}, false
	}
	return slices.MinFunc(times, time.Time.Compare), true
}

func isEstablished(name lb.SessionName, states []lb.SessionState) bool {
	return slices.ContainsFunc(states, func(s lb.SessionState) bool { return s.SessionName() == name && s.Status == lb.Established })
}

// isTakenOver reports whether another peer wants the router of a session. A router accepts only one
// session from a node.
func isTakenOver(running lb.Peer, wanted []lb.Session) bool {
	return slices.ContainsFunc(wanted, func(s lb.Session) bool { return s.Peer.Name != running.Name && s.Peer.SameRouter(running) })
}

// withSettings returns a session with other settings, and with the routes that it can then carry.
func withSettings(s lb.Session, p lb.Peer) lb.Session {
	isOmitted := func(r lb.Route) bool { return !p.CarriesFamily(r.Prefix.Addr()) }
	return lb.Session{Peer: p, Routes: slices.DeleteFunc(slices.Clone(s.Routes), isOmitted)}
}
