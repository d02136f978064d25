package bfd

import (
	"context"
	"crypto/rand"
	mathrand "math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// speaker runs all BFD sessions of this node in one goroutine.
//
// In every round it first processes all packets that have arrived, and only then the timers that have
// expired. So even if the goroutine runs late, a peer with an unread packet does not count as silent.
type speaker struct {
	transport transport
	random    *mathrand.Rand
	// The channel "reports" holds the latest report until it is read.
	reports chan report

	wanted atomic.Pointer[[]lb.BFDSession]

	// Only the goroutine that calls run uses the following fields.
	applied         *[]lb.BFDSession
	sessions        map[lb.BFDKey]*session
	byDiscriminator map[uint32]*session
	drops           [dropReasons]uint64
	now             time.Time // when the current round began
	changed         bool      // whether a session changed since the last report
	reported        time.Time
}

func newSpeaker(t transport, random *mathrand.Rand) *speaker {
	return &speaker{
		transport:       t,
		random:          random,
		reports:         make(chan report, 1),
		sessions:        map[lb.BFDKey]*session{},
		byDiscriminator: map[uint32]*session{},
	}
}

// newSecureRand returns a random source for production. With predictable discriminators, an
// attacker could forge packets.
func newSecureRand() *mathrand.Rand {
	var seed [32]byte
	rand.Read(seed[:]) // never fails
	return mathrand.New(mathrand.NewChaCha8(seed))
}

// set replaces the wanted sessions. It never blocks. See [Process.Set].
func (s *speaker) set(sessions []lb.BFDSession) {
	s.wanted.Store(&sessions)
	s.transport.wake()
}

// shutdownTimeout is how long a speaker that shuts down waits for the peers to confirm AdminDown.
// Peers that are alive answer immediately.
const shutdownTimeout = time.Second

// run runs the sessions until ctx ends. Then it tells all peers that their sessions are AdminDown,
// so that the peers do not report a broken path.
func (s *speaker) run(ctx context.Context) {
	defer close(s.reports)
	defer context.AfterFunc(ctx, s.transport.wake)()
	for ctx.Err() == nil {
		s.transport.wait(s.round(s.wanted.Load()))
	}
	none, deadline := &[]lb.BFDSession{}, time.Now().Add(shutdownTimeout)
	for next := s.round(none); len(s.sessions) > 0 && s.now.Before(deadline); next = s.round(none) {
		s.transport.wait(earliest(next, deadline))
	}
	for _, session := range s.sessions {
		s.forget(session)
	}
}

// round does everything that can be done now, and returns the time at which the next timer expires.
func (s *speaker) round(wanted *[]lb.BFDSession) (next time.Time) {
	s.now = time.Now()
	if wanted != nil && wanted != s.applied {
		s.apply(*wanted)
		s.applied = wanted
	}
	s.transport.receive(s.handle)
	for _, session := range s.sessions {
		if reached(session.due, s.now) {
			s.serve(session)
		}
		next = earliest(next, session.due)
	}
	s.report()
	return next
}

// apply makes the sessions match the wanted list. If two entries have the same key, the first entry
// wins.
func (s *speaker) apply(wanted []lb.BFDSession) {
	keys := make(map[lb.BFDKey]bool, len(wanted))
	for _, config := range wanted {
		if key := config.Key(); !keys[key] {
			keys[key] = true
			s.configure(key, config)
		}
	}
	for key, session := range s.sessions {
		if !keys[key] && !session.removed() {
			s.remove(session)
		}
	}
	s.changed = true
}

// configure creates or changes a session.
func (s *speaker) configure(key lb.BFDKey, config lb.BFDSession) {
	session := s.sessions[key]
	switch {
	case session == nil:
		session = s.create(key, config)
	case session.removed():
		session.removeAt = time.Time{}
		session.fsm.configure(config.Profile, s.now)
		session.do(session.fsm.step(enable, s.now), s.now)
	case session.config.Profile != config.Profile:
		session.fsm.configure(config.Profile, s.now)
	default:
		return
	}
	session.config, session.ttlProblem = config, ""
	session.openAt = s.now // a changed profile may need different sockets
	s.serve(session)
}

func (s *speaker) create(key lb.BFDKey, config lb.BFDSession) *session {
	discriminator := s.random.Uint32()
	for discriminator == 0 || s.byDiscriminator[discriminator] != nil {
		discriminator = s.random.Uint32()
	}
	session := &session{
		config: config,
		cookie: s.random.Uint64(),
		fsm:    newFSM(config.Profile, discriminator, s.random.Float64, s.now),
	}
	s.sessions[key] = session
	s.byDiscriminator[discriminator] = session
	return session
}

// remove takes a session down administratively. The session sends AdminDown until the peer confirms, or
// until the peer's Detection Time has passed (RFC 5880 section 6.8.16).
func (s *speaker) remove(session *session) {
	f := &session.fsm
	session.removeAt = s.now
	if f.peer.myDiscriminator != 0 && f.peer.state != stateAdminDown {
		session.removeAt = s.now.Add(detectionTime(uint8(f.profile.DetectMultiplier), f.peer.requiredMinRx, f.desiredMinTx.current))
	}
	session.do(f.step(disable, s.now), s.now)
	s.serve(session)
}

func (s *speaker) forget(session *session) {
	session.closeEcho()
	session.closeControl()
	delete(s.sessions, session.config.Key())
	delete(s.byDiscriminator, session.fsm.discriminator)
}

// serve handles the expired timers of a session.
func (s *speaker) serve(session *session) {
	if reached(session.removeAt, s.now) {
		s.forget(session)
		return
	}
	if reached(session.openTime(), s.now) {
		session.openSockets(s.transport, s.now)
	}
	session.do(session.fsm.tick(s.now), s.now)
	s.update(session)
}

func (s *speaker) update(session *session) {
	if session.update() && !session.removed() {
		s.changed = true
	}
}

// reportEvery is the interval between reports when nothing but counters has changed.
const reportEvery = 2 * time.Second

// report publishes the state of all sessions if a session has changed, or if reportEvery has
// passed. The new report replaces an older report that is still unread, because this goroutine must
// not wait for readers.
func (s *speaker) report() {
	if !s.changed && s.now.Sub(s.reported) < reportEvery {
		return
	}
	s.changed, s.reported = false, s.now
	r := report{Sessions: make([]sessionReport, 0, len(s.sessions)), Drops: make(map[string]uint64, dropReasons)}
	for key, session := range s.sessions {
		if !session.removed() {
			r.Sessions = append(r.Sessions, sessionReport{Key: key, State: session.state, Stats: session.stats})
		}
	}
	for reason := accepted + 1; reason < dropReasons; reason++ {
		r.Drops[reason.String()] = s.drops[reason]
	}
	r.Drops[dropFiltered.String()] = s.transport.filtered()
	select {
	case <-s.reports:
	default:
	}
	s.reports <- r
}
