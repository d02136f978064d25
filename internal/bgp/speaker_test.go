package bgp

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-kit/log"
	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/herald-lb/herald/internal/lb"
)

func newSpeaker(testing.TB) *Speaker {
	return New(log.NewNopLogger(), Config{Node: "node1", Address: netip.MustParseAddr("192.0.2.1")})
}

// run runs a speaker until stop is called or the test ends.
func run(t testing.TB, s *Speaker) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		if err := s.Start(ctx); err != nil {
			t.Error(err)
		}
	}()
	stop = func() {
		cancel()
		<-stopped
	}
	t.Cleanup(stop)
	return stop
}

// start runs a speaker with the sessions until stop is called or the test ends.
func start(t testing.TB, sessions ...lb.Session) (s *Speaker, stop func()) {
	t.Helper()
	s = newSpeaker(t)
	s.Set(sessions)
	return s, run(t, s)
}

// timeout is much longer than anything that a test waits for.
const timeout = 2 * time.Minute

// awaitState waits until the state of a session meets the condition, and returns the state.
func awaitState(t testing.TB, s *Speaker, peer lb.PeerName, condition func(lb.SessionState) bool) lb.SessionState {
	t.Helper()
	deadline := time.After(timeout)
	for {
		for _, st := range s.States() {
			if st.Peer == peer && condition(st) {
				return st
			}
		}
		select {
		case <-s.Changed():
		case <-time.After(100 * time.Millisecond): // Changed does not signal changes of the counters
		case <-deadline:
			t.Fatalf("timeout waiting for the session with %s: %+v", peer, s.States())
		}
	}
}

func established(routes int) func(lb.SessionState) bool {
	return func(st lb.SessionState) bool { return st.Status == lb.Established && st.Advertised == routes }
}

func down(reason lb.Reason) func(lb.SessionState) bool {
	return func(st lb.SessionState) bool { return st.DownReason == reason }
}

func route(prefix string, a lb.Attributes) lb.Route {
	return lb.Route{Prefix: netip.MustParsePrefix(prefix), Attributes: a}
}

