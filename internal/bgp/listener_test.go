package bgp

import (
	"context"
	"io"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
)

func TestPassiveSessionLetsTheRouterConnect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &pipeRouter{open: routerOpen}
		s, peer := newPipeSpeaker(t, func(context.Context, lb.Peer, netip.AddrPort) (net.Conn, error) { return nil, syscall.ECONNREFUSED })
		peer.Passive = true
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		synctest.Wait()
		if st := s.States()[0]; st.Status != lb.Active || st.DownReason != lb.Connecting {
			t.Errorf("before the router connects, the state is %+v", st)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if st := s.States()[0]; st.DownReason != lb.ConnectionRefused {
			t.Errorf("when neither side can connect, the state is %+v", st)
		}
		s.session("tor").offer(must(r.dial(t.Context(), peer, netip.AddrPort{})))
		synctest.Wait()
		if st := s.States()[0]; st.Status != lb.Established {
			t.Errorf("when the router has connected, the state is %+v", st)
		}
	})
}

func must(conn net.Conn, err error) net.Conn {
	if err != nil {
		panic(err)
	}
	return conn
}

func TestPassiveSessionConnectsIfTheRouterDoesNot(t *testing.T) {
	for configured, want := range map[time.Duration]time.Duration{0: time.Second, time.Minute: time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			r := &pipeRouter{open: routerOpen}
			s, peer := newPipeSpeaker(t, r.dial)
			peer.Passive, peer.ConnectTime = true, configured
			s.Set([]lb.Session{{Peer: peer}})
			start := time.Now()
			run(t, s)
			time.Sleep(want)
			synctest.Wait()
			if at := r.connectedAt(); len(at) != 1 || at[0].Sub(start) < want/2 || s.States()[0].Status != lb.Established {
				t.Errorf("with connectTime %s, the node connected at %v, and the state is %+v", configured, at, s.States()[0])
			}
		})
	}
}

// When both sides connect at the same time, the router keeps one of the connections, depending on
// the BGP identifiers (RFC 4271, section 6.8).
func TestCollisionOfConnections(t *testing.T) {
	for keeps, closes := range map[string]string{"its own connection": "ours", "our connection": "its own"} {
		synctest.Test(t, func(t *testing.T) {
			r := &pipeRouter{open: routerOpen}
			var s *Speaker
			s, peer := newPipeSpeaker(t, func(ctx context.Context, p lb.Peer, router netip.AddrPort) (net.Conn, error) {
				own := must(r.dial(ctx, p, router)) // opened by the router
				if closes == "its own" {
					defer s.session("tor").offer(own)
					return r.dial(ctx, p, router)
				}
				speakerEnd, routerEnd := net.Pipe()
				go func() {
					defer routerEnd.Close()
					if _, _, err := readMessage(routerEnd); err == nil {
						s.session("tor").offer(own)
						sends(rawMessage(bgp.BGP_MSG_NOTIFICATION, 2, bgp.BGP_ERROR_CEASE, bgp.BGP_ERROR_SUB_CONNECTION_COLLISION_RESOLUTION))(routerEnd)
					}
				}()
				return speakerEnd, nil
			})
			peer.Passive = true
			s.Set([]lb.Session{{Peer: peer}})
			run(t, s)
			time.Sleep(time.Second)
			synctest.Wait()
			if st := s.States()[0]; st.Status != lb.Established || st.LastError != "" {
				t.Errorf("when the router keeps %s, the state is %+v", keeps, st)
			}
		})
	}
}

// A router that lost power connects again before the hold timer of the old connection expires. The
// router resets the old connection only when a packet of that connection arrives.
func TestNewConnectionDuringAnEstablishedSession(t *testing.T) {
	for _, restarted := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			routerEnds := make(chan net.Conn, 1)
			s, peer := newPipeSpeaker(t, func(context.Context, lb.Peer, netip.AddrPort) (net.Conn, error) {
				speakerEnd, routerEnd := net.Pipe()
				routerEnds <- routerEnd
				return speakerEnd, nil
			})
			peer.Passive = true
			s.Set([]lb.Session{{Peer: peer}})
			run(t, s)
			oldEnd := <-routerEnds
			establishOverPipe(t, oldEnd)
			synctest.Wait()
			before := s.States()[0]

			speakerEnd, newEnd := net.Pipe()
			defer newEnd.Close()
			s.session("tor").offer(speakerEnd)
			if kind, _, err := readMessage(oldEnd); err != nil || kind != bgp.BGP_MSG_KEEPALIVE {
				t.Fatalf("on the old connection, the router receives a message of type %d, error %v", kind, err)
			}
			if !restarted {
				if code := lastNotification(newEnd); code != bgp.BGP_ERROR_CEASE || s.States()[0] != withMessages(before, s.States()[0]) {
					t.Errorf("the new connection ended with code %d, and the state is %+v", code, s.States()[0])
				}
				oldEnd.Close()
				return
			}
			oldEnd.Close()
			establishOverPipe(t, newEnd)
			go func() { _, _ = io.Copy(io.Discard, newEnd) }()
			synctest.Wait()
			if st := s.States()[0]; st.Status != lb.Established || st.LastError == "" {
				t.Errorf("after the router has restarted, the state is %+v", st)
			}
		})
	}
}

// With a TCP MD5 password, the node's kernel ignores TCP resets that have no signature. Some
// routers send such resets for old connections. The old connection then seems silent. To simulate
// this silence, the router has a small receive buffer and stops reading, so its kernel stops
// acknowledging data.
func TestRouterReconnectsAndDoesNotAnswerOnTheOldConnection(t *testing.T) {
	small := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, 1) })
	}}
	listener, err := small.Listen(t.Context(), "tcp", "127.0.0.9:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	p := peerAt("tor", listener.Addr().(*net.TCPAddr).AddrPort())
	var routes []lb.Route
	for i := range uint32(300) { // about 18 KB: each route has a different MED, and therefore its own message
		prefix := netip.PrefixFrom(netip.AddrFrom4([4]byte{198, 18, byte(i >> 8), byte(i)}), 32)
		routes = append(routes, lb.Route{Prefix: prefix, Attributes: lb.Attributes{MED: &i}})
	}
	s, _ := start(t, lb.Session{Peer: p, Routes: routes})
	oldEnd, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer oldEnd.Close()
	if _, err := establish(oldEnd, routerOpen); err != nil {
		t.Fatal(err)
	}
	before := awaitState(t, s, "tor", established(len(routes)))

	speakerEnd, newEnd := net.Pipe()
	defer newEnd.Close()
	s.session("tor").offer(speakerEnd)
	establishOverPipe(t, newEnd)
	go func() { _, _ = io.Copy(io.Discard, newEnd) }()
	awaitState(t, s, "tor", func(st lb.SessionState) bool { return st.Status == lb.Established && st.Since != before.Since })
}

// establishOverPipe is the router's side of the handshake over a pipe, which has no buffer.
func establishOverPipe(t *testing.T, pipe net.Conn) {
	t.Helper()
	go sends(encodeOpen(routerOpen), keepalive)(pipe)
	for range 2 {
		if _, _, err := readMessage(pipe); err != nil {
			t.Fatal(err)
		}
	}
}

func withMessages(state, from lb.SessionState) lb.SessionState {
	state.Messages = from.Messages
	return state
}
