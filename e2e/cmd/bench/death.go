package main

import (
	"context"
	"errors"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// death cuts the power of one of 100 nodes, and counts all writes of Herald until it is quiet again.
func death(ctx context.Context, t *trial) error {
	if err := t.fullBulk(ctx); err != nil {
		return err
	}
	victim, err := t.victim(ctx)
	if err != nil {
		return err
	}
	owners, err := t.electAmongHundred(ctx)
	if err != nil {
		return err
	}
	var log *audit
	var writes []request
	collect := func() error {
		more, err := log.awaitQuiet(ctx)
		writes = append(writes, more...)
		return err
	}
	err = steps(
		func() error { return t.spreadBulk(ctx, owners, victim) },
		func() error { return t.restartHerald(ctx) },
		func() error { return t.checkOwners(ctx, owners, "") },
		func() (err error) { log, err = t.startAudit(); return err },
		func() error { return t.cluster.Kill(ctx, victim) },
		collect,
		func() error { return t.markNotReady(ctx, victim) },
		collect,
		func() error { return t.checkOwners(ctx, owners, victim) },
		func() error { return t.cluster.PowerOn(ctx, victim) },
		func() error {
			return herald.Await(ctx, "the Services to return", func(ctx context.Context) error {
				return errors.Join(t.reportForSimulated(ctx), t.checkOwners(ctx, owners, ""))
			})
		},
	)
	if err != nil {
		return err
	}
	t.addWrites(writes, len(servicesOf(owners, victim)))
	return nil
}

func (t *trial) addWrites(writes []request, moved int) {
	byKind := map[string]float64{}
	for _, w := range writes {
		byKind[w.account+", "+w.String()]++
	}
	t.add("moved Services", "", float64(moved))
	t.add("writes for each moved Service", "", float64(len(writes))/float64(max(moved, 1)))
	t.add("writes", "", float64(len(writes)))
	for _, kind := range slices.Sorted(maps.Keys(byKind)) {
		t.add("writes"+partSeparator+kind, "", byKind[kind])
	}
}

// electAmongHundred returns the owner of each Service in a ring with the simulated speakers.
func (t *trial) electAmongHundred(ctx context.Context) (map[string]lab.Host, error) {
	nodes := t.cluster.NodeNames()
	for i := range simulatedSpeakers {
		name, _ := simulatedNode(i)
		nodes = append(nodes, lab.Host(name))
	}
	addresses, err := t.bulkAddresses(ctx)
	owners := map[string]lab.Host{}
	for name, a := range addresses {
		owners[name] = slices.MinFunc(nodes, func(x, y lab.Host) int {
			if herald.Ranking(a, []lab.Host{x, y})[0] == x {
				return -1
			}
			return 1
		})
	}
	return owners, err
}

func servicesOf(owners map[string]lab.Host, node lab.Host) []string {
	return slices.DeleteFunc(slices.Collect(maps.Keys(owners)), func(name string) bool { return owners[name] != node })
}

// realHeirs keeps the labeled Services on real nodes. Their owner is the same as among all nodes. But a simulated speaker would take over without
// any write, and make the figure too low.
const realHeirs = bulkLayer2 + `spec: {serviceSelectors: [{matchExpressions: [{key: moves, operator: DoesNotExist}]}]}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: moves, namespace: metallb-system}
spec:
  serviceSelectors: [{matchExpressions: [{key: moves, operator: Exists}]}]
  nodeSelectors: [{matchExpressions: [{key: ` + simulatedLabel + `, operator: DoesNotExist}]}]
`

// spreadBulk adds the simulated speakers, unless they run already. It leaves the real speakers stopped, so that they do not follow each step.
func (t *trial) spreadBulk(ctx context.Context, owners map[string]lab.Host, victim lab.Host) error {
	if t.bulk.simulated {
		return nil
	}
	t.bulk.simulated = true
	moving := servicesOf(owners, victim)
	label := func(i int) error {
		_, err := t.cluster.Client().CoreV1().Services(bulkNamespace).Patch(ctx, moving[i], types.MergePatchType, []byte(`{"metadata":{"labels":{"moves":""}}}`), metav1.PatchOptions{})
		return err
	}
	return steps(
		func() error { return t.planReports(ctx, owners) }, // first: while the ring grows, statuses may be missing
		func() error { return t.startSimulation(ctx) },
		func() error { return t.freezeSpeakers(ctx) },
		func() error { return t.registerSimulated(ctx) },
		func() error { return concurrently(len(moving), label) },
		func() error { return t.apply(ctx, realHeirs) },
		func() error { return t.reportForSimulated(ctx) },
	)
}

// markNotReady changes the Node as the node controller does after 50 s.
func (t *trial) markNotReady(ctx context.Context, node lab.Host) error {
	const patch = `{"status":{"conditions":[{"type":"Ready","status":"Unknown","reason":"NodeStatusUnknown"}]}}`
	_, err := t.cluster.Client().CoreV1().Nodes().PatchStatus(ctx, string(node), []byte(patch))
	return err
}
