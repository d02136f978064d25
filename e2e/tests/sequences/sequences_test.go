//go:build e2e

package sequences

import (
	"context"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/sequences"
	"github.com/herald-lb/herald/e2e/lab"
)

// root is the root directory of the repository.
const root = "../../.."

var world *sequences.World

func TestMain(m *testing.M) {
	herald.Fixture{
		Lab:   sequences.Options("sequences", root),
		SetUp: func(ctx context.Context, l *lab.Lab) error { return sequences.SetUp(ctx, l, root) },
		BeforeTests: func(_ context.Context, l *lab.Lab) error {
			world = sequences.New(l, root, root)
			return nil
		},
	}.Run(m)
}

// failover allows a busy machine much more time than Herald needs. Without a burst, the router
// would stay dark for longer.
var failover = sequences.Result{Outage: 4 * time.Second, Failed: 800, Reset: 800, Marked: 2}

// noPodFails is for faults that leave the pods reachable. deadPods is far below the 50 s that
// Kubernetes needs.
var (
	noPodFails = sequences.Result{Outage: 4 * time.Second, Failed: 800, Reset: 800}
	deadPods   = sequences.Result{LastFailure: 7 * time.Second, LastFailureBGP: 7 * time.Second, Marked: 101}
)

// limits holds the worst permitted result of each sequence. A sequence without an entry must
// disturb nobody.
var limits = map[string]sequences.Result{
	"cable": failover, "power": failover, "thousand": failover, "drained": failover, "mac": failover,
	"plain": noPodFails, "plain-arp": noPodFails, "moves": {Marked: 1},
	"dead-owner": deadPods, "dead-other": deadPods, "dead-leader": deadPods, "dead-hundred": deadPods,
	"tolerant-power": failover, "pair": failover,
	// The open connections end with the old pod.
	"pod": {Broken: 100}, "update": {Broken: 100},
	// A pod that exits at once can be gone before any speaker knows that it terminates.
	"pod-exits": {Broken: 100, Reset: 4, Failed: 100},
	// While an old speaker restarts, other old speakers may answer with their own MAC address.
	"upgrade": {Moved: 12},
}

// forgetFlaps replaces the speakers. For ten minutes after a node has come back without a reboot,
// as in other tests, they would report its death 2 to 32 s later.
func forgetFlaps(ctx context.Context, t *testing.T) {
	t.Helper()
	must.Succeed(t, world.Kubectl(ctx, "delete", "pods", "--namespace", herald.Namespace, "--selector", "component=speaker").Run())
	must.Succeed(t, world.AwaitCalm(ctx))
}

func TestSequences(t *testing.T) {
	for _, s := range sequences.All {
		t.Run(s.Name, func(t *testing.T) {
			ctx, limit := herald.Begin(t, world.Lab), limits[s.Name]
			if limit.LastFailure > 0 {
				forgetFlaps(ctx, t)
			}
			got := must.Get(world.Measure(ctx, s, 1))(t)[0]
			t.Logf("%s: %+v", s.What, got)
			if got.Outage > limit.Outage || got.Failed > limit.Failed || got.Reset > limit.Reset || got.Broken > limit.Broken ||
				got.Moved > limit.Moved || got.Unanswered > limit.Unanswered || got.Marked > limit.Marked ||
				got.LastFailure > limit.LastFailure || got.LastFailureBGP > limit.LastFailureBGP {
				t.Errorf("want at most %+v", limit)
			}
		})
	}
}
