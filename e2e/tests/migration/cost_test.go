//go:build e2e

package migration

import (
	"net/netip"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// TestAMigrationBreaksOpenConnections keeps the page Migrate true, and the stand-in honest: with
// the real MetalLB, all open connections of a Service broke, and no new connection failed.
func TestAMigrationBreaksOpenConnections(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	must.Succeed(t, installMetalLB(ctx, cluster))
	settle(ctx, t, onLAN)
	const perAddress = 10
	open := map[netip.Addr]*herald.Connections{}
	for _, all := range addresses(ctx, t, onLAN) {
		connections := must.Get(herald.OpenConnections(ctx, cluster, lab.Client, all, perAddress))(t)
		defer connections.Stop()
		open[all[0]] = connections
	}
	migrate(ctx, t)
	lostAll := 0
	for address, connections := range open {
		broken := len(connections.Broken())
		t.Logf("%s: %d of %d open connections broke", address, broken, perAddress)
		if broken == perAddress {
			lostAll++
		}
	}
	if lostAll == 0 {
		t.Error("no address lost its open connections: correct the stand-in, or the page Migrate")
	}
}
