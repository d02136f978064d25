//go:build e2e

package bgp

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/binaries"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// pluginRange is the range that the network plugin of node1 advertises.
var pluginRange = netip.MustParsePrefix("203.0.113.0/26")

// networkPlugin is a BIRD on node1, as in Calico. It binds its socket to the interface.
type networkPlugin struct {
	*router.BIRD
	config router.Config
}

// startNetworkPlugin starts a plugin that peers with one neighbour. The options are statements of
// BIRD's BGP protocol.
func startNetworkPlugin(ctx context.Context, t *testing.T, neighbour netip.Addr, options string) networkPlugin {
	t.Helper()
	p := networkPlugin{router.NewBIRD(cluster.NetnsOnly(), "node1"), router.Config{Text: fmt.Sprintf(`
log stderr all;
router id %[1]s;
protocol device {}
protocol static { ipv4; route %[2]s blackhole; }
protocol bgp tor {
  local as %[3]d; neighbor %[4]s as %[5]d; direct;
  connect delay time 1; connect retry time 1; error wait time 1, 2; %[6]s
  ipv4 { import none; export all; };
}
`, node1.V4, pluginRange, nodesASN, neighbour, routerASN, options)}}
	must.Succeed(t, p.Start(ctx, p.config))
	t.Cleanup(func() { must.Succeed(t, p.Kill()) })
	return p
}

// awaitSession waits until the router has the plugin's route, and the speaker knows of the plugin's
// session.
func (networkPlugin) awaitSession(ctx context.Context, t *testing.T, r bgpRouter) {
	t.Helper()
	awaitRoutes(ctx, t, r, pluginRange, []netip.Addr{node1.V4}, notStale)
	awaitState(ctx, t, "node1", "tor", isDown("conflictingSession", "has a session"))
}

// TestNetworkPluginKeepsItsSession creates a BGPPeer for the router of a network plugin, and
// restarts the plugin.
func TestNetworkPluginKeepsItsSession(t *testing.T) {
	neighbours := router.NodeNeighbours(cluster, router.Neighbour{ASN: nodesASN})
	waits := router.Config{ASN: routerASN, Neighbours: neighbours}
	dials := waits
	dials.Extra = fmt.Sprintf("router bgp %d\n no neighbor %[2]s passive\n neighbor %[2]s timers connect 1\n", routerASN, node1.V4)
	for _, c := range []struct {
		name         string
		router       bgpRouter
		config       router.Config
		plugin, peer string
	}{
		{"the plugin dials FRR", frr, waits, "graceful restart on;", ""},
		{"the plugin dials BIRD", bird, waits, "graceful restart on;", ""},
		{"FRR dials", frr, dials, "passive on;", ""},
		{"FRR dials, and the BGPPeer is passive", frr, dials, "passive on;", "passive: true"},
	} {
		t.Run(c.name, func(t *testing.T) {
			ctx := testContext(t)
			address := lab.AddressesOf(c.router.Host()).V4
			must.Succeed(t, c.router.Configure(ctx, c.config))
			t.Cleanup(func() { configure(context.Background(), t, c.router) })
			plugin := startNetworkPlugin(ctx, t, address, c.plugin)
			awaitRoutes(ctx, t, c.router, pluginRange, []netip.Addr{node1.V4}, notStale)

			create(ctx, t, externalPeer("tor", address, c.peer))
			plugin.awaitSession(ctx, t, c.router)
			awaitState(ctx, t, "node2", "tor", isEstablished)
			awaitStatus(ctx, t, "another program on this node has a session", "sourceAddress", "passive on the router", "turn off BGP in one of the two")

			must.Succeed(t, plugin.Kill())
			awaitState(ctx, t, "node1", "tor", isDown("conflictingSession", "had a session", "restart the speaker"))
			time.Sleep(12 * time.Second) // the speaker tries to open the port of a passive peer every 10 s
			must.Succeed(t, plugin.Start(ctx, plugin.config))
			plugin.awaitSession(ctx, t, c.router)
		})
	}
}

