//go:build e2e

package sequences

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

func webPod(ctx context.Context, node lab.Host) (*corev1.Pod, error) {
	pods, err := world.Client().CoreV1().Pods("default").List(ctx, metav1.ListOptions{LabelSelector: "app=web", FieldSelector: "spec.nodeName=" + string(node)})
	if err != nil || len(pods.Items) != 1 {
		return nil, errors.Join(err, fmt.Errorf("%s has no single web pod", node))
	}
	return &pods.Items[0], nil
}

func awaitWebPod(ctx context.Context, node lab.Host, ready bool) error {
	return herald.Await(ctx, fmt.Sprintf("the web pod on %s to be ready: %t", node, ready), func(ctx context.Context) error {
		pod, err := webPod(ctx, node)
		if err == nil && herald.IsReady(pod) != ready {
			err = fmt.Errorf("its conditions are %v", pod.Status.Conditions)
		}
		return err
	})
}

// The kubelet of the node is frozen, so only Herald can undo its mark.
func TestAPodIsTakenOutAndPutBack(t *testing.T) {
	ctx := herald.Begin(t, world.Lab)
	do := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	svc := herald.WebService("put-back", netip.MustParseAddr("192.168.10.250"))
	svc.Spec.IPFamilyPolicy = nil
	services := world.Client().CoreV1().Services("default")
	must.Get(services.Create(ctx, svc, metav1.CreateOptions{}))(t)
	defer func() { do(services.Delete(ctx, svc.Name, metav1.DeleteOptions{})) }()
	must.Get(herald.AwaitOwner(ctx, world.Lab, netip.MustParseAddr("192.168.10.250"), herald.AnyHost))(t)
	must.Get(herald.StartClients(ctx, world.Lab, lab.Client, []netip.Addr{netip.MustParseAddr("192.168.10.250")}))(t).Stop()
	do(world.AwaitCalm(ctx))

	node := lab.Host(must.Get(herald.LeadingController(ctx, world.Lab))(t).Spec.NodeName)
	must.Get(world.Exec(ctx, node, "pkill", "-STOP", "light-kubelet"))(t)
	defer func() { must.Get(world.Exec(ctx, node, "pkill", "-CONT", "light-kubelet"))(t) }()
	do(world.CableOut(ctx, node))
	err := awaitWebPod(ctx, node, false)
	do(errors.Join(err, world.CableIn(ctx, node)))
	do(awaitWebPod(ctx, node, true))
	do(herald.Await(ctx, "the events", func(ctx context.Context) error {
		events, err := world.Client().CoreV1().Events("default").List(ctx, metav1.ListOptions{})
		if err != nil {
			return err
		}
		return errors.Join(herald.FindEvent(events.Items, "Warning", "podsTakenOut", "took out web-"), herald.FindEvent(events.Items, "Normal", "podsPutBack", string(node)))
	}))
}

func TestThePolicyConfinesTheController(t *testing.T) {
	ctx := herald.Begin(t, world.Lab)
	config := world.RESTConfig()
	config.Impersonate.UserName = "system:serviceaccount:metallb-system:controller"
	pods := must.Get(kubernetes.NewForConfig(config))(t).CoreV1().Pods("default")
	if err := awaitWebPod(ctx, "node1", true); err != nil {
		t.Fatal(err)
	}
	name := must.Get(webPod(ctx, "node1"))(t).Name
	const mark = `{"type": "Ready", "status": "False", "reason": "HeraldNodeSilent"}`
	for patch, refusal := range map[string]string{
		`{"status": {"conditions": [` + mark + `]}}`:                                                     "",
		`{"status": {"conditions": [{"type": "Ready", "status": "False", "reason": "Other"}]}}`:          "only mark a ready pod",
		`{"status": {"conditions": [` + mark + `, {"type": "ContainersReady", "status": "False"}]}}`:     "only the condition Ready",
		`{"status": {"conditions": [` + mark + `], "phase": "Failed"}}`:                                  "only the condition Ready",
		`{"status": {"conditions": [` + mark + `], "startTime": null}}`:                                  "only the condition Ready",
		`{"status": {"conditions": [` + mark + `], "message": "new"}}`:                                   "only the condition Ready",
		`{"status": {"conditions": [` + mark + `]}, "metadata": {"labels": {"app": "another-service"}}}`: "metadata",
		`{"status": {"conditions": [` + mark + `]}, "metadata": {"annotations": {"new": "yes"}}}`:        "metadata",
	} {
		_, err := pods.Patch(ctx, name, types.StrategicMergePatchType, []byte(patch), metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}}, "status")
		if (err == nil) != (refusal == "") || err != nil && !strings.Contains(err.Error(), refusal) {
			t.Errorf("patch %s: error %v, want %q", patch, err, refusal)
		}
	}
}
