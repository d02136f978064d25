//go:build e2e

package racks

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

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// rack is a router with a cable to each of its nodes, and a client behind it. In rack R, node N has
// the address 10.R.N.2 and the gateway 10.R.N.1. The LAN of the lab is only the management network.
type rack struct {
	*router.FRR
	number int
	client lab.Host
}

var routedAddress = netip.MustParseAddr("198.51.100.1")

const routedObjects = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: routed, namespace: metallb-system}
spec: {addresses: [198.51.100.0/24]}
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: {name: routed, namespace: metallb-system}
spec: {peers: [tor, static, uplinks]}
---
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata: {name: patient, namespace: metallb-system}
spec: {detectMultiplier: 30}
---
apiVersion: v1
kind: Secret
metadata: {name: tor, namespace: metallb-system}
type: kubernetes.io/basic-auth
stringData: {password: hunter2}
`

func bgpPeer(name, spec string) string {
	return fmt.Sprintf("apiVersion: metallb.io/v1beta2\nkind: BGPPeer\nmetadata: {name: %s, namespace: metallb-system}\n"+
		"spec: {dynamicASN: external, bfdProfile: patient, passwordSecret: {name: tor}, %s}\n", name, spec)
}

var torPeer = bgpPeer("tor", "myASNFrom: {nodeLabel: example.org/asn}, defaultGateway: {within: [10.0.0.0/8]}, enableGracefulRestart: true")

func onlyOn(node lab.Host) string {
	return fmt.Sprintf("nodeSelectors: [{matchLabels: {kubernetes.io/hostname: %s}}]", node)
}

// Each step begins with the state that the previous one has left. The steps remove default routes
// and move a node to another rack. So they need a management network, which the fabric lacks.
func TestOnePeerForAllRacks(t *testing.T) {
	racks := buildRacks(t)
	for _, step := range []struct {
		name string
		run  func(context.Context, *testing.T, [2]rack)
	}{
		{"each node finds its router", findRouters},
		{"the label of a node becomes invalid", spoilLabel},
		{"the default route is gone", removeRoute},
		{"a node moves to the other rack", moveNode},
		{"a static peer wins", addStaticPeer},
		{"two uplinks have the same link-local gateway", addUplinks},
		{"a speaker restarts gracefully", restartSpeaker},
	} {
		passed := t.Run(step.name, func(t *testing.T) { step.run(herald.Begin(t, cluster), t, racks) })
		if !passed {
			return
		}
	}
}

func buildRacks(t *testing.T) [2]rack {
	ctx := startLab(t, "")
	must.Succeed(t, herald.InstallLight(ctx, cluster, root))
	must.Succeed(t, herald.DeployWeb(ctx, cluster, routedObjects))
	racks := [2]rack{{router.NewFRR(cluster, lab.Router), 1, lab.Far}, {router.NewFRR(cluster, lab.Router2), 2, lab.Far2}}
	for _, node := range cluster.NodeNames() {
		runIP(ctx, t, node, "route del default", "route del 192.168.20.0/24", "route del 192.168.30.0/24")
	}
	racks[0].plug(ctx, t, 1)
	racks[0].plug(ctx, t, 2)
	racks[1].plug(ctx, t, 3)
	for _, r := range racks {
		common := router.Neighbour{Password: "hunter2", BFD: &router.BFD{Multiplier: 30}}
		config := router.Config{ASN: uint32(64600 + r.number), Extra: "router bgp\n bgp bestpath as-path multipath-relax\nexit"}
		for node := 1; node <= 3; node++ {
			common.Address = r.addressOf(node)
			config.Neighbours = append(config.Neighbours, common)
		}
		common.Address = netip.Addr{}
		common.Interface = r.secondCable()
		common.ExtendedNextHop = true
		config.Neighbours = append(config.Neighbours, common)
		must.Succeed(t, cluster.AddLink(ctx, "node1", r.Host(), r.secondCable()))
		runIP(ctx, t, r.Host(), "address flush dev "+r.secondCable(), "address add fe80::1/64 dev "+r.secondCable())
		must.Succeed(t, r.Start(ctx, config))
	}
	svc := herald.WebService("web", routedAddress)
	svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal
	svc.Spec.IPFamilyPolicy = new(corev1.IPFamilyPolicySingleStack)
	must.Get(cluster.Client().CoreV1().Services("default").Create(ctx, svc, metav1.CreateOptions{}))(t)
	return racks
}

func findRouters(ctx context.Context, t *testing.T, racks [2]rack) {
	kubectl(ctx, t, "label node node1 example.org/asn=65001")
	kubectl(ctx, t, "label node node2 example.org/asn=4200000002")
	must.Succeed(t, cluster.Apply(ctx, torPeer))
	awaitText(ctx, t, get("bgppeer tor"), "2/3", "node3: gateway 10.2.3.1: the label example.org/asn is missing on Node node3")
	awaitText(ctx, t, plugin("doctor"), "the label example.org/asn is missing on Node node3")
	racks[0].awaitNodes(ctx, t, "node1", "node2")

	kubectl(ctx, t, "label node node3 example.org/asn=65003")
	racks[1].awaitNodes(ctx, t, "node3")
	awaitText(ctx, t, sessionStates, "node1 tor 10.1.1.1 65001 Established Up", "node2 tor 10.1.2.1 4200000002 Established Up", "node3 tor 10.2.3.1 65003 Established Up")
	awaitText(ctx, t, plugin("bgp"), "3 of 3 BGP sessions established", "tor node2 4200000002 10.1.2.1 IPv4 Established")
	awaitText(ctx, t, plugin("why", "web"), "advertises to tor", "!down")
	if got := racks[0].session(ctx, t, 2).ASN; got != 4200000002 {
		t.Errorf("the router sees node2 in AS %d", got)
	}
}

func spoilLabel(ctx context.Context, t *testing.T, racks [2]rack) {
	kubectl(ctx, t, "label --overwrite node node1 example.org/asn=AS65001")
	awaitText(ctx, t, get("bgppeer tor -o yaml"), `Node node1 is "AS65001"`, "the node keeps AS 65001", "established: 3/3")
	awaitText(ctx, t, plugin("doctor"), "ends when the speaker restarts")
	kubectl(ctx, t, "label --overwrite node node1 example.org/asn=65001")
	awaitText(ctx, t, get("bgppeer tor -o yaml"), "!AS65001")
	racks[0].wantNoEnd(ctx, t, 1)
}

// Two nodes lose the routes to their gateways, and keep their sessions. One of these then ends for
// another reason.
func removeRoute(ctx context.Context, t *testing.T, racks [2]rack) {
	runIP(ctx, t, "node1", "route del default")
	runIP(ctx, t, "node2", "route replace default via 192.168.10.1")
	time.Sleep(35 * time.Second) // the fault itself
	racks[0].wantNoEnd(ctx, t, 1)
	racks[0].wantNoEnd(ctx, t, 2)
	awaitText(ctx, t, get("bgppeer tor"), "3/3")
	runIP(ctx, t, "node1", "route add default via 10.1.1.1")

	must.Succeed(t, racks[0].Reset(ctx, racks[0].addressOf(2)))
	awaitText(ctx, t, get("bgppeer tor"), "2/3", "node2: no default gateway is inside spec.defaultGateway.within", "192.168.10.1")
	racks[0].awaitNodes(ctx, t, "node1")
	runIP(ctx, t, "node2", "route replace default via 10.1.2.1")
	racks[0].awaitNodes(ctx, t, "node1", "node2")
}

func moveNode(ctx context.Context, t *testing.T, racks [2]rack) {
	runIP(ctx, t, "node2", "link delete "+cable(2))
	racks[1].plug(ctx, t, 2)
	awaitText(ctx, t, sessionStates, "node2 tor 10.2.2.1 4200000002 Established Up", "!10.1.2.1")
	racks[1].awaitNodes(ctx, t, "node2", "node3")
	racks[0].awaitNodes(ctx, t, "node1")
	awaitText(ctx, t, get("bgppeer tor"), "3/3")
}

func addStaticPeer(ctx context.Context, t *testing.T, racks [2]rack) {
	kubectl(ctx, t, "annotate node node2 example.org/asn=65222")
	static := bgpPeer("static", "myASNFrom: {nodeAnnotation: example.org/asn}, peerAddress: 10.2.2.1, "+onlyOn("node2"))
	file := filepath.Join(t.TempDir(), "static.yaml")
	must.Succeed(t, os.WriteFile(file, []byte(static), 0o644))
	const served = "BGPPeer static has the session with the gateway 10.2.2.1"
	awaitText(ctx, t, plugin("plan", "-f", file), "new static node2 65222 10.2.2.1", "none tor node2 4200000002 10.2.2.1 "+served, "!10.1.2.1")

	must.Succeed(t, cluster.Apply(ctx, static))
	awaitText(ctx, t, sessionStates, "node2 static 10.2.2.1 65222 Established Up")
	awaitText(ctx, t, get("bgppeer tor -o yaml"), "2/2 sessions are established; node2: "+served)
	awaitText(ctx, t, plugin("bgp"), "3 of 3 BGP sessions established", served)
	kubectl(ctx, t, "annotate --overwrite node node2 example.org/asn=65223")
	awaitText(ctx, t, sessionStates, "node2 static 10.2.2.1 65223 Established Up")
	racks[1].awaitNodes(ctx, t, "node2", "node3")

	must.Succeed(t, cluster.Delete(ctx, static))
	awaitText(ctx, t, sessionStates, "node2 tor 10.2.2.1 4200000002 Established Up", "!static")
}

func addUplinks(ctx context.Context, t *testing.T, racks [2]rack) {
	route := fmt.Sprintf("default metric 100 nexthop via inet6 fe80::1 dev %s nexthop via inet6 fe80::1 dev %s", racks[0].secondCable(), racks[1].secondCable())
	runIP(ctx, t, "node1", "-4 route add "+route)
	must.Succeed(t, cluster.Apply(ctx, bgpPeer("uplinks", `myASN: 65001, defaultGateway: {within: ["fe80::1/128"]}, `+onlyOn("node1"))))
	awaitText(ctx, t, sessionStates, "node1 uplinks fe80::1%second1 <none> Established Up", "node1 uplinks fe80::1%second2 <none> Established Up")
	awaitText(ctx, t, get("bgppeer uplinks"), "2/2")
	racks[1].awaitRoutesFrom(ctx, t, "10.2.2.2", "10.2.3.2", "second2")
	racks[0].awaitRoutesFrom(ctx, t, "10.1.1.2", "second1")

	kubectl(ctx, t, "-n metallb-system delete bgppeer uplinks")
	runIP(ctx, t, "node1", "-4 route del default metric 100")
	racks[0].awaitNodes(ctx, t, "node1")
	racks[1].awaitNodes(ctx, t, "node2", "node3")
}

// node1 is alone in its rack.
func restartSpeaker(ctx context.Context, t *testing.T, racks [2]rack) {
	clients := must.Get(herald.StartSlowClients(ctx, cluster, racks[0].client, []netip.Addr{routedAddress}))(t)
	replaceSpeaker(ctx, t, "node1")
	must.Succeed(t, herald.Await(ctx, "a second session", func(ctx context.Context) error {
		if s := racks[0].session(ctx, t, 1); !s.Established || s.Ups != 2 {
			return fmt.Errorf("got %+v", s)
		}
		return nil
	}))
	clients.Stop()
	if failed := clients.Failures(); len(failed) > 0 {
		t.Errorf("%d connections failed, the first with %v", len(failed), failed[0].Err)
	}
}

func cable(node int) string { return fmt.Sprint("uplink", node) }

// secondCable is a link to node1 that has only link-local addresses.
func (r rack) secondCable() string { return fmt.Sprint("second", r.number) }

func (r rack) addressOf(node int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, byte(r.number), byte(node), 2})
}

// plug connects a node to the router, and gives it an address and a default route.
func (r rack) plug(ctx context.Context, t *testing.T, node int) {
	t.Helper()
	address := r.addressOf(node)
	must.Succeed(t, cluster.AddLink(ctx, lab.NodeName(node), r.Host(), cable(node)))
	runIP(ctx, t, r.Host(), fmt.Sprintf("address add %s/30 dev %s", address.Prev(), cable(node)))
	runIP(ctx, t, lab.NodeName(node), fmt.Sprintf("address add %s/30 dev %s", address, cable(node)), "route add default via "+address.Prev().String())
}

func (r rack) session(ctx context.Context, t *testing.T, node int) router.Session {
	t.Helper()
	return router.SessionWith(must.Get(r.Sessions(ctx))(t), r.addressOf(node))
}

func (r rack) wantNoEnd(ctx context.Context, t *testing.T, node int) {
	t.Helper()
	if s := r.session(ctx, t, node); !s.Established || s.Downs > 0 {
		t.Errorf("the session of node%d has ended: %+v", node, s)
	}
}

// awaitRoutesFrom waits until the router has the route to the Service from exactly these neighbours.
func (r rack) awaitRoutesFrom(ctx context.Context, t *testing.T, want ...string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, fmt.Sprint("routes from ", want), func(ctx context.Context) error {
		routes, err := r.Routes(ctx)
		var got []string
		for _, route := range router.RoutesTo(routes, netip.PrefixFrom(routedAddress, 32)) {
			got = append(got, route.From)
		}
		if err == nil && !slices.Equal(got, want) {
			return fmt.Errorf("got routes from %s", got)
		}
		return err
	}))
}

// awaitNodes waits until 30 connections in a row from the client behind the router succeed, and
// reach exactly these nodes.
func (r rack) awaitNodes(ctx context.Context, t *testing.T, want ...string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, fmt.Sprint("answers from ", want), func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		var got []string
		for range 30 {
			_, node, err := herald.Get(ctx, cluster.DialFrom(r.client), fmt.Sprintf("http://%s/node", routedAddress), "")
			if err != nil {
				return err
			}
			got = append(got, strings.TrimSpace(node))
		}
		slices.Sort(got)
		got = slices.Compact(got)
		if !slices.Equal(got, want) {
			return fmt.Errorf("got answers from %s", got)
		}
		return nil
	}))
}

func replaceSpeaker(ctx context.Context, t *testing.T, node lab.Host) {
	t.Helper()
	kubectl(ctx, t, "-n metallb-system delete pod "+must.Get(herald.Speaker(ctx, cluster, node))(t).Name)
	must.Succeed(t, herald.AwaitReady(ctx, cluster))
}

func runIP(ctx context.Context, t *testing.T, host lab.Host, commands ...string) {
	t.Helper()
	for _, command := range commands {
		must.Get(cluster.Exec(ctx, host, strings.Fields("ip "+command)...))(t)
	}
}

func kubectl(ctx context.Context, t *testing.T, arguments string) {
	t.Helper()
	output, err := cluster.Kubectl(ctx, strings.Fields(arguments)...).CombinedOutput()
	if err != nil {
		t.Fatalf("kubectl %s: %v: %s", arguments, err, output)
	}
}

func get(arguments string) func(context.Context) string {
	return func(ctx context.Context) string {
		return wordsOf(cluster.Kubectl(ctx, strings.Fields("-n metallb-system get "+arguments)...))
	}
}

var sessionStates = get("bgpsessionstates -o custom-columns=:.status.node,:.status.bgpPeer,:.status.peer,:.status.nodeASN,:.status.bgpStatus,:.status.bfdStatus")
