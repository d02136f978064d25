package bgp

import (
	"bytes"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/herald-lb/herald/internal/lb"
)

func TestNegotiate(t *testing.T) {
	speaker := openParams{
		asn: 64500, routerID: netip.MustParseAddr("192.0.2.99"), holdTime: 90 * time.Second, families: bothFamilies,
		extendedNextHop: true, gracefulRestart: true, restarting: true,
	}
	peer := lb.Peer{ASNumbers: lb.ASNumbers{MyASN: 64500, DynamicASN: lb.ExternalASN}}
	ipv4 := []bgp.Family{bgp.RF_IPv4_UC}
	for _, c := range []struct {
		name   string
		router openParams
		want   negotiated
	}{
		{
			"router with fewer capabilities", routerOpenWith(func(o *openParams) { o.asn, o.holdTime = 4200000000, 30*time.Second }),
			negotiated{asn: 4200000000, holdTime: 30 * time.Second, families: ipv4, fourOctetASN: true},
		},
		{
			"router with the same capabilities", routerOpenWith(func(o *openParams) {
				o.holdTime, o.families, o.extendedNextHop, o.gracefulRestart = 300*time.Second, bothFamilies, true, true
			}),
			negotiated{
				asn: 64512, holdTime: 90 * time.Second, families: bothFamilies, fourOctetASN: true, extendedNextHop: true,
				endOfRIB: true, gracefulRestart: true,
			},
		},
		{
			"router without hold time", routerOpenWith(func(o *openParams) { o.holdTime = 0 }),
			negotiated{asn: 64512, families: ipv4, fourOctetASN: true},
		},
	} {
		got, err := speaker.negotiate(encodeOpen(c.router)[headerLength:], peer)
		if err != nil {
			t.Errorf("%s: %s", c.name, err.text)
		}
		if diff := cmp.Diff(c.want, got, cmp.AllowUnexported(negotiated{})); diff != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, diff)
		}
	}
}

func TestRefusedCapabilitiesAreOmitted(t *testing.T) {
	gracefulRestart, ipv6 := []byte{64, 6, 0, 120, 0, 1, 1, 0x80}, familyCapability(bgp.RF_IPv6_UC)
	refuse := func(capability []byte) []byte {
		return rawMessage(bgp.BGP_MSG_NOTIFICATION, 2+len(capability), append([]byte{2, 7}, capability...)...)
	}
	opens := make(chan []byte, 10)
	var connections atomic.Int32
	router := startFakeRouter(t, "127.0.0.9", func(conn net.Conn) {
		_, open, err := readMessage(conn)
		if err != nil {
			return
		}
		opens <- open
		switch connections.Add(1) {
		case 1:
			sends(refuse(gracefulRestart))(conn)
		case 2:
			sends(refuse(ipv6))(conn)
		default:
			sends(encodeOpen(routerOpen), keepalive)(conn)
			_, _ = io.Copy(io.Discard, conn)
		}
	})
	p := peerAt("tor", router)
	p.GracefulRestart, p.DualStack = true, true
	s, _ := start(t, lb.Session{Peer: p})
	awaitState(t, s, "tor", established(0))
	for i, want := range []struct{ gracefulRestart, ipv6 bool }{{true, true}, {false, true}, {false, false}} {
		open, err := parseOpen(<-opens)
		if err != nil {
			t.Fatal(err)
		}
		var n negotiated
		families := n.readCapabilities(open)
		if n.gracefulRestart != want.gracefulRestart || slices.Contains(families, bgp.RF_IPv6_UC) != want.ipv6 {
			t.Errorf("OPEN %d has graceful restart: %t, address families: %v; want %+v", i+1, n.gracefulRestart, families, want)
		}
	}
}

func TestTheOPENHasTheOptionsOfGracefulRestart(t *testing.T) {
	opens := make(chan []byte, 10)
	p := peerAt("tor", startFakeRouter(t, "127.0.0.9", func(conn net.Conn) {
		_, open, _ := readMessage(conn)
		opens <- open
	}))
	p.GracefulRestart, p.RestartNotification, p.RestartTime = true, true, 300*time.Second
	start(t, lb.Session{Peer: p})
	const restarting, notification = 0x80, 0x40
	want := []byte{64, 6, restarting | notification | 300>>8, 300 & 0xff, 0, 1, 1, 0x80} // RFC 4724, section 3
	if open := <-opens; !bytes.Contains(open, want) {
		t.Errorf("the OPEN %v lacks the capability %v", open, want)
	}
}

func TestUnsupportedCapabilityNotificationListsTheCapability(t *testing.T) {
	speaker := openParams{asn: 64500, routerID: netip.MustParseAddr("192.0.2.99"), families: []bgp.Family{bgp.RF_IPv6_UC}}
	_, err := speaker.negotiate(encodeOpen(routerOpen)[headerLength:], lb.Peer{ASNumbers: lb.ASNumbers{ASN: 64512}})
	if want := []byte{1, 4, 0, 2, 0, 1}; err == nil || !bytes.Equal(err.notify.data, want) {
		t.Errorf("negotiation with a router without IPv6 fails with %+v, want the data %v", err, want)
	}
}

// FuzzOpen checks that the speaker either refuses an OPEN or negotiates only what both sides support.
func FuzzOpen(f *testing.F) {
	f.Add(encodeOpen(routerOpen)[headerLength:])
	f.Add(encodeOpen(routerOpenWith(func(o *openParams) { o.families, o.extendedNextHop, o.gracefulRestart = bothFamilies, true, true }))[headerLength:])
	speaker := openParams{asn: 64500, routerID: netip.MustParseAddr("192.0.2.99"), holdTime: 90 * time.Second, families: bothFamilies, gracefulRestart: true}
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) < 10 {
			return // the transport refuses such short messages
		}
		got, err := speaker.negotiate(b, lb.Peer{ASNumbers: lb.ASNumbers{MyASN: 64500, DynamicASN: lb.ExternalASN}})
		if err != nil {
			return
		}
		invalidHoldTime := got.holdTime > speaker.holdTime || got.holdTime > 0 && got.holdTime < 3*time.Second
		if got.asn == speaker.asn || invalidHoldTime || got.extendedNextHop || len(got.families) == 0 {
			t.Errorf("negotiated %+v", got)
		}
	})
}
