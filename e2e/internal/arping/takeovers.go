package arping

import (
	"context"
	"net/netip"
	"time"
)

// burstTime is longer than the pauses between the gratuitous frames of one takeover.
const burstTime = 5 * time.Second

// CountTakeovers listens until the context ends, and counts the bursts of gratuitous ARP requests
// that come from a stranger. So it also sees a takeover that is too short for WatchOwners. It calls
// the function "listening" once it can miss no frame.
func CountTakeovers(
	ctx context.Context, link string, isStranger func(netip.Addr, [6]byte) bool, listening func(),
) (int, error) {
	s, err := open(link, opRequest, 100*time.Millisecond)
	if err != nil {
		return 0, err
	}
	defer s.close()
	listening()
	count := 0
	last := map[netip.Addr]time.Time{}
	for ctx.Err() == nil {
		p, ok, err := s.read()
		if err != nil {
			return 0, err
		}
		if !ok || !p.isGratuitous() || !isStranger(p.address, p.mac) {
			continue
		}
		if time.Since(last[p.address]) > burstTime {
			count++
		}
		last[p.address] = time.Now()
	}
	return count, nil
}
