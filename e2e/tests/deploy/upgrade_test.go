//go:build e2e

package deploy

import (
	"context"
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

// overBGP has graceful restart, as the page Upgrade recommends. BFD waits for three seconds, because a busy machine can delay the router.
var overBGP = strings.NewReplacer("bfdProfile: fast\n", "bfdProfile: fast\n  enableGracefulRestart: true\n", "detectMultiplier: 3\n", "detectMultiplier: 30\n").Replace(manifests.BGP)

const community = "{apiVersion: metallb.io/v1beta1, kind: Community, metadata: {name: names, namespace: metallb-system}, spec: {communities: [{name: a, value: '64512:1'}]}}\n"

func TestUpgradeUnderTraffic(t *testing.T) {
	ctx, u := begin(t)
	installReleased(ctx, t)
	nodes := router.Neighbour{ASN: 64512, DualStack: true, BFD: &router.BFD{Interval: 100 * time.Millisecond, Multiplier: 30}}
	must.Succeed(t, router.NewFRR(cluster, lab.Router).Start(ctx, router.Config{ASN: 64513, Neighbours: router.NodeNeighbours(cluster, nodes)}))
	must.Succeed(t, cluster.Apply(ctx, strings.Join([]string{overBGP, manifests.ServiceBGP, community}, "---\n")))
	onLAN := u.serve()
	routed := must.Get(herald.AwaitAddresses(ctx, cluster, "default", "routed", 2))(t)
	u.wantIn(u.run("kubectl -n metallb-system logs daemonset/speaker"), "(commit "+herald.Released)
	u.run("make push IMAGES=registry.example.org/herald") // the compiler would compete with the lab for the CPU
	before := u.stored()

	clients := must.Get(herald.StartSlowClients(ctx, cluster, lab.Client, onLAN))(t)
	defer func() { clients.Stop() }()
	clients = append(clients, must.Get(herald.StartSlowClients(ctx, cluster, lab.Far, routed))(t)...)
	must.Succeed(t, clients.AwaitSteady(ctx, time.Now()))
	began := time.Now()
	t.Log(u.follow("upgrade.md", "Upgrade"))
	u.wantBuiltImages(workstation.Images)
	must.Succeed(t, clients.AwaitSteady(ctx, time.Now()))

	t.Logf("the upgrade took %v; connections to each address: %v", time.Since(began).Round(time.Second), clients.Stop())
	for _, client := range clients {
		for _, a := range client.Attempts() {
			if a.Err != nil && a.Start.After(began) {
				t.Errorf("a connection failed after %v: %v", a.Start.Sub(began), a.Err)
			}
		}
	}
	if diff := cmp.Diff(before, u.stored()); diff != "" {
		t.Errorf("stored objects (-before +after):\n%s", diff)
	}
}

// installReleased builds the old commit, and installs it as its users did: with its own images and manifest, and "kubectl apply".
func installReleased(ctx context.Context, t *testing.T) {
	t.Helper()
	must.Succeed(t, herald.Install(ctx, cluster, must.Get(herald.BuildReleased(ctx, root, "image-archives"))(t)))
}

// stored returns what an upgrade must keep: the configuration, the gossip key, and the Services with their addresses.
func (u user) stored() []string {
	u.t.Helper()
	const fields = ` -o jsonpath='{range .items[*]}{.kind} {.metadata.name} {.metadata.uid} {.spec} {.data} {.status.loadBalancer}{"\n"}{end}'` + "\n"
	objects := u.run("kubectl -n metallb-system get ipaddresspools,l2advertisements,bgppeers,bgpadvertisements,bfdprofiles,communities" + fields +
		"kubectl -n metallb-system get secrets --field-selector metadata.name=memberlist" + fields + "kubectl get services" + fields)
	u.wantIn(objects, "IPAddressPool lan", "L2Advertisement", "BGPPeer", "BGPAdvertisement", "BFDProfile", "Community", "Secret memberlist", "Service routed")
	return strings.Split(objects, "\n")
}
