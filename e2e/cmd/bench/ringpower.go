package main

import (
	"context"
	"net/netip"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

// ringCut is what clients have seen of the power cut of a node without a pod.
type ringCut struct {
	death
	// dark is the time without an answer for new clients, in the slower IP family.
	dark time.Duration
	// moved enter at another node than the one that knows them.
	moved patient.Connections
	// watched is the time since which the moved connections must have worked.
	watched time.Time
}

// ringPower cuts the power of a node. Each run gets a new lab, with the two pod networks in turn.
func ringPower(nodes int) func(context.Context, *trial) error {
	return func(ctx context.Context, t *trial) error {
		var cuts []ringCut
		var waits []float64
		for run := range t.runs {
			network := []podNetwork{likeFlannel, likeCalico}[run%2]
			c, err := t.newRingCluster(ctx, network, nodes, "node1", "node3")
			if err != nil {
				return err
			}
			cut, err := c.cutRing(ctx, "node2", "node1", "node3")
			if err != nil {
				return err
			}
			cuts = append(cuts, cut)
			if len(cut.moved.Ended()) < len(cut.moved) {
				waits = append(waits, milliseconds(cut.moved.LongestDelay(cut.cut)))
			}
		}
		add := func(name, unit string, of func(ringCut) float64) { t.add(name, unit, collect(cuts, of)...) }
		add("no answer", "ms", func(c ringCut) float64 { return milliseconds(c.dark) })
		add("through the dead node, last", "ms", func(c ringCut) float64 { return c.wait(c.throughDeadNode, c.cut, 100) })
		add("through the dead node, hanging", "", func(c ringCut) float64 { return count(c.throughDeadNode.Hanging(c.cut)) })
		add("moved, broken", "", func(c ringCut) float64 { return broken(c.moved, c.watched) })
		if len(waits) > 0 {
			t.add("moved, longest wait", "ms", waits...)
		}
		return nil
	}
}

// cutRing first lets two nodes swap their connections. Together, these pass the whole ring, and so
// the victim.
func (c *patientCluster) cutRing(ctx context.Context, victim, one, other lab.Host) (cut ringCut, err error) {
	at := map[lab.Host][]netip.AddrPort{}
	for _, node := range []lab.Host{victim, one, other} {
		c.v4, c.v6 = firstV4, firstV6 // the election gives each node different addresses
		if at[node], err = c.addService(ctx, "web", node); err != nil {
			return cut, err
		}
	}
	if err := c.awaitRing(ctx); err != nil {
		return cut, err
	}
	busy := []patient.Kind{patient.Busy}
	throughVictim, err := c.open(ctx, at[victim], busy, 25, nil)
	if err != nil {
		return cut, err
	}
	defer throughVictim.Close()
	moved, err := c.open(ctx, append(at[one], at[other]...), busy, 10, nil)
	if err != nil {
		return cut, err
	}
	defer moved.Close()
	for from, to := range map[lab.Host]lab.Host{one: other, other: one} {
		for _, address := range at[from] {
			if err := c.enterAt(ctx, to, address.Addr()); err != nil {
				return cut, err
			}
		}
	}
	addresses := []netip.Addr{at[victim][0].Addr(), at[victim][1].Addr()}
	fresh, err := herald.StartClients(ctx, c.cluster, lab.Client, addresses)
	if err != nil {
		return cut, err
	}
	defer fresh.Stop()

	if cut.cut, err = c.pullCables(ctx, victim); err != nil {
		return cut, err
	}
	if err := c.cluster.Kill(ctx, victim); err != nil {
		return cut, err
	}
	if err := fresh.AwaitSteady(ctx, cut.cut); err != nil {
		return cut, err
	}
	fresh.Stop()
	for _, client := range fresh {
		cut.dark = max(cut.dark, client.ReportSince(cut.cut).Outage)
	}
	deadline := cut.cut.Add(hangLimit)
	cut.throughDeadNode = awaitNoneHangs(ctx, throughVictim, cut.cut, deadline)
	time.Sleep(watchTime - time.Since(cut.cut))
	cut.watched = time.Now()
	cut.moved = awaitNoneHangs(ctx, moved, cut.watched, cut.watched.Add(hangLimit))
	return cut, ctx.Err()
}
