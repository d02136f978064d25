//go:build e2e

package install

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// announcedByBGP has two pools: one for the Service "routed", and one for new Services. The second
// pool has no advertisement.
var announcedByBGP = withSlowBFD.Replace(manifests.BGP) + `---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: new, namespace: metallb-system}
spec: {addresses: [10.200.0.0/16], autoAssign: false}
`

// withSlowBFD lets BFD wait for three seconds instead of 500 ms. A busy machine can delay the
// router for longer than 500 ms, and then all nodes lose their routes at once.
var withSlowBFD = strings.NewReplacer("detectMultiplier: 5\n", "detectMultiplier: 30\n")

// Clients on the LAN and behind a router open connections while Herald is downgraded to another
// version and upgraded again.
func TestDowngradeAndUpgrade(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	this := must.Get(current())(t)
	must.Succeed(t, loadOther(ctx, cluster))
	nodes := router.Neighbour{ASN: 64512, DualStack: true, BFD: &router.BFD{Interval: 100 * time.Millisecond, Multiplier: 30}}
	must.Succeed(t, router.NewFRR(cluster, lab.Router).Start(ctx, router.Config{ASN: 64513, Neighbours: router.NodeNeighbours(cluster, nodes)}))
	must.Succeed(t, cluster.Apply(ctx, strings.Join([]string{announcedByBGP, manifests.Service, manifests.ServiceBGP}, "---\n")))
	for _, version := range []string{other, this} {
		t.Run("to "+version, func(t *testing.T) {
			replace(ctx, t, version)
		})
	}
}

// replace installs a version, and checks that no address and no connection is lost.
func replace(ctx context.Context, t *testing.T, version string) {
	defer explain(ctx, t)
	manifest := must.Get(manifestOf(version))(t)
	settle(ctx, t)
	before := assigned(ctx, t)
	clients := herald.Clients{}
	for on, service := range map[lab.Host]string{lab.Client: "web", lab.Far: "routed"} {
		clients = append(clients, must.Get(herald.StartSlowClients(ctx, cluster, on, before["default/"+service]))(t)...)
	}
	must.Succeed(t, clients.AwaitSteady(ctx, time.Now())) // on some nodes, kube-proxy may not know the Services yet
	steady := time.Now()
	stopCreating := must.Get(herald.CreateServices(ctx, cluster, fmt.Sprintf("new-%d", time.Now().Unix()), "new"))(t)

	start := time.Now()
	must.Succeed(t, cluster.Apply(ctx, manifest))
	must.Succeed(t, herald.AwaitReady(ctx, cluster))
	took := time.Since(start)
	settle(ctx, t)
	created := must.Get(stopCreating())(t)
	must.Succeed(t, clients.AwaitSteady(ctx, time.Now()))

	for _, f := range clients.Failures() {
		if f.Start.After(steady) {
			t.Errorf("%v after the manifest was applied: %v", f.Start.Sub(start), f.Err)
		}
	}
	after := assigned(ctx, t)
	for service, addresses := range before {
		if !slices.Equal(addresses, after[service]) {
			t.Errorf("Service %s had %v and now has %v", service, addresses, after[service])
		}
	}
	checkDistinct(t, after)
	checkVersion(ctx, t, version)
	t.Logf("update took %v; %d new Services, longest wait for an address %v", took, len(created), slices.MaxFunc(created, longer).Took())
}

// explain prints events, nodes and pods if the test has failed. They show whether Kubernetes
// wrongly considered pods dead on a busy machine.
func explain(ctx context.Context, t *testing.T) {
	if !t.Failed() {
		return
	}
	for _, args := range [][]string{
		{"get", "events", "--all-namespaces", "--sort-by", "lastTimestamp", "--field-selector", "reason!=IPAllocated"},
		{"get", "nodes,pods,endpointslices", "--all-namespaces", "--output", "wide"},
	} {
		output, _ := cluster.Kubectl(ctx, args...).CombinedOutput()
		t.Logf("kubectl %s\n%s", strings.Join(args, " "), output)
	}
}

// settle waits until each address on the LAN has an owner, and the router has routes through all nodes.
func settle(ctx context.Context, t *testing.T) {
	t.Helper()
	onLAN := must.Get(herald.AwaitAddresses(ctx, cluster, "default", "web", 2))(t)
	must.Get(herald.AwaitOwners(ctx, cluster, onLAN, herald.AnyHost))(t)
	routed := must.Get(herald.AwaitAddresses(ctx, cluster, "default", "routed", 2))(t)
	must.Succeed(t, herald.Await(ctx, "routes through all nodes", func(ctx context.Context) error {
		routes, err := router.KernelRoutes(ctx, cluster, lab.Router)
		if err != nil {
			return err
		}
		complete := func(r router.KernelRoute) bool {
			return slices.Contains(routed, r.Prefix.Addr()) && slices.Equal(r.Hosts(cluster), cluster.NodeNames())
		}
		if n := len(slices.DeleteFunc(slices.Clone(routes), func(r router.KernelRoute) bool { return !complete(r) })); n != len(routed) {
			return fmt.Errorf("routes %v", routes)
		}
		return nil
	}))
}

// assigned returns the addresses of all Services.
func assigned(ctx context.Context, t *testing.T) map[string][]netip.Addr {
	t.Helper()
	list := must.Get(cluster.Client().CoreV1().Services("").List(ctx, metav1.ListOptions{}))(t)
	all := map[string][]netip.Addr{}
	for _, svc := range list.Items {
		if addresses := must.Get(herald.AddressesOf(&svc))(t); len(addresses) > 0 {
			all[svc.Namespace+"/"+svc.Name] = addresses
		}
	}
	return all
}

func longer(a, b herald.Assignment) int { return int(a.Took() - b.Took()) }

// checkDistinct checks that no two Services have the same address.
func checkDistinct(t *testing.T, assigned map[string][]netip.Addr) {
	t.Helper()
	holders := map[netip.Addr]string{}
	for service, addresses := range assigned {
		for _, a := range addresses {
			if other, taken := holders[a]; taken {
				t.Errorf("%s is assigned to %s and to %s", a, other, service)
			}
			holders[a] = service
		}
	}
}

// checkVersion checks the images of all pods and the version in their logs.
func checkVersion(ctx context.Context, t *testing.T, version string) {
	t.Helper()
	for component, workload := range map[string]string{"controller": "deployment/controller", "speaker": "daemonset/speaker"} {
		for _, p := range must.Get(herald.Pods(ctx, cluster, component))(t) {
			for _, container := range p.Spec.Containers {
				if !strings.HasSuffix(container.Image, ":"+version) {
					t.Errorf("pod %s runs %s", p.Name, container.Image)
				}
			}
		}
		log := string(must.Get(cluster.Kubectl(ctx, "logs", "--namespace", herald.Namespace, workload).Output())(t))
		if !strings.Contains(log, `"version":"`+version+" ") {
			t.Errorf("the log of the %s does not contain version %s: %.300s", component, version, log)
		}
	}
}
