//go:build e2e

package bgp

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// The nodes withdraw their routes in turn, and the others pass their segments on.
func TestAnUpdateWithoutGracefulRestartBreaksNothing(t *testing.T) {
	ctx := testContext(t)
	create(ctx, t, bgpAdvertisement("passing"))
	address := service(ctx, t, "passing")[0]
	peerWithAllNodes(ctx, t, frr, "frr", "enableGracefulRestart: false")
	peerWithAllNodes(ctx, t, bird, "bird", "enableGracefulRestart: false")
	must.Succeed(t, herald.AwaitRing(ctx, cluster, cluster.NodeNames()...))
	open := []*herald.Connections{openThrough(ctx, t, frr, address), openThrough(ctx, t, bird, address)}
	restartSpeakers(ctx, t, address)
	for _, connections := range open {
		must.Succeed(t, errors.Join(connections.Broken()...))
	}
}

// restartSpeakers waits until both routers have fresh routes to an address again.
func restartSpeakers(ctx context.Context, t *testing.T, address netip.Addr) {
	t.Helper()
	must.Get(run(ctx, "", "kubectl", "rollout", "restart", "daemonset/speaker"))(t)
	must.Succeed(t, cluster.AwaitRollout(ctx, herald.Namespace, "daemonset/speaker"))
	for _, r := range []bgpRouter{frr, bird} {
		awaitAllSessions(ctx, t, r, established)
		awaitRoutes(ctx, t, r, hostPrefix(address), nodeAddresses(), notStale)
	}
}

// Without the second chance, an update of the speakers breaks connections exactly if "kubectl herald
// doctor" has said so.
func TestUpdateOfTheSpeakers(t *testing.T) {
	ctx := testContext(t)
	turnOffSecondChance(ctx, t)
	create(ctx, t, bgpAdvertisement("update"))
	address := service(ctx, t, "update")[0]
	for option, breaks := range map[string]bool{"enableGracefulRestart: false": true, "enableGracefulRestart: true": false} {
		t.Run(option, func(t *testing.T) {
			ctx := testContext(t)
			peerWithAllNodes(ctx, t, frr, "frr", option)
			peerWithAllNodes(ctx, t, bird, "bird", option)
			open := map[string]*herald.Connections{"FRR": openThrough(ctx, t, frr, address), "BIRD": openThrough(ctx, t, bird, address)}
			output, _ := run(ctx, "", herald.Plugin(root), "doctor") // other checks may find problems on light nodes
			if !strings.Contains(output, "CHECK") || strings.Contains(output, "enableGracefulRestart is off in BGPPeer bird, frr") != breaks {
				t.Errorf("want a hint: %t\n%s", breaks, output)
			}

			restartSpeakers(ctx, t, address)
			for name, connections := range open {
				broken := connections.Broken()
				t.Logf("%d connections through %s broke", len(broken), name)
				if breaks != (len(broken) > 0) {
					t.Errorf("through %s, want broken connections: %t, got %v", name, breaks, broken)
				}
			}
		})
	}
}

// Graceful restart does not make BIRD keep the routes of a node without power: the hold timer
// removes them. The restart time is longer than the test may run. TestPromises has FRR, and the
// suite "interop" has BIRD with BFD.
func TestBIRDDropsADeadNodeInSpiteOfGracefulRestart(t *testing.T) {
	ctx := testContext(t)
	create(ctx, t, bgpAdvertisement("power"))
	address := service(ctx, t, "power")[0]
	peerWithAllNodes(ctx, t, bird, "bird", "holdTime: 9s", "enableGracefulRestart: true", "gracefulRestartTime: 1h")
	awaitKernel(ctx, t, bird.Host(), address, cluster.NodeNames())
	t.Cleanup(func() {
		must.Succeed(t, cluster.PowerOn(context.Background(), "node3"))
		// The speaker has to end the session itself, or the router would keep its routes for later
		// tests.
		awaitAllSessions(context.Background(), t, bird, established)
		must.Succeed(t, herald.AwaitReady(context.Background(), cluster))
	})
	must.Succeed(t, cluster.Kill(ctx, "node3"))
	awaitKernel(ctx, t, bird.Host(), address, []lab.Host{"node1", "node2"})
}
