//go:build e2e

package bgp

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// TestRestartsWithInvalidObjects checks that the last valid version of each object survives a
// restart of all processes. A Service keeps its addresses, its layer 2 owner and its routes while
// its pool, its L2Advertisement, its BGPAdvertisement and the BGPPeer are invalid. The invalid
// BGPPeer no longer refers to the Secret that holds the password.
func TestRestartsWithInvalidObjects(t *testing.T) {
	ctx := testContext(t)
	create(ctx, t, passwords)
	configure(ctx, t, frr, router.NodeNeighbours(cluster, router.Neighbour{ASN: nodesASN, DualStack: true, Password: "first"})...)
	create(ctx, t, externalPeer("kept", lab.AddressesOf(frr.Host()).V4, "dualStackAddressFamily: true", "passwordSecret: {name: password}"))
	create(ctx, t, keptPool)
	create(ctx, t, l2Advertisement)
	create(ctx, t, bgpAdvertisement("kept", "ipAddressPools: [kept]"))
	addresses := service(ctx, t, "kept", func(svc *corev1.Service) { svc.Annotations["metallb.io/address-pool"] = "kept" })
	check := func(when string) {
		t.Helper()
		for _, a := range addresses {
			awaitRoutes(ctx, t, frr, hostPrefix(a), nodeAddresses(), anyRoute)
		}
		_, err := herald.AwaitOwners(ctx, cluster, addresses, herald.AnyHost)
		must.Succeed(t, err)
		await(ctx, t, "both protocols to announce the Service "+when, func(ctx context.Context) error {
			svc, err := cluster.Client().CoreV1().Services("default").Get(ctx, "kept", metav1.GetOptions{})
			if err != nil {
				return err
			}
			held, err := herald.AddressesOf(svc)
			if err != nil || len(held) != 2 || !slices.Contains(held, addresses[0]) || !slices.Contains(held, addresses[1]) {
				t.Fatalf("%s, the Service has the addresses %v, want %v: %v", when, held, addresses, err)
			}
			c := meta.FindStatusCondition(svc.Status.Conditions, "metallb.io/Announced")
			if c == nil || c.Status != metav1.ConditionTrue || !strings.HasPrefix(c.Message, "layer 2: ") {
				return fmt.Errorf("the condition is %+v", c)
			}
			return nil
		})
	}
	check("before the objects become invalid")

	withoutWebhook(ctx, t, func() {
		patch(ctx, t, "IPAddressPool", "kept", `spec: {addresses: [198.51.100.0/30]}`) // overlaps the pool "routed"
		patch(ctx, t, "L2Advertisement", "kept", "spec: {ipAddressPools: [kept, kept]}")
		patch(ctx, t, "BGPAdvertisement", "kept", "spec: {communities: [unknown]}")
		patch(ctx, t, "BGPPeer", "kept", "spec: {bfdProfile: unknown, passwordSecret: null}")
	})
	for _, kind := range []string{"IPAddressPool", "L2Advertisement", "BGPAdvertisement", "BGPPeer"} {
		awaitInvalid(ctx, t, kind, "kept")
	}
	check("with invalid objects")

	pods, err := cluster.Client().CoreV1().Pods(herald.Namespace).List(ctx, metav1.ListOptions{})
	must.Succeed(t, err)
	for _, pod := range pods.Items {
		before := sessionUps(ctx, t)
		restart(ctx, t, pod.Name)
		check("after a restart of " + pod.Name)
		for node, ups := range sessionUps(ctx, t) {
			if restarted := pod.Labels["component"] == "speaker" && pod.Spec.NodeName == string(node); !restarted && ups != before[node] {
				t.Errorf("the restart of %s has reset the session of %s", pod.Name, node)
			}
		}
	}
	restartAll(ctx, t)
	check("after a restart of all pods")
}

// sessionUps returns how often FRR has established the session with each node.
func sessionUps(ctx context.Context, t *testing.T) map[lab.Host]int {
	t.Helper()
	ups := map[lab.Host]int{}
	for _, node := range cluster.NodeNames() {
		ups[node] = awaitSession(ctx, t, frr, lab.AddressesOf(node).V4, established).Ups
	}
	return ups
}

const (
	l2Advertisement = "apiVersion: metallb.io/v1beta1\nkind: L2Advertisement\nmetadata: {name: kept}\nspec: {ipAddressPools: [kept]}"
	keptPool        = "apiVersion: metallb.io/v1beta1\nkind: IPAddressPool\nmetadata: {name: kept}\n" +
		"spec: {autoAssign: false, addresses: [203.0.113.0/30, \"2001:db8:113::/126\"]}"
)

// restartAll deletes all controllers and speakers at once, and waits until their replacements are
// ready.
func restartAll(ctx context.Context, t *testing.T) {
	t.Helper()
	pods, err := cluster.Client().CoreV1().Pods(herald.Namespace).List(ctx, metav1.ListOptions{})
	must.Succeed(t, err)
	var all []string
	for _, pod := range pods.Items {
		all = append(all, pod.Name)
	}
	restart(ctx, t, all...)
}

// restart deletes pods, and waits until their replacements are ready.
func restart(ctx context.Context, t *testing.T, pods ...string) {
	t.Helper()
	for _, name := range pods {
		must.Succeed(t, cluster.Client().CoreV1().Pods(herald.Namespace).Delete(ctx, name, metav1.DeleteOptions{}))
	}
	await(ctx, t, "the old pods to end", func(ctx context.Context) error {
		for _, name := range pods {
			if _, err := cluster.Client().CoreV1().Pods(herald.Namespace).Get(ctx, name, metav1.GetOptions{}); err == nil {
				return errors.New(name + " exists")
			}
		}
		return nil
	})
	must.Succeed(t, herald.AwaitReady(ctx, cluster))
}

// withoutWebhook makes changes while the API server cannot reach the webhook, so that the API
// server accepts invalid objects.
func withoutWebhook(ctx context.Context, t *testing.T, change func()) {
	t.Helper()
	const remove = "nft delete table inet webhook 2>/dev/null || true"
	_, err := cluster.Exec(ctx, lab.Control, "sh", "-c", remove+`
nft add table inet webhook && nft add chain inet webhook out '{ type filter hook output priority -300; }' &&
nft add rule inet webhook out tcp dport 9443 reject with tcp reset`)
	must.Succeed(t, err)
	defer func() {
		_, err := cluster.Exec(context.WithoutCancel(ctx), lab.Control, "sh", "-c", remove)
		must.Succeed(t, err)
	}()
	change()
}

// awaitInvalid waits until the condition "Valid" of an object is False.
func awaitInvalid(ctx context.Context, t *testing.T, kind, name string) {
	t.Helper()
	await(ctx, t, kind+" "+name+" to be invalid", func(ctx context.Context) error {
		object, err := resource(heraldKind(kind)).Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		conditions, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
		for _, c := range conditions {
			if c := c.(map[string]any); c["type"] == "Valid" && c["status"] == "False" {
				return nil
			}
		}
		return fmt.Errorf("its conditions are %v", conditions)
	})
}
