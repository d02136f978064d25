//go:build e2e

package sources

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/sources"
	"github.com/herald-lb/herald/e2e/lab"
)

var everyNode = []lab.Host{"node1", "node2", "node3"}

// of returns the addresses of nodes in the order of a status.
func of(nodes ...lab.Host) []netip.Addr {
	var v4, v6 []netip.Addr
	for _, node := range nodes {
		v4, v6 = append(v4, lab.AddressesOf(node).V4), append(v6, lab.AddressesOf(node).V6)
	}
	return append(v4, v6...)
}

func without(node lab.Host) []lab.Host {
	return slices.DeleteFunc(slices.Clone(everyNode), func(n lab.Host) bool { return n == node })
}

// catchAll selects all pools, as the advertisement of most users does.
const catchAll = "---\n{apiVersion: metallb.io/v1beta1, kind: L2Advertisement, metadata: {name: all, namespace: metallb-system}}\n"

func TestServicesOnTheNodes(t *testing.T) {
	ctx := begin(t, sources.NodesPage)
	create(ctx, t, "first", 80)
	awaitAddresses(ctx, t, "first", 80, of(everyNode...)...)
	kubectl(ctx, t, "wait service/first --for=condition=metallb.io/Announced")

	create(ctx, t, "second", 80)
	create(ctx, t, "git", 22)
	await(ctx, t, get("service second"), "port TCP/80 is in use by default/first", `!"ip"`)
	await(ctx, t, get("service git"), "port TCP/22 is reserved for SSH", `!"ip"`)
	await(ctx, t, plugin("why first", ""), "default/first is on the addresses of node1, node2, node3", "node2 (its own address)")
	await(ctx, t, plugin("why second", ""), "is in use by default/first", "Give one of the two Services another port")
	await(ctx, t, plugin("pools", ""), "(not needed)", "TCP/80", "default/first")

	kubectl(ctx, t, "delete service first")
	apply(ctx, t, pool("nodes", "nodeAddresses: {allowedPorts: [22]}"))
	awaitAddresses(ctx, t, "second", 80, of(everyNode...)...)
	awaitAddresses(ctx, t, "git", 22, of(everyNode...)...)
	await(ctx, t, plugin("status", ""), "No problem found.")
}

func TestTheListFollowsPodsAndLabels(t *testing.T) {
	ctx := begin(t, sources.NodesPage)
	create(ctx, t, "everywhere", 80)
	create(ctx, t, "pinned", 81, func(svc *corev1.Service) {
		svc.Annotations["metallb.io/loadBalancerIPs"] = "192.168.10.13,fd00:10::d"
	})
	create(ctx, t, "local", 82, func(svc *corev1.Service) {
		svc.Spec.ExternalTrafficPolicy, svc.Spec.Selector = corev1.ServiceExternalTrafficPolicyLocal, map[string]string{"chosen": "yes"}
	})
	awaitAddresses(ctx, t, "pinned", 81, of("node3")...)
	await(ctx, t, get("service local"), "NoEndpoints", `!"ip"`)
	create(ctx, t, "late", 82)
	await(ctx, t, get("service late"), "is in use by default/local")
	kubectl(ctx, t, "delete service late")

	pod := must.Get(cluster.Client().CoreV1().Pods("default").List(ctx, metav1.ListOptions{LabelSelector: "app=web"}))(t).Items[0]
	kubectl(ctx, t, "label pod "+pod.Name+" chosen=yes")
	awaitAddresses(ctx, t, "local", 82, of(lab.Host(pod.Spec.NodeName))...)
	kubectl(ctx, t, "label pod "+pod.Name+" chosen-")
	awaitStatus(ctx, t, "local")

	narrower := pool("nodes", "nodeAddresses: {nodeSelectors: [{matchLabels: {kubernetes.io/hostname: node3}}]}")
	await(ctx, t, plugin("plan -f -", narrower), "no longer on the addresses of the same nodes", "default/everywhere")
	await(ctx, t, plugin("plan -f -", pool("nodes", "nodeAddresses: {type: ExternalIP}")), "disrupts 2 Services")
	await(ctx, t, plugin("drain node1 --wait", ""), "no longer list the addresses of node1", "power it off")
	await(ctx, t, plugin("doctor --from-lan eth0", ""), "Only the announcing node answers", "!no node announces it")
	awaitAddresses(ctx, t, "everywhere", 80, of("node2", "node3")...)
	await(ctx, t, get("service everywhere"), "left out: node1 (excluded by the label")
	kubectl(ctx, t, "label node node1 node.kubernetes.io/exclude-from-external-load-balancers-")
	awaitAddresses(ctx, t, "everywhere", 80, of(everyNode...)...)
	apply(ctx, t, narrower)
	awaitAddresses(ctx, t, "everywhere", 80, of("node3")...)
}

