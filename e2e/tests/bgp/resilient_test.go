//go:build e2e

package bgp

import (
	"context"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// TestConnectionsStayOpenWithResilientHashing drains node1. The router does not reassign busy hash
// buckets, and gives GRACEFUL_SHUTDOWN routes the lowest weight. No connection breaks within the
// drain time. A withdrawal breaks only the connections through node1.
func TestConnectionsStayOpenWithResilientHashing(t *testing.T) {
	ctx := testContext(t)
	turnOffSecondChance(ctx, t)
	restore, err := herald.SetBGPDrainTime(ctx, cluster, time.Hour)
	must.Succeed(t, err)
	t.Cleanup(func() { must.Succeed(t, restore(context.Background())) })
	peerWithAllNodes(ctx, t, frr, "frr")
	create(ctx, t, bgpAdvertisement("resilient"))
	// The method Connections.Through works only for a node that has no pods of the Service.
	must.Succeed(t, cluster.Kubectl(ctx, "label", "pods", "--selector", "app=web", "--field-selector", "spec.nodeName!=node1", "test=resilient").Run())
	addresses := service(ctx, t, "resilient", func(svc *corev1.Service) { svc.Spec.Selector["test"] = "resilient" })
	for _, address := range addresses {
		awaitKernel(ctx, t, lab.Router, address, cluster.NodeNames())
		awaitProxies(ctx, t, address)
	}
	groups, err := frr.StartResilient(ctx, addresses, true)
	must.Succeed(t, err)
	t.Cleanup(func() { must.Succeed(t, groups.Stop(context.Background())) })
	must.Succeed(t, groups.AwaitNodes(ctx, 3, 0))
	open, err := herald.OpenConnections(ctx, cluster, lab.Far, addresses, 50)
	must.Succeed(t, err)
	defer open.Stop()

	t.Cleanup(func() { setExcludeLabel(context.Background(), t, "node1", "null") })
	setExcludeLabel(ctx, t, "node1", `""`)
	must.Succeed(t, groups.AwaitNodes(ctx, 2, 1))
	time.Sleep(6 * time.Second) // longer than the default drain time
	must.Succeed(t, groups.AwaitNodes(ctx, 2, 1))
	broken := open.Broken()
	if through, others := open.Through("node1"); through.Opened == 0 || len(broken) > 0 {
		t.Fatalf("connections within the drain time: through node1 %+v, through other nodes %+v", through, others)
	}

	patch(ctx, t, "BGPAdvertisement", "resilient", "spec: {nodeSelectors: [{matchExpressions: [{key: kubernetes.io/hostname, operator: NotIn, values: [node1]}]}]}")
	await(ctx, t, "the withdrawal to break the connections through node1", func(context.Context) error {
		if through, _ := open.Through("node1"); through.Broken < through.Opened {
			return fmt.Errorf("the connections through node1 are %+v", through)
		}
		return nil
	})
	setExcludeLabel(ctx, t, "node1", "null")
	patch(ctx, t, "BGPAdvertisement", "resilient", "spec: {nodeSelectors: null}")
	must.Succeed(t, groups.AwaitNodes(ctx, 3, 0))
	open.Stop() // each connection sends a last request
	if _, others := open.Through("node1"); others.Broken > 0 {
		t.Errorf("after the withdrawal and the return of node1, connections through other nodes are broken: %+v", others)
	}
}
