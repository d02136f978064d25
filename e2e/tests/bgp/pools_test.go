//go:build e2e

package bgp

import (
	"context"
	"fmt"
	"net/netip"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// The test renames a pool: it deletes the pool, restarts all processes, and creates a new pool with
// the same ranges. The advertisement selects the pool by its label. The router keeps the routes,
// although the new processes have never seen the old pool.
func TestRoutesRemainWhenPoolIsRenamed(t *testing.T) {
	ctx := testContext(t)
	pool := func(name string) string {
		return fmt.Sprintf("{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: %s, labels: {rack: a}}, spec: {autoAssign: false, addresses: [10.99.0.0/24, \"fd99::/120\"]}}", name)
	}
	peerWithAllNodes(ctx, t, frr, "frr")
	create(ctx, t, pool("old"))
	create(ctx, t, bgpAdvertisement("renamed", "ipAddressPoolSelectors: [{matchLabels: {rack: a}}]"))
	addresses := service(ctx, t, "renamed", func(svc *corev1.Service) { svc.Annotations["metallb.io/address-pool"] = "old" })
	awaitRoutes(ctx, t, frr, hostPrefix(addresses[0]), nodeAddresses(), anyRoute)
	must.Succeed(t, resource(heraldKind("IPAddressPool")).Delete(ctx, "old", metav1.DeleteOptions{}))
	checkRouteRemains(ctx, t, frr, hostPrefix(addresses[0]))
	restartAll(ctx, t)
	awaitRoutes(ctx, t, frr, hostPrefix(addresses[0]), nodeAddresses(), anyRoute)
	create(ctx, t, pool("new"))
	awaitRoutes(ctx, t, frr, hostPrefix(addresses[0]), nodeAddresses(), anyRoute)
}

// All processes restart twice: first while another load balancer writes its own address into the
// status of a Service, then while an operator renumbers the IPv6 range of the Service's pool. Each
// time, the router has the routes to the addresses that Herald assigned.
func TestRestartsDuringStatusConflictAndPoolRenumbering(t *testing.T) {
	ctx := testContext(t)
	peerWithAllNodes(ctx, t, frr, "kept")
	create(ctx, t, keptPool)
	create(ctx, t, bgpAdvertisement("kept", "ipAddressPools: [kept]"))
	addresses := service(ctx, t, "kept", func(svc *corev1.Service) { svc.Annotations["metallb.io/address-pool"] = "kept" })
	announced := func(kept ...netip.Addr) {
		t.Helper()
		for _, a := range kept {
			awaitRoutes(ctx, t, frr, hostPrefix(a), nodeAddresses(), anyRoute)
		}
	}
	announced(addresses...)

	foreign := netip.MustParseAddr("203.0.113.99")
	stop := keepWriting(ctx, t, "kept", foreign)
	restartAll(ctx, t)
	announced(addresses...)
	awaitRoutes(ctx, t, frr, hostPrefix(foreign), nil, anyRoute)
	stop()

	patch(ctx, t, "IPAddressPool", "kept", `spec: {addresses: [203.0.113.0/30, "2001:db8:114::/126"]}`)
	restartAll(ctx, t)
	announced(addresses[0])
	next := netip.MustParseAddr("2001:db8:114::2")
	request := fmt.Sprintf(`{"metadata": {"annotations": {"metallb.io/loadBalancerIPs": "%s,%s"}}}`, addresses[0], next)
	_, err := cluster.Client().CoreV1().Services("default").Patch(ctx, "kept", types.MergePatchType, []byte(request), metav1.PatchOptions{})
	must.Succeed(t, err)
	announced(addresses[0], next)
	awaitRoutes(ctx, t, frr, hostPrefix(addresses[1]), nil, anyRoute)
}

// A user deletes all pools, and all processes restart. The Service has only IPv4 endpoints. It
// keeps both addresses, and the router keeps the IPv4 routes.
func TestRestartsWithoutPools(t *testing.T) {
	ctx := testContext(t)
	peerWithAllNodes(ctx, t, frr, "frr")
	create(ctx, t, bgpAdvertisement("without-pools"))
	service(ctx, t, "first")
	addresses := service(ctx, t, "without-pools", func(svc *corev1.Service) { svc.Spec.Selector = nil })
	deleteService(t, "first") // the lowest addresses are free now
	services := cluster.Client().CoreV1().Services("default")
	svc, err := services.Get(ctx, "without-pools", metav1.GetOptions{})
	must.Succeed(t, err)
	onlyIPv4 := svc.DeepCopy()
	onlyIPv4.Spec.IPFamilies = []corev1.IPFamily{corev1.IPv4Protocol}
	node, ready := "node1", true
	endpoint := discoveryv1.Endpoint{NodeName: &node, Conditions: discoveryv1.EndpointConditions{Ready: &ready}}
	must.Succeed(t, herald.SetEndpoints(ctx, cluster, onlyIPv4, endpoint))
	awaitRoutes(ctx, t, frr, hostPrefix(addresses[0]), nodeAddresses(), anyRoute)

	create(ctx, t, `{apiVersion: v1, kind: ConfigMap, metadata: {name: config}, data: {config: "address-pools: []"}}`) // MetalLB 0.12's format
	t.Cleanup(func() { must.Succeed(t, cluster.Apply(context.Background(), pool)) })
	must.Succeed(t, resource(heraldKind("IPAddressPool")).DeleteCollection(ctx, metav1.DeleteOptions{}, metav1.ListOptions{}))
	awaitConditionOf(ctx, t, "without-pools", "metallb.io/AddressAssigned", "True IPAllocated", "there is no IPAddressPool: replace ConfigMap config")
	restartAll(ctx, t)
	awaitRoutes(ctx, t, frr, hostPrefix(addresses[0]), nodeAddresses(), anyRoute)
	awaitRoutes(ctx, t, frr, hostPrefix(addresses[1]), nil, anyRoute)
	must.Succeed(t, herald.SetEndpoints(ctx, cluster, svc, endpoint))
	awaitRoutes(ctx, t, frr, hostPrefix(addresses[1]), nodeAddresses(), anyRoute)

	must.Succeed(t, cluster.Apply(ctx, pool))
	service(ctx, t, "later") // when this Service has addresses, the new leader has seen all Services
	for _, a := range addresses {
		awaitRoutes(ctx, t, frr, hostPrefix(a), nodeAddresses(), anyRoute)
	}
}

// keepWriting writes an address into the status of a Service whenever the status has a different
// address, until stop is called.
func keepWriting(ctx context.Context, t *testing.T, service string, address netip.Addr) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(ctx)
	services := cluster.Client().CoreV1().Services("default")
	written := make(chan int, 1)
	go func() {
		count := 0
		for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
			svc, err := services.Get(ctx, service, metav1.GetOptions{})
			if err != nil || len(svc.Status.LoadBalancer.Ingress) == 1 && svc.Status.LoadBalancer.Ingress[0].IP == address.String() {
				continue
			}
			svc.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: address.String()}}
			if _, err = services.UpdateStatus(ctx, svc, metav1.UpdateOptions{FieldManager: "rival"}); err == nil {
				count++
			}
		}
		written <- count
	}()
	return func() {
		t.Helper()
		cancel()
		if count := <-written; count < 2 {
			t.Error("there was no contest: Herald never restored the status")
		}
	}
}
