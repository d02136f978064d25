//go:build e2e

package sources

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"syscall"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/sources"
	"github.com/herald-lb/herald/e2e/lab"
)

var (
	homePool = get("-n metallb-system ipaddresspool lan")
	blogV4   = netip.MustParseAddr("192.168.10.250")
	blogHost = netip.MustParseAddr("::2f0")
)

// beginWithProvider applies the page, whose Service "blog" requests a host part. The router then
// advertises a first prefix.
func beginWithProvider(t *testing.T, first netip.Prefix) context.Context {
	t.Helper()
	ctx := begin(t, sources.PrefixPage)
	t.Cleanup(func() {
		for _, router := range []lab.Host{lab.Router, lab.Router2} {
			must.Succeed(t, cluster.Stop(router, "radvd", syscall.SIGKILL))
		}
		for _, host := range append(cluster.NodeNames(), lab.Client) {
			shell(context.Background(), t, host, "ip -6 address flush dev eth0 to 2000::/3")
		}
	})
	await(ctx, t, homePool, "NoMatchingNetwork")
	must.Succeed(t, sources.AcceptAdvertisements(ctx, cluster))
	must.Succeed(t, sources.Advertise(ctx, cluster, lab.Router, first))
	awaitAddresses(ctx, t, "blog", 80, blogV4, sources.In(first, blogHost))
	return ctx
}

// awaitMove waits until each Service answers with its host part in a prefix, and still has its IPv4
// address.
func awaitMove(ctx context.Context, t *testing.T, before map[string][]netip.Addr, prefix netip.Prefix) {
	t.Helper()
	after := must.Get(sources.AwaitAll(ctx, cluster, "the addresses in "+prefix.String(), func(name string, has []netip.Addr) bool {
		return slices.Equal(has, []netip.Addr{before[name][0], sources.In(prefix, before[name][1])})
	}))(t)
	must.Succeed(t, sources.AwaitAnswers(ctx, cluster, 80, slices.Concat(slices.Collect(maps.Values(after))...)))
}

func TestThePrefixChanges(t *testing.T) {
	ctx := beginWithProvider(t, sources.Prefix(1))
	await(ctx, t, plugin("pools", ""), "2001:db8:1::200-2001:db8:1::2ff", "preferred on 3 of 3 nodes")
	must.Succeed(t, sources.Advertise(ctx, cluster, lab.Router, sources.Prefix(2), sources.Prefix(1)))
	awaitAddresses(ctx, t, "blog", 80, blogV4, sources.In(sources.Prefix(2), blogHost))
	await(ctx, t, homePool, "2001:db8:2::200-2001:db8:2::2ff", "!2001:db8:1::200")
	await(ctx, t, get("events -A"), "follows the network 2001:db8:2::/64 in place of 2001:db8:1::/64", "because the network has changed")
}

func TestAHundredServicesMove(t *testing.T) {
	ctx := beginWithProvider(t, sources.Prefix(0x10))
	const wider = `{"spec":{"addresses":["192.168.10.130-192.168.10.250"]}}`
	kubectl(ctx, t, "patch -n metallb-system ipaddresspool lan --type=merge --patch "+wider)
	must.Succeed(t, sources.CreateMany(ctx, cluster, 100, func(int32) int32 { return 80 }))
	kubectl(ctx, t, "delete service many-3 many-50") // the gaps show whether the others keep their host parts
	before := must.Get(sources.AwaitAll(ctx, cluster, "addresses", func(_ string, has []netip.Addr) bool { return len(has) == 2 }))(t)
	awaitMove(ctx, t, before, sources.Prefix(0x10))
	var watched []netip.Addr
	for n := range 6 {
		watched = append(watched, before[fmt.Sprint("many-", 15*n+1)][0])
	}
	clients := must.Get(herald.StartSlowClients(ctx, cluster, lab.Client, watched))(t)

	must.Succeed(t, sources.Advertise(ctx, cluster, lab.Router, sources.Prefix(0x11), sources.Prefix(0x10)))
	awaitMove(ctx, t, before, sources.Prefix(0x11))
	restartControllers(ctx, t)
	must.Succeed(t, sources.Advertise(ctx, cluster, lab.Router, sources.Prefix(0x12), sources.Prefix(0x11)))
	awaitMove(ctx, t, before, sources.Prefix(0x12))
	for i, report := range clients.Stop() {
		if report.Failed+report.Reset > 0 {
			t.Errorf("%s: %s: %v", watched[i], report, report.FirstErr)
		}
	}
}

