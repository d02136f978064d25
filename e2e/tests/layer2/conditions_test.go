//go:build e2e

package layer2

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	assigned  = "metallb.io/AddressAssigned"
	announced = "metallb.io/Announced"
)

func TestConditionsShowWhetherAServiceIsAnnounced(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "conditions", dualStack)
	setStatus(ctx, t, "conditions", `{"status":{"conditions":[{"type":"example.com/Theirs","status":"True","reason":"Test","message":"","lastTransitionTime":"2026-01-01T00:00:00Z"}]}}`)
	awaitCondition(ctx, t, "conditions", assigned, fmt.Sprintf(`True IPAllocated %s,%s from pool "lan"`, addresses[0], addresses[1]))

	t.Log("no advertisement selects the pool")
	awaitCondition(ctx, t, "conditions", announced, `False NoMatchingAdvertisement no L2Advertisement or BGPAdvertisement selects pool "lan"`)
	awaitDescription(ctx, t, "conditions", "noMatchingAdvertisement", `not announced: no L2Advertisement or BGPAdvertisement selects pool "lan"`)

	t.Log("an advertisement selects the pool")
	advertise(ctx, t, "conditions")
	waitFor(ctx, t, "conditions", announced)
	owner := first(addresses[0], all()...)
	awaitCondition(ctx, t, "conditions", announced, "True Announced layer 2: "+string(owner))
	awaitDescription(ctx, t, "conditions", "nodeAssigned", fmt.Sprintf("announcing from node %q", owner))

	t.Log("another node takes over")
	// The controller overlooks a gap of one second between two announcers.
	must.Succeed(t, herald.Repeat(t.Logf, time.Second, func() error {
		include(ctx, t, owner)
		awaitCondition(ctx, t, "conditions", announced, "True Announced layer 2: "+string(owner))
		since := conditionOf(ctx, t, "conditions", announced).LastTransitionTime
		exclude(ctx, t, owner)
		awaitCondition(ctx, t, "conditions", announced, "True Announced layer 2: "+string(first(addresses[0], others(owner)...)))
		if now := conditionOf(ctx, t, "conditions", announced).LastTransitionTime; !now.Equal(&since) {
			return fmt.Errorf("the transition time is %s, want the unchanged time %s", now, since)
		}
		return nil
	}))

	t.Log("all nodes are excluded")
	exclude(ctx, t, others(owner)...)
	awaitCondition(ctx, t, "conditions", announced, fmt.Sprintf("False NodeLabeledExcludeBalancers %s: excluded by the label node.kubernetes.io/exclude-from-external-load-balancers", joined(all())))
	awaitDescription(ctx, t, "conditions", "nodeLabeledExcludeBalancers", "excluded by the label")
	include(ctx, t, all()...)
	waitFor(ctx, t, "conditions", announced)

	t.Log("the Service changes to type ClusterIP")
	kubectl(ctx, t, "patch", "service", "conditions", "--patch", `{"spec":{"type":"ClusterIP"}}`)
	await(ctx, t, "the conditions of Herald to be removed, and the other condition to stay", func(ctx context.Context) error {
		svc, err := cluster.Client().CoreV1().Services("default").Get(ctx, "conditions", metav1.GetOptions{})
		if err == nil && (len(svc.Status.Conditions) != 1 || svc.Status.Conditions[0].Type != "example.com/Theirs") {
			err = fmt.Errorf("the conditions are %v", svc.Status.Conditions)
		}
		return err
	})
}

func TestConditionOfAServiceWithoutEndpoints(t *testing.T) {
	t.Parallel()
	ctx := herald.Begin(t, cluster)
	service(ctx, t, "no-endpoints", local, manualEndpoints)
	here := all()[0]
	advertise(ctx, t, "no-endpoints", "nodeSelectors: "+nodes(here))
	awaitCondition(ctx, t, "no-endpoints", announced, "False NoEndpoints the Service has no ready endpoint")
	setEndpoints(ctx, t, "no-endpoints", ready(all()[1]))
	kubectl(ctx, t, "label", "service", "no-endpoints", "looked-at=again")
	awaitCondition(ctx, t, "no-endpoints", announced, fmt.Sprintf("False NoLocalEndpoints externalTrafficPolicy is Local, and ready pods are only on %s (not selected by an advertisement)", all()[1]))
	awaitDescription(ctx, t, "no-endpoints", "noLocalEndpoints", "ready pods are only on "+string(all()[1]))
	setEndpoints(ctx, t, "no-endpoints", ready(here))
	waitFor(ctx, t, "no-endpoints", announced)
}

