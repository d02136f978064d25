package bgp

import (
	"context"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
)

func TestDialErrorSuggestsMultiHop(t *testing.T) {
	lan := interfaceAddresses{name: "lan0", index: 2, running: true, prefixes: prefixes("192.0.2.1/24", "fe80::1/64")}
	external := lb.Peer{ASNumbers: lb.ASNumbers{MyASN: 64500, ASN: 64512}}
	multiHop := external
	multiHop.MultiHop = true
	const hint = "the BGPPeer needs ebgpMultiHop"
	for _, c := range []struct {
		name, router string
		peer         lb.Peer
		err          error
		want         bool
	}{
		{"timeout to an external router in another network", "198.51.100.1", external, os.ErrDeadlineExceeded, true},
		{"no route to an external router in another network", "198.51.100.1", external, syscall.EHOSTUNREACH, true},
		{"router in the same network", "192.0.2.2", external, os.ErrDeadlineExceeded, false},
		{"the route to the router has no gateway", "203.0.113.2", external, os.ErrDeadlineExceeded, false},
		{"peer with ebgpMultiHop", "198.51.100.1", multiHop, os.ErrDeadlineExceeded, false},
		{"refused connection", "198.51.100.1", external, syscall.ECONNREFUSED, false},
		{"internal router", "198.51.100.1", lb.Peer{ASNumbers: lb.ASNumbers{MyASN: 64500, ASN: 64500}}, os.ErrDeadlineExceeded, false},
	} {
		s := speakerOn(lan)
		s.kernel.dial = func(context.Context, lb.Peer, netip.AddrPort) (net.Conn, error) { return nil, c.err }
		s.kernel.pathTo = func(_ lb.Peer, router netip.Addr) (path, error) {
			if router == netip.MustParseAddr("203.0.113.2") {
				return path{link: lan.index}, nil
			}
			return path{link: lan.index, gateway: netip.MustParseAddr("192.0.2.254")}, nil
		}
		c.peer.Address = netip.MustParseAddr(c.router)
		err := newConnector(newSession(s, lb.Session{Peer: c.peer})).connect()
		if got := strings.Contains(err.Error(), hint); got != c.want {
			t.Errorf("%s: %q", c.name, err)
		}
	}

	s := speakerOn(lan)
	s.kernel.dial = func(context.Context, lb.Peer, netip.AddrPort) (net.Conn, error) { return nil, os.ErrDeadlineExceeded }
	external.Interface = "lan0"
	unnumbered := newSession(s, lb.Session{Peer: external})
	unnumbered.routers.add(netip.MustParseAddr("fe80::2%lan0"))
	if err := newConnector(unnumbered).connect(); err.reason != lb.NoAnswer || strings.Contains(err.Error(), hint) {
		t.Errorf("unnumbered session: %s %q", err.reason, err)
	}
}

// An error that repeats must have the same text each time, so that the speaker logs and reports the
// error only once.
func TestConnectionErrorHasNoLocalPort(t *testing.T) {
	text := func(port uint16) string {
		return connectionError("read from the router", &net.OpError{
			Op: "read", Net: "tcp", Err: os.NewSyscallError("read", syscall.ETIMEDOUT),
			Source: net.TCPAddrFromAddrPort(netip.AddrPortFrom(netip.MustParseAddr("192.0.2.1"), port)),
		}).text
	}
	if first, second := text(50001), text(50002); first != second || first != "read from the router: read: connection timed out" {
		t.Errorf("%q and %q", first, second)
	}
}