// The dead node runs the leading controller. It later joins as a new node.
func TestANodeDiesAndJoins(t *testing.T) {
	ctx := begin(t, sources.NodesPage)
	create(ctx, t, "web", 80)
	awaitAddresses(ctx, t, "web", 80, of(everyNode...)...)
	changes := watchChanges(ctx, t, "web")
	node := lab.Host(must.Get(herald.LeadingController(ctx, cluster))(t).Spec.NodeName)
	stored := must.Get(cluster.Client().CoreV1().Nodes().Get(ctx, string(node), metav1.GetOptions{}))(t)
	must.Succeed(t, cluster.Kill(ctx, node))
	awaitAddresses(ctx, t, "web", 80, of(without(node)...)...)
	await(ctx, t, get("service web"), fmt.Sprintf("left out: %s (does not answer the other nodes)", node))

	kubectl(ctx, t, "delete node "+string(node))
	await(ctx, t, get("service web"), "!left out")
	fresh := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: stored.Name, Labels: stored.Labels}, Spec: corev1.NodeSpec{PodCIDR: stored.Spec.PodCIDR, PodCIDRs: stored.Spec.PodCIDRs}}
	must.Get(cluster.Client().CoreV1().Nodes().Create(ctx, fresh, metav1.CreateOptions{}))(t)
	must.Succeed(t, cluster.PowerOn(ctx, node))
	awaitAddresses(ctx, t, "web", 80, of(everyNode...)...)
	must.Succeed(t, herald.AwaitReady(ctx, cluster))

	restartControllers(ctx, t)
	create(ctx, t, "later", 81)
	awaitAddresses(ctx, t, "later", 81, of(everyNode...)...)
	if got := changes(); len(got) != 3 {
		t.Errorf("the Service had these lists, want three:\n%s", strings.Join(got, "\n"))
	}
}

func TestANodeGetsAnotherAddress(t *testing.T) {
	ctx := begin(t, sources.NodesPage)
	create(ctx, t, "web", 80)
	want := of(everyNode...)
	awaitAddresses(ctx, t, "web", 80, want...)
	for _, next := range []netip.Addr{netip.MustParseAddr("192.168.10.100"), want[2]} {
		shell(ctx, t, "node3", strings.NewReplacer("OLD", want[2].String(), "NEW", next.String()).Replace(`sysctl -q -w net.ipv4.conf.eth0.promote_secondaries=1
ip address add NEW/24 dev eth0; ip address delete OLD/24 dev eth0; sed -i s/OLD/NEW/ /etc/kubernetes/node-ip; ss --kill src OLD >/dev/null`))
		must.Succeed(t, cluster.MoveTunnel(ctx, "node3", next))
		want[2] = next
		awaitAddresses(ctx, t, "web", 80, want...)
	}
	must.Succeed(t, herald.Kill(ctx, cluster, must.Get(herald.Speaker(ctx, cluster, "node3"))(t)))
	must.Succeed(t, herald.AwaitReady(ctx, cluster))
}

// The router translates a public address to node2, as that of a cloud does.
func TestANodeBehindNAT(t *testing.T) {
	const public = "203.0.113.12"
	ctx := begin(t, sources.NodesPage)
	shell(ctx, t, lab.Router, `nft add table ip cloud; nft add chain ip cloud in '{ type nat hook prerouting priority dstnat; }'
nft add rule ip cloud in ip daddr `+public+" dnat to 192.168.10.12")
	shell(ctx, t, "node2", "echo "+public+" >/etc/kubernetes/node-ip.external")
	t.Cleanup(func() {
		shell(context.Background(), t, lab.Router, "nft delete table ip cloud")
		shell(context.Background(), t, "node2", "rm /etc/kubernetes/node-ip.external")
		await(context.Background(), t, get("node node2"), "!ExternalIP")
	})
	apply(ctx, t, pool("nodes", "nodeAddresses: {type: ExternalIP}"))
	await(ctx, t, get("-n metallb-system ipaddresspool nodes"), public)
	create(ctx, t, "web", 80, func(svc *corev1.Service) { svc.Spec.IPFamilyPolicy = nil })
	awaitStatus(ctx, t, "web", netip.MustParseAddr(public), lab.AddressesOf("node2").V4)
	must.Get(herald.StartClients(ctx, cluster, lab.Far, []netip.Addr{netip.MustParseAddr(public)}))(t).Stop()

	changes := watchChanges(ctx, t, "web")
	kubectl(ctx, t, "-n metallb-system rollout restart deployment/controller daemonset/speaker")
	must.Succeed(t, herald.AwaitReady(ctx, cluster))
	if got := changes(); len(got) != 1 {
		t.Errorf("during an update of Herald, the Service had these lists: %s", got)
	}
}

// addLink stands in for a program that the lab does not run. It returns the function that removes
// the link.
func addLink(ctx context.Context, t *testing.T, node lab.Host, name string) (remove func()) {
	t.Helper()
	shell(ctx, t, node, fmt.Sprintf("ip link add %[1]s type bridge; ip address add 10.96.255.1/32 dev %[1]s", name))
	remove = func() { _, _ = cluster.Exec(context.Background(), node, "ip", "link", "delete", name) }
	t.Cleanup(remove)
	return remove
}

