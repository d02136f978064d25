//go:build e2e

package networks

import (
	"context"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// Each rack has a separate network and pool. A router connects the racks and also carries gossip.
// IPv6 is the primary family of this cluster, and kube-proxy uses iptables instead of nftables.
func TestTwoRacks(t *testing.T) {
	useCluster(t, lab.Options{Nodes: 2, FarNodes: 2, Families: lab.IPv6First, ProxyMode: "iptables"}, `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: rack1, namespace: metallb-system}
spec: {addresses: [192.168.10.200-192.168.10.250, "fd00:10::200-fd00:10::250"]}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: rack2, namespace: metallb-system}
spec: {addresses: [192.168.20.200-192.168.20.250, "fd00:20::200-fd00:20::250"]}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: all, namespace: metallb-system}
`)
	for _, rack := range []struct {
		name            string
		owner, neighbor lab.Host
		start4, start6  string
		client          lab.Host // in the other rack
	}{
		{"rack1", "node1", "node2", "192.168.10.200", "fd00:10::200", lab.Far},
		{"rack2", "node101", "node102", "192.168.20.200", "fd00:20::200", lab.Client},
	} {
		t.Run(rack.name, func(t *testing.T) {
			ctx := herald.Begin(t, cluster)
			addresses := service(ctx, t, rack.name, rack.owner, rack.start4, rack.start6)
			awaitAnswers(ctx, t, rack.client, addresses)
			inject(ctx, t, rack.owner, cluster.CableOut, cluster.CableIn)
			awaitOwners(ctx, t, addresses, herald.Only(rack.neighbor))
		})
	}
}

// With the policy Local, only a node with a pod can own the address. No client asks there.
func TestThePodsAreOnlyInTheOtherRack(t *testing.T) {
	useCluster(t, lab.Options{Nodes: 1, FarNodes: 1}, `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: rack1, namespace: metallb-system}
spec: {addresses: [192.168.10.200-192.168.10.250]}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: all, namespace: metallb-system}
`)
	ctx := herald.Begin(t, cluster)
	kubectl := func(args ...string) { must.Succeed(t, cluster.Kubectl(ctx, args...).Run()) }
	awaitCondition := func(texts ...string) {
		t.Helper()
		read := func(ctx context.Context) string {
			const path = `jsonpath={range .status.conditions[?(@.type=="metallb.io/Announced")]}{.status}: {.message}{end}`
			out, _ := cluster.Kubectl(ctx, "get", "service", "local", "-o", path).CombinedOutput()
			return string(out)
		}
		must.Succeed(t, herald.AwaitTexts(ctx, read, texts...))
	}
	svc := herald.WebService("local", wonBy("node1", "192.168.10.200"))
	svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal
	must.Get(cluster.Client().CoreV1().Services("default").Create(ctx, svc, metav1.CreateOptions{}))(t)
	awaitCondition("True: layer 2: node1")

	kubectl("patch", "deployment", "web", "-p", `{"spec": {"template": {"spec": {"nodeName": "node101"}}}}`)
	awaitCondition("False: ", "node101 with its pod is not in the network", "run pods on node1")

	kubectl("-n", "metallb-system", "annotate", "ipaddresspool", "rack1", "metallb.io/routed=true")
	awaitCondition("True: layer 2: node101")
}