// A router that has BFD with a node ties any session of that node to it.
func TestNetworkPluginKeepsItsSessionWhenASpeakerWithBFDStops(t *testing.T) {
	for _, strict := range []string{"bfdStrict: false", "bfdStrict: true"} {
		t.Run(strict, func(t *testing.T) {
			ctx := testContext(t)
			address := lab.AddressesOf(bird.Host()).V4
			configure(ctx, t, bird, router.Neighbour{Address: node1.V4, ASN: nodesASN, BFD: &fastBFD})
			plugin := startNetworkPlugin(ctx, t, address, "")
			awaitRoutes(ctx, t, bird, pluginRange, []netip.Addr{node1.V4}, notStale)
			create(ctx, t, bfdProfile("fast", ""))
			create(ctx, t, externalPeer("tor", address, "bfdProfile: fast", strict, onNode("node1")))
			plugin.awaitSession(ctx, t, bird)
			time.Sleep(4 * time.Second) // BFD would be up by now

			selectSpeaker := []string{"--namespace", herald.Namespace, "--selector", "component=speaker", "--field-selector", "spec.nodeName=node1"}
			must.Succeed(t, cluster.Kubectl(ctx, append([]string{"delete", "pods"}, selectSpeaker...)...).Run())
			for range 20 {
				if s := router.SessionWith(must.Get(bird.Sessions(ctx))(t), node1.V4); s.Received != 1 {
					t.Fatalf("the plugin has lost its route: %+v", s)
				}
				time.Sleep(200 * time.Millisecond)
			}
			must.Succeed(t, herald.AwaitReady(ctx, cluster))
			plugin.awaitSession(ctx, t, bird)

			must.Succeed(t, plugin.Kill())
			must.Succeed(t, cluster.Kubectl(ctx, append([]string{"delete", "pods"}, selectSpeaker...)...).Run())
			awaitState(ctx, t, "node1", "tor", isEstablishedWithBFD)
		})
	}
}

// Like Cilium, this plugin does not listen on port 179, and waits long after a failure. So the node
// shows no sign of it for a minute, while the router would accept the speaker.
func TestNetworkPluginKeepsItsSessionWhenTheRouterRestarts(t *testing.T) {
	ctx := testContext(t)
	address, neighbour := lab.AddressesOf(lab.Router).V4, router.Neighbour{Address: node1.V4, ASN: nodesASN}
	configure(ctx, t, frr, neighbour)
	startDialingPlugin(ctx, t, address)
	awaitRoutes(ctx, t, frr, pluginRange, []netip.Addr{node1.V4}, notStale)
	create(ctx, t, externalPeer("tor", address, onNode("node1")))
	awaitState(ctx, t, "node1", "tor", isDown("conflictingSession", "has a session"))

	must.Succeed(t, frr.Kill())
	time.Sleep(20 * time.Second) // the plugin's first attempt fails
	must.Succeed(t, frr.Start(ctx, router.Config{ASN: routerASN}))
	configure(ctx, t, frr, neighbour)
	time.Sleep(50 * time.Second)
	soon, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	awaitState(soon, t, "node1", "tor", isDown("conflictingSession"))
	awaitRoutes(ctx, t, frr, pluginRange, []netip.Addr{node1.V4}, notStale)
}

// startDialingPlugin runs GoBGP on node1, without a listener. It advertises pluginRange.
func startDialingPlugin(ctx context.Context, t *testing.T, neighbour netip.Addr) {
	t.Helper()
	must.Succeed(t, binaries.EnsurePackages(ctx, "gobgpd:gobgpd"))
	file := filepath.Join(t.TempDir(), "gobgpd.yaml")
	must.Succeed(t, os.WriteFile(file, fmt.Appendf(nil, `
global: {config: {as: %d, router-id: %s, port: -1}}
neighbors: [{config: {neighbor-address: %s, peer-as: %d}, timers: {config: {connect-retry: 45}}}]
`, nodesASN, node1.V4, neighbour, routerASN), 0o600))
	node := cluster.NetnsOnly()
	daemon := must.Get(node.Command(ctx, "node1", "gobgpd", "--config-type=yaml", "--config-file="+file,
		"--api-hosts=127.0.0.1:50051", "--pprof-disable"))(t)
	must.Succeed(t, daemon.Start())
	t.Cleanup(func() {
		_ = daemon.Process.Kill() // the end of the context may have done that
		_ = daemon.Wait()
	})
	await(ctx, t, "GoBGP to take the route", func(ctx context.Context) error {
		_, err := node.Exec(ctx, "node1", "gobgp", "global", "rib", "add", pluginRange.String())
		return err
	})
}