func TestReasonWhySessionIsDown(t *testing.T) {
	refused, err := net.Listen("tcp", "127.0.0.9:0")
	if err != nil {
		t.Fatal(err)
	}
	refused.Close()
	external := func(p *lb.Peer) { p.ASN, p.DynamicASN = 0, lb.ExternalASN }
	for _, c := range []struct {
		name         string
		router       func(net.Conn) // nil: no router listens
		change       func(*lb.Peer)
		reason       lb.Reason
		text         string
		notification uint8         // the NOTIFICATION code that the router must receive; 0 skips the check
		handshake    time.Duration // the handshake timeout; 0 selects the default, which is long enough for a slow machine
	}{
		{name: "no router listens", reason: lb.ConnectionRefused, text: "connection refused"},
		{
			name: "the source address is missing", reason: lb.SourceAddressMissing, text: "cannot assign requested address",
			change: func(p *lb.Peer) { p.SourceAddress = netip.MustParseAddr("203.0.113.77") },
		},
		{name: "the router closes the connection", router: func(c net.Conn) { c.Close() }, reason: lb.ConnectionLost, text: "the router"},
		{
			name: "the server is not a BGP router", router: sends([]byte("HTTP/1.1 400 Bad Request\r\n\r\n")),
			reason: lb.ProtocolError, text: "data that is not BGP", notification: 1,
		},
		{name: "unknown message type", router: sends(rawMessage(9, 0)), reason: lb.ProtocolError, text: "unknown type 9", notification: 1},
		{
			name: "message too long", router: sends(rawMessage(bgp.BGP_MSG_UPDATE, 4097-headerLength)),
			reason: lb.ProtocolError, text: "4097 bytes", notification: 1,
		},
		{name: "message too short", router: sends(rawMessage(bgp.BGP_MSG_OPEN, 3)), reason: lb.ProtocolError, text: "22 bytes", notification: 1},
		{name: "OPEN of zeros", router: sends(rawMessage(bgp.BGP_MSG_OPEN, 10)), reason: lb.ProtocolError, text: "BGP version 0", notification: 2},
		{name: "KEEPALIVE before OPEN", router: sends(keepalive), reason: lb.ProtocolError, text: "KEEPALIVE instead of OPEN", notification: 5},
		{
			name: "UPDATE before KEEPALIVE", router: sends(encodeOpen(routerOpen), rawMessage(bgp.BGP_MSG_UPDATE, 4)),
			reason: lb.ProtocolError, text: "UPDATE instead of KEEPALIVE", notification: 5,
		},
		{
			name: "second OPEN", router: sends(encodeOpen(routerOpen), keepalive, encodeOpen(routerOpen)),
			reason: lb.ProtocolError, text: "OPEN in an established session", notification: 5,
		},
		{
			name: "wrong ASN", router: sends(encodeOpen(routerOpen)), change: func(p *lb.Peer) { p.ASN = 64999 },
			reason: lb.WrongASN, text: "the router's ASN is 64512, but the BGPPeer expects 64999 (this node's ASN is 64500)", notification: 2,
		},
		{
			name: "external router instead of internal", router: sends(encodeOpen(routerOpen)),
			change: func(p *lb.Peer) { p.ASN, p.DynamicASN = 0, lb.InternalASN },
			reason: lb.WrongASN, text: "expects an internal peer", notification: 2,
		},
		{
			name: "internal router instead of external", router: sends(encodeOpen(routerOpen)),
			change: func(p *lb.Peer) { p.ASN, p.DynamicASN, p.MyASN = 0, lb.ExternalASN, 64512 },
			reason: lb.WrongASN, text: "expects an external peer", notification: 2,
		},
		{
			name: "hold time of 1 s", router: sends(encodeOpen(routerOpenWith(func(o *openParams) { o.holdTime = time.Second }))),
			reason: lb.ProtocolError, text: "a hold time of 1 s", notification: 2,
		},
		{
			name: "no common address family", router: sends(encodeOpen(routerOpenWith(func(o *openParams) { o.families = []bgp.Family{bgp.RF_EVPN} }))),
			reason: lb.ProtocolError, text: "without the address family", notification: 2,
		},
		{
			name:   "internal router with the BGP identifier of the node",
			router: sends(encodeOpen(routerOpenWith(func(o *openParams) { o.routerID = netip.MustParseAddr("192.0.2.99") }))),
			change: func(p *lb.Peer) { p.MyASN = 64512 }, reason: lb.ProtocolError, text: "the BGP identifier 192.0.2.99", notification: 2,
		},
		{
			name: "reserved ASN 0", router: sends(encodeOpen(routerOpenWith(func(o *openParams) { o.asn = 0 }))), change: external,
			reason: lb.WrongASN, text: "the router's ASN is 0", notification: 2,
		},
		{
			name: "router refuses the OPEN", router: sends(rawMessage(bgp.BGP_MSG_NOTIFICATION, 2, bgp.BGP_ERROR_OPEN_MESSAGE_ERROR, 6)),
			reason: lb.NotificationReceived, text: "OPEN message error: unacceptable hold time (code 2, subcode 6)",
		},
		{
			name: "router refuses the ASN", change: external,
			router: sends(rawMessage(bgp.BGP_MSG_NOTIFICATION, 2, bgp.BGP_ERROR_OPEN_MESSAGE_ERROR, bgp.BGP_ERROR_SUB_BAD_PEER_AS)),
			reason: lb.WrongASN, text: "the router does not accept this node's ASN 64500: OPEN message error: bad peer AS (code 2, subcode 2)",
		},
		{
			name: "router refuses the ASN after its OPEN", change: external,
			router: sends(encodeOpen(routerOpen), rawMessage(bgp.BGP_MSG_NOTIFICATION, 2, bgp.BGP_ERROR_OPEN_MESSAGE_ERROR, bgp.BGP_ERROR_SUB_BAD_PEER_AS)),
			reason: lb.WrongASN, text: "this node's ASN 64500 (the router's ASN is 64512)",
		},
		{
			name: "no KEEPALIVE after an OPEN with hold time 0", router: sends(encodeOpen(routerOpenWith(func(o *openParams) { o.holdTime = 0 }))),
			reason: lb.HoldTimerExpired, text: "the router sent nothing for 200ms", notification: 4, handshake: 200 * time.Millisecond,
		},
		{
			name:   "router closes an established session",
			router: sends(encodeOpen(routerOpen), keepalive, rawMessage(bgp.BGP_MSG_NOTIFICATION, 6, 6, 2, 3, 'b', 'y', 'e')),
			reason: lb.NotificationReceived, text: `administrative shutdown (code 6, subcode 2): "bye"`,
		},
		{
			name: "no OPEN", router: func(net.Conn) {},
			reason: lb.NoAnswer, text: "accepted the connection, but sent no OPEN", notification: 4, handshake: 200 * time.Millisecond,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			router, notifications := refused.Addr().(*net.TCPAddr).AddrPort(), make(chan uint8, 100)
			if c.router != nil {
				router = startFakeRouter(t, "127.0.0.9", func(conn net.Conn) {
					c.router(conn)
					notifications <- lastNotification(conn)
				})
			}
			p := peerAt("tor", router)
			if c.change != nil {
				c.change(&p)
			}
			s := newSpeaker(t)
			s.handshakeTimeout = cmp.Or(c.handshake, handshakeTimeout)
			s.Set([]lb.Session{{Peer: p}})
			run(t, s)
			if st := awaitState(t, s, "tor", down(c.reason)); !strings.Contains(st.LastError, c.text) {
				t.Errorf("the last error is %q, want it to contain %q", st.LastError, c.text)
			}
			if c.notification != 0 {
				if got := <-notifications; got != c.notification {
					t.Errorf("the router received a NOTIFICATION with code %d, want %d", got, c.notification)
				}
			}
		})
	}
}

