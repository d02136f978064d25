//go:build e2e

package conflicts

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/herald-lb/herald/e2e/internal/arping"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

const alsoUsed = " is also used by another machine, with the MAC address " + strangerMAC

// cached returns a function that prints the client's cache entry of an address.
func cached(a netip.Addr) func(context.Context) string {
	return func(ctx context.Context) string {
		output, _ := cluster.Exec(ctx, lab.Client, "ip", "neighbour", "show", a.String())
		return output
	}
}

// awaitBursts waits until the owner of some new addresses has sent all frames of their first burst.
func awaitBursts(ctx context.Context, t *testing.T, addresses []netip.Addr) {
	t.Helper()
	const rounds = 6
	for _, a := range addresses {
		frames := float64(rounds)
		if a.Is4() {
			frames *= 2 // a request and a reply
		}
		owner := must.Get(herald.AwaitOwner(ctx, cluster.Lab, a, herald.AnyHost))(t)
		series := fmt.Sprintf("metallb_layer2_gratuitous_sent{ip=%q}", a)
		must.Succeed(t, herald.AwaitSpeakerMetric(ctx, cluster.Lab, owner, series, func(sent float64) bool { return sent >= frames }))
	}
}

func TestAMachineClaimsAnAddressInUse(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.pool(ctx, t, "claimed", `addresses: [192.168.10.130/32, "fd00:10::130/128"]`)
	cluster.service(ctx, t, "claimed", "claimed")
	addresses := cluster.addresses(ctx, t, "claimed")
	must.Get(herald.StartClients(ctx, cluster.Lab, lab.Client, addresses))(t).Stop()
	awaitBursts(ctx, t, addresses)

	cluster.shell(ctx, t, lab.Router2, "sysctl -qw net.ipv6.conf.eth0.ndisc_notify=1")
	defer cluster.shell(ctx, t, lab.Router2, "sysctl -qw net.ipv6.conf.eth0.ndisc_notify=0")
	release := occupy(ctx, t, "192.168.10.130", "fd00:10::130")
	cluster.shell(ctx, t, lab.Router2, "arping -U -c 1 -I eth0 192.168.10.130; ip link set eth0 address "+strangerMAC) // the kernel then announces its IPv6 addresses
	await(ctx, t, cluster.get("service claimed"), "metallb.io/AddressConflict", alsoUsed, `"ip": "192.168.10.130"`)
	await(ctx, t, cluster.events("claimed"), "addressInUse", alsoUsed)
	await(ctx, t, cluster.plugin("status"), "default/claimed has an address conflict")
	for _, a := range addresses {
		await(ctx, t, cluster.metrics, fmt.Sprintf(`metallb_layer2_address_conflict{ip="%s",mac="%s"} 1`, a, strangerMAC))
		await(ctx, t, cached(a), "lladdr", "!"+strangerMAC)
	}
	release()
	await(ctx, t, cluster.get("service claimed"), "!AddressConflict", `"ip": "192.168.10.130"`)
}

func TestAMachineArrivesBeforeTheFirstAnnouncement(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.pool(ctx, t, "late", `addresses: [192.168.10.131/32, "fd00:10::131/128"]`)
	cluster.service(ctx, t, "late", "late", withoutPods)
	await(ctx, t, cluster.get("service late"), "NoEndpoints")
	occupy(ctx, t, "192.168.10.131", "fd00:10::131")
	cluster.kubectl(ctx, t, "", "set", "selector", "service", "late", "app=web")
	await(ctx, t, cluster.get("service late"), alsoUsed)
	await(ctx, t, cluster.metrics, `conflict{ip="192.168.10.131"`, `conflict{ip="fd00:10::131"`)
}

