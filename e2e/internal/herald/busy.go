package herald

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/herald-lb/herald/e2e/internal/arping"
	"github.com/herald-lb/herald/e2e/lab"
)

// BusyStall is the FailoverStall of a node whose packets also wait in the lab's default queue.
const BusyStall = PauseTolerance - lab.DefaultQueue

// KeepBusy loads the link of a node until the test ends. The test fails if the link was idle.
func KeepBusy(ctx context.Context, t testing.TB, l *lab.Lab, node lab.Host, load lab.Load) {
	t.Helper()
	link, err := l.LoadLink(ctx, node, load)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		delays, err := link.Stop()
		t.Logf("the link of %s had %v", node, delays)
		if err != nil {
			t.Error(err)
		}
	})
}

// LoadFor loads the link of a node for some time.
func LoadFor(
	ctx context.Context, l *lab.Lab, node lab.Host, load lab.Load, d time.Duration,
) (lab.Delays, error) {
	link, err := l.LoadLink(ctx, node, load)
	if err != nil {
		return lab.Delays{}, err
	}
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	delays, err := link.Stop()
	return delays, errors.Join(err, ctx.Err())
}

// CountMoves runs a function, and counts how often another host than its owner takes over an IPv4
// address on the LAN meanwhile.
func CountMoves(
	ctx context.Context, l *lab.Lab, owners map[netip.Addr]lab.Host, during func() error,
) (moves int, err error) {
	isStranger := func(address netip.Addr, mac [6]byte) bool {
		owner, watched := owners[address]
		return watched && hostWithMAC(net.HardwareAddr(mac[:]).String(), l.Hosts()) != owner
	}
	watching, stop := context.WithCancel(ctx)
	defer stop()
	var running errgroup.Group
	start := func() {
		running.Go(func() error {
			defer stop()
			return during()
		})
	}
	err = l.Inside(lab.Client, func() (err error) {
		moves, err = arping.CountTakeovers(watching, lab.LAN.Link(), isStranger, start)
		return err
	})
	return moves, errors.Join(err, running.Wait())
}
