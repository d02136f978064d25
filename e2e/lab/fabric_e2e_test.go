//go:build e2e

package lab_test

import (
	"context"
	"errors"
	"net/netip"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

func TestLoopbacksOutlastAnUplinkAndALeaf(t *testing.T) {
	l := up(t, lab.Options{Name: "labfabric", Fabric: lab.FabricLoopback, NetworkOnly: true})
	ctx := t.Context()
	const rack = lab.Rack(1)
	node := rack.Nodes()[0]
	for _, uplink := range []lab.Network{lab.UplinkA, lab.UplinkB} {
		must.Succeed(t, l.Unplug(ctx, uplink, node))
		awaitReachable(t, l, node)
		must.Succeed(t, l.PlugIn(ctx, uplink, node))

		must.Succeed(t, l.KillLeaf(ctx, rack.Leaf(uplink)))
		awaitReachable(t, l, node)
		must.Succeed(t, l.PowerOnLeaf(ctx, rack.Leaf(uplink)))
	}

	must.Succeed(t, l.KillRack(ctx, rack))
	if ping(ctx, l, lab.Far, l.InternalIPsOf(node).V4) == nil {
		t.Errorf("%s answers in a rack without power", node)
	}
	awaitReachable(t, l, lab.Rack(2).Nodes()[0], "node222", "node231")
}

func TestAnInternalIPOnAnUplinkIsLostWithIt(t *testing.T) {
	l := up(t, lab.Options{Name: "labfabric", Fabric: lab.FabricUplink, NetworkOnly: true})
	ctx := t.Context()
	node := lab.Rack(1).Nodes()[0]
	awaitReachable(t, l, node)

	must.Succeed(t, l.Unplug(ctx, lab.UplinkA, node))
	if ping(ctx, l, lab.Far, l.InternalIPsOf(node).V4) == nil {
		t.Errorf("the InternalIP of %s answers without its uplink", node)
	}
	control := lab.AddressesOf(lab.Control)
	awaitPing(t, l, node, control)
}

// awaitReachable waits until the client behind the spine and some nodes reach the InternalIPs of a
// node. By default, these are its neighbour in rack 1 and a node of another rack.
func awaitReachable(t *testing.T, l *lab.Lab, node lab.Host, from ...lab.Host) {
	t.Helper()
	if from == nil {
		from = []lab.Host{"node212", "node221"}
	}
	for _, host := range append(from, lab.Far) {
		awaitPing(t, l, host, l.InternalIPsOf(node))
	}
}

func awaitPing(t *testing.T, l *lab.Lab, from lab.Host, to lab.Addresses) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	must.Succeed(t, herald.Await(ctx, "an answer to ping", func(ctx context.Context) error {
		return errors.Join(ping(ctx, l, from, to.V4), ping(ctx, l, from, to.V6))
	}))
}

func ping(ctx context.Context, l *lab.Lab, from lab.Host, to netip.Addr) error {
	_, err := l.Exec(ctx, from, "ping", "-c1", "-W1", to.String())
	return err
}
