package bgp

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// pipeRouter is a router that establishes sessions over pipes, for tests with synctest.
type pipeRouter struct {
	open openParams

	mu             sync.Mutex
	current, most  int // the current and the highest number of open connections
	connected      []time.Time
	lastConnection net.Conn // the router's end
}

func (r *pipeRouter) dial(context.Context, lb.Peer, netip.AddrPort) (net.Conn, error) {
	speakerEnd, routerEnd := net.Pipe()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.current++
	r.most, r.connected, r.lastConnection = max(r.most, r.current), append(r.connected, time.Now()), routerEnd
	go sends(encodeOpen(r.open), keepalive)(routerEnd)
	go func() {
		defer routerEnd.Close()
		_, _ = io.Copy(io.Discard, routerEnd)
	}()
	return &pipeConn{Conn: speakerEnd, closed: sync.OnceFunc(r.closed)}, nil
}

func (r *pipeRouter) closed() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.current--
}

// connectedAt returns when the speaker connected.
func (r *pipeRouter) connectedAt() []time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.connected)
}

// closeLast closes the last connection.
func (r *pipeRouter) closeLast() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lastConnection.Close()
}

type pipeConn struct {
	net.Conn
	closed func()
}

func (c *pipeConn) LocalAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 50000} }

func (c *pipeConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

// newPipeSpeaker returns a speaker that uses the given dial function, and a peer with a hold time of 0.
func newPipeSpeaker(t *testing.T, dial func(context.Context, lb.Peer, netip.AddrPort) (net.Conn, error)) (*Speaker, lb.Peer) {
	s := newSpeaker(t)
	s.kernel.dial = dial
	s.kernel.otherSockets = func(socketQuery) ([]tcpSocket, error) { return nil, nil }
	s.kernel.receiveLinkChanges = func(context.Context, wake.Signal) {}
	s.kernel.pathTo = func(lb.Peer, netip.Addr) (path, error) { return path{}, nil }
	s.kernel.listen = func(listenerKey, []caller, []net.Listener) (net.Listener, error) {
		return nil, errors.New("pipes have no listener")
	}
	peer := peerAt("tor", netip.MustParseAddrPort("192.0.2.2:179"))
	peer.HoldTime = 0
	return s, peer
}

// establishPipe returns a speaker with an established session.
func establishPipe(t *testing.T) (*Speaker, *pipeRouter, lb.Peer) {
	r := &pipeRouter{open: routerOpen}
	s, peer := newPipeSpeaker(t, r.dial)
	s.Set([]lb.Session{{Peer: peer}})
	run(t, s)
	synctest.Wait()
	return s, r, peer
}

func TestNextHopsFollowTheAddressesOfTheInterface(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &pipeRouter{open: routerOpenWith(func(o *openParams) { o.families = bothFamilies })}
		s, peer := newPipeSpeaker(t, r.dial)
		var addresses atomic.Pointer[[]netip.Prefix]
		s.kernel.interfaces = func() ([]interfaceAddresses, error) {
			return []interfaceAddresses{{name: "lan0", prefixes: *addresses.Load()}}, nil
		}
		addresses.Store(new(prefixes("192.0.2.1/24")))
		peer.DualStack = true
		s.Set([]lb.Session{{Peer: peer, Routes: []lb.Route{route("198.51.100.1/32", lb.Attributes{}), route("2001:db8:51::1/128", lb.Attributes{})}}})
		run(t, s)
		updates := uint64(0)
		for _, step := range []struct {
			name                string
			addresses           []netip.Prefix
			advertised, pending int
			updates             uint64
		}{
			{"no IPv6 address", prefixes("192.0.2.1/24"), 1, 1, 1},
			{"no change", prefixes("192.0.2.1/24"), 1, 1, 0},
			{"new IPv6 address", prefixes("192.0.2.1/24", "2001:db8::1/64"), 2, 0, 1},
			{"second IPv6 address, listed first", prefixes("192.0.2.1/24", "2001:db8::3/64", "2001:db8::1/64"), 2, 0, 0},
			{"replaced IPv6 address", prefixes("192.0.2.1/24", "2001:db8::2/64"), 2, 0, 1},
			{"removed IPv6 address", prefixes("192.0.2.1/24"), 1, 1, 1},
		} {
			addresses.Store(&step.addresses)
			time.Sleep(time.Minute)
			synctest.Wait()
			st := s.States()[0]
			if got := st.Messages.UpdatesSent - updates; st.Advertised != step.advertised || st.Pending != step.pending || got != step.updates {
				t.Errorf("%s: %d routes advertised, %d pending, %d UPDATEs", step.name, st.Advertised, st.Pending, got)
			}
			updates = st.Messages.UpdatesSent
		}
		if len(r.connectedAt()) != 1 {
			t.Errorf("%d connections, want 1", len(r.connectedAt()))
		}
	})
}

