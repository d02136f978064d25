package main

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

const (
	routerASN = 64513
	nodesASN  = 64512
	// bfdMultiplier is that of the manual's BFD profile.
	bfdMultiplier = 5
	// changedNode is the node that fails or is drained. It has no web pod, so only the routes
	// through it matter.
	changedNode lab.Host = "node1"

	bgpAdvertisement = `---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: {name: all, namespace: metallb-system}
`
	routedPool = `---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: routed, namespace: metallb-system}
spec: {addresses: [10.200.0.0/16, "2001:db8:51::/112"]}
`
	bfdProfile = `---
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata: {name: bench, namespace: metallb-system}
spec: {transmitInterval: %[1]d, receiveInterval: %[1]d, detectMultiplier: %[2]d}
`
)

// bgpPeer returns the BGPPeer for a router. The settings are further fields of its spec.
func bgpPeer(at lab.Host, settings string) string {
	return fmt.Sprintf(`---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {name: %s, namespace: metallb-system}
spec: {myASN: %d, peerASN: %d, peerAddress: %s, %s}
`, at, nodesASN, routerASN, lab.AddressesOf(at).V4, settings)
}

// routed is a lab in which all nodes advertise a dual-stack Service to FRR.
type routed struct {
	*trial
	frr       *router.FRR
	addresses []netip.Addr
}

// newRouted replaces the lab. "bfd" is the interval of BFD, or 0. The settings are further fields
// of the BGPPeer.
func (t *trial) newRouted(ctx context.Context, bfd time.Duration, settings string) (*routed, error) {
	neighbour, objects := router.Neighbour{ASN: nodesASN, DualStack: true}, manifests.Service+routedPool+bgpAdvertisement
	if bfd > 0 {
		neighbour.BFD = &router.BFD{Interval: bfd, Multiplier: bfdMultiplier}
		objects += fmt.Sprintf(bfdProfile, bfd.Milliseconds(), bfdMultiplier)
	}
	if err := t.install(ctx, lab.Options{Light: true}, objects+bgpPeer(lab.Router, "dualStackAddressFamily: true, "+settings)); err != nil {
		return nil, err
	}
	r := &routed{trial: t, frr: router.NewFRR(t.cluster, lab.Router)}
	return r, steps(
		func() error {
			return r.frr.Start(ctx, router.Config{ASN: routerASN, Neighbours: router.NodeNeighbours(t.cluster, neighbour)})
		},
		func() error { return t.kubectl(ctx, "cordon "+string(changedNode)) },
		func() error { return herald.DeployWeb(ctx, t.cluster, "") },
		func() error { return herald.Uncordon(ctx, t.cluster, changedNode) },
		func() (err error) {
			r.addresses, err = herald.AwaitAddresses(ctx, t.cluster, "default", "web", 2)
			return err
		},
		func() error { return r.awaitRoutes(ctx, 3) },
	)
}

// awaitRoutes waits until the router's route to each address has the given number of next hops.
func (r *routed) awaitRoutes(ctx context.Context, nodes int) error {
	return herald.Await(ctx, fmt.Sprintf("routes through %d nodes", nodes), func(ctx context.Context) error {
		routes, err := router.KernelRoutes(ctx, r.cluster, lab.Router)
		complete := 0
		for _, route := range routes {
			if slices.Contains(r.addresses, route.Prefix.Addr()) && len(route.NextHops) == nodes {
				complete++
			}
		}
		if err == nil && complete < len(r.addresses) {
			err = fmt.Errorf("they are %v", routes)
		}
		return err
	})
}

// awaitBFD waits until BFD is up with all nodes. Before that, it would not detect a fault.
func (r *routed) awaitBFD(ctx context.Context) error {
	return herald.Await(ctx, "BFD with all nodes", func(ctx context.Context) error {
		paths, err := r.frr.BFD(ctx)
		up := 0
		for _, p := range paths {
			if p.Up {
				up++
			}
		}
		if err == nil && up < len(r.cluster.NodeNames()) {
			err = fmt.Errorf("the BFD sessions are %+v", paths)
		}
		return err
	})
}

// bgpCable measures the outage that a client behind the router sees.
func bgpCable(ctx context.Context, t *trial) error {
	for _, variant := range []struct {
		name, settings string
		bfd            time.Duration
	}{
		{"BFD 100 ms", "bfdProfile: bench", 100 * time.Millisecond},
		{"hold time 3 s", "holdTime: 3s", 0},
	} {
		r, err := t.newRouted(ctx, variant.bfd, variant.settings)
		if err != nil {
			return err
		}
		var outages []float64
		for range t.runs {
			if err = r.awaitRoutes(ctx, 3); err == nil && variant.bfd > 0 {
				err = r.awaitBFD(ctx)
			}
			if err != nil {
				return err
			}
			outage, err := t.cableOutage(ctx, lab.Far, changedNode, r.addresses[0])
			if err != nil {
				return err
			}
			outages = append(outages, outage)
		}
		t.add("outage, "+variant.name, "ms", outages...)
	}
	return nil
}
