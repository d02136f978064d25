//go:build e2e

package layer2

import (
	"context"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

func TestExcludedNodes(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "candidates", dualStack)
	advertise(ctx, t, "candidates")
	owner := first(addresses[0], all()...)
	awaitOwner(ctx, t, addresses, owner)

	t.Run("label exclude-from-external-load-balancers", func(t *testing.T) {
		const label = "node.kubernetes.io/exclude-from-external-load-balancers"
		t.Cleanup(func() { kubectl(context.Background(), t, "label", "node", string(owner), label+"-") })
		kubectl(ctx, t, "label", "node", string(owner), label+"=")
		awaitOwner(ctx, t, addresses, first(addresses[0], others(owner)...))
		kubectl(ctx, t, "label", "node", string(owner), label+"-")
		awaitOwner(ctx, t, addresses, owner)
	})

	t.Run("condition NetworkUnavailable", func(t *testing.T) {
		t.Cleanup(func() { setNetworkUnavailable(context.Background(), t, owner, "False") })
		setNetworkUnavailable(ctx, t, owner, "True")
		awaitOwner(ctx, t, addresses, first(addresses[0], others(owner)...))
		setNetworkUnavailable(ctx, t, owner, "False")
		awaitOwner(ctx, t, addresses, owner)
	})

	t.Run("a cordoned node ranks last, but stays a candidate", func(t *testing.T) {
		t.Cleanup(func() { kubectl(context.Background(), t, "uncordon", "--selector", "kubernetes.io/hostname") })
		kubectl(ctx, t, "cordon", string(owner))
		awaitOwner(ctx, t, addresses, first(addresses[0], others(owner)...))
		kubectl(ctx, t, "cordon", "--selector", "kubernetes.io/hostname")
		awaitOwner(ctx, t, addresses, owner)
	})
}

func setNetworkUnavailable(ctx context.Context, t *testing.T, node lab.Host, status string) {
	t.Helper()
	patch := `{"status":{"conditions":[{"type":"NetworkUnavailable","status":"` + status + `","reason":"Test","message":"set by a test"}]}}`
	_, err := cluster.Client().CoreV1().Nodes().Patch(ctx, string(node), types.StrategicMergePatchType, []byte(patch), metav1.PatchOptions{}, "status")
	must.Succeed(t, err)
}

// If a node setting makes the address of a Service unreachable, an event on the Service reports the
// setting.
func TestMisconfiguredNodes(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "misconfigured")
	advertise(ctx, t, "misconfigured")
	owner := first(addresses[0], all()...)
	awaitOwner(ctx, t, addresses, owner)

	t.Run("IP forwarding is off on the owner", func(t *testing.T) {
		t.Cleanup(func() { onNode(context.Background(), t, owner, "sysctl -qw net.ipv4.conf.eth0.forwarding=1") })
		onNode(ctx, t, owner, "sysctl -qw net.ipv4.conf.eth0.forwarding=0")
		awaitEvent(ctx, t, "misconfigured", "nodeMisconfigured", "net.ipv4.conf.eth0.forwarding is 0: packets for "+addresses[0].String()+" are not forwarded to pods")
	})

	t.Run("the kernel of another node answers, as with kube-proxy in IPVS mode without strictARP", func(t *testing.T) {
		other := others(owner)[0]
		t.Cleanup(func() {
			onNode(context.Background(), t, other, "ip link delete kube-ipvs0; sysctl -qw net.ipv4.conf.eth0.arp_ignore=0 net.ipv4.conf.eth0.arp_announce=0")
		})
		onNode(ctx, t, other, "ip link add kube-ipvs0 type bridge && ip address add "+addresses[0].String()+"/32 dev kube-ipvs0")
		awaitMACs(ctx, t, addresses[:1], string(owner), string(other))
		awaitEvent(ctx, t, "misconfigured", "nodeMisconfigured", "node \""+string(other)+"\": the kernel of this node answers ARP for "+addresses[0].String())
		// The settings of strictARP.
		onNode(ctx, t, other, "sysctl -qw net.ipv4.conf.eth0.arp_ignore=1 net.ipv4.conf.eth0.arp_announce=2")
		awaitOwner(ctx, t, addresses, owner)
	})
}