func TestNetworkPluginThatPeersWithOthers(t *testing.T) {
	ctx := testContext(t)
	configure(ctx, t, bird, router.Neighbour{Address: node1.V4, ASN: nodesASN})
	startNetworkPlugin(ctx, t, lab.AddressesOf(lab.Router2).V4, "")
	awaitRoutes(ctx, t, bird, pluginRange, []netip.Addr{node1.V4}, notStale)
	peerWithAllNodes(ctx, t, frr, "tor")
	awaitStatus(ctx, t, "Note: node1 can lose its session with tor", "listens on TCP port 179")
}

// TestNetworkPluginAndHeraldShareARouter follows the advice of the reason conflictingSession.
func TestNetworkPluginAndHeraldShareARouter(t *testing.T) {
	ctx := testContext(t)
	address, second := lab.AddressesOf(lab.Router).V4, addSecondAddress(ctx, t)
	configure(ctx, t, frr, router.Neighbour{Address: node1.V4, ASN: nodesASN}, router.Neighbour{Address: second, ASN: nodesASN})
	plugin := startNetworkPlugin(ctx, t, address, "")
	awaitRoutes(ctx, t, frr, pluginRange, []netip.Addr{node1.V4}, notStale)
	create(ctx, t, externalPeer("tor", address, onNode("node1")))
	plugin.awaitSession(ctx, t, frr)

	patch(ctx, t, "BGPPeer", "tor", "spec: {sourceAddress: "+second.String()+"}")
	awaitSession(ctx, t, frr, second, established)
	awaitRoutes(ctx, t, frr, pluginRange, []netip.Addr{node1.V4}, notStale)
}

// Like Calico's BIRD, this plugin accepts its router on all addresses of the node.
func TestTheSecondNeighbourOfASharedRouterMustBePassive(t *testing.T) {
	ctx := testContext(t)
	address, second := lab.AddressesOf(lab.Router).V4, addSecondAddress(ctx, t)
	neighbours := []router.Neighbour{{Address: node1.V4, ASN: nodesASN}, {Address: second, ASN: nodesASN}}
	dials := fmt.Sprintf("router bgp %d\n no neighbor %[2]s passive\n neighbor %[2]s timers connect 1\n", routerASN, second)
	must.Succeed(t, frr.Configure(ctx, router.Config{ASN: routerASN, Neighbours: neighbours, Extra: dials}))
	plugin := startNetworkPlugin(ctx, t, address, "connect delay time 15;")
	awaitSession(ctx, t, frr, second, established)
	create(ctx, t, externalPeer("tor", address, onNode("node1"), "sourceAddress: "+second.String()))
	awaitStatus(ctx, t, "has a session with the router, from "+second.String(), "passive on the router")

	configure(ctx, t, frr, neighbours...)
	must.Succeed(t, plugin.Kill())
	must.Succeed(t, plugin.Start(ctx, plugin.config))
	deleteSpeaker(ctx, t)
	awaitState(ctx, t, "node1", "tor", isEstablished)
	awaitRoutes(ctx, t, frr, pluginRange, []netip.Addr{node1.V4}, notStale)
}

// addSecondAddress gives node1 another address until the test ends.
func addSecondAddress(ctx context.Context, t *testing.T) netip.Addr {
	t.Helper()
	const second = "192.168.10.131"
	execIn(ctx, t, "node1", "ip", "address", "add", second+"/24", "dev", "eth0")
	t.Cleanup(func() {
		execIn(context.Background(), t, "node1", "ip", "address", "delete", second+"/24", "dev", "eth0")
	})
	return netip.MustParseAddr(second)
}

// awaitStatus waits until "kubectl herald status" prints all texts.
func awaitStatus(ctx context.Context, t *testing.T, texts ...string) {
	t.Helper()
	program := must.Get(filepath.Abs(root + "/build/bin/kubectl-herald"))(t)
	await(ctx, t, fmt.Sprintf("the status to have %q", texts), func(ctx context.Context) error {
		command, err := cluster.Command(ctx, lab.Client, program, "status")
		if err != nil {
			return err
		}
		output, _ := command.CombinedOutput() // the exit code is 1 if there is a problem
		words := strings.Join(strings.Fields(string(output)), " ")
		if slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(words, text) }) {
			return fmt.Errorf("it is:\n%s", output)
		}
		return nil
	})
}