func TestFalseSignsChangeNothing(t *testing.T) {
	home, rogue, next := sources.Prefix(0x21), sources.Prefix(0x20), sources.Prefix(0x22)
	ctx := beginWithProvider(t, home)
	changes := watchChanges(ctx, t, "blog")

	shell(ctx, t, "node1", "ip -6 address flush dev eth0 to 2000::/3; ip address add 2001:db8:bad::1/64 dev eth0")
	await(ctx, t, homePool, "2001:db8:bad::/64 on 1")
	must.Succeed(t, sources.Advertise(ctx, cluster, lab.Router, home))
	must.Succeed(t, sources.Advertise(ctx, cluster, lab.Router2, rogue))
	await(ctx, t, homePool, home.String()+" is preferred on 3 of 3 nodes", rogue.String()+" on 3")
	restartControllers(ctx, t)
	must.Succeed(t, sources.Advertise(ctx, cluster, lab.Router2, netip.Prefix{}, rogue))
	await(ctx, t, homePool, "!"+rogue.String())

	must.Succeed(t, sources.Advertise(ctx, cluster, lab.Router, netip.Prefix{}, home)) // the provider has an outage
	await(ctx, t, homePool, home.String()+" is preferred on only 0 of 3 nodes")
	awaitAddresses(ctx, t, "blog", 80, blogV4, sources.In(home, blogHost))
	if got := changes(); len(got) != 1 {
		t.Errorf("the Service had these addresses: %s", got)
	}
	must.Succeed(t, sources.Advertise(ctx, cluster, lab.Router, next))
	awaitAddresses(ctx, t, "blog", 80, blogV4, sources.In(next, blogHost))
}

func TestThePoolStaysOnItsLink(t *testing.T) {
	home, other, next := sources.Prefix(0x41), sources.Prefix(0x40), sources.Prefix(0x42)
	ctx := beginWithProvider(t, home)
	changes := watchChanges(ctx, t, "blog")
	for i, node := range cluster.NodeNames() {
		address := sources.In(other, netip.MustParseAddr(fmt.Sprint("::", i+1)))
		shell(ctx, t, node, fmt.Sprintf("ip link add eth7 up type veth peer name veth7; ip link set veth7 up; ip address add %s/64 dev eth7 nodad", address))
		t.Cleanup(func() { shell(context.Background(), t, node, "ip link delete eth7") })
	}
	await(ctx, t, homePool, other.String()+" on 3")

	must.Succeed(t, sources.Advertise(ctx, cluster, lab.Router, netip.Prefix{}, home))
	await(ctx, t, homePool, home.String()+" is preferred on only 0 of 3 nodes")
	restartControllers(ctx, t)
	create(ctx, t, "later", 80)
	must.Get(herald.AwaitAddresses(ctx, cluster, "default", "later", 2))(t)
	must.Succeed(t, sources.Advertise(ctx, cluster, lab.Router, home))
	await(ctx, t, homePool, home.String()+" is preferred on 3 of 3 nodes")
	awaitAddresses(ctx, t, "blog", 80, blogV4, sources.In(home, blogHost))
	if got := changes(); len(got) != 1 {
		t.Errorf("the Service had these addresses: %s", got)
	}
	must.Succeed(t, sources.Advertise(ctx, cluster, lab.Router, next, home))
	awaitAddresses(ctx, t, "blog", 80, blogV4, sources.In(next, blogHost))
}

func TestAnotherMachineHasTheNewAddress(t *testing.T) {
	old, next := sources.Prefix(0x31), sources.Prefix(0x32)
	ctx := beginWithProvider(t, old)
	create(ctx, t, "web", 80)
	before := must.Get(herald.AwaitAddresses(ctx, cluster, "default", "web", 2))(t)
	taken := sources.In(next, before[1])
	shell(ctx, t, lab.Router2, fmt.Sprintf("ip address add %s/64 dev eth0", taken))
	must.Succeed(t, sources.Advertise(ctx, cluster, lab.Router, next, old))
	awaitAddresses(ctx, t, "web", 80, before[0], taken.Next())
	await(ctx, t, homePool, `"quarantined"`, `"`+taken.String()+`"`)
}

func TestAnIPv4NetworkIsFollowed(t *testing.T) {
	ctx := begin(t, sources.NodesPage)
	objects := pool("lan", "followNetwork: [{interface: eth0, hosts: [0.0.0.50-0.0.0.60]}, {within: 'fd00::/8', hosts: ['::200-::250']}]") + catchAll
	const service = "---\n{apiVersion: v1, kind: Service, metadata: {name: follower}, spec: {type: LoadBalancer, ports: [{port: 80}]}}\n"
	await(ctx, t, plugin("plan -f -", objects+service), "192.168.10.50")
	apply(ctx, t, objects)
	create(ctx, t, "follower", 80)
	awaitAddresses(ctx, t, "follower", 80, netip.MustParseAddr("192.168.10.50"), netip.MustParseAddr("fd00:10::200"))
	must.Succeed(t, herald.AwaitDenial(ctx, cluster, pool("more", "followNetwork: [{hosts: [192.168.10.5-192.168.10.9]}]"), "spec.followNetwork[0].hosts[0]"))
}
