//go:build e2e

package bgp

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// With PreferSameNode, the routes of nodes without a pod are backups. BIRD ignores
// GRACEFUL_SHUTDOWN, and must still prefer them to an unfit node.
func TestTheLastChoiceLosesToBackups(t *testing.T) {
	ctx := testContext(t)
	peerWithAllNodes(ctx, t, bird, "bird")
	create(ctx, t, bgpAdvertisement("same-node"))
	startPod(ctx, t, "only", "node1")
	sameNode := func(svc *corev1.Service) {
		svc.Spec.Selector["app"] = "only"
		svc.Spec.TrafficDistribution = new(corev1.ServiceTrafficDistributionPreferSameNode)
	}
	before := service(ctx, t, "before", sameNode)[0]
	awaitRoutes(ctx, t, bird, hostPrefix(before), nodeAddresses(), anyRoute)
	awaitKernel(ctx, t, lab.Router2, before, []lab.Host{"node1"})

	must.Succeed(t, cluster.StopProxy(ctx, "node1"))
	t.Cleanup(func() { must.Succeed(t, cluster.StartProxy("node1")) })
	unknownToProxy := service(ctx, t, "after", sameNode)[0]
	awaitRoutes(ctx, t, bird, hostPrefix(unknownToProxy), nodeAddresses(), anyRoute)
	awaitKernel(ctx, t, lab.Router2, unknownToProxy, []lab.Host{"node2", "node3"})
	awaitAnswers(ctx, t, lab.Far2, unknownToProxy, 1)
}
