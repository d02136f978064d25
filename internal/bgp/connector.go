package bgp

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// connector connects a session, and connects it again after a failure. It implements the states
// Idle, Connect and Active of RFC 4271, section 8. The type "connection" implements the other
// states. Only one goroutine uses a connector.
type connector struct {
	session *session
	cut     net.Conn // the last connection, kept open while its link is down; otherwise nil
	refused [][]byte // capabilities that the router refused; the next OPEN omits them
}

func newConnector(s *session) *connector { return &connector{session: s} }

// run connects and reconnects until the session is stopped.
func (c *connector) run() {
	s := c.session
	var discovery sync.WaitGroup
	defer discovery.Wait()
	if s.routers != nil {
		discovery.Go(func() { s.routers.run(s.ctx) })
	}
	defer s.endIncoming()
	defer c.closeCut()
	c.awaitFreeRouter()
	if s.peer().Passive {
		s.status.enter(lb.Active)
		c.pause(0, s.retryNow) // the router connects first
	}
	for failures := 0; s.ctx.Err() == nil; failures++ {
		c.awaitPath()
		start := time.Now()
		err := c.connect()
		if err.reason == lb.ConflictingSession {
			c.giveWay(err)
			failures = -1
			continue
		}
		c.recordFailure(err)
		lasted := time.Since(start)
		if lasted > maxRetryInterval {
			failures = 0
		}
		if err.reason == lb.BFDSessionDown && lasted < flapTime {
			failures = max(failures, 0)
			c.pause(failures, nil)
			continue
		}
		if !c.pause(failures, s.retryNow) {
			failures = -1 - quickRetries // something has changed, so start the quick retries
		}
	}
}

// recordFailure records why a session ended or an attempt failed. It ignores a failed attempt if
// the next attempt begins immediately. The next attempt begins immediately when the link or the
// router has changed, or when the router has opened a connection.
func (c *connector) recordFailure(err *sessionError) {
	changed := err == errLinkChanged || err == errRouterReplaced || len(c.session.incoming) > 0
	if !changed || c.session.status.snapshot().Status == lb.Established {
		c.session.status.fail(err)
	}
}

// flapTime is the threshold for flapping. If BFD ends a connection that is younger than flapTime,
// the next attempt waits even if BFD is up again. For example, BFD flaps if its control packets
// arrive but its echo packets are lost.
const flapTime = 3 * time.Second

// maxPathWait limits how long BFD keeps the session down, because the router may no longer run BFD.
// Also, some routers start BFD only after BGP is established (RFC 5882, section 4.1). For
// comparison, FRR does not wait for BFD at all.
const maxPathWait = 10 * time.Second

// routerTrialTime is how long BFD tries to reach a router before an unnumbered session switches to
// another discovered router. BFD needs 1 to 3 s to come up.
const routerTrialTime = 5 * time.Second

// awaitPath waits while BFD reports that the path is down. Unless the peer has bfdStrict, it waits
// at most maxPathWait.
func (c *connector) awaitPath() {
	s := c.session
	c.changeRouter()
	if s.status.routerHasStopped() && initialPathError(s.peer()) == nil {
		s.status.setPathDown(nil) // the router has stopped BFD too, and may start it only for a node that connects
	}
	limit, trial := time.Tick(maxPathWait), time.Tick(routerTrialTime)
	for s.status.pathError() != nil {
		updates := s.routers.updates()
		if s.router().IsValid() && s.status.pathError() == errAwaitingBFD {
			updates = nil
		}
		select {
		case <-s.retryNow:
		case <-updates:
			c.changeRouter()
		case <-trial:
			c.changeRouter()
		case <-limit:
			if initialPathError(s.peer()) == nil {
				s.status.setPathDown(nil)
			}
		case <-s.ctx.Done():
			return
		}
	}
}

// changeRouter switches an unnumbered session to the next discovered router, if there is one. Call
// changeRouter while the session is down. A switch resets the path state, because BFD has not
// checked the path to the new router yet.
func (c *connector) changeRouter() {
	s := c.session
	if s.routers == nil {
		return
	}
	if router := s.routers.next(); router.IsValid() && router != s.router() {
		s.status.setPathDown(initialPathError(s.peer()))
		s.setRouter(router)
	}
}

// connect opens a connection and uses it. It returns why the connection ended or could not be opened.
func (c *connector) connect() *sessionError {
	s := c.session
	ctx, disconnect := context.WithCancelCause(s.ctx)
	defer disconnect(nil)
	p := s.peer()
	links, interfacesErr := c.beginAttempt(p, disconnect)
	if down := s.status.pathError(); down != nil {
		return down // BFD may have reported the failure before s.attempt.disconnect was set
	}

	if slices.ContainsFunc(links, isRunning) {
		c.closeCut()
	}
	router, err := c.awaitRouter(ctx, p)
	if err != nil {
		return err
	}
	if conflict := c.checkConflict(p, router); conflict != nil {
		return conflict
	}
	s.status.enter(lb.Connect)
	conn, dialErr := c.open(ctx, p, router)
	switch {
	case dialErr == nil:
		c.closeCut() // if the links are unknown, the old connection has not been closed yet
		return c.runConnection(ctx, p, conn)
	case ctx.Err() != nil:
		return cause(ctx)
	case errors.Is(dialErr, errRouterReplaced):
		return errRouterReplaced
	case downLink(links) != "":
		return errLinkDown(downLink(links))
	}
	return dialError(dialErr, p, interfacesErr != nil || len(links) > 0)
}

