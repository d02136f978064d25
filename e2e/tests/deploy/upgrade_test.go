//go:build e2e

package deploy

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/workstation"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// overBGP has graceful restart, as the page Upgrade recommends. BFD waits for three seconds,
// because a busy machine can delay the router.
var overBGP = strings.Replace(manifests.BGP, "detectMultiplier: 5\n", "detectMultiplier: 30\n", 1)

func TestUpgradeAndRollbackUnderTraffic(t *testing.T) {
	ctx, u := begin(t)
	released := u.installCommit(herald.Released)
	onLAN, routed := u.serveOverLayer2AndBGP()
	must.Succeed(t, cluster.Apply(ctx, manifests.WithoutRanges))
	onLAN = append(onLAN, must.Get(herald.AwaitAddresses(ctx, cluster, "default", "followed", 1))(t)...)
	onLAN = append(onLAN, must.Get(herald.AwaitAddresses(ctx, cluster, "default", "on-nodes", len(cluster.NodeNames())))(t)...)
	u.run("make push IMAGES=registry.example.org/herald") // the compiler would compete with the lab for the CPU
	addresses := map[lab.Host][]netip.Addr{lab.Client: onLAN, lab.Far: routed}

	u.underTraffic("the upgrade", addresses, func() {
		t.Log(u.follow("upgrade.md", "Upgrade"))
		u.wantBuiltImages(workstation.Images)
		u.wantContainers("speaker filter")
		must.Succeed(t, herald.AwaitRing(ctx, cluster, cluster.NodeNames()...)) // the rollback begins with it
	})
	if budgets := u.run("kubectl -n metallb-system get poddisruptionbudgets -o name"); budgets != "" {
		t.Errorf("the upgrade has left %s, which can block a drain", budgets)
	}
	u.underTraffic("the rollback", addresses, func() {
		must.Succeed(t, herald.InstallLight(ctx, cluster, released)) // the nodes still have the images
		u.wantIn(u.run("kubectl -n metallb-system logs daemonset/speaker"), "(commit "+herald.Released)
		u.wantContainers("speaker filter")
	})
}

// The image of that release has no filter, so its installer must remove the container.
func TestRollbackWithMakeDeploy(t *testing.T) {
	ctx, u := begin(t)
	must.Succeed(t, herald.Install(ctx, cluster, root))
	u.wantContainers("speaker filter")
	released := must.Get(herald.BuildCommit(ctx, root, herald.BeforeFilter, "binaries"))(t)
	u.run("cd " + released + "; " + makeDeploy + " COMMIT=" + herald.BeforeFilter)
	u.wantIn(u.run("kubectl -n metallb-system logs daemonset/speaker"), "(commit "+herald.BeforeFilter)
	u.wantContainers("speaker")
}

// wantContainers checks the names and the order of the containers in the speakers' pods.
func (u user) wantContainers(want string) {
	u.t.Helper()
	got := u.run("kubectl -n metallb-system get daemonset/speaker -o jsonpath={.spec.template.spec.containers[*].name}")
	if got != want {
		u.t.Errorf("the speakers have the containers %q, want %q", got, want)
	}
}

// installCommit builds an old commit, and installs it as its users did: with its own images and
// manifest, and "kubectl apply". It returns the root directory of that commit.
func (u user) installCommit(commit string) string {
	u.t.Helper()
	dir := must.Get(herald.BuildCommit(u.ctx, root, commit, "image-archives"))(u.t)
	must.Succeed(u.t, herald.Install(u.ctx, cluster, dir))
	u.wantIn(u.run("kubectl -n metallb-system logs daemonset/speaker"), "(commit "+commit)
	return dir
}

// serveOverLayer2AndBGP creates an object of each kind, and returns the addresses of the Services
// "web" and "routed".
func (u user) serveOverLayer2AndBGP() (onLAN, routed []netip.Addr) {
	u.t.Helper()
	nodes := router.Neighbour{ASN: 64512, DualStack: true, BFD: &router.BFD{Interval: 100 * time.Millisecond, Multiplier: 30}}
	frr := router.NewFRR(cluster, lab.Router)
	u.t.Cleanup(func() { must.Succeed(u.t, frr.Kill()) })
	must.Succeed(u.t, frr.Start(u.ctx, router.Config{ASN: 64513, Neighbours: router.NodeNeighbours(cluster, nodes)}))
	must.Succeed(u.t, cluster.Apply(u.ctx, strings.Join([]string{overBGP, manifests.ServiceBGP, manifests.Community}, "---\n")))
	onLAN = u.serve()
	routed = must.Get(herald.AwaitAddresses(u.ctx, cluster, "default", "routed", 2))(u.t)
	u.run(`kubectl -n metallb-system wait --for=create bgpsessionstates -l metallb.io/node=node3 --timeout=2m
		kubectl -n metallb-system wait bgpsessionstates --all --for=jsonpath={.status.bgpStatus}=Established --timeout=2m`)
	return onLAN, routed
}

// underTraffic checks that a change costs no new connection, no open connection and no stored object.
func (u user) underTraffic(what string, addresses map[lab.Host][]netip.Addr, change func()) {
	u.t.Helper()
	before := u.stored()
	var clients herald.Clients
	defer func() { clients.Stop() }()
	for host, to := range addresses {
		clients = append(clients, must.Get(herald.StartSlowClients(u.ctx, cluster, host, to))(u.t)...)
	}
	must.Succeed(u.t, clients.AwaitSteady(u.ctx, time.Now()))
	var open []*herald.Connections
	for host, to := range addresses {
		connections := must.Get(herald.OpenConnections(u.ctx, cluster, host, to, 5))(u.t)
		defer connections.Stop()
		open = append(open, connections)
	}

	began := time.Now()
	change()
	must.Succeed(u.t, clients.AwaitSteady(u.ctx, time.Now()))

	u.t.Logf("%s took %v; connections to each address: %v", what, time.Since(began).Round(time.Second), clients.Stop())
	for _, client := range clients {
		for _, a := range client.Attempts() {
			if a.Err != nil && a.Start.After(began) {
				u.t.Errorf("%s: a new connection failed after %v: %v", what, a.Start.Sub(began), a.Err)
			}
		}
	}
	for _, connections := range open {
		for _, err := range connections.Broken() {
			u.t.Errorf("%s: an open connection broke: %v", what, err)
		}
	}
	u.wantStored(before)
}

func (u user) wantStored(want []string) {
	u.t.Helper()
	if diff := cmp.Diff(want, u.stored()); diff != "" {
		u.t.Errorf("stored objects (-before +after):\n%s", diff)
	}
}

// stored returns what an upgrade must keep: the configuration, the gossip key, and the Services
// with their addresses.
func (u user) stored() []string {
	u.t.Helper()
	const fields = ` -o jsonpath='{range .items[*]}{.kind} {.metadata.name} {.metadata.uid} {.spec} {.data} {.status.loadBalancer}{"\n"}{end}'` + "\n"
	objects := u.run("kubectl -n metallb-system get ipaddresspools,l2advertisements,bgppeers,bgpadvertisements,bfdprofiles,communities" + fields +
		"kubectl -n metallb-system get secrets --field-selector metadata.name=memberlist" + fields + "kubectl get services" + fields)
	u.wantIn(objects, "IPAddressPool lan", "L2Advertisement", "BGPPeer", "BGPAdvertisement", "BFDProfile", "Community", "Secret memberlist", "Service routed")
	return strings.Split(objects, "\n")
}
