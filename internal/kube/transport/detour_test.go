package transport

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"testing"
)

func TestTheDetourIsTakenOnlyIfTheUsualAddressFails(t *testing.T) {
	const usual, first, second = "10.96.0.1:443", "192.0.2.1:6443", "192.0.2.2:6443"
	for _, reachable := range [][]string{{usual, first, second}, {first}, {second}, nil} {
		var detour Detour
		detour.Use(func() []netip.AddrPort {
			return []netip.AddrPort{netip.MustParseAddrPort(first), netip.MustParseAddrPort(second)}
		})
		var connected string
		_, err := detour.around(func(_ context.Context, _, address string) (net.Conn, error) {
			switch {
			case slices.Contains(reachable, address):
				connected = address
				return nil, nil
			case address == usual:
				return nil, syscall.ENETUNREACH
			}
			return nil, syscall.ECONNREFUSED
		})(t.Context(), "tcp", usual)
		if reachable == nil && !errors.Is(err, syscall.ENETUNREACH) {
			t.Errorf("got the error %v, want that of the usual address", err)
		}
		if reachable != nil && (err != nil || connected != reachable[0]) {
			t.Errorf("%q answer: connected to %q, error %v", reachable, connected, err)
		}
	}
}