// BFD usually comes up just after the BGP session. This event must not make the session skip the
// pause after a later failure.
func TestPathUpDuringASessionDoesNotSkipALaterPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, r, _ := establishPipe(t)
		s.PathUp("tor")
		time.Sleep(time.Hour)
		r.closeLast()
		failed := time.Now()
		time.Sleep(time.Minute)
		synctest.Wait()
		if len(r.connectedAt()) != 2 || r.connectedAt()[1].Sub(failed) < minRetryInterval/2 {
			t.Errorf("connected at %v; the session failed at %s", r.connectedAt(), failed)
		}
	})
}

// The router may have stopped running BFD (RFC 5882, section 4.1).
func TestBFDKeepsTheSessionDownForALimitedTime(t *testing.T) {
	for strict, want := range map[bool]int{false: 2, true: 1} {
		synctest.Test(t, func(t *testing.T) {
			r := &pipeRouter{open: routerOpen}
			s, peer := newPipeSpeaker(t, r.dial)
			peer.BFD, peer.BFDStrict = &lb.BFDProfile{}, strict
			s.Set([]lb.Session{{Peer: peer}})
			run(t, s)
			s.PathUp("tor")
			synctest.Wait()
			s.PathDown("tor", "Control Detection Time Expired")
			time.Sleep(maxPathWait - time.Second)
			synctest.Wait()
			if st := s.States()[0]; st.Status != lb.Idle || st.DownReason != lb.BFDSessionDown || len(r.connectedAt()) != 1 {
				t.Errorf("strict %t: shortly after BFD went down, %d connections, and the state is %+v", strict, len(r.connectedAt()), st)
			}
			time.Sleep(time.Hour)
			synctest.Wait()
			if len(r.connectedAt()) != want {
				t.Errorf("strict %t: %d connections, want %d", strict, len(r.connectedAt()), want)
			}
			s.PathUp("tor")
			synctest.Wait()
			if st := s.States()[0]; st.Status != lb.Established {
				t.Errorf("strict %t: after BFD is up again, the state is %+v", strict, st)
			}
		})
	}
}

func TestStrictSessionWaitsForBFD(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &pipeRouter{open: routerOpen}
		s, peer := newPipeSpeaker(t, r.dial)
		peer.BFD, peer.BFDStrict = &lb.BFDProfile{}, true
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		time.Sleep(time.Hour)
		synctest.Wait()
		if st := s.States()[0]; st.DownReason != lb.BFDSessionDown || len(r.connectedAt()) != 0 {
			t.Errorf("before BFD is up, %d connections, and the state is %+v", len(r.connectedAt()), st)
		}
		s.PathUp("tor")
		synctest.Wait()
		if st := s.States()[0]; st.Status != lb.Established {
			t.Errorf("after BFD is up, the state is %+v", st)
		}
	})
}

func TestBFDStrictOfAnExistingPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &pipeRouter{open: routerOpen}
		s, peer := newPipeSpeaker(t, r.dial)
		peer.BFD = &lb.BFDProfile{}
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		for _, step := range []struct {
			strict bool
			want   lb.SessionStatus
		}{{false, lb.Established}, {true, lb.Idle}, {false, lb.Established}} {
			peer.BFDStrict = step.strict
			s.Set([]lb.Session{{Peer: peer}})
			time.Sleep(time.Minute)
			synctest.Wait()
			if st := s.States()[0]; st.Status != step.want {
				t.Errorf("before BFD is up, with bfdStrict %t, the state is %+v, want %s", step.strict, st, step.want)
			}
		}
	})
}

// The new router has a different link-local address. BFD has reported only that the path to the old
// router is down.
func TestUnnumberedSessionFollowsAReplacedRouter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &pipeRouter{open: routerOpenWith(func(o *openParams) { o.families = bothFamilies })}
		var dialed []netip.Addr
		s, peer := newPipeSpeaker(t, func(ctx context.Context, p lb.Peer, router netip.AddrPort) (net.Conn, error) {
			dialed = append(dialed, router.Addr())
			return r.dial(ctx, p, router)
		})
		peer.Address, peer.Interface, peer.BFD = netip.Addr{}, "none", &lb.BFDProfile{}
		s.Set([]lb.Session{{Peer: peer}})
		routers := s.session("tor").routers
		before, after := netip.MustParseAddr("fe80::1%none"), netip.MustParseAddr("fe80::2%none")
		routers.add(before)
		run(t, s)
		synctest.Wait()
		s.PathDown("tor", "Control Detection Time Expired")
		synctest.Wait()
		routers.add(after)
		synctest.Wait()
		if st := s.States()[0]; st.Status != lb.Established || st.Address != after || !slices.Equal(dialed, []netip.Addr{before, after}) {
			t.Errorf("connected to %s; the state is %+v", dialed, st)
		}
	})
}

