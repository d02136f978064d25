package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// bgpMoves counts the open connections that break during planned changes, with three ways in which
// the router chooses a node. The second chance is off, because it would hide their differences.
func bgpMoves(ctx context.Context, t *trial) error {
	r, err := t.newRouted(ctx, 0, "enableGracefulRestart: true")
	if err != nil {
		return err
	}
	return steps(
		func() error { _, err := herald.AddSpeakerFlag(ctx, t.cluster, "--second-chance=false"); return err },
		func() error {
			return r.countMoves(ctx, "plain", func(drained int) error { return r.awaitRoutes(ctx, 3-drained) })
		},
		func() error { return r.countResilientMoves(ctx, "resilient", false) },
		func() error { _, err := herald.SetBGPDrainTime(ctx, t.cluster, time.Hour); return err },
		func() error { return r.countResilientMoves(ctx, "weighted", true) },
	)
}

// countResilientMoves uses resilient hashing. If it is weighted, a drained node stays a next hop
// with the lowest weight.
func (r *routed) countResilientMoves(ctx context.Context, variant string, weighted bool) error {
	groups, err := r.frr.StartResilient(ctx, r.addresses, weighted)
	if err != nil {
		return err
	}
	err = r.countMoves(ctx, variant, func(drained int) error {
		if weighted {
			return groups.AwaitNodes(ctx, 3-drained, drained)
		}
		return groups.AwaitNodes(ctx, 3-drained, 0)
	})
	return errors.Join(err, groups.Stop(ctx))
}

// countMoves drains a node, undoes that, and restarts the speakers. "await" returns when the router
// has the given number of drained nodes.
func (r *routed) countMoves(ctx context.Context, variant string, await func(drained int) error) error {
	if err := await(0); err != nil {
		return err
	}
	label := fmt.Sprintf("label node %s %s", changedNode, corev1.LabelNodeExcludeBalancers)
	var drainedHere, drainedElsewhere, undone, restarted []float64
	for range r.runs {
		var here, elsewhere [3]float64
		for i, move := range []struct {
			kubectl string
			drained int
		}{{label + "=", 1}, {label + "-", 0}, {"rollout restart daemonset/speaker -n " + herald.Namespace, 0}} {
			open, err := herald.OpenConnections(ctx, r.cluster, lab.Far, r.addresses, 100)
			if err != nil {
				return err
			}
			err = steps(
				func() error { return r.kubectl(ctx, move.kubectl) },
				func() error { return herald.AwaitReady(ctx, r.cluster) },
				func() error { return await(move.drained) },
				func() error { return sleep(ctx, 5*time.Second) },
			)
			open.Stop()
			if err != nil {
				return err
			}
			through, others := open.Through(changedNode)
			here[i], elsewhere[i] = float64(through.Broken), float64(others.Broken)
		}
		drainedHere, drainedElsewhere = append(drainedHere, here[0]), append(drainedElsewhere, elsewhere[0])
		undone, restarted = append(undone, here[1]+elsewhere[1]), append(restarted, here[2]+elsewhere[2])
	}
	r.add(variant+", drain, drained node", "", drainedHere...)
	r.add(variant+", drain, other nodes", "", drainedElsewhere...)
	r.add(variant+", drain undone", "", undone...)
	r.add(variant+", restart", "", restarted...)
	return nil
}
