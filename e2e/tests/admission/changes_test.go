//go:build e2e

package admission

import (
	"context"
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

func TestDenials(t *testing.T) {
	ctx := testContext(t)
	for name, c := range map[string]struct{ verb, object, want string }{
		"a pool that overlaps with another pool":          {"create", "IPAddressPool p metallb-system {addresses: [10.1.0.9/32]}", `overlaps with already defined CIDR "10.1.0.0/24" in pool "blue"`},
		"a pool that grows into another pool":             {"apply", "IPAddressPool blue metallb-system {addresses: [10.1.0.0/24, 10.2.0.7-10.2.0.9]}", "overlaps with already defined CIDR"},
		"a pool that becomes smaller than an aggregation": {"apply", "IPAddressPool blue metallb-system {addresses: [10.1.0.0/28]}", "invalid aggregation length 24: prefix 28 in this pool is more specific than the aggregation length for addresses 10.1.0.0/28"},
		"an aggregation that is wider than a pool":        {"create", "BGPAdvertisement a metallb-system {aggregationLength: 16}", "invalid aggregation length 16: prefix 24 in this pool is more specific than the aggregation length"},
		"advertisements with different local preferences": {"create", "BGPAdvertisement a metallb-system {aggregationLength: 24, localPref: 200}", "localPref 200 contradicts localPref 100"},
		"an invalid community":                            {"create", "BGPAdvertisement a metallb-system {communities: ['1:2:3:4:5:6:7']}", "community"},
		"a community alias that exists already":           {"create", "Community c metallb-system {communities: [{name: here, value: '1:2'}]}", "duplicate definition of community"},
		"a peer that exists already":                      {"create", "BGPPeer p metallb-system {myASN: 64512, peerASN: 64513, peerAddress: 192.168.10.1}", "already exists"},
		"a duplicate peer in API version v1beta1":         {"create", "BGPPeer/v1beta1 p metallb-system {myASN: 64512, peerASN: 64513, peerAddress: 192.168.10.1}", "already exists"},
		"a duplicate peer that has another local ASN":     {"create", "BGPPeer p metallb-system {myASN: 64514, peerASN: 64513, peerAddress: 192.168.10.1}", "already exists"},
		"the deletion of a BFDProfile in use":             {"delete", "BFDProfile fast metallb-system {}", "failed to delete BFDProfile fast, used by BGPPeer tor"},
		"an IPAddressPool in another namespace":           {"create", "IPAddressPool p default {addresses: [10.9.0.0/24]}", "resource must be created in metallb-system namespace"},
		"a BGPAdvertisement in another namespace":         {"create", "BGPAdvertisement a default {}", "resource must be created in metallb-system namespace"},
		"a BGPPeer in another namespace":                  {"create", "BGPPeer p default {myASN: 1, peerASN: 2, peerAddress: 192.168.10.1}", "resource must be created in metallb-system namespace"},
		"a BFDProfile in another namespace":               {"create", "BFDProfile b default {}", "resource must be created in metallb-system namespace"},
		"a Community in another namespace":                {"create", "Community c default {communities: []}", "resource must be created in metallb-system namespace"},
		"an L2Advertisement in another namespace":         {"create", "L2Advertisement l default {}", "resource must be created in metallb-system namespace"},
	} {
		t.Run(name, func(t *testing.T) { awaitDenial(ctx, t, c.verb, c.object, c.want) })
	}
}

// One file moves a range to a new pool. The new pool comes first in the file and still overlaps
// with the old pool, so the webhook denies it. But the first "kubectl apply" also shrinks the old
// pool, so the second attempt succeeds. The Service keeps its address.
func TestOneFileMovesARange(t *testing.T) {
	ctx := testContext(t)
	const added = "{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: a-new, namespace: metallb-system}, spec: {addresses: [10.2.0.0/25]}}"
	const both = added + "\n---\n{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: green, namespace: metallb-system}, spec: {addresses: [10.2.0.128/25]}}"
	must.Succeed(t, cluster.Apply(ctx, services))
	_, err := herald.AwaitAddresses(ctx, cluster, "default", "one", 1)
	must.Succeed(t, err)
	t.Cleanup(func() {
		must.Succeed(t, cluster.Delete(context.WithoutCancel(ctx), added))
		must.Succeed(t, cluster.Apply(context.WithoutCancel(ctx), configuration))
	})
	if err := cluster.Apply(ctx, both); err == nil || !strings.Contains(err.Error(), `remove them from pool "green" first`) {
		t.Errorf("first attempt: %v", err)
	}
	must.Succeed(t, cluster.Apply(ctx, both))
	must.Succeed(t, herald.Await(ctx, "the new pool", func(ctx context.Context) error {
		svc, err := cluster.Client().CoreV1().Services("default").Get(ctx, "one", metav1.GetOptions{})
		if err != nil {
			return err
		}
		if in := svc.Status.LoadBalancer.Ingress; len(in) != 1 || in[0].IP != "10.2.0.0" || svc.Annotations["metallb.io/ip-allocated-from-pool"] != "a-new" {
			return fmt.Errorf("%v, %v", svc.Annotations, in)
		}
		return nil
	}))
}

func TestWarnings(t *testing.T) {
	ctx := testContext(t)
	must.Succeed(t, cluster.Apply(ctx, services))
	for _, name := range []string{"one", "two"} {
		_, err := herald.AwaitAddresses(ctx, cluster, "default", name, 1)
		must.Succeed(t, err)
	}
	const deprecated = "spec.disableMP is deprecated and has no effect"
	for name, c := range map[string]struct{ verb, object, want string }{
		"an L2Advertisement without pools":         {"create", "L2Advertisement a metallb-system {ipAddressPools: [none]}", "L2Advertisement a selects no existing IPAddressPool and has no effect"},
		"a BGPAdvertisement without pools":         {"create", "BGPAdvertisement a metallb-system {ipAddressPools: [none]}", "BGPAdvertisement a selects no existing IPAddressPool and has no effect"},
		"an advertisement that loses a pool":       {"apply", "L2Advertisement both metallb-system {ipAddressPools: [blue]}", "no advertisement selects IPAddressPool green"},
		"a peer without nodes":                     {"create", "BGPPeer p metallb-system {myASN: 1, peerASN: 2, peerAddress: 192.168.10.9, nodeSelectors: [{matchLabels: {rack: z}}]}", "the nodeSelectors of BGPPeer p match no node: it will have no session"},
		"a missing BFDProfile":                     {"create", "BGPPeer p metallb-system {myASN: 64512, peerASN: 2, peerAddress: 192.168.10.9, bfdProfile: later}", `BGPPeer p names the missing BFDProfile "later"`},
		"an unknown community alias":               {"create", "BGPAdvertisement a metallb-system {ipAddressPools: [green], communities: [later]}", `BGPAdvertisement a names the missing community alias "later"`},
		"a deprecated field":                       {"create", "BGPPeer p metallb-system {myASN: 64512, peerASN: 2, peerAddress: 192.168.10.9, disableMP: true}", deprecated},
		"the deletion of the only advertisement":   {"delete", "L2Advertisement both metallb-system {}", "no advertisement selects IPAddressPool green: no node will announce its addresses"},
		"the deletion of a pool with two Services": {"delete", "IPAddressPool green metallb-system {addresses: []}", "Services that will lose addresses (2): default/one, default/two"},
		"a pool that loses an address in use":      {"apply", "IPAddressPool green metallb-system {addresses: [10.2.0.0/32]}", "Services that will lose addresses (1): default/two"},
	} {
		t.Run(name, func(t *testing.T) {
			must.Succeed(t, herald.Await(ctx, "the warning "+c.want, func(ctx context.Context) error {
				output, err := kubectl(ctx, c.object, c.verb, "--dry-run=server")
				if err != nil || !strings.Contains(output, "Warning: "+c.want) {
					return fmt.Errorf("kubectl printed %q (%w)", output, err)
				}
				return nil
			}))
		})
	}
}

// services defines two Services that request the first two addresses of the pool "green".
const services = `
apiVersion: v1
kind: Service
metadata: {name: one, annotations: {metallb.io/loadBalancerIPs: 10.2.0.0}}
spec: {type: LoadBalancer, ipFamilyPolicy: SingleStack, ipFamilies: [IPv4], ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: two, annotations: {metallb.io/loadBalancerIPs: 10.2.0.1}}
spec: {type: LoadBalancer, ipFamilyPolicy: SingleStack, ipFamilies: [IPv4], ports: [{port: 80}]}
`

func TestValidChanges(t *testing.T) {
	ctx := testContext(t)
	for name, c := range map[string]struct{ verb, object string }{
		"a pool that an advertisement already selects": {"create", "IPAddressPool red metallb-system {addresses: [10.4.0.0/24]}"},
		"a peer with a missing Secret":                 {"create", "BGPPeer p metallb-system {myASN: 64512, peerASN: 64513, peerAddress: 192.168.10.9, passwordSecret: {name: later}}"},
		"a peer with another local ASN":                {"create", "BGPPeer p metallb-system {myASN: 64514, peerASN: 64513, peerAddress: 192.168.10.9}"},
		"a community alias":                            {"create", "BGPAdvertisement a metallb-system {ipAddressPools: [green], communities: [here]}"},
		"the deletion of one of two advertisements":    {"delete", "BGPAdvertisement wide metallb-system {}"},
	} {
		t.Run(name, func(t *testing.T) {
			must.Succeed(t, herald.Await(ctx, "no warning", func(ctx context.Context) error {
				if output, err := kubectl(ctx, c.object, c.verb, "--dry-run=server"); err != nil || strings.Contains(output, "Warning") {
					return fmt.Errorf("kubectl printed %q (%w)", output, err)
				}
				return nil
			}))
		})
	}
}

// awaitDenial waits until the webhook denies a change with the given message. It retries, because
// the API server and the webhook may not have seen the test's earlier changes yet.
func awaitDenial(ctx context.Context, t *testing.T, verb, object, message string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "a denial with "+message, func(ctx context.Context) error {
		output, err := kubectl(ctx, object, verb, "--dry-run=server")
		if err == nil || !strings.Contains(output, "validationwebhook.metallb.io\" denied the request: ") || !strings.Contains(output, message) {
			return fmt.Errorf("kubectl printed %q (%w)", output, err)
		}
		return nil
	}))
}

const (
	overlapping = "IPAddressPool overlapping metallb-system {addresses: [10.1.0.128/25]}"
	overlaps    = "overlaps with already defined CIDR"
)
