//go:build e2e

package conflicts

import (
	"context"
	"net/netip"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

func onlyIPv4(svc *corev1.Service) {
	svc.Spec.IPFamilyPolicy = new(corev1.IPFamilyPolicySingleStack)
	svc.Spec.IPFamilies = []corev1.IPFamily{corev1.IPv4Protocol}
}

func counting(count string) func(*corev1.Service) {
	return func(svc *corev1.Service) { svc.Annotations["metallb.io/address-count"] = count }
}

// awaitServed waits until a Service has exactly these addresses, and a client gets an answer from each.
func (w world) awaitServed(ctx context.Context, t *testing.T, service string, want ...string) {
	t.Helper()
	status := func(ctx context.Context) string {
		output, _ := w.Kubectl(ctx, "get", "service", service, "-o", "jsonpath=<{.status.loadBalancer.ingress[*].ip}>").CombinedOutput()
		return string(output)
	}
	await(ctx, t, status, "<"+strings.Join(want, " ")+">")
	var addresses []netip.Addr
	for _, text := range want {
		addresses = append(addresses, netip.MustParseAddr(text))
	}
	must.Get(herald.StartClients(ctx, w.Lab, lab.Client, addresses))(t).Stop()
}

func TestSeveralAddressesAreProbedOneByOne(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.pool(ctx, t, "several", "addresses: [192.168.10.230-192.168.10.239], maxAddressesPerService: 3")
	occupy(ctx, t, "192.168.10.231")
	release := occupy(ctx, t, "192.168.10.237")
	cluster.service(ctx, t, "counted", "several", onlyIPv4, counting("3"))
	cluster.awaitServed(ctx, t, "counted", "192.168.10.230", "192.168.10.232", "192.168.10.233")
	cluster.service(ctx, t, "listed", "several", onlyIPv4, requesting("192.168.10.237,192.168.10.238"))
	cluster.awaitServed(ctx, t, "listed", "192.168.10.238")
	await(ctx, t, cluster.plugin("why", "listed"), "has fewer addresses than it asks for: 192.168.10.237 is used by another machine", "remove this address from the other machine")
	release()
	cluster.awaitServed(ctx, t, "listed", "192.168.10.238", "192.168.10.237")
}
