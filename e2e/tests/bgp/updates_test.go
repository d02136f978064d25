//go:build e2e

package bgp

import (
	"context"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// An update of the speakers breaks connections exactly if "kubectl herald doctor" has said so.
func TestUpdateOfTheSpeakers(t *testing.T) {
	ctx := testContext(t)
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

			must.Get(run(ctx, "", "kubectl", "rollout", "restart", "daemonset/speaker"))(t)
			must.Succeed(t, cluster.AwaitRollout(ctx, herald.Namespace, "daemonset/speaker"))
			for _, r := range []bgpRouter{frr, bird} {
				awaitAllSessions(ctx, t, r, established)
				awaitRoutes(ctx, t, r, hostPrefix(address), nodeAddresses(), notStale)
			}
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
