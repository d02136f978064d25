//go:build e2e

package sequences

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// awaitMark fails if Kubernetes takes the victim's pod out before Herald does.
func (f *filtered) awaitMark(ctx context.Context, t *testing.T) {
	t.Helper()
	must.Succeed(t, awaitWebPod(ctx, f.victim, false))
	conditions := must.Get(webPod(ctx, f.victim))(t).Status.Conditions
	isMark := func(c corev1.PodCondition) bool { return c.Reason == "HeraldNodeSilent" }
	if !slices.ContainsFunc(conditions, isMark) {
		t.Fatalf("Herald has not marked the pod on %s: %v", f.victim, conditions)
	}
}

// This test measures no time, so "make check" runs it.
func TestANodeDiesWhileAnotherIsBusy(t *testing.T) {
	ctx := herald.Begin(t, world.Lab)
	f := newFiltered(ctx, t, 235)
	f.connect(ctx, t, asItIs)
	f.awaitMetric(ctx, t, "up", isPositive)

	herald.KeepBusy(ctx, t, world.Lab, f.owner, lab.Load{Queue: 80 * time.Millisecond})
	f.kill(ctx, t)
	f.awaitMark(ctx, t)
	f.wantAllReset(ctx, t)
}

// At first, neither survivor can tell whether the fault is its own.
func TestANodeDiesWhileAnotherIsUnplugged(t *testing.T) {
	ctx := herald.Begin(t, world.Lab)
	f := newFiltered(ctx, t, 236)
	f.connect(ctx, t, asItIs)
	f.awaitMetric(ctx, t, "up", isPositive)

	survivor := herald.Ranking(f.addresses[0], world.NodeNames())[1]
	t.Cleanup(func() { must.Succeed(t, world.CableIn(context.Background(), survivor)) })
	must.Succeed(t, world.CableOut(ctx, survivor))
	time.Sleep(time.Second)
	f.kill(ctx, t)
	time.Sleep(time.Second)
	must.Succeed(t, world.CableIn(ctx, survivor))
	f.awaitMark(ctx, t)
	f.wantAllReset(ctx, t)
}

// calmOwner returns the owner of an address. It first replaces the speakers, which are more patient
// after a false alarm.
func calmOwner(ctx context.Context, t *testing.T, address netip.Addr) lab.Host {
	t.Helper()
	forgetFlaps(ctx, t)
	owner := herald.Ranking(address, world.NodeNames())[0]
	must.Get(herald.AwaitOwner(ctx, world.Lab, address, herald.Only(owner)))(t)
	must.Get(world.Exec(ctx, lab.Client, "ip", "neighbour", "flush", "all"))(t)
	return owner
}

func TestBurstsOfTrafficCauseNoFailover(t *testing.T) {
	ctx := herald.Begin(t, world.Lab)
	address := netip.MustParseAddr("192.168.10.237")
	expose(ctx, t, "web", address.String())
	must.Succeed(t, herald.Repeat(t.Logf, herald.BusyStall, func() error {
		owner := calmOwner(ctx, t, address)
		marksBefore := must.Get(world.CountMarks(ctx))(t)
		open := must.Get(herald.OpenConnections(ctx, world.Lab, lab.Client, []netip.Addr{address}, 20))(t)
		defer open.Stop()

		owners := map[netip.Addr]lab.Host{address: owner}
		moves := must.Get(herald.CountMoves(ctx, world.Lab, owners, func() error {
			delays, err := herald.LoadFor(ctx, world.Lab, owner, lab.Load{Bursts: true}, 20*time.Second)
			t.Log(delays)
			return err
		}))(t)
		broken := len(open.Broken())
		marks := must.Get(world.CountMarks(ctx))(t) - marksBefore
		if moves > 0 || marks > 0 || broken > 0 {
			return fmt.Errorf("%d moves, %d marks and %d broken connections", moves, marks, broken)
		}
		return nil
	}))
}

func TestAToleranceOfZeroActsOnAShortGap(t *testing.T) {
	const gap = 180 * time.Millisecond
	ctx := herald.Begin(t, world.Lab)
	address := netip.MustParseAddr("192.168.10.238")
	expose(ctx, t, "web", address.String())
	must.Succeed(t, setTolerance(ctx, "=0s"))
	t.Cleanup(func() {
		must.Succeed(t, setTolerance(context.Background(), "-"))
		forgetFlaps(context.Background(), t)
	})
	// A stall can delay both ends of the gap.
	must.Succeed(t, herald.Repeat(t.Logf, (herald.PauseTolerance-gap)/2, func() error {
		owner := calmOwner(ctx, t, address)
		var lasted time.Duration
		owners := map[netip.Addr]lab.Host{address: owner}
		moves := must.Get(herald.CountMoves(ctx, world.Lab, owners, func() (err error) {
			lasted, err = world.IsolateFor(owner, gap)
			time.Sleep(time.Second) // for frames that wait in the socket
			return err
		}))(t)
		if moves == 0 || lasted >= herald.PauseTolerance {
			return fmt.Errorf("%d moves in a gap of %v, want one in less than %v",
				moves, lasted, herald.PauseTolerance)
		}
		return nil
	}))
}