// Another host on the link may advertise itself, too, for example a second router without BGP. BFD
// needs seconds to reach the right router.
func TestStrictUnnumberedSessionWithTwoAdvertisingRouters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &pipeRouter{open: routerOpenWith(func(o *openParams) { o.families = bothFamilies })}
		right, other := netip.MustParseAddr("fe80::1%none"), netip.MustParseAddr("fe80::2%none")
		s, peer := newPipeSpeaker(t, func(ctx context.Context, p lb.Peer, router netip.AddrPort) (net.Conn, error) {
			select {
			case <-time.After(time.Millisecond):
				return r.dial(ctx, p, router)
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		})
		peer.Address, peer.Interface, peer.BFD, peer.BFDStrict = netip.Addr{}, "none", &lb.BFDProfile{}, true
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		routers, started := s.session("tor").routers, time.Now()
		for tried := 0; tried < 3; { // seconds
			routers.add(other)
			routers.add(right)
			time.Sleep(time.Second)
			synctest.Wait()
			if tried++; s.States()[0].Address != right {
				tried = 0
			}
			if time.Since(started) > time.Minute {
				t.Fatal("BFD has never had 3 s to reach the router")
			}
		}
		s.PathUp("tor")
		time.Sleep(time.Second)
		synctest.Wait()
		if st := s.States()[0]; st.Status != lb.Established || st.Address != right {
			t.Errorf("the state is %+v", st)
		}
	})
}

// The kernel needs seconds to notice that the old router does not answer. The session must switch
// to the new router without that delay.
func TestAttemptToConnectToAReplacedRouterEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &pipeRouter{open: routerOpenWith(func(o *openParams) { o.families = bothFamilies })}
		before, after := netip.MustParseAddr("fe80::1%none"), netip.MustParseAddr("fe80::2%none")
		s, peer := newPipeSpeaker(t, func(ctx context.Context, p lb.Peer, router netip.AddrPort) (net.Conn, error) {
			if router.Addr() == before {
				<-ctx.Done()
				return nil, ctx.Err()
			}
			return r.dial(ctx, p, router)
		})
		peer.Address, peer.Interface = netip.Addr{}, "none"
		s.Set([]lb.Session{{Peer: peer}})
		routers := s.session("tor").routers
		routers.add(before)
		run(t, s)
		time.Sleep(time.Second)
		routers.add(after)
		synctest.Wait()
		if st := s.States()[0]; st.Status != lb.Established || st.Address != after || st.LastError != "" {
			t.Errorf("the state is %+v", st)
		}
	})
}

// If a router answers BFD control packets but does not forward, the Echo function fails every time
// BFD comes up.
func TestSessionRetriesSlowlyWhileBFDFlaps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, r, _ := establishPipe(t)
		for range 100 {
			time.Sleep(300 * time.Millisecond)
			s.PathDown("tor", "Echo Function Failed")
			s.PathUp("tor")
			synctest.Wait()
		}
		if n := len(r.connectedAt()); n < 3 || n > 50 { // the peer's connectTime is 1 s
			t.Errorf("%d connections during 100 BFD failures, want one per second", n)
		}
	})
}

func TestPathUpEndsThePause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, r, _ := establishPipe(t)
		r.closeLast()
		synctest.Wait()
		failed := time.Now()
		s.PathUp("tor")
		synctest.Wait()
		if len(r.connectedAt()) != 2 || r.connectedAt()[1] != failed {
			t.Errorf("connected at %v; the path came up at %s", r.connectedAt(), failed)
		}
	})
}

// If the new session connected before the old session has ended, the router would treat the two
// connections as a collision.
func TestRenamedPeerConnectsAfterTheOldSessionEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, r, peer := establishPipe(t)
		peer.Name = "spine"
		s.Set([]lb.Session{{Peer: peer}})
		time.Sleep(time.Minute)
		synctest.Wait()
		r.mu.Lock()
		defer r.mu.Unlock()
		if len(r.connected) != 2 || r.most != 1 || r.current != 1 {
			t.Errorf("%d connections, at most %d at the same time, now %d", len(r.connected), r.most, r.current)
		}
	})
}

// The Restart State bit means that the speaker has restarted, not that a session was reset (RFC
// 4724, section 3).
func TestChangedConfigurationIsNotARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _, peer := establishPipe(t)
		peer.GracefulRestart = true
		s.Set([]lb.Session{{Peer: peer}})
		if newConnector(s.session("tor")).openParams(peer).restarting {
			t.Error("after a change of the configuration, the OPEN has the Restart State bit")
		}
	})
}

