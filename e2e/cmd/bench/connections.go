package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	manySpeakers = 50
	// Each run creates pacedServices, one every pacedInterval.
	pacedServices = 100
	pacedInterval = 100 * time.Millisecond

	// connectionCounter counts the TCP connections that a node accepts on the port of gossip.
	connectionCounter = `table inet bench {
	chain out {
		type filter hook output priority filter
		tcp sport 7946 tcp flags & (syn | ack) == syn | ack counter
	}
}`
)

// connections counts the TCP connections among real speakers, from the first new Service until
// Herald is quiet again. That includes those that gossip opens at rest.
func connections(ctx context.Context, t *trial) error {
	if err := t.installManySpeakers(ctx); err != nil {
		return err
	}
	before, err := t.countConnections(ctx)
	if err != nil {
		return err
	}
	var counts, seconds []float64
	for run := range t.runs {
		began := time.Now()
		if err := t.createBulk(ctx, pacedServices, pacedInterval); err != nil {
			return err
		}
		seconds = append(seconds, time.Since(began).Seconds())
		if err := t.awaitAnnounced(ctx); err != nil {
			return err
		}
		after, err := t.countConnections(ctx)
		if err != nil {
			return err
		}
		counts = append(counts, float64(after-before))
		before = after
		t.progress("%.0f connections", counts[run])
	}
	t.add("TCP connections", "", counts...)
	t.add("time to create the Services", "s", seconds...) // shows whether the machine has kept the pace
	return nil
}

// installManySpeakers creates the lab. So many speakers delay each other on one machine. With the
// timeouts for a LAN they would take that for failures, which cause connections, too.
func (t *trial) installManySpeakers(ctx context.Context) error {
	t.speakerFlag = "--ml-wan-config"
	speakers := max(3, t.scaled(manySpeakers))
	o := lab.Options{Light: true, Nodes: speakers, ManyServices: true, Audit: accounts}
	if err := t.install(ctx, o, bulkPool+bulkLayer2); err != nil {
		return err
	}
	if err := t.stopKubernetesControllers(); err != nil {
		return err
	}
	isComplete := func(members float64) bool { return int(members) == speakers }
	for _, node := range t.cluster.NodeNames() {
		if _, err := t.cluster.NetnsOnly().Exec(ctx, node, "nft", connectionCounter); err != nil {
			return err
		}
		err := herald.AwaitSpeakerMetric(ctx, t.cluster, node, "metallb_speaker_members", isComplete)
		if err != nil {
			return err
		}
	}
	t.progress(ringComplete)
	t.bulk = &bulk{}
	return t.growBulk(ctx, 1) // the first Service starts checks of the nodes
}

// countConnections adds up the counters of all nodes.
func (t *trial) countConnections(ctx context.Context) (total int, err error) {
	for _, node := range t.cluster.NodeNames() {
		table, err := t.cluster.NetnsOnly().Exec(ctx, node, "nft", "list table inet bench")
		if err != nil {
			return 0, err
		}
		_, counter, _ := strings.Cut(table, "counter")
		var packets int
		if _, err := fmt.Sscanf(counter, " packets %d", &packets); err != nil {
			return 0, fmt.Errorf("read the counter of %s from %q: %w", node, table, err)
		}
		total += packets
	}
	return total, nil
}
