package main

import (
	"context"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/layer2"
	"github.com/herald-lb/herald/internal/link"
	"github.com/herald-lb/herald/internal/wake"
)

// neighborTableInterval is the longest time between two reads of the neighbor table.
const neighborTableInterval = 15 * time.Second

// neighborTable reads the neighbor table of the kernel. It passes the MAC addresses of the other nodes to the announcer, and keeps the addresses
// of other hosts. All nodes soon appear in the table, because the speakers ping each other.
type neighborTable struct {
	logger    logger
	gossip    gossip
	announcer *layer2.Announcer
	// requested starts a read immediately. refreshed signals the end of each read.
	requested, refreshed wake.Signal
	hosts                atomic.Pointer[[]netip.Addr]
}

func newNeighborTable(l logger, g gossip, a *layer2.Announcer) *neighborTable {
	return &neighborTable{logger: l, gossip: g, announcer: a, requested: wake.New(), refreshed: wake.New()}
}

// Start reads the table until ctx ends. It has its own goroutine, so that a failover does not wait for a read. A read can be slow, because a node can
// have very many neighbors and routes.
func (t *neighborTable) Start(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-t.requested:
		case <-time.After(neighborTableInterval):
		}
		nodes, hosts, err := link.Neighbors(t.gossip.nodeAddresses())
		if err != nil {
			level.Info(t.logger).Log("msg", "cannot read the MAC addresses of the other nodes", "error", err)
			continue
		}
		t.announcer.SetNodes(nodes)
		t.hosts.Store(&hosts)
		t.refreshed.Notify()
	}
}

// otherHosts returns the neighbors that are not nodes of the cluster.
func (t *neighborTable) otherHosts() []netip.Addr {
	if hosts := t.hosts.Load(); hosts != nil {
		return *hosts
	}
	return nil
}
