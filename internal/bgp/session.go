package bgp

import (
	"context"
	"net"
	"net/netip"
	"sync"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// session holds the desired state of one peer, and the events that its connector has not handled
// yet. All methods may be called from any goroutine.
type session struct {
	speaker *Speaker
	status  *status
	// ctx ends when the session is stopped permanently. Its cause is a *sessionError.
	ctx   context.Context
	stop  context.CancelCauseFunc
	ended chan struct{} // closed after the last connection has ended
	// rivalAddress is the address of this node from which another program has had a session with
	// the router, if any. Until the session has ended, only its connector uses this field.
	rivalAddress netip.Addr

	updated  wake.Signal      // the field "desired" has changed
	retryNow wake.Signal      // connect without a pause
	probe    wake.Signal      // check whether the router still has the established connection
	incoming chan net.Conn    // the last connection that the router has opened, until the session uses or refuses it
	routers  *routerDiscovery // finds the router of an unnumbered session; nil for other sessions

	mu      sync.Mutex
	desired lb.Session
	attempt attempt
}

func newSession(sp *Speaker, desired lb.Session) *session {
	s := &session{
		speaker:  sp,
		status:   newStatus(sp.logger, sp.changed, desired),
		ended:    make(chan struct{}),
		updated:  wake.New(),
		retryNow: wake.New(),
		probe:    wake.New(),
		incoming: make(chan net.Conn, 1),
		desired:  desired,
		attempt:  attempt{disconnect: func(error) {}},
	}
	s.ctx, s.stop = context.WithCancelCause(context.Background())
	if link := desired.Peer.Interface; link != "" {
		s.routers = newRouterDiscovery(link, func() bool { return s.status.snapshot().Status != lb.Established })
		s.routers.pin(desired.Peer.Address)
	}
	return s
}

// inherit copies the status from the session that s replaces. Both sessions belong to the same peer.
func (s *session) inherit(previous *session) {
	before, now := previous.peer(), s.peer()
	s.status.inherit(previous.status, before.SameRouter(now), initialPathError(before) == initialPathError(now))
}

// set updates the routes, and those peer options that can change without a new connection.
func (s *session) set(desired lb.Session) {
	s.mu.Lock()
	changed := !s.desired.Equal(desired)
	s.desired = desired
	s.mu.Unlock()
	if changed {
		s.status.setRoutes(len(desired.Routes))
		s.updated.Notify()
	}
}

func (s *session) peer() lb.Peer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.desired.Peer
}

func (s *session) routes() []lb.Route {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.desired.Routes
}

// router returns the address of the router. The address is invalid while the router of an
// unnumbered session is unknown.
func (s *session) router() netip.Addr { return s.status.snapshot().Address.Unmap() }

func (s *session) setRouter(address netip.Addr) {
	s.status.setRouterAddress(address)
	s.speaker.callersChanged.Notify()
}

// setPathDown ends the connection. The session then waits for the path in awaitPath before it
// connects again.
func (s *session) setPathDown(err *sessionError) {
	s.status.setPathDown(err)
	s.mu.Lock()
	disconnect := s.attempt.disconnect
	s.mu.Unlock()
	disconnect(err)
}

func (s *session) setPathUp() {
	s.status.setPathDown(nil)
	if s.status.snapshot().Status != lb.Established {
		s.retryNow.Notify()
	}
}

// offer gives the session a connection that the router has opened. The session uses only one
// connection at a time, and switches to conn only when the current connection fails. So this node
// never has to resolve a collision (RFC 4271, section 6.8). If the router prefers conn, the router
// itself closes the current connection.
func (s *session) offer(conn net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closeIncoming() // the router must have given up its previous connection
	if s.ctx.Err() != nil {
		_ = conn.Close()
		return
	}
	s.incoming <- conn
	if s.status.snapshot().Status == lb.Established {
		s.probe.Notify()
	} else {
		s.retryNow.Notify()
	}
}

// endIncoming closes a waiting connection from the router. It is called after the session has
// ended. The lock makes sure that s.offer does not add another connection.
func (s *session) endIncoming() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closeIncoming()
}

func (s *session) closeIncoming() {
	select {
	case conn := <-s.incoming:
		_ = conn.Close()
	default:
	}
}

// refuseIncoming closes the connection that the router has opened, because the session is
// established over another connection.
func (s *session) refuseIncoming() {
	select {
	case conn := <-s.incoming:
		s.speaker.running.Go(func() {
			defer conn.Close()
			newTransport(conn, s.status).sendAndClose(cease(bgp.BGP_ERROR_SUB_CONNECTION_COLLISION_RESOLUTION, ""))
		})
	default:
	}
}
