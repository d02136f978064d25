//go:build e2e

package sequences

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// shop is a DaemonSet whose readiness probe asks the given port. Only 8080 answers.
func shop(port int) string {
	return fmt.Sprintf(`
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: shop}
spec:
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - {name: web, image: "lab.herald/web:1", ports: [{name: http, containerPort: 8080}], readinessProbe: {httpGet: {path: /, port: %d}, periodSeconds: 1}}
`, port)
}

// expose creates a Service for the pods of an app, and waits until it answers.
func expose(ctx context.Context, t *testing.T, app, address string) {
	t.Helper()
	addresses := []netip.Addr{netip.MustParseAddr(address)}
	svc := herald.WebService("exposed-"+app, addresses...)
	svc.Spec.IPFamilyPolicy, svc.Spec.Selector = nil, map[string]string{"app": app}
	services := world.Client().CoreV1().Services("default")
	must.Get(services.Create(ctx, svc, metav1.CreateOptions{}))(t)
	t.Cleanup(func() { must.Succeed(t, services.Delete(context.Background(), svc.Name, metav1.DeleteOptions{})) })
	must.Get(herald.StartClients(ctx, world.Lab, lab.Client, addresses))(t).Stop()
}

// workingShops returns the pods of shop that are ready and stay.
func workingShops(ctx context.Context) ([]corev1.Pod, error) {
	pods, err := world.Client().CoreV1().Pods("default").List(ctx, metav1.ListOptions{LabelSelector: "app=shop"})
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool { return p.DeletionTimestamp != nil || !herald.IsReady(&p) }), nil
}

// The gap lasts until Herald has marked the pod of another DaemonSet, which is at rest.
func TestAGapCostsAStalledRolloutNoPod(t *testing.T) {
	ctx := herald.Begin(t, world.Lab)
	must.Succeed(t, world.Apply(ctx, shop(8080)))
	t.Cleanup(func() { must.Succeed(t, world.Delete(context.Background(), shop(8080))) })
	must.Succeed(t, world.AwaitRollout(ctx, "default", "daemonset/shop"))
	expose(ctx, t, "shop", "192.168.10.248")
	expose(ctx, t, "web", "192.168.10.249")
	must.Succeed(t, world.Apply(ctx, shop(1)))
	var good []corev1.Pod
	must.Succeed(t, herald.Await(ctx, "the rollout to stall", func(ctx context.Context) (err error) {
		good, err = workingShops(ctx)
		if err == nil && len(good) != 2 {
			return fmt.Errorf("%d pods work", len(good))
		}
		return err
	}))
	must.Succeed(t, world.AwaitCalm(ctx))

	node := lab.Host(good[0].Spec.NodeName)
	must.Succeed(t, world.Isolate(ctx, lab.LAN, node))
	marked := awaitWebPod(ctx, node, false)
	must.Succeed(t, errors.Join(marked, world.Unisolate(ctx, lab.LAN, node)))
	must.Succeed(t, world.AwaitCalm(ctx))
	if left := must.Get(workingShops(ctx))(t); len(left) != len(good) {
		t.Errorf("after a gap of %s, %d of the %d good pods are left", node, len(left), len(good))
	}
}

func TestASpeakerRestartsOnANodeThatLimitsPings(t *testing.T) {
	const node lab.Host = "node2"
	ctx := herald.Begin(t, world.Lab)
	expose(ctx, t, "web", "192.168.10.247")
	must.Succeed(t, world.AwaitCalm(ctx))
	const limit = "table inet pings { chain in { type filter hook input priority 0; icmp type echo-request limit rate over 5/second drop; }; }"
	must.Get(world.Exec(ctx, node, "nft", limit))(t)
	t.Cleanup(func() { must.Get(world.Exec(context.Background(), node, "nft", "delete table inet pings"))(t) })
	must.Succeed(t, world.AwaitCalm(ctx))

	before := must.Get(world.CountMarks(ctx))(t)
	speaker := must.Get(herald.Speaker(ctx, world.Lab, node))(t)
	must.Succeed(t, world.Client().CoreV1().Pods(speaker.Namespace).Delete(ctx, speaker.Name, metav1.DeleteOptions{}))
	must.Succeed(t, world.AwaitCalm(ctx))
	if marks := must.Get(world.CountMarks(ctx))(t) - before; marks > 0 {
		t.Errorf("Herald has marked %d healthy pods", marks)
	}
}