// flood sends 100,000 ARP requests a second from the other machine, while a function runs.
func flood(ctx context.Context, t *testing.T, sender netip.Addr, during func()) {
	t.Helper()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var flooding errgroup.Group
	flooding.Go(func() error {
		return cluster.Inside(lab.Router2, func() error {
			began := time.Now()
			sent, err := arping.SendFlood(ctx, arping.Flood{Link: "eth0", Sender: sender, Network: netip.MustParsePrefix("172.31.0.0/16"), PerSecond: 100_000})
			t.Logf("%.0f frames a second from %s", float64(sent)/time.Since(began).Seconds(), sender)
			return err
		})
	})
	during()
	stop()
	must.Succeed(t, flooding.Wait())
}

func TestAFloodOfARP(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.pool(ctx, t, "flood", `addresses: [192.168.10.140-192.168.10.149, "fd00:10::140-fd00:10::149"]`)
	occupy(ctx, t, "192.168.10.140", "fd00:10::140")
	flood(ctx, t, lab.AddressesOf(lab.Router2).V4, func() {
		cluster.service(ctx, t, "flood", "flood")
		cluster.wantAddresses(ctx, t, "flood", "192.168.10.141 fd00:10::141")
	})
	a := cluster.addresses(ctx, t, "flood")[0]
	owner := must.Get(herald.AwaitOwner(ctx, cluster.Lab, a, herald.AnyHost))(t)
	defenses := func() int {
		pod := must.Get(herald.Speaker(ctx, cluster.Lab, owner))(t)
		logs := must.Get(cluster.Exec(ctx, owner, "sh", "-c", "cat /var/log/"+herald.Namespace+"_"+pod.Name+"*.log"))(t)
		return strings.Count(logs, "addresses defended")
	}
	before, began := defenses(), time.Now()
	flood(ctx, t, a, func() {
		await(ctx, t, cluster.get("service flood"), alsoUsed)
		for time.Since(began) < 12*time.Second {
			must.Get(herald.AwaitOwner(ctx, cluster.Lab, a, herald.Only(owner)))(t)
		}
	})
	if got, limit := defenses()-before, 1+int(time.Since(began)/(10*time.Second)); got < 2 || got > limit {
		t.Errorf("the owner has defended the address %d times, want 2 to %d", got, limit)
	}
	await(ctx, t, cluster.events("flood"), "!tookOver")
}

// kube-proxy in IPVS mode adds the addresses of all Services to each node. Restarts and failovers
// raise no alarm either.
func TestNodesAreNoStrangers(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.pool(ctx, t, "ipvs", `addresses: [192.168.10.150/32, "fd00:10::150/128"]`)
	cluster.service(ctx, t, "ipvs", "ipvs")
	must.Get(herald.StartClients(ctx, cluster.Lab, lab.Client, cluster.addresses(ctx, t, "ipvs")))(t).Stop()
	for _, node := range cluster.NodeNames() {
		cluster.shell(ctx, t, node, "ip address add 192.168.10.150 dev lo")
		defer cluster.shell(ctx, t, node, "ip address delete 192.168.10.150/32 dev lo")
	}
	cluster.kubectl(ctx, t, "", "patch", "-n", herald.Namespace, "daemonset/speaker", "-p", `{"spec": {"template": {"spec": {"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution":
		{"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "NotIn", "values": ["node3"]}]}]}}}}}}}`)
	must.Succeed(t, herald.AwaitReady(ctx, cluster.Lab))
	await(ctx, t, func(ctx context.Context) string {
		cluster.shell(ctx, t, "node3", "arping -U -c 1 -I eth0 192.168.10.150")
		return cluster.events("ipvs")(ctx)
	}, `node \"node3\" answers for 192.168.10.150, although it runs no speaker`)
	if events := cluster.events("ipvs")(ctx); strings.Contains(events, "addressInUse") {
		t.Errorf("a false alarm: %s", events)
	}
	cluster.kubectl(ctx, t, "", "rollout", "undo", "-n", herald.Namespace, "daemonset/speaker")
	must.Succeed(t, herald.AwaitReady(ctx, cluster.Lab))
}