func TestFaultyRoutersDoNotAffectOtherSessions(t *testing.T) {
	updates := make(chan []byte, 10)
	good := startFakeRouter(t, "127.0.0.2", func(conn net.Conn) {
		from, err := establish(conn, routerOpen)
		for err == nil {
			var kind uint8
			var body []byte
			if kind, body, err = readMessage(from); kind == bgp.BGP_MSG_UPDATE {
				updates <- body
			}
		}
	})
	routes := []lb.Route{route("198.51.100.1/32", lb.Attributes{})}
	sessions := []lb.Session{{Peer: peerAt("good", good), Routes: routes}}
	refresh := rawMessage(bgp.BGP_MSG_ROUTE_REFRESH, 4, 0, 1, 0, 1)
	for name, router := range map[lb.PeerName]func(net.Conn){
		"not BGP":              sends([]byte(strings.Repeat("garbage", 1000))),
		"no OPEN":              func(net.Conn) { time.Sleep(time.Second) },
		"reset":                func(c net.Conn) { _ = c.(*net.TCPConn).SetLinger(0) },
		"cease":                sends(encodeOpen(routerOpen), keepalive, rawMessage(bgp.BGP_MSG_NOTIFICATION, 2, 6, 4)),
		"many refreshes":       sends(append([][]byte{encodeOpen(routerOpen), keepalive}, slices.Repeat([][]byte{refresh}, 10000)...)...),
		"meaningless messages": sends(encodeOpen(routerOpen), keepalive, rawMessage(bgp.BGP_MSG_UPDATE, 400), rawMessage(bgp.BGP_MSG_ROUTE_REFRESH, 100, 1, 2, 3)),
	} {
		sessions = append(sessions, lb.Session{Peer: peerAt(name, startFakeRouter(t, "127.0.0.9", router)), Routes: routes})
	}
	s, _ := start(t, sessions...)
	before := awaitState(t, s, "good", established(1))
	awaitState(t, s, "cease", down(lb.NotificationReceived))
	awaitState(t, s, "not BGP", down(lb.ProtocolError))
	if update := <-updates; !strings.Contains(string(update), "\x20\xc6\x33\x64\x01") { // 198.51.100.1/32
		t.Errorf("the router received the UPDATE %x", update)
	}
	if now := awaitState(t, s, "good", established(1)); now.Since != before.Since {
		t.Errorf("the session with the good router was reset: %+v", now)
	}
}