func TestRetryInterval(t *testing.T) {
	for _, c := range []struct {
		failures   int
		configured time.Duration
		random     float64
		want       time.Duration
	}{
		{0, 0, 0, time.Second},
		{0, 0, 1, 750 * time.Millisecond},
		{3, 0, 0, 8 * time.Second},
		{1000, 0, 0, maxRetryInterval},
		{0, 40 * time.Second, 0, 40 * time.Second},
		{1000, 40 * time.Second, 1, 30 * time.Second},
		{-1, 40 * time.Second, 0, quickRetryInterval},
	} {
		if got := retryInterval(c.failures, c.configured, c.random); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestRetriesBackOffWhenTheRouterRejectsTheSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var attempts atomic.Int64
		s, peer := newPipeSpeaker(t, func(context.Context, lb.Peer, netip.AddrPort) (net.Conn, error) {
			attempts.Add(1)
			speakerEnd, routerEnd := net.Pipe()
			go func() {
				defer routerEnd.Close()
				if _, _, err := readMessage(routerEnd); err == nil {
					sends(rawMessage(bgp.BGP_MSG_NOTIFICATION, 2, 6, 5))(routerEnd)
				}
			}()
			return speakerEnd, nil
		})
		peer.ConnectTime = 0
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		time.Sleep(10 * time.Minute)
		// The pauses are 1, 2, 4 and 8 s, then 12 to 16 s.
		if n := attempts.Load(); n < 10*60/16 || n > 10*60/12+5 {
			t.Errorf("%d attempts in ten minutes", n)
		}
	})
}

func TestHoldTimerRestartsWithEachReceivedMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, peer := newPipeSpeaker(t, func(context.Context, lb.Peer, netip.AddrPort) (net.Conn, error) {
			speakerEnd, routerEnd := net.Pipe()
			go func() {
				defer routerEnd.Close()
				closed := make(chan struct{})
				go func() {
					defer close(closed)
					_, _ = io.Copy(io.Discard, routerEnd)
				}()
				sends(encodeOpen(routerOpenWith(func(o *openParams) { o.holdTime = 9 * time.Second })), keepalive)(routerEnd)
				for range 10 {
					select {
					case <-closed:
					case <-time.After(8 * time.Second):
					}
					sends(keepalive)(routerEnd)
				}
				<-closed
			}()
			return speakerEnd, nil
		})
		peer.HoldTime, peer.ConnectTime = 90*time.Second, time.Minute
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		start := time.Now()
		time.Sleep(80*time.Second + 8*time.Second)
		synctest.Wait()
		if st := s.States()[0]; st.Status != lb.Established || st.Messages.KeepalivesSent < 29 {
			t.Errorf("8 s after the last KEEPALIVE, the state is %+v", st)
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if st := s.States()[0]; st.DownReason != lb.HoldTimerExpired || st.Since.Sub(start).Round(time.Second) != 89*time.Second {
			t.Errorf("10 s after the last KEEPALIVE, the state is %+v", st)
		}
	})
}

func TestVagueErrorsDoNotReplaceTheNotificationReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		connections, accept := atomic.Int32{}, atomic.Bool{}
		s, peer := newPipeSpeaker(t, func(context.Context, lb.Peer, netip.AddrPort) (net.Conn, error) {
			speakerEnd, routerEnd := net.Pipe()
			count := connections.Add(1)
			switch {
			case accept.Load():
				go sends(encodeOpen(routerOpen), keepalive)(routerEnd)
				go func() { _, _ = io.Copy(io.Discard, routerEnd) }()
			case count == 1:
				go func() {
					defer routerEnd.Close()
					if _, _, err := readMessage(routerEnd); err == nil {
						sends(rawMessage(bgp.BGP_MSG_NOTIFICATION, 2, bgp.BGP_ERROR_CEASE, bgp.BGP_ERROR_SUB_MAXIMUM_NUMBER_OF_PREFIXES_REACHED))(routerEnd)
					}
				}()
			default:
				routerEnd.Close()
			}
			return speakerEnd, nil
		})
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		time.Sleep(time.Minute)
		synctest.Wait()
		st := s.States()[0]
		if connections.Load() < 3 || st.DownReason != lb.NotificationReceived || !strings.Contains(st.LastError, "maximum number of prefixes reached") {
			t.Errorf("after %d connections, the state is %+v", connections.Load(), st)
		}
		accept.Store(true)
		time.Sleep(time.Minute)
		synctest.Wait()
		if st := s.States()[0]; st.Status != lb.Established || st.DownReason != "" {
			t.Errorf("after the router accepts again, the state is %+v", st)
		}
	})
}
