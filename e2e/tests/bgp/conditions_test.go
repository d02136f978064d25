//go:build e2e

package bgp

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// TestServiceCondition checks the condition metallb.io/Announced of a Service while the router
// stops and starts again.
func TestServiceCondition(t *testing.T) {
	ctx := testContext(t)
	create(ctx, t, bgpAdvertisement("conditions"))
	service(ctx, t, "conditions")
	awaitCondition(ctx, t, "False NoMatchingPeer there is no BGPPeer")

	t.Log("a router is configured")
	peerWithAllNodes(ctx, t, frr, "tor")
	awaitCondition(ctx, t, "True Announced BGP: node1, node2, node3 to tor")

	t.Log("the router stops")
	must.Succeed(t, frr.Kill())
	t.Cleanup(func() {
		must.Succeed(t, errors.Join(frr.Kill(), frr.Start(context.Background(), router.Config{ASN: routerASN})))
	})
	awaitCondition(ctx, t, "False SessionsDown BGP: node1, node2, node3 to tor; no session is established: ",
		"node1 with tor (", "node2 with tor (", "node3 with tor (")
	description, err := cluster.Kubectl(ctx, "describe", "service", "conditions").CombinedOutput()
	must.Succeed(t, err)
	if !strings.Contains(string(description), "sessionsDown") {
		t.Errorf("kubectl describe does not show the reason sessionsDown:\n%s", description)
	}

	t.Log("the router starts again")
	must.Succeed(t, frr.Start(ctx, router.Config{ASN: routerASN, Neighbours: router.NodeNeighbours(cluster, router.Neighbour{ASN: nodesASN, DualStack: true})}))
	awaitCondition(ctx, t, "True Announced BGP: node1, node2, node3 to tor")
}

func awaitCondition(ctx context.Context, t *testing.T, prefix string, texts ...string) {
	t.Helper()
	awaitConditionOf(ctx, t, "conditions", "metallb.io/Announced", prefix, texts...)
}

// awaitConditionOf waits until a condition of a Service, formatted as "status reason message",
// starts with the prefix and contains all texts.
func awaitConditionOf(ctx context.Context, t *testing.T, service, condition, prefix string, texts ...string) {
	t.Helper()
	await(ctx, t, fmt.Sprintf("the condition %q", prefix), func(ctx context.Context) error {
		svc, err := cluster.Client().CoreV1().Services("default").Get(ctx, service, metav1.GetOptions{})
		if err != nil {
			return err
		}
		got := ""
		if c := meta.FindStatusCondition(svc.Status.Conditions, condition); c != nil {
			got = fmt.Sprintf("%s %s %s", c.Status, c.Reason, c.Message)
		}
		missing := func(text string) bool { return !strings.Contains(got, text) }
		if !strings.HasPrefix(got, prefix) || slices.ContainsFunc(texts, missing) {
			return fmt.Errorf("it is %q", got)
		}
		return nil
	})
}
