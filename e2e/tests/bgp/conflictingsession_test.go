//go:build e2e

package bgp

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// TestConflictingSession runs a leftover FRR on node1. This FRR has a session with the router, so
// Herald reports a conflict, and connects only after the leftover FRR has gone and the speaker has
// restarted. The router always has a route through the other nodes. With graceful restart, the
// router also keeps the route through node1.
func TestConflictingSession(t *testing.T) {
	stop := func(ctx context.Context, f *router.FRR) error { return f.Stop(ctx) }
	kill := func(_ context.Context, f *router.FRR) error { return f.Kill() }
	for name, c := range map[string]struct {
		graceful bool
		end      func(context.Context, *router.FRR) error
	}{"stopped": {false, stop}, "stopped-graceful-restart": {true, stop}, "killed-graceful-restart": {true, kill}} {
		t.Run(name, func(t *testing.T) {
			ctx := testContext(t)
			configure(ctx, t, frr, router.NodeNeighbours(cluster, router.Neighbour{ASN: nodesASN, DualStack: true})...)
			address := service(ctx, t, "conflicting")[0]
			prefix := hostPrefix(address)
			leftover := startLeftoverFRR(ctx, t, "node1", prefix, c.graceful)
			awaitSession(ctx, t, frr, node1.V4, established)
			create(ctx, t, bgpAdvertisement("conflicting"))
			create(ctx, t, externalPeer(name, lab.AddressesOf(lab.Router).V4, fmt.Sprintf("enableGracefulRestart: %v", c.graceful)))

			awaitState(ctx, t, "node1", name, isDown("conflictingSession", "another program on this node has", node1.V4.String(), "frr-k8s"))
			awaitEvent(ctx, t, name, "conflictingSession", `node "node1"`, "frr-k8s")
			awaitState(ctx, t, "node2", name, isEstablished)
			awaitRoutes(ctx, t, frr, prefix, nodeAddresses(), notStale)
			awaitKernel(ctx, t, lab.Router, address, cluster.NodeNames())
			before := awaitSession(ctx, t, frr, node1.V4, established)
			watch, err := router.WatchKernelRoutes(cluster, lab.Router)
			must.Succeed(t, err)
			defer watch.Stop()

			must.Succeed(t, c.end(ctx, leftover))
			awaitState(ctx, t, "node1", name, isDown("conflictingSession", "restart the speaker"))
			deleteSpeaker(ctx, t)
			awaitState(ctx, t, "node1", name, isEstablished)
			awaitRoutes(ctx, t, frr, prefix, nodeAddresses(), notStale)
			after := awaitSession(ctx, t, frr, node1.V4, established)
			if ups := after.Ups - before.Ups; ups != 1 {
				t.Errorf("the session was established %d times, want 1", ups)
			}
			changes := slices.DeleteFunc(watch.Events(), func(e router.KernelRouteEvent) bool { return e.Prefix != prefix })
			if c.graceful && len(changes) > 0 || slices.ContainsFunc(changes, func(e router.KernelRouteEvent) bool { return e.Deleted }) {
				t.Errorf("the route in the kernel changed: %+v", changes)
			}
		})
	}
}

// startLeftoverFRR runs FRR on a node. Like frr-k8s, this FRR advertises a prefix to the router.
func startLeftoverFRR(ctx context.Context, t *testing.T, node lab.Host, prefix netip.Prefix, graceful bool) *router.FRR {
	t.Helper()
	routerAddress := lab.AddressesOf(lab.Router).V4
	extra := []string{
		fmt.Sprintf("router bgp %d", nodesASN), " no bgp network import-check", fmt.Sprintf(" no neighbor %s passive", routerAddress),
		" address-family ipv4 unicast", "  network " + prefix.String(), " exit-address-family",
	}
	if graceful {
		extra = slices.Insert(extra, 1, " bgp graceful-restart preserve-fw-state", fmt.Sprintf(" neighbor %s graceful-restart", routerAddress))
	}
	// FRR aborts if the port is in use. A speaker keeps it for a moment after the sessions of an
	// earlier test.
	must.Succeed(t, herald.Await(ctx, "the BFD ports to be free", func(ctx context.Context) error {
		sockets, err := cluster.Exec(ctx, node, "ss", "--udp", "--listening", "--no-header", "sport = :3784 or sport = :3785 or sport = :4784")
		if err == nil && sockets != "" {
			return errors.New(sockets)
		}
		return err
	}))
	leftover := router.NewFRR(cluster.NetnsOnly(), node)
	must.Succeed(t, leftover.Start(ctx, router.Config{
		ASN: nodesASN, Neighbours: []router.Neighbour{{Address: routerAddress, ASN: routerASN}}, Extra: strings.Join(extra, "\n"),
	}))
	t.Cleanup(func() { must.Succeed(t, leftover.Kill()) })
	return leftover
}

// A pod that is deleted by force is replaced while its process may still have the session.
func TestASpeakerFollowsItsPredecessor(t *testing.T) {
	ctx := testContext(t)
	configure(ctx, t, frr, router.Neighbour{Address: node1.V4, ASN: nodesASN})
	leftover := startLeftoverFRR(ctx, t, "node1", pluginRange, false)
	awaitSession(ctx, t, frr, node1.V4, established)
	create(ctx, t, externalPeer("tor", lab.AddressesOf(lab.Router).V4, onNode("node1")))
	awaitState(ctx, t, "node1", "tor", isDown("conflictingSession", "has a session"))

	// FRR stands for a container of the old pod that ends late.
	deleteSpeaker(ctx, t)
	awaitState(ctx, t, "node1", "tor", isDown("conflictingSession", "the previous speaker"))
	must.Succeed(t, leftover.Kill())
	awaitState(ctx, t, "node1", "tor", isEstablished)

	before := awaitSession(ctx, t, frr, node1.V4, established)
	pod := must.Get(herald.Speaker(ctx, cluster, "node1"))(t)
	must.Succeed(t, cluster.Kubectl(ctx, "delete", "pod", pod.Name, "--namespace", pod.Namespace, "--force").Run())
	await(ctx, t, "the session of the next speaker", func(ctx context.Context) error {
		if awaitSession(ctx, t, frr, node1.V4, established).Ups == before.Ups {
			return errors.New("the router has the old one")
		}
		return nil
	})
}