// beginAttempt records and returns the links to the router. When these links change, the session
// calls the function "disconnect". If beginAttempt returns an error, the links are unknown, and
// only a timeout reveals a link failure.
func (c *connector) beginAttempt(p lb.Peer, disconnect context.CancelCauseFunc) ([]interfaceAddresses, error) {
	s := c.session
	interfaces, err := s.speaker.kernel.interfaces()
	links := s.speaker.kernel.linksTo(p, interfaces)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.attempt = attempt{disconnect: disconnect, links: links}
	return links, err
}

// awaitRouter waits until the router's address is known, and returns it.
func (c *connector) awaitRouter(ctx context.Context, p lb.Peer) (netip.AddrPort, *sessionError) {
	s := c.session
	router := netip.AddrPortFrom(p.Address.Unmap(), p.Port)
	if s.routers != nil {
		address, err := s.routers.await(ctx, func(why string) { s.status.wait(lb.NoRouterLearned, why) })
		if err != nil {
			return router, err
		}
		s.setRouter(address)
		s.routers.acknowledge()
		router = netip.AddrPortFrom(address, p.Port)
	}
	return router, nil
}

// open returns the connection that the router has opened, or else dials the router. An unnumbered
// session stops dialing when a new router advertises itself, because the old router may be gone.
// With bfdStrict, the session keeps dialing: BFD has just reached the old router, and would notice
// its loss.
func (c *connector) open(ctx context.Context, p lb.Peer, router netip.AddrPort) (net.Conn, error) {
	s := c.session
	select {
	case conn := <-s.incoming:
		return conn, nil
	default:
	}
	type result struct {
		conn net.Conn
		err  error
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	dialed, updates := make(chan result, 1), s.routers.updates()
	if initialPathError(p) != nil {
		updates = nil
	}
	go func() {
		conn, err := s.speaker.kernel.dial(ctx, p, router)
		dialed <- result{conn, err}
	}()
	select {
	case r := <-dialed:
		return r.conn, r.err
	case <-updates:
		stop()
		s.retryNow.Notify()
		if r := <-dialed; r.err == nil {
			return r.conn, nil
		}
		return nil, errRouterReplaced
	case conn := <-s.incoming:
		stop()
		if r := <-dialed; r.err == nil {
			_ = r.conn.Close()
		}
		return conn, nil
	}
}

// runConnection uses a connection until it ends, and closes it. If the link is down or deleted, the
// connection stays open until a link is back. A FIN sent during the outage would be lost, and its
// retransmission may take a minute. The router would refuse new connections until the FIN arrives.
func (c *connector) runConnection(ctx context.Context, p lb.Peer, conn net.Conn) *sessionError {
	s, connection := c.session, newConnection(c.session, p, conn, c.openParams(p))
	s.mu.Lock()
	s.attempt.local = connection.local
	s.mu.Unlock()
	err := connection.run(ctx)
	if err.linkDown {
		c.cut = conn
	} else {
		_ = conn.Close()
	}
	c.refused = append(c.refused, connection.refused...)
	if connection.refused == nil {
		c.refused = nil // the router may support these capabilities now
	}
	return err
}

func (c *connector) closeCut() {
	if c.cut == nil {
		return
	}
	if tcp, ok := c.cut.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // a reset is sent immediately; a FIN would wait until the router has acknowledged all earlier data
	}
	_ = c.cut.Close()
	c.cut = nil
}

// openParams returns the parameters for the OPEN of a new connection.
func (c *connector) openParams(p lb.Peer) openParams {
	families := families(p)
	open := openParams{
		asn: p.EffectiveASN(), routerID: routerID(p, c.session.speaker.id), holdTime: p.HoldTime, families: families,
		extendedNextHop: len(families) > 1 && !p.Address.Unmap().Is4(),
		gracefulRestart: p.GracefulRestart, restarting: p.GracefulRestart && !c.session.status.wasEstablished(), restartTime: p.RestartTime,
		restartNotification: p.RestartNotification, routeRefresh: true,
	}
	for _, capability := range c.refused {
		open.omit(capability)
	}
	return open
}

// pause waits before the next attempt. It returns false if the pause ended early, for example
// because of a new router or the signal retryNow.
func (c *connector) pause(failures int, retryNow <-chan struct{}) (expired bool) {
	if retryNow != nil && len(c.session.incoming) > 0 {
		return false
	}
	select {
	case <-c.session.ctx.Done():
	case <-retryNow:
	case <-c.session.routers.updates():
	case <-time.After(retryInterval(failures, c.session.peer().ConnectTime, rand.Float64())):
		return true
	}
	return false
}

const (
	minRetryInterval = time.Second
	maxRetryInterval = 16 * time.Second
	// Quick retries follow a change: after a link is back, a router needs a moment before it
	// accepts sessions. IPv6 duplicate address detection alone takes up to 2 s (RFC 4862, section
	// 5.4).
	quickRetries       = 12
	quickRetryInterval = 250 * time.Millisecond
)

// retryInterval returns the pause after consecutive failures: the configured pause, or else an
// exponential backoff. The parameter "failures" is negative during the quick retries. The parameter
// "random", from 0 to 1, shortens the pause by up to a quarter, so that nodes do not all connect at
// the same time (RFC 4271, section 10).
func retryInterval(failures int, configured time.Duration, random float64) time.Duration {
	d := min(minRetryInterval<<min(max(failures, 0), 16), maxRetryInterval)
	if configured > 0 {
		d = configured
	}
	if failures < 0 {
		d = quickRetryInterval
	}
	return d - time.Duration(random*float64(d)/4)
}
