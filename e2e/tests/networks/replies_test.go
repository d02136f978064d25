//go:build e2e

package networks

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// checksSources makes a router drop and count the packets whose source does not belong to their port.
const checksSources = `
ip address add 192.168.40.1/24 dev eth1
ip address add fd00:40::1/64 dev eth1
ip link set eth1 up
nft 'table inet sources { chain in { type filter hook prerouting priority filter; tcp sport 80 fib saddr . iif oif missing counter drop; }; }'
`

const removeRule = `
nft delete table inet second-network
for family in -4 -6; do ip $family rule delete table 40; ip $family route flush table 40; done
`

const hostNetworkPod = `
apiVersion: v1
kind: Pod
metadata: {name: host, labels: {app: host}}
spec:
  hostNetwork: true
  nodeName: node3
  containers: [{name: web, image: "lab.herald/web:1", ports: [{name: http, containerPort: 8080}]}]
`

// TestClientsBehindARouterThatChecksSources reproduces the problem on the page "Several networks",
// and runs the remedy of that page.
func TestClientsBehindARouterThatChecksSources(t *testing.T) {
	ctx := t.Context()
	must.Succeed(t, cluster.AddPort(ctx, lab.LAN2, lab.Router))
	t.Cleanup(func() {
		shell(context.Background(), t, lab.Router, "ip link delete eth1; nft delete table inet sources")
	})
	shell(ctx, t, lab.Router, checksSources)
	addresses := service(ctx, t, "cluster", "node1", "192.168.40.200", "fd00:40::200")
	must.Succeed(t, cluster.Apply(ctx, hostNetworkPod))
	t.Cleanup(func() { must.Succeed(t, cluster.Delete(context.Background(), hostNetworkPod)) })
	for app, host := range map[string]string{"web": "223", "host": "224"} {
		own := []netip.Addr{netip.MustParseAddr("192.168.40." + host), netip.MustParseAddr("fd00:40::" + host)}
		local := herald.WebService("local-"+app, own...)
		local.Spec.Selector = map[string]string{"app": app}
		local.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal
		services := cluster.Client().CoreV1().Services("default")
		must.Get(services.Create(ctx, local, metav1.CreateOptions{}))(t)
		t.Cleanup(func() { must.Succeed(t, services.Delete(context.Background(), local.Name, metav1.DeleteOptions{})) })
		addresses = append(addresses, own...)
	}
	awaitAnswers(ctx, t, lab.Client, addresses)

	for _, address := range addresses {
		if _, err := askNode(ctx, lab.Far, address, "2"); err == nil {
			t.Errorf("%s answers without the rule", address)
		}
	}
	if counters := shell(ctx, t, lab.Router, "nft list table inet sources"); strings.Contains(counters, "packets 0 ") {
		t.Errorf("the router has dropped nothing: %s", counters)
	}
	awaitHint(ctx, t, "why", "cluster")
	awaitHint(ctx, t, "doctor")

	for _, node := range cluster.NodeNames() {
		shell(ctx, t, node, ruleFromPage(t))
		t.Cleanup(func() { shell(context.Background(), t, node, removeRule) })
	}
	for _, address := range addresses[:2] {
		awaitAllPods(ctx, t, lab.Far, address)
		awaitAllPods(ctx, t, lab.Client, address)
	}
	for _, client := range []lab.Host{lab.Far, lab.Client} {
		awaitAnswers(ctx, t, client, addresses)
	}
	checkPodsAsClients(ctx, t, addresses[:2])
}

func ruleFromPage(t *testing.T) string {
	t.Helper()
	page := must.Get(os.ReadFile(root + "/website/content/docs/how-to/several-networks.md"))(t)
	found := regexp.MustCompile("(?s)```sh \\{tested=\"e2e/tests/networks\"\\}\n(.*?)```").FindSubmatch(page)
	if found == nil {
		t.Fatal("the page has no commands for this test")
	}
	return string(found[1])
}

func shell(ctx context.Context, t *testing.T, host lab.Host, script string) string {
	t.Helper()
	return must.Get(cluster.Exec(ctx, host, "sh", "-ec", script))(t)
}

// askNode returns the node of the pod that answers.
func askNode(ctx context.Context, client lab.Host, address netip.Addr, seconds string) (string, error) {
	return cluster.Exec(ctx, client, "curl", "--silent", "--show-error", "--fail", "--max-time", seconds, "http://"+netip.AddrPortFrom(address, 80).String()+"/node")
}

// awaitAllPods sends requests until the pods of all nodes have answered. No request may fail.
func awaitAllPods(ctx context.Context, t *testing.T, client lab.Host, address netip.Addr) {
	t.Helper()
	seen := map[string]bool{}
	must.Succeed(t, herald.Await(ctx, "answers of all pods", func(ctx context.Context) error {
		seen[must.Get(askNode(ctx, client, address, "30"))(t)] = true
		if len(seen) < len(cluster.NodeNames()) {
			return fmt.Errorf("%v have answered", seen)
		}
		return nil
	}))
}

// checkPodsAsClients checks that the rule leaves the replies to pods in the pod network.
func checkPodsAsClients(ctx context.Context, t *testing.T, addresses []netip.Addr) {
	t.Helper()
	pods := must.Get(cluster.Client().CoreV1().Pods("default").List(ctx, metav1.ListOptions{LabelSelector: "app=web"}))(t)
	pod := &pods.Items[0]
	for _, address := range addresses {
		shell(ctx, t, lab.Host(pod.Spec.NodeName), fmt.Sprintf(
			"for try in $(seq 10); do ip netns exec %s curl --silent --show-error --fail --max-time 30 http://%s/node; done", pod.UID, netip.AddrPortFrom(address, 80)))
	}
}

// awaitHint waits until a command of kubectl herald prints the hint, and exits with 0.
func awaitHint(ctx context.Context, t *testing.T, args ...string) {
	t.Helper()
	const hint = "IPAddressPool second is announced on eth1, which no default route of node1, node2"
	program := must.Get(filepath.Abs(root + "/build/bin/kubectl-herald"))(t)
	must.Succeed(t, herald.Await(ctx, "the hint of "+args[0], func(ctx context.Context) error {
		output, err := cluster.Exec(ctx, lab.Client, append([]string{program}, args...)...)
		if err == nil && !strings.Contains(strings.Join(strings.Fields(output), " "), hint) {
			return fmt.Errorf("it prints:\n%s", output)
		}
		return err
	}))
}
