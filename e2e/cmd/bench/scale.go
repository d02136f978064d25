package main

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/e2e/internal/arping"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// announce measures the CPU time from the first new Service until Herald has written the last status.
// It pauses after a tenth of the Services, to show how the cost grows with their number.
func announce(ctx context.Context, t *trial) error {
	if err := t.newBulk(ctx, bulkLayer2); err != nil {
		return err
	}
	pods, err := t.pods(ctx)
	if err != nil {
		return err
	}
	if err := t.awaitQuiet(ctx); err != nil { // the start must not count for the first tenth
		return err
	}
	return t.profiled(ctx, t.experiment, pods[:2], func() error {
		tenth, err := t.cpuDuring(ctx, pods, func() error { return t.growBulk(ctx, t.services/20) })
		if err != nil {
			return err
		}
		rest, err := t.cpuDuring(ctx, pods, func() error { return t.growBulk(ctx, t.services/2) })
		if err != nil {
			return err
		}
		var all, growth []float64
		for i := range pods {
			all = append(all, tenth[i]+rest[i])
			growth = append(growth, all[i]/tenth[i])
		}
		t.add("CPU of the controller", "s", all[0])
		t.add("CPU of a speaker", "s", all[1:]...)
		t.add("CPU of a speaker, first tenth", "s", tenth[1:]...)
		t.add("CPU of a speaker, all against the first tenth", "×", growth[1:]...)
		return t.addMemory(ctx, pods)
	})
}

// gratuitous pulls the cable of a node, and measures until the client has received a gratuitous ARP
// for each address of that node.
func gratuitous(ctx context.Context, t *trial) error {
	if err := steps(func() error { return t.fullBulk(ctx) }, func() error { return t.restartHerald(ctx) }); err != nil {
		return err
	}
	victim, err := t.victim(ctx)
	if err != nil {
		return err
	}
	addresses, err := t.bulkAddresses(ctx)
	if err != nil {
		return err
	}
	moving := slices.DeleteFunc(slices.Collect(maps.Values(addresses)), func(a netip.Addr) bool { return herald.Ranking(a, t.cluster.NodeNames())[0] != victim })
	pods, err := t.pods(ctx)
	if err != nil {
		return err
	}
	survivor := pods[1]
	if survivor.Spec.NodeName == string(victim) {
		survivor = pods[2]
	}
	var took []float64
	for range t.runs {
		err := steps(
			func() error {
				return t.profiled(ctx, t.experiment, append(pods[:1:1], survivor), func() error {
					d, err := t.lastGratuitous(ctx, victim, moving)
					took = append(took, milliseconds(d))
					return err
				})
			},
			func() error { return t.cluster.CableIn(ctx, victim) },
			func() error { _, err := herald.AwaitOwner(ctx, t.cluster, moving[0], herald.Only(victim)); return err },
			func() error { return t.awaitAnnounced(ctx) },
		)
		if err != nil {
			return err
		}
	}
	t.add("moved addresses", "", float64(len(moving)))
	t.add("until the last gratuitous ARP", "ms", took...)
	return nil
}

func (t *trial) lastGratuitous(ctx context.Context, victim lab.Host, moving []netip.Addr) (took time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	err = t.cluster.Inside(lab.Client, func() error {
		var began time.Time
		last, err := arping.AwaitGratuitous(ctx, "eth0", moving, func() error {
			began = time.Now()
			return t.cluster.CableOut(ctx, victim)
		})
		took = last.Sub(began)
		return err
	})
	t.progress("last gratuitous ARP after %s", took.Round(time.Millisecond))
	return took, err
}
