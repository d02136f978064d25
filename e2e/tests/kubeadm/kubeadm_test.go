//go:build e2e

// These tests follow the how-to for the address of the API server: kubeadm creates a cluster of
// three control-plane nodes behind that address.
package kubeadm

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

const root = "../../.."

var (
	cluster *lab.Lab
	address = netip.MustParseAddr("192.168.10.10")
)

func TestMain(m *testing.M) {
	herald.Fixture{
		Lab: lab.Options{Name: "kubeadm", Kubeadm: true},
		SetUp: func(ctx context.Context, l *lab.Lab) error {
			err := herald.CreateCluster(ctx, l, root, address)
			if err == nil {
				err = herald.Install(ctx, l, root)
			}
			if err != nil {
				printMemberLogs(l)
			}
			return err
		},
		BeforeTests: func(_ context.Context, l *lab.Lab) error {
			cluster = l
			return nil
		},
	}.Run(m)
}

// printMemberLogs shows whether the address has moved, and why. A move resets the connections of
// kubeadm and kubectl.
func printMemberLogs(l *lab.Lab) {
	for _, node := range l.NodeNames() {
		files, _ := filepath.Glob(l.NodeFile(node, "/var/log/pods/kube-system_herald-api-server-address*/*/*.log"))
		for _, file := range files {
			text, _ := os.ReadFile(file)
			fmt.Printf("%s\n%s", file, text)
		}
	}
}

// begin waits for a healthy cluster, and returns the owner of the address.
func begin(t *testing.T) (context.Context, lab.Host) {
	ctx := herald.Begin(t, cluster)
	must.Succeed(t, herald.AwaitAPIMembers(ctx, cluster, address, cluster.NodeNames()...))
	return ctx, must.Get(herald.AwaitOwner(ctx, cluster, address, herald.AnyHost))(t)
}

// awaitPlugin waits until a command of the plugin prints all texts.
func awaitPlugin(ctx context.Context, t *testing.T, command string, texts ...string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "kubectl herald "+command, func(ctx context.Context) error {
		output, _ := cluster.Exec(ctx, lab.Client, herald.Plugin(root), command) // the exit status is 2 if there is a problem
		for _, text := range texts {
			if !strings.Contains(output, text) {
				time.Sleep(time.Second) // each run of the plugin costs CPU time
				return fmt.Errorf("the output lacks %q:\n%s", text, output)
			}
		}
		return nil
	}))
}

// The kubelets have no --node-ip.
func TestNodesKeepTheirOwnAddresses(t *testing.T) {
	ctx, _ := begin(t)
	for _, node := range cluster.NodeNames() {
		n := must.Get(cluster.Client().CoreV1().Nodes().Get(ctx, string(node), metav1.GetOptions{}))(t)
		if want := (corev1.NodeAddress{Type: corev1.NodeInternalIP, Address: lab.AddressesOf(node).V4.String()}); n.Status.Addresses[0] != want {
			t.Errorf("%s has the addresses %v, want %v", node, n.Status.Addresses, want)
		}
	}
}

func TestThePluginShowsTheOwner(t *testing.T) {
	ctx, owner := begin(t)
	line := fmt.Sprintf("API server:    %s is on %s; 3/3 API servers are ready", address, owner)
	awaitPlugin(ctx, t, "status", line)
	awaitPlugin(ctx, t, "doctor", line, "The address of the API server can fail over                ok", "No other load balancer handles the same Services           ok")
}

func TestNoServiceGetsTheAddress(t *testing.T) {
	ctx, _ := begin(t)
	const objects = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: careless, namespace: metallb-system}
