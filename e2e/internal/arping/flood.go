package arping

import (
	"context"
	"net/netip"
	"time"
)

// Flood describes ARP requests for addresses that no host has.
type Flood struct {
	Link      string
	Sender    netip.Addr
	Network   netip.Prefix // contains the target addresses, which are used in turn
	PerSecond int
}

// SendFlood sends requests until the context ends, and returns how many it sent.
func SendFlood(ctx context.Context, f Flood) (sent int, err error) {
	s, err := open(f.Link, 0, 0)
	if err != nil {
		return 0, err
	}
	defer s.close()
	target := f.Network.Addr()
	for start := time.Now(); ctx.Err() == nil; time.Sleep(time.Millisecond) {
		for due := int(time.Since(start).Seconds() * float64(f.PerSecond)); sent < due && ctx.Err() == nil; sent++ {
			if err := s.send(f.Sender, target); err != nil {
				return sent, err
			}
			target = target.Next()
			if !f.Network.Contains(target) {
				target = f.Network.Addr()
			}
		}
	}
	return sent, nil
}
