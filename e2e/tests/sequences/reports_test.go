//go:build e2e

package sequences

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/internal/report"
)

// typedReports has the version in the report of each speaker.
var typedReports = fmt.Sprintf("%[1]d %[1]d %[1]d", report.Version)

// versions holds the root directories of the commits from which the parts of Herald come.
type versions struct{ controller, speaker string }

func TestReportsWorkBetweenVersions(t *testing.T) {
	old := must.Get(herald.BuildCommit(t.Context(), root, herald.Released, "binaries"))(t)
	current := versions{controller: root, speaker: root}
	running := current
	t.Cleanup(func() { must.Succeed(t, change(context.Background(), running, current)) })
	for i, step := range []struct {
		name string
		versions
	}{
		{"old speakers", versions{controller: root, speaker: old}},
		{"old controller", versions{controller: old, speaker: root}},
		{"upgraded", current},
	} {
		t.Run(step.name, func(t *testing.T) {
			ctx := herald.Begin(t, world.Lab)
			before := running
			running = step.versions
			must.Succeed(t, change(ctx, before, running))
			must.Succeed(t, world.AwaitCalm(ctx))
			avoidUsedAddress(ctx, t, 150+2*i)
			loseNode(ctx, t)
			if step.speaker == root {
				must.Succeed(t, awaitStates(ctx, "{.items[*].status.node.version}", typedReports))
			}
		})
	}
}

// change replaces the parts that differ.
func change(ctx context.Context, from, to versions) error {
	var commands [][]string
	if from.speaker != to.speaker {
		commands = append(commands, []string{"rollout", "restart", "-n", herald.Namespace, "daemonset/speaker"})
	}
	if from.controller != to.controller {
		commands = append(commands, []string{"rollout", "restart", "-n", herald.Namespace, "deployment/controller"})
	}
	const speakerImage = "ghcr.io/herald-lb/speaker"
	programs := herald.Programs(to.controller)
	programs[speakerImage] = herald.Programs(to.speaker)[speakerImage]
	if err := world.ReplacePrograms(programs); err != nil {
		return err
	}
	for _, args := range commands {
		if output, err := world.Kubectl(ctx, args...).CombinedOutput(); err != nil {
			return fmt.Errorf("kubectl %s: %w: %s", args, err, output)
		}
	}
	return herald.AwaitReady(ctx, world.Lab)
}

func awaitStates(ctx context.Context, path, want string) error {
	return herald.Await(ctx, fmt.Sprintf("%s of the ConfigurationStates to be %q", path, want), func(ctx context.Context) error {
		output, err := world.Kubectl(ctx, "get", "configurationstates", "-n", herald.Namespace, "-o", "jsonpath="+path).Output()
		if err == nil && strings.TrimSpace(string(output)) != want {
			err = fmt.Errorf("it is %q", output)
		}
		return err
	})
}

// avoidUsedAddress creates a Service in a pool of two addresses. Another machine has the first, and
// only a probe can show that.
func avoidUsedAddress(ctx context.Context, t *testing.T, lastByte int) {
	t.Helper()
	must.Succeed(t, awaitStates(ctx, `{.items[*].status.conditions[?(@.type=="probed")].status}`, "True True True"))
	used := netip.AddrFrom4([4]byte{192, 168, 10, byte(lastByte)})
	onLink := netip.PrefixFrom(used, 24).String()
	must.Get(world.Exec(ctx, lab.Router2, "ip", "address", "add", onLink, "dev", "eth0"))(t)
	t.Cleanup(func() {
		must.Get(world.Exec(context.Background(), lab.Router2, "ip", "address", "delete", onLink, "dev", "eth0"))(t)
	})

	name := fmt.Sprint("probed-", lastByte)
	pool := fmt.Sprintf(`
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: %s, namespace: metallb-system}
spec: {addresses: [%s-%s], autoAssign: false}`, name, used, used.Next())
	must.Succeed(t, herald.Await(ctx, "the webhook", func(ctx context.Context) error { return world.Apply(ctx, pool) }))
	svc := herald.WebService(name)
	svc.Annotations["metallb.io/address-pool"] = name
	svc.Spec.IPFamilyPolicy = nil
	services := world.Client().CoreV1().Services("default")
	must.Get(services.Create(ctx, svc, metav1.CreateOptions{}))(t)
	t.Cleanup(func() {
		ctx := context.Background()
		must.Succeed(t, errors.Join(services.Delete(ctx, name, metav1.DeleteOptions{}), world.Delete(ctx, pool)))
	})
	if got := must.Get(herald.AwaitAddresses(ctx, world.Lab, "default", name, 1))(t)[0]; got != used.Next() {
		t.Fatalf("the Service has %s, want %s", got, used.Next())
	}
	must.Get(herald.AwaitOwner(ctx, world.Lab, used.Next(), herald.AnyHost))(t)
}

// loseNode cuts off a node until Herald, and not Kubernetes, has taken its pod out.
func loseNode(ctx context.Context, t *testing.T) {
	t.Helper()
	const node = "node2"
	must.Succeed(t, world.CableOut(ctx, node))
	err := herald.Await(ctx, "Herald to take the pod out", func(ctx context.Context) error {
		pod, err := webPod(ctx, node)
		if err != nil {
			return err
		}
		for _, c := range pod.Status.Conditions {
			if c.Reason == "HeraldNodeSilent" {
				return nil
			}
		}
		return fmt.Errorf("its conditions are %v", pod.Status.Conditions)
	})
	must.Succeed(t, errors.Join(err, world.CableIn(context.WithoutCancel(ctx), node)))
	must.Succeed(t, awaitWebPod(ctx, node, true))
}

func TestThePolicyConfinesASpeakerToItsReport(t *testing.T) {
	ctx := herald.Begin(t, world.Lab)
	must.Succeed(t, awaitStates(ctx, "{.items[*].status.node.version}", typedReports))
	config := world.RESTConfig()
	config.Impersonate.UserName = "system:serviceaccount:metallb-system:speaker"
	config.Impersonate.Extra = map[string][]string{"authentication.kubernetes.io/node-name": {"node1"}}
	resource := schema.GroupVersionResource{Group: "metallb.io", Version: "v1beta1", Resource: "configurationstates"}
	states := must.Get(dynamic.NewForConfig(config))(t).Resource(resource).Namespace(herald.Namespace)
	const report = `{"status": {"node": {"proxyDown": true}}}`
	for _, tc := range []struct {
		name, patch, refusal string
		subresource          []string
	}{
		{"speaker-node1", report, "", []string{"status"}},
		{"speaker-node2", report, "of its own node", []string{"status"}},
		{"speaker-node1", `{"spec": {"probe": {"id": 1, "addresses": ["192.168.10.199"]}}}`, "may not change the spec", nil},
	} {
		_, err := states.Patch(ctx, tc.name, types.MergePatchType, []byte(tc.patch), metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}}, tc.subresource...)
		if (err == nil) != (tc.refusal == "") || err != nil && !strings.Contains(err.Error(), tc.refusal) {
			t.Errorf("patch %s of %s: error %v, want %q", tc.patch, tc.name, err, tc.refusal)
		}
	}
}