func TestAProxyWithIPVSIsRefused(t *testing.T) {
	const cause = "the service proxy of kube-router runs on node2"
	ctx := begin(t, sources.NodesPage)
	create(ctx, t, "web", 80)
	awaitAddresses(ctx, t, "web", 80, of(everyNode...)...)
	apply(ctx, t, pool("spare", "addresses: [192.168.10.200/30, 'fd00:10::200/126']"))
	remove := addLink(ctx, t, "node2", "kube-dummy-if")
	await(ctx, t, get("service web"), cause, `!"ip"`)
	await(ctx, t, plugin("why web", ""), cause)
	await(ctx, t, get("-n metallb-system ipaddresspool nodes"), "ProxyUsesIPVS")
	must.Succeed(t, herald.AwaitDenial(ctx, cluster, pool("more", "nodeAddresses: {}"), "spec.nodeAddresses: "+cause))
	remove()
	awaitAddresses(ctx, t, "web", 80, of(everyNode...)...)
}

// One report has both links, so the warning shows that the controller knows of them.
func TestCiliumAndALeftoverOfIPVSTakeNoAddress(t *testing.T) {
	ctx := begin(t, sources.NodesPage)
	create(ctx, t, "web", 80)
	awaitAddresses(ctx, t, "web", 80, of(everyNode...)...)
	changes := watchChanges(ctx, t, "web")
	addLink(ctx, t, "node2", "kube-ipvs0")
	addLink(ctx, t, "node2", "cilium_host")
	await(ctx, t, get("-n metallb-system ipaddresspool nodes"), "warning: Cilium runs on node2", "!ProxyUsesIPVS")
	await(ctx, t, func(ctx context.Context) string {
		command := cluster.Kubectl(ctx, "apply", "--dry-run=server", "-f", "-")
		command.Stdin = lab.Manifest(pool("more", "nodeAddresses: {}"))
		output, _ := command.CombinedOutput()
		return string(output)
	}, "Warning: IPAddressPool more can cut off the nodes", "created")
	if got := changes(); len(got) != 1 {
		t.Errorf("the Service had these lists: %s", got)
	}
}

// ServiceLB leaves the addresses of the nodes in the status. The Service is created before the
// pool, as in a migration.
func TestTakingOverFromServiceLB(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	create(ctx, t, "waiting", 80)
	create(ctx, t, "traefik", 80)
	kubectl(ctx, t, `patch service traefik --subresource=status --field-manager=k3s --patch {"status":{"loadBalancer":{"ingress":[{"ip":"192.168.10.12"}]}}}`)
	clients := must.Get(herald.StartSlowClients(ctx, cluster, lab.Client, of("node2")[:1]))(t)
	awaitAddresses(begin(t, sources.NodesPage), t, "traefik", 80, of(everyNode...)...)
	if failed := clients.Failures(); len(failed) > 0 {
		t.Errorf("%d connections failed, the first with %v", len(failed), failed[0].Err)
	}
	await(ctx, t, get("service waiting"), "is in use by default/traefik")
}

func TestTheLatestReleaseAnnouncesNoAddressOfANode(t *testing.T) {
	released := herald.Programs(must.Get(herald.BuildCommit(t.Context(), root, herald.Released, "binaries"))(t))
	ctx := begin(t, sources.NodesPage)
	create(ctx, t, "web", 80)
	awaitAddresses(ctx, t, "web", 80, of(everyNode...)...)
	apply(ctx, t, catchAll+pool("lan", "addresses: [192.168.10.200-192.168.10.210, 'fd00:10::200/124'], autoAssign: false"))
	changes := watchChanges(ctx, t, "web")
	for i, step := range []struct {
		programs map[string]string
		workload string
	}{{released, "daemonset/speaker"}, {released, "deployment/controller"}, {herald.Programs(root), "deployment/controller daemonset/speaker"}} {
		must.Succeed(t, cluster.ReplacePrograms(step.programs))
		kubectl(ctx, t, "-n metallb-system rollout restart "+step.workload)
		must.Succeed(t, herald.AwaitReady(ctx, cluster))
		name := fmt.Sprint("ordinary-", i) // once it answers, the speakers have decided about all Services
		create(ctx, t, name, 80, func(svc *corev1.Service) { svc.Annotations["metallb.io/address-pool"] = "lan" })
		must.Succeed(t, sources.AwaitAnswers(ctx, cluster, 80, must.Get(herald.AwaitAddresses(ctx, cluster, "default", name, 2))(t)))
		await(ctx, t, get("-n metallb-system servicel2statuses"), `"`+name+`"`, `!"web"`)
		for _, node := range everyNode {
			for _, a := range of(node) {
				if answering := must.Get(herald.Responders(ctx, cluster, a))(t); slices.ContainsFunc(answering, herald.OtherThan(node)) {
					t.Errorf("step %d: %s answer for %s", i, answering, a)
				}
			}
		}
	}
	await(ctx, t, get("service web"), "the addresses of the nodes of pool")
	if got := changes(); len(got) != 1 {
		t.Errorf("the Service had these lists: %s", got)
	}
}
