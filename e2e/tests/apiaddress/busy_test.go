//go:build e2e

package apiaddress

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// First the owner is busy, and then a member that watches it.
func TestBurstsOfTrafficMoveNothing(t *testing.T) {
	must.Succeed(t, herald.Repeat(t.Logf, herald.BusyStall, func() error {
		s, owner := running(t, ipv4)
		time.Sleep(steadyTime)
		open := must.Get(herald.OpenConnections(s.ctx, s.Lab, lab.Client, []netip.Addr{ipv4}, 10))(t)
		defer open.Stop()
		owners := map[netip.Addr]lab.Host{ipv4: owner}
		for _, node := range []lab.Host{owner, s.others(owner)[0]} {
			moves := must.Get(herald.CountMoves(s.ctx, s.Lab, owners, func() error {
				delays, err := herald.LoadFor(s.ctx, s.Lab, node, lab.Load{Bursts: true}, 15*time.Second)
				t.Logf("the link of %s had %v", node, delays)
				return err
			}))(t)
			if broken := open.Broken(); moves > 0 || len(broken) > 0 {
				return fmt.Errorf("%s is the owner, and %s is busy: %d moves and %d broken connections",
					owner, node, moves, len(broken))
			}
		}
		return nil
	}))
}
