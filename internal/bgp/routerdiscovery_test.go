package bgp

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/ipv6"

	"github.com/herald-lb/herald/internal/lb"
)

func TestRouterMessage(t *testing.T) {
	linkLocal, global := netip.MustParseAddr("fe80::1"), netip.MustParseAddr("2001:db8::1")
	advertisement := append([]byte{134, 0}, make([]byte, 14)...)
	for _, c := range []struct {
		name     string
		packet   []byte
		hopLimit int
		from     netip.Addr
		want     ipv6.ICMPType
	}{
		{"advertisement", advertisement, 255, linkLocal, ipv6.ICMPTypeRouterAdvertisement},
		{"advertisement from another link", advertisement, 254, linkLocal, 0},
		{"advertisement from a global address", advertisement, 255, global, 0},
		{"advertisement that is too short", advertisement[:15], 255, linkLocal, 0},
		{"advertisement with an invalid code", append([]byte{134, 1}, make([]byte, 14)...), 255, linkLocal, 0},
		{"solicitation", append([]byte{133, 0}, make([]byte, 6)...), 255, global, ipv6.ICMPTypeRouterSolicitation},
		{"neighbor solicitation", append([]byte{135, 0}, make([]byte, 22)...), 255, linkLocal, 0},
		{"empty packet", nil, 255, linkLocal, 0},
	} {
		if got := routerMessage(c.packet, c.hopLimit, c.from); got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}

func TestNoAdvertisementReplacesAGateway(t *testing.T) {
	gateway := netip.MustParseAddr("fe80::1%lan0")
	d := newRouterDiscovery("lan0", func() bool { return true })
	d.pin(gateway)
	d.add(netip.MustParseAddr("fe80::bad%lan0"))
	if got := d.next(); got != gateway {
		t.Errorf("the next router is %s", got)
	}
}

func TestOnlyALaterDiscoveredRouterReplacesTheCurrentRouter(t *testing.T) {
	first, second, third := netip.MustParseAddr("fe80::1%lan0"), netip.MustParseAddr("fe80::2%lan0"), netip.MustParseAddr("fe80::3%lan0")
	d := newRouterDiscovery("lan0", func() bool { return true })
	for _, step := range []struct {
		name      string
		advertise []netip.Addr
		want      netip.Addr
	}{
		{"no router", nil, netip.Addr{}},
		{"the first router advertises itself", []netip.Addr{first}, first},
		{"the first router fails", nil, first},
		{"a second router advertises itself", []netip.Addr{first, second}, second},
		{"the second router fails, and the first is back", []netip.Addr{first}, first},
		{"the second and the third router advertise themselves", []netip.Addr{second, third}, second},
		{"the second router fails, and the third is known", nil, third},
		{"the third router fails, and no other is known", nil, third},
	} {
		for _, router := range step.advertise {
			d.add(router)
		}
		if got := d.next(); got != step.want {
			t.Errorf("%s: %s, want %s", step.name, got, step.want)
		}
	}
}

// RFC 4861, section 6.2.6.
func TestAnswersToSolicitationsArePaced(t *testing.T) {
	advertised := time.Unix(1000, 0)
	for _, c := range []struct {
		after  time.Duration
		random float64
		want   time.Duration
	}{
		{0, 0, minAdvertiseInterval},
		{2900 * time.Millisecond, 1, 3400 * time.Millisecond},
		{8 * time.Second, 0, 8 * time.Second},
		{8 * time.Second, 0.5, 8250 * time.Millisecond},
	} {
		if got := answerTime(advertised, advertised.Add(c.after), c.random).Sub(advertised); got != c.want {
			t.Errorf("solicitation after %s: answer after %s, want %s", c.after, got, c.want)
		}
	}
}

// The new router may advertise itself just before the session dials the old router, which no longer
// answers.
func TestAnAttemptToConnectToAReplacedRouterEndsImmediately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		speaker, peer := newPipeSpeaker(t, func(ctx context.Context, _ lb.Peer, _ netip.AddrPort) (net.Conn, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		})
		peer.Address, peer.Interface = netip.Addr{}, "lan0"
		s := newSession(speaker, lb.Session{Peer: peer})
		s.routers.add(netip.MustParseAddr("fe80::1%lan0"))
		s.routers.add(netip.MustParseAddr("fe80::2%lan0"))
		c := newConnector(s)
		ctx, stop := context.WithTimeout(t.Context(), dialTimeout)
		defer stop()
		router, sessionErr := c.awaitRouter(ctx, peer)
		if sessionErr != nil {
			t.Fatal(sessionErr)
		}
		if _, err := c.open(ctx, peer, router); !errors.Is(err, errRouterReplaced) {
			t.Errorf("the attempt ended with %v", err)
		}
		c.changeRouter()
		if got := s.router(); got != netip.MustParseAddr("fe80::2%lan0") {
			t.Errorf("the next attempt is for %s", got)
		}
	})
}
