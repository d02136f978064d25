package arping

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"
)

// AwaitGratuitous calls the function "cause", and waits for a gratuitous ARP request for each of
// the addresses. It returns when the last one arrived.
func AwaitGratuitous(ctx context.Context, link string, addresses []netip.Addr, cause func() error) (time.Time, error) {
	s, err := open(link, opRequest, 100*time.Millisecond)
	if err != nil {
		return time.Time{}, err
	}
	defer s.close()
	if err := unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 64<<20); err != nil { // thousands of frames arrive at once
		return time.Time{}, fmt.Errorf("enlarge the receive buffer: %w", err)
	}
	missing := map[netip.Addr]bool{}
	for _, a := range addresses {
		missing[a] = true
	}
	if err := cause(); err != nil {
		return time.Time{}, err
	}
	for len(missing) > 0 {
		p, ok, err := s.read()
		if err != nil {
			return time.Time{}, err
		}
		if ctx.Err() != nil {
			return time.Time{}, fmt.Errorf("no gratuitous ARP for %d of %d addresses: %w", len(missing), len(addresses), ctx.Err())
		}
		if ok && p.isGratuitous() {
			delete(missing, p.address)
		}
	}
	return time.Now(), nil
}