func TestNoNotificationBeforeGracefulRestart(t *testing.T) {
	for graceful, want := range map[bool]uint8{false: bgp.BGP_ERROR_CEASE, true: 0} {
		last := make(chan uint8, 1)
		router := startFakeRouter(t, "127.0.0.9", func(conn net.Conn) {
			if from, err := establish(conn, routerOpenWith(func(o *openParams) { o.gracefulRestart = true })); err == nil {
				last <- lastNotification(from)
			}
		})
		p := peerAt("tor", router)
		p.GracefulRestart = graceful
		s, stop := start(t, lb.Session{Peer: p})
		awaitState(t, s, "tor", established(0))
		stop()
		if got := <-last; got != want {
			t.Errorf("graceful restart %v: the last NOTIFICATION has code %d, want %d", graceful, got, want)
		}
	}
}

// Without a NOTIFICATION, a router with graceful restart would keep the routes of a neighbor that
// never comes back.
func TestNotificationWhenThePeerChanges(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*lb.Peer)
		want   uint8
	}{
		{"the hold time", func(p *lb.Peer) { p.HoldTime = time.Minute }, 0},
		{"the source address", func(p *lb.Peer) { p.SourceAddress = netip.MustParseAddr("127.0.0.3") }, bgp.BGP_ERROR_CEASE},
		{"the port", func(p *lb.Peer) { p.Port = 1 }, bgp.BGP_ERROR_CEASE},
	} {
		last := make(chan uint8, 10)
		router := startFakeRouter(t, "127.0.0.9", func(conn net.Conn) {
			if from, err := establish(conn, routerOpenWith(func(o *openParams) { o.gracefulRestart = true })); err == nil {
				last <- lastNotification(from)
			}
		})
		p := peerAt("tor", router)
		p.GracefulRestart = true
		s, _ := start(t, lb.Session{Peer: p})
		awaitState(t, s, "tor", established(0))
		c.change(&p)
		s.Set([]lb.Session{{Peer: p}})
		if got := <-last; got != c.want {
			t.Errorf("after a change of %s, the last NOTIFICATION has code %d, want %d", c.name, got, c.want)
		}
	}
}

// BenchmarkOneChange measures the time to advertise or withdraw one of ten thousand routes.
func BenchmarkOneChange(b *testing.B) {
	router := startFakeRouter(b, "127.0.0.2", readOnly)
	routes := tenThousandRoutes(lb.Attributes{})
	s, _ := start(b, lb.Session{Peer: peerAt("tor", router), Routes: routes})
	awaitState(b, s, "tor", established(10000))
	for n := 10000; b.Loop(); {
		n = 19999 - n // 9999 and 10000 in turn
		s.Set([]lb.Session{{Peer: peerAt("tor", router), Routes: routes[:n]}})
		for s.States()[0].Advertised != n {
			<-s.Changed()
		}
	}
}

func tenThousandRoutes(a lb.Attributes) []lb.Route {
	var routes []lb.Route
	for i := range 10000 {
		routes = append(routes, lb.Route{Prefix: netip.PrefixFrom(netip.AddrFrom4([4]byte{198, 18, byte(i >> 8), byte(i)}), 32), Attributes: a})
	}
	return routes
}
