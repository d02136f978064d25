//go:build e2e

package install

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// placeholder is the EndpointSlice that Cilium writes for a Gateway. Its port has no name, so
// kube-proxy sends nothing there.
const placeholder = `{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4,
  metadata: {name: gateway, labels: {kubernetes.io/service-name: gateway}},
  ports: [{name: "", port: 9999}], endpoints: [{addresses: [192.192.192.192]}]}
`

// The lab has no Cilium, so nothing accepts connections.
func TestAGatewayOfCiliumIsAnnouncedInBothFamilies(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	svc := service(ctx, t, "gateway", dualStack, func(svc *corev1.Service) { svc.Spec.Selector = nil })
	must.Succeed(t, cluster.Apply(ctx, placeholder))
	defer kubectl(ctx, t, "delete", "endpointslice", "gateway")
	addresses := awaitAddresses(ctx, t, svc, 2)
	node := owner(ctx, t, addresses, herald.AnyHost)
	awaitPlugin(ctx, t, "why gateway", 0, "is announced", addresses[1].String(), string(node))
}
