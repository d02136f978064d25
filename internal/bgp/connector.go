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

// connector connects a session, and connects it again after a failure. It has the states Idle, Connect and Active of RFC 4271,
// section 8. A connection has the others. Only one goroutine uses a connector.
type connector struct {
	session *session
	cut     net.Conn // the last connection, if its link went down; else nil
	refused [][]byte // capabilities that the router refused, which the next OPEN omits
}

func newConnector(s *session) *connector { return &connector{session: s} }

// run connects and reconnects until the session ends for good.
func (c *connector) run() {
	s := c.session
	var discovery sync.WaitGroup
	defer discovery.Wait()
	if s.routers != nil {
		discovery.Go(func() { s.routers.run(s.ctx) })
	}
	defer s.endIncoming()
	defer c.closeCut()
	if p := s.peer(); p.Passive {
		s.status.enter(lb.Active)
		c.pause(retryInterval(0, p.ConnectTime, rand.Float64()), s.retryNow) // the router connects first
	}
	for failures := 0; s.ctx.Err() == nil; failures++ {
		c.awaitPath()
		start := time.Now()
		err := c.connect()
		c.recordFailure(err)
		lasted := time.Since(start)
		if lasted > maxRetryInterval {
			failures = 0
		}
		if err.reason == lb.BFDSessionDown && lasted < flapTime {
			failures = max(failures, 0)
			c.pause(retryInterval(failures, s.peer().ConnectTime, rand.Float64()), nil)
			continue
		}
		if !c.pause(retryInterval(failures, s.peer().ConnectTime, rand.Float64()), s.retryNow) {
			failures = -1 - quickRetries // something has changed, so that the next attempt has better prospects
		}
	}
}

// recordFailure records why a session ended or an attempt failed. An attempt that failed does not matter if the next one begins
// immediately because of another link, router or connection.
func (c *connector) recordFailure(err *sessionError) {
	changed := err == errLinkChanged || err == errRouterReplaced || len(c.session.incoming) > 0
	if !changed || c.session.status.snapshot().Status == lb.Established {
		c.session.status.fail(err)
	}
}

// flapTime is the time within which BFD must not end a session again. Otherwise the next attempt waits although BFD is up: BFD
// may come up each time and then find that its echo packets are lost.
const flapTime = 3 * time.Second

// maxPathWait limits how long BFD keeps the session down. The router may have stopped to run BFD, and BFD cannot come up before
// BGP with routers that start it only then (RFC 5882, section 4.1). FRR does not wait at all.
const maxPathWait = 10 * time.Second

// routerTrialTime is how long BFD tries to reach a router before the session continues with another one that has advertised itself. BFD
// needs 1 to 3 s.
const routerTrialTime = 5 * time.Second

// awaitPath waits while BFD reports that the path is down, but no longer than maxPathWait unless the peer has bfdStrict.
func (c *connector) awaitPath() {
	s := c.session
	c.changeRouter()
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

// changeRouter is for unnumbered sessions that are down. If another router has advertised itself since, the session continues with
// that one. BFD has reported nothing about the path to it yet.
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

// connect opens a connection, and returns why it ended or could not be opened.
func (c *connector) connect() *sessionError {
	s := c.session
	ctx, disconnect := context.WithCancelCause(s.ctx)
	defer disconnect(nil)
	p := s.peer()
	interfaces, interfacesErr := s.speaker.kernel.interfaces() // without them, only timers notice a link that is down
	links := s.speaker.kernel.linksTo(p, interfaces)
	s.mu.Lock()
	s.attempt = attempt{disconnect: disconnect, links: links}
	s.mu.Unlock()
	if down := s.status.pathError(); down != nil {
		return down // BFD may have reported it before disconnect was set
	}

	if slices.ContainsFunc(links, isRunning) {
		c.closeCut()
	}
	router, err := c.awaitRouter(ctx, p)
	if err != nil {
		return err
	}
	s.status.enter(lb.Connect)
	conn, dialErr := c.open(ctx, p, router)
	switch {
	case dialErr == nil:
		c.closeCut() // still open if the links are unknown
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

// awaitRouter returns the router's address when it is known and no other program has a session with it.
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
	return router, c.awaitConflictingSession(ctx, p, router)
}

// open returns the connection that the router has opened, or opens one. It gives up when another router has advertised itself on the
// link of an unnumbered session: the old one may have been replaced. With bfdStrict, BFD has just reached it, and would notice that.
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

// runConnection uses a connection until it ends, and closes it. If its link is down or deleted, this has to wait until a link is back. Otherwise
// the router learns it only when the kernel sends the packet again, which may take a minute, and refuses new connections until then.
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
	if c.refused = append(c.refused, connection.refused...); connection.refused == nil {
		c.refused = nil // the router may support them now
	}
	return err
}

func (c *connector) closeCut() {
	if c.cut == nil {
		return
	}
	if tcp, ok := c.cut.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // a reset leaves immediately; a FIN would wait until the router has acknowledged the data before it
	}
	_ = c.cut.Close()
	c.cut = nil
}

// openParams returns what the OPEN of a connection says.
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

// pause waits before the next attempt. It returns false if it ended early, because of another router or of the signal retryNow.
func (c *connector) pause(d time.Duration, retryNow <-chan struct{}) (expired bool) {
	if retryNow != nil && len(c.session.incoming) > 0 {
		return false
	}
	select {
	case <-c.session.ctx.Done():
	case <-retryNow:
	case <-c.session.routers.updates():
	case <-time.After(d):
		return true
	}
	return false
}

const (
	minRetryInterval = time.Second
	maxRetryInterval = 16 * time.Second
	// When its link is back, a router needs a moment until it accepts sessions: the duplicate detection of IPv6 addresses alone takes
	// up to 2 s (RFC 4862, section 5.4).
	quickRetries       = 12
	quickRetryInterval = 250 * time.Millisecond
)

// retryInterval returns the pause after a number of failures in a row: the configured one, or else one that doubles each
// time. The number is negative during the quick retries. The random number, from 0 to 1, shortens the pause by up to a quarter, so
// that nodes do not connect in step (RFC 4271, section 10).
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