spec: {addresses: [192.168.10.10/32, 192.168.10.200/32]}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: LoadBalancer, ports: [{port: 80}]}
`
	must.Succeed(t, herald.Await(ctx, "the objects to be accepted", func(ctx context.Context) error { return cluster.Apply(ctx, objects) }))
	if got := must.Get(herald.AwaitAddresses(ctx, cluster, "default", "web", 1))(t); got[0].String() != "192.168.10.200" {
		t.Errorf("the Service has %v, want 192.168.10.200", got)
	}
	must.Succeed(t, cluster.Delete(ctx, objects))
}

// The DaemonSet is that for k3s, with the secret of kubeadm. It provides a second address, in the
// other IP family.
func TestDaemonSet(t *testing.T) {
	ctx, _ := begin(t)
	second := netip.MustParseAddr("fd00:10::10")
	const pool = "apiVersion: metallb.io/v1beta1\nkind: IPAddressPool\nmetadata: {name: second, namespace: metallb-system}\nspec: {addresses: ['fd00:10::10-fd00:10::10']}\n"
	awaitFree := func(want int) {
		must.Succeed(t, herald.Await(ctx, "the pool to count its free addresses", func(ctx context.Context) error {
			var p struct{ Status struct{ AvailableIPv6 *int } }
			text, _ := cluster.Kubectl(ctx, "get", "-n", herald.Namespace, "ipaddresspool", "second", "-o", "json").Output()
			if json.Unmarshal(text, &p) != nil || p.Status.AvailableIPv6 == nil || *p.Status.AvailableIPv6 != want {
				return fmt.Errorf("want %d free addresses, got %s", want, text)
			}
			return nil
		}))
	}
	must.Succeed(t, cluster.Apply(ctx, pool))
	must.Succeed(t, cluster.Kubectl(ctx, "label", "nodes", "--all", "--overwrite", "node-role.kubernetes.io/control-plane=true").Run())
	awaitFree(1)

	manifest := string(must.Get(exec.CommandContext(ctx, herald.Plugin(root), "api-server-manifest", "--address", second.String(),
		"--distribution", "k3s", "--secret-file", "/etc/kubernetes/pki/sa.key").Output())(t))
	must.Succeed(t, cluster.Apply(ctx, manifest))
	must.Succeed(t, herald.AwaitAPIMembers(ctx, cluster, second, cluster.NodeNames()...))
	owner := must.Get(herald.AwaitOwner(ctx, cluster, second, herald.AnyHost))(t)
	must.Succeed(t, herald.APIReady(ctx, cluster, lab.Client, second))
	awaitPlugin(ctx, t, "status", fmt.Sprintf("%s is on %s;", second, owner), address.String()+" is on")
	awaitFree(0)

	must.Succeed(t, cluster.Delete(ctx, manifest))
	awaitFree(1)
	must.Succeed(t, cluster.Delete(ctx, pool))
}

func TestTheAPIServerOfTheOwnerHangs(t *testing.T) {
	ctx, old := begin(t)
	must.Succeed(t, herald.SignalOn(ctx, cluster, old, herald.APIServerProcess, "STOP"))
	defer func() { must.Succeed(t, herald.SignalOn(ctx, cluster, old, herald.APIServerProcess, "CONT")) }()
	owner := must.Get(herald.AwaitOwner(ctx, cluster, address, herald.OtherThan(old)))(t)
	awaitPlugin(ctx, t, "status", fmt.Sprintf("is on %s; 2/3", owner), fmt.Sprintf("the API server of node %s is down", old))
}

func TestTheOwnerLosesPower(t *testing.T) {
	ctx, old := begin(t)
	must.Succeed(t, cluster.Kill(ctx, old))
	owner := must.Get(herald.AwaitOwner(ctx, cluster, address, herald.OtherThan(old)))(t)
	awaitPlugin(ctx, t, "status", fmt.Sprintf("is on %s; 2/3", owner), fmt.Sprintf("the pod on node %s does not answer", old))
	must.Succeed(t, cluster.PowerOn(ctx, old))
}

func TestAllNodesLosePower(t *testing.T) {
	ctx, _ := begin(t)
	must.Succeed(t, herald.CutAllPower(ctx, cluster))
	awaitPlugin(ctx, t, "status", "3/3 API servers are ready")
}
