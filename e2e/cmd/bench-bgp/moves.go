package main

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/herald-lb/herald/e2e/herald"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/router"
)

// openConnections is the number of open connections to each address.
const openConnections = 100

// moves counts the open connections that break when the router uses other nodes, and when speakers restart. When a node is
// added or removed, FRR distributes the connections again.
func (b *bench) moves(ctx context.Context) error {
	addresses, err := b.deployWeb(ctx)
	if err != nil {
		return err
	}
	// The speaker of a cordoned node withdraws its routes when it ends, because the node may shut down.
	if err := herald.Uncordon(ctx, b.cluster, unpluggedNode); err != nil {
		return err
	}
	if err := b.peerWithFRR(ctx, router.Neighbour{}, "enableGracefulRestart: true"); err != nil {
		return err
	}
	nodes := len(b.cluster.NodeNames())
	if err := b.awaitRoutes(ctx, addresses, nodes); err != nil {
		return err
	}
	for _, move := range []struct {
		what  string
		do    func(context.Context) error
		nodes int
	}{
		{"rolling restart with graceful restart", b.restartSpeakers, nodes},
		{"node drained", b.label("node.kubernetes.io/exclude-from-external-load-balancers="), nodes - 1},
		{"node used again", b.label("node.kubernetes.io/exclude-from-external-load-balancers-"), nodes},
	} {
		broken, err := b.countBroken(ctx, addresses, move.do, move.nodes)
		if err != nil {
			return fmt.Errorf("%s: %w", move.what, err)
		}
		b.addNumbers(fmt.Sprintf("%s: open connections that broke, of %d", move.what, openConnections*len(addresses)), []int{broken})
	}
	return b.deletePeers(ctx, "frr")
}

func (b *bench) label(label string) func(context.Context) error {
	return func(ctx context.Context) error {
		return b.cluster.Kubectl(ctx, "label", "node", string(unpluggedNode), label).Run()
	}
}

// countBroken calls move, waits until the router uses the given number of nodes, and five seconds later counts the broken connections.
func (b *bench) countBroken(ctx context.Context, addresses []netip.Addr, move func(context.Context) error, nodes int) (int, error) {
	open, err := herald.OpenConnections(ctx, b.cluster, lab.Far, addresses, openConnections)
	if err != nil {
		return 0, err
	}
	defer open.Stop()
	if err := move(ctx); err != nil {
		return 0, err
	}
	if err := b.awaitRoutes(ctx, addresses, nodes); err != nil {
		return 0, err
	}
	time.Sleep(5 * time.Second)
	return len(open.Broken()), nil
}