func TestConditionWithoutAUsableLink(t *testing.T) {
	t.Parallel()
	ctx := herald.Begin(t, cluster)
	service(ctx, t, "no-link")
	advertise(ctx, t, "no-link", "interfaces: [eth9]")
	awaitCondition(ctx, t, "no-link", announced, "False AnnounceFailed no selected node has a usable interface: the L2Advertisement permits only eth9")
	awaitDescription(ctx, t, "no-link", "announceFailed", "eth9 does not exist")
}

func TestConditionWithoutAFreeAddress(t *testing.T) {
	t.Parallel()
	ctx := herald.Begin(t, cluster)
	must.Succeed(t, cluster.Apply(ctx, `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: tiny, namespace: metallb-system}
spec: {addresses: [192.168.10.250/32], autoAssign: false}
`))
	t.Cleanup(func() {
		kubectl(context.Background(), t, "delete", "ipaddresspool", "tiny", "--namespace", herald.Namespace)
	})
	tiny := annotated("metallb.io/address-pool", "tiny")
	service(ctx, t, "first", tiny)
	create(ctx, t, "second", tiny)
	awaitCondition(ctx, t, "second", assigned, `False AllocationFailed Failed to allocate IP for "default/second": no available IPs in pool "tiny" for IPv4`)
	awaitCondition(ctx, t, "second", announced, "False NoIPAllocated the Service has no address")
	awaitDescription(ctx, t, "second", "AllocationFailed", `no available IPs in pool "tiny"`)
	removeService(t, "first")
	waitFor(ctx, t, "second", assigned)
}

// conditionOf returns a condition of a Service, or the zero value.
func conditionOf(ctx context.Context, t *testing.T, service, kind string) metav1.Condition {
	t.Helper()
	svc, err := cluster.Client().CoreV1().Services("default").Get(ctx, service, metav1.GetOptions{})
	must.Succeed(t, err)
	if c := meta.FindStatusCondition(svc.Status.Conditions, kind); c != nil {
		return *c
	}
	return metav1.Condition{}
}

// awaitCondition waits until a condition of a Service equals want, which has the form
// "status reason message".
func awaitCondition(ctx context.Context, t *testing.T, service, kind, want string) {
	t.Helper()
	await(ctx, t, fmt.Sprintf("condition %s of Service %s to be %q", kind, service, want), func(ctx context.Context) error {
		c := conditionOf(ctx, t, service, kind)
		if got := fmt.Sprintf("%s %s %s", c.Status, c.Reason, c.Message); got != want {
			return fmt.Errorf("it is %q", got)
		}
		return nil
	})
}

// waitFor waits with kubectl wait, as users do.
func waitFor(ctx context.Context, t *testing.T, service, kind string) {
	t.Helper()
	kubectl(ctx, t, "wait", "--for=condition="+kind, "--timeout=5m", "service/"+service)
}

// awaitDescription waits until the output of kubectl describe contains all of these words.
func awaitDescription(ctx context.Context, t *testing.T, service string, words ...string) {
	t.Helper()
	await(ctx, t, fmt.Sprintf("the description of %s to contain %q", service, words), func(ctx context.Context) error {
		output, err := cluster.Kubectl(ctx, "describe", "service", service).CombinedOutput()
		for _, w := range words {
			if err == nil && !strings.Contains(string(output), w) {
				err = fmt.Errorf("it is\n%s", output)
			}
		}
		return err
	})
}

const excludeLabel = "node.kubernetes.io/exclude-from-external-load-balancers"

func exclude(ctx context.Context, t *testing.T, names ...lab.Host) {
	t.Helper()
	for _, n := range names {
		t.Cleanup(func() { include(context.Background(), t, n) })
		kubectl(ctx, t, "label", "node", string(n), excludeLabel+"=")
	}
}

func include(ctx context.Context, t *testing.T, names ...lab.Host) {
	t.Helper()
	for _, n := range names {
		kubectl(ctx, t, "label", "node", string(n), excludeLabel+"-")
	}
}

func setStatus(ctx context.Context, t *testing.T, service, patch string) {
	t.Helper()
	_, err := cluster.Client().CoreV1().Services("default").Patch(ctx, service, types.StrategicMergePatchType, []byte(patch), metav1.PatchOptions{}, "status")
	must.Succeed(t, err)
}
