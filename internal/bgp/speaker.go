package bgp

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/go-kit/log"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// Config configures a Speaker.
type Config struct {
	// Node is the name of this node.
	Node lb.NodeName
	// Address is the address of this node. If it is an IPv4 address, it is the BGP identifier of
	// the speaker.
	Address netip.Addr
	// NodeStops reports whether the whole node is shutting down, not only the speaker. A nil
	// function counts as false.
	NodeStops func() bool
}

// Speaker maintains the BGP sessions of this node.
type Speaker struct {
	logger    log.Logger
	id        netip.Addr // the BGP identifier
	nodeStops func() bool
	changed   wake.Signal
	// callersChanged signals that the set of routers that may connect to this node has changed.
	callersChanged   wake.Signal
	kernel           kernel
	handshakeTimeout time.Duration
	created          time.Time

	mu       sync.Mutex
	sessions map[lb.SessionName]*session
	started  bool
	running  sync.WaitGroup
}

// kernel holds the functions through which a Speaker uses the kernel of the node. Tests replace them.
type kernel struct {
	interfaces         func() ([]interfaceAddresses, error)
	receiveLinkChanges func(ctx context.Context, changed wake.Signal)
	pathTo             func(p lb.Peer, router netip.Addr) (path, error)
	otherSockets       func(q socketQuery) ([]tcpSocket, error)
	dial               func(ctx context.Context, p lb.Peer, router netip.AddrPort) (net.Conn, error)
	listen             func(key listenerKey, callers []caller, samePort []net.Listener) (net.Listener, error)
}

// handshakeTimeout limits the wait for the router's OPEN. RFC 4271, section 8.2.2, suggests 4
// minutes. With a shorter timeout, the session recovers sooner from a router that hangs.
const handshakeTimeout = 30 * time.Second

// New returns a Speaker. The Speaker opens no connections until Start is called.
func New(logger log.Logger, c Config) *Speaker {
	return &Speaker{
		logger:         logger,
		id:             identifier(c),
		nodeStops:      c.NodeStops,
		changed:        wake.New(),
		callersChanged: wake.New(),
		kernel: kernel{
			interfaces: kernelAddresses, receiveLinkChanges: receiveLinkChanges, pathTo: pathTo, otherSockets: otherSockets,
			dial: dial, listen: listen,
		},
		handshakeTimeout: handshakeTimeout,
		created:          time.Now(),
		sessions:         map[lb.SessionName]*session{},
	}
}

// Start runs the sessions until ctx ends. Then it closes them and returns. Routers receive a
// shutdown message (RFC 9003). Routers with graceful restart receive this message only if the node
// shuts down. If only the speaker restarts, these routers keep the routes (RFC 4724).
func (s *Speaker) Start(ctx context.Context) error {
	s.mu.Lock()
	s.started = true
	for _, session := range s.sessions {
		s.run(session, nil)
	}
	s.mu.Unlock()
	s.running.Go(func() { s.watchLinks(ctx) })
	s.running.Go(func() { runListeners(ctx, s) })
	s.running.Go(func() { s.reportDoubts(ctx) })

	<-ctx.Done()
	cause := errStopped
	if s.nodeStops != nil && s.nodeStops() {
		cause = errNodeStopped
	}
	s.mu.Lock()
	s.started = false
	for _, session := range s.sessions {
		session.stop(cause)
	}
	s.mu.Unlock()
	s.running.Wait()
	return nil
}

// run starts a session, but first waits for the end of the previous session with the same router. A
// router treats two connections from one address as a collision.
func (s *Speaker) run(session, previous *session) {
	s.running.Go(func() {
		defer close(session.ended)
		if previous != nil {
			<-previous.ended
			if previous.peer().SameRouter(session.peer()) {
				session.rivalAddress = previous.rivalAddress
			}
		}
		newConnector(session).run()
	})
}

// Set replaces the desired state: the sessions of this node, with the routes for each peer. Only
// the differences are applied. Set does not block, and may be called from any goroutine. The
// Speaker keeps the slices, so the caller must not change them.
func (s *Speaker) Set(sessions []lb.Session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	removed := maps.Clone(s.sessions)
	for _, desired := range sessions {
		delete(removed, desired.Peer.SessionName())
	}
	for name, session := range removed {
		session.stop(errRemoved)
		delete(s.sessions, name)
		s.changed.Notify()
	}
	for _, desired := range sessions {
		desired.Routes = sorted(desired.Routes)
		s.setSession(desired, removed)
	}
	s.callersChanged.Notify()
}

// setSession updates a session, or replaces it if the change needs a new connection.
func (s *Speaker) setSession(desired lb.Session, removed map[lb.SessionName]*session) {
	name := desired.Peer.SessionName()
	previous := s.sessions[name]
	if previous != nil && len(lb.RestartFields(previous.peer(), desired.Peer)) == 0 {
		previous.set(desired)
		return
	}
	replacement := newSession(s, desired)
	if previous != nil {
		cause := errReconfigured
		if !previous.peer().SameRouter(desired.Peer) {
			cause = errRemoved
		}
		if previous.status.snapshot().Status == lb.Established {
			replacement.retryNow.Notify() // the router may refuse the first attempt, and the next node restarts soon
		}
		previous.stop(cause)
		replacement.inherit(previous)
	} else {
		previous = sessionWithRouter(desired.Peer, removed) // the peer was renamed, or another peer takes over the router
	}
	s.sessions[name] = replacement
	if s.started {
		s.run(replacement, previous)
	}
	s.changed.Notify()
}

// sessionWithRouter returns the session that has the same router as the peer, or nil.
func sessionWithRouter(p lb.Peer, sessions map[lb.SessionName]*session) *session {
	for _, session := range sessions {
		if session.peer().SameRouter(p) {
			return session
		}
	}
	return nil
}

// sorted returns the routes sorted by prefix. Most callers pass them in this order.
func sorted(routes []lb.Route) []lb.Route {
	byPrefix := func(a, b lb.Route) int { return a.Prefix.Compare(b.Prefix) }
	if slices.IsSortedFunc(routes, byPrefix) {
		return routes
	}
	return slices.SortedFunc(slices.Values(routes), byPrefix)
}

// States returns the state of each session, sorted by name.
func (s *Speaker) States() []lb.SessionState {
	s.mu.Lock()
	defer s.mu.Unlock()
	states := make([]lb.SessionState, 0, len(s.sessions))
	for _, session := range s.sessions {
		states = append(states, session.status.snapshot())
	}
	slices.SortFunc(states, func(a, b lb.SessionState) int { return cmp.Compare(a.SessionName(), b.SessionName()) })
	return states
}

// Changed signals that the result of States has changed. Changes of the message counters are not
// signaled.
func (s *Speaker) Changed() <-chan struct{} { return s.changed }

// PathDown closes the session with a peer immediately, because BFD reports that the path is down.
// The session stays down until PathUp is called. Without bfdStrict, it stays down for at most
// maxPathWait. The parameter "diagnostic" is BFD's reason. Peers without a session are ignored.
func (s *Speaker) PathDown(p lb.SessionName, diagnostic string) {
	if session := s.session(p); session != nil {
		session.setPathDown(errPathDown(diagnostic))
	}
}

// PathUp allows the peer's session to connect again, without the usual pause.
func (s *Speaker) PathUp(p lb.SessionName) {
	if session := s.session(p); session != nil {
		session.setPathUp()
	}
}

func (s *Speaker) allSessions() []*session {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.sessions))
}

func (s *Speaker) session(p lb.SessionName) *session {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sessions[p]
}
