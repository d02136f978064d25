//go:build e2e

package bgp

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

var (
	node1 = lab.AddressesOf("node1")
	node2 = lab.AddressesOf("node2")
)

// TestPeerFields checks the session and the routes of node1 for each BGPPeer, with FRR and with BIRD.
func TestPeerFields(t *testing.T) {
	type row struct {
		name               string
		v6                 bool // the session uses IPv6
		spec               []string
		neighbour          router.Neighbour
		session            func(router.Session) error // checks the session in the router
		path               []uint32                   // AS path of the routes
		v4Routes, v6Routes bool                       // which routes the router must receive
	}
	rows := []row{
		{
			name: "external peerASN", spec: external, neighbour: router.Neighbour{ASN: nodesASN},
			session: checkASN(nodesASN), path: []uint32{nodesASN}, v4Routes: true,
		},
		{
			name: "IPv6 peerAddress", v6: true, spec: external, neighbour: router.Neighbour{ASN: nodesASN},
			session: checkASN(nodesASN), path: []uint32{nodesASN}, v6Routes: true,
		},
		{
			name: "internal peerASN", spec: []string{"myASN: 64513", "peerASN: 64513"}, neighbour: router.Neighbour{ASN: routerASN},
			session: checkASN(routerASN), v4Routes: true,
		},
		{
			name: "dynamicASN internal", spec: []string{"myASN: 64513", "dynamicASN: internal"}, neighbour: router.Neighbour{ASN: routerASN},
			session: checkASN(routerASN), v4Routes: true,
		},
		{
			name: "dynamicASN external, 4-byte ASN and routerID", spec: []string{"myASN: 4200000000", "dynamicASN: external", "routerID: 192.0.2.77"},
			neighbour: router.Neighbour{}, path: []uint32{4200000000}, v4Routes: true,
			session: func(s router.Session) error {
				return checkEqual("router ID", s.RouterID, netip.MustParseAddr("192.0.2.77"))
			},
		},
		{
			name: "localASN", spec: append(slices.Clone(external), "localASN: 64600"), neighbour: router.Neighbour{ASN: 64600},
			session: checkASN(64600), path: []uint32{64600}, v4Routes: true,
		},
		{
			name:      "localASN that makes the router external, with ebgpMultiHop",
			spec:      []string{"myASN: 64513", "peerASN: 64513", "localASN: 64600", "ebgpMultiHop: true"},
			neighbour: router.Neighbour{ASN: 64600}, session: checkASN(64600), path: []uint32{64600}, v4Routes: true,
		},
		{
			name: "holdTime and keepaliveTime", spec: append(slices.Clone(external), "holdTime: 6s", "keepaliveTime: 1s"),
			neighbour: router.Neighbour{ASN: nodesASN, HoldTime: time.Minute}, path: []uint32{nodesASN}, v4Routes: true,
			session: func(s router.Session) error { return checkEqual("hold time", s.HoldTime, 6*time.Second) },
		},
		{
			name: "password, over IPv4", spec: append(slices.Clone(external), "password: secret"),
			neighbour: router.Neighbour{ASN: nodesASN, Password: "secret"}, session: established, path: []uint32{nodesASN}, v4Routes: true,
		},
		{
			name: "password, over IPv6 with both address families", v6: true, spec: append(slices.Clone(external), "password: secret", "dualStackAddressFamily: true"),
			neighbour: router.Neighbour{ASN: nodesASN, Password: "secret", DualStack: true}, session: established, path: []uint32{nodesASN}, v6Routes: true,
		},
		{
			name: "dualStackAddressFamily, and disableMP which has no effect", spec: append(slices.Clone(external), "dualStackAddressFamily: true", "disableMP: true"),
			neighbour: router.Neighbour{ASN: nodesASN, DualStack: true}, session: established, path: []uint32{nodesASN}, v4Routes: true, v6Routes: true,
		},
		{
			name: "ttlSecurity", spec: append(slices.Clone(external), "ttlSecurity: true"),
			neighbour: router.Neighbour{ASN: nodesASN, TTLSecurity: true}, session: established, path: []uint32{nodesASN}, v4Routes: true,
		},
		{
			name: "enableGracefulRestart", spec: append(slices.Clone(external), "enableGracefulRestart: true"), neighbour: router.Neighbour{ASN: nodesASN},
			path: []uint32{nodesASN}, v4Routes: true,
			session: func(s router.Session) error {
				return checkEqual("graceful restart", s.Offers(router.GracefulRestart), true)
			},
		},
	}
	ctx := testContext(t)
	addresses := service(ctx, t, "peers")
	create(ctx, t, bgpAdvertisement("peers"))
	forEachRouter(t, func(_ context.Context, t *testing.T, r bgpRouter, name string) {
		for i, row := range rows {
			t.Run(row.name, func(t *testing.T) {
				own, node := lab.AddressesOf(r.Host()).V4, node1.V4
				if row.v6 {
					own, node = lab.AddressesOf(r.Host()).V6, node1.V6
				}
				ctx := testContext(t)
				row.neighbour.Address = node
				configure(ctx, t, r, row.neighbour)
				peerName := fmt.Sprintf("%s-%d", name, i)
				create(ctx, t, bgpPeer(peerName, own, append(slices.Clone(row.spec), onNode("node1"))...))
				awaitSession(ctx, t, r, node, row.session)
				for family, expected := range []bool{row.v4Routes, row.v6Routes} {
					if expected {
						awaitRoutes(ctx, t, r, hostPrefix(addresses[family]), []netip.Addr{node}, func(got router.Route) error { return checkPath(got, row.path) })
					}
				}
				awaitState(ctx, t, "node1", peerName, isEstablished)
			})
		}
	})
}

func checkASN(number uint32) func(router.Session) error {
	return func(s router.Session) error { return checkEqual("ASN", s.ASN, number) }
}

func checkPath(r router.Route, wanted []uint32) error {
	if !slices.Equal(r.Path, wanted) {
		return fmt.Errorf("the AS path is %v, want %v", r.Path, wanted)
	}
	return nil
}

func checkEqual[T comparable](what string, got, wanted T) error {
	if got != wanted {
		return fmt.Errorf("the %s is %v, want %v", what, got, wanted)
	}
	return nil
}

// TestSourceAddress checks that a session uses sourceAddress, and that a node without this address
// reports the reason.
func TestSourceAddress(t *testing.T) {
	ctx := testContext(t)
	source := netip.MustParseAddr("192.168.10.111")
	execIn(ctx, t, "node1", "ip", "address", "add", source.String()+"/24", "dev", "eth0")
	t.Cleanup(func() {
		execIn(context.Background(), t, "node1", "ip", "address", "delete", source.String()+"/24", "dev", "eth0")
	})
	configure(ctx, t, frr, router.Neighbour{Address: source, ASN: nodesASN})
	create(ctx, t, externalPeer("source", lab.AddressesOf(lab.Router).V4, "sourceAddress: "+source.String()))
	awaitSession(ctx, t, frr, source, established)
	awaitState(ctx, t, "node2", "source", isDown("sourceAddressMissing", source.String()))
}

// TestPassive uses a router that only opens connections: it does not listen on port 179.
func TestPassive(t *testing.T) {
	ctx := testContext(t)
	own := lab.AddressesOf(lab.Client).V4
	create(ctx, t, externalPeer("passive", own, "passive: true", onNode("node1")))
	await(ctx, t, "the node to accept the connection", func(ctx context.Context) error {
		c, err := router.Connect(ctx, cluster, lab.Client, netip.AddrPortFrom(node1.V4, 179), openFrom(own))
		if err == nil {
			t.Cleanup(func() { _ = c.Reset() })
		}
		return err
	})
	awaitState(ctx, t, "node1", "passive", isEstablished)
}

// TestMultiHop uses a router behind another router. The router in between drops the session's
// packets unless ebgpMultiHop is set.
func TestMultiHop(t *testing.T) {
	ctx := testContext(t)
	far := lab.AddressesOf(lab.Far).V4
	startScriptedPeer(ctx, t, lab.Far, far, router.WellBehaved(openFrom(far)))
	create(ctx, t, externalPeer("hops", far, onNode("node1")))
	awaitState(ctx, t, "node1", "hops", isDown("noRoute"))

	patch(ctx, t, "BGPPeer", "hops", "spec: {ebgpMultiHop: true}")
	awaitState(ctx, t, "node1", "hops", isEstablished)
}

// A router in myASN needs no ebgpMultiHop, even if localASN makes the session external. BFD must
// use multihop, too.
func TestLocalASNOverTwoHops(t *testing.T) {
	ctx := testContext(t)
	far := router.NewFRR(cluster, lab.Far)
	t.Cleanup(func() { must.Succeed(t, far.Kill()) })
	neighbour := router.Neighbour{Address: node1.V4, ASN: 64600, MultiHop: true, BFD: &fastBFD}
	must.Succeed(t, far.Start(ctx, router.Config{ASN: routerASN, Neighbours: []router.Neighbour{neighbour}}))
	addresses := service(ctx, t, "local-asn")
	create(ctx, t, bgpAdvertisement("local-asn"))
	create(ctx, t, bfdProfile("local-asn", ""))
	create(ctx, t, bgpPeer("local-asn", lab.AddressesOf(lab.Far).V4,
		"myASN: 64513", "peerASN: 64513", "localASN: 64600", "bfdProfile: local-asn", onNode("node1")))
	awaitState(ctx, t, "node1", "local-asn", isEstablishedWithBFD)
	awaitRoutes(ctx, t, far, hostPrefix(addresses[0]), []netip.Addr{node1.V4}, anyRoute)
}

// TestInterface checks unnumbered sessions, which advertise IPv4 routes with an IPv6 next hop (RFC
// 8950).
func TestInterface(t *testing.T) {
	ctx := testContext(t)
	addresses := service(ctx, t, "unnumbered")
	create(ctx, t, bgpAdvertisement("unnumbered"))
	for name, r := range map[string]bgpRouter{"frr": frr, "bird": bird} {
		t.Run(name, func(t *testing.T) { testUnnumbered(testContext(t), t, r, name, addresses) })
	}
}

func testUnnumbered(ctx context.Context, t *testing.T, r bgpRouter, name string, addresses []netip.Addr) {
	link := "to-" + name
	must.Succeed(t, cluster.AddLink(ctx, "node1", r.Host(), link))
	t.Cleanup(func() { execIn(context.Background(), t, "node1", "ip", "link", "delete", link) })
	configure(ctx, t, r, router.Neighbour{Interface: link, ASN: nodesASN, ExtendedNextHop: true})
	create(ctx, t, externalPeer("unnumbered-"+name, netip.Addr{}, "interface: "+link, onNode("node1")))

	await(ctx, t, "routes of both address families over "+link, func(ctx context.Context) error {
		routes, err := r.Routes(ctx)
		if err != nil {
			return err
		}
		for _, address := range addresses {
			found := router.RoutesTo(routes, hostPrefix(address))
			if len(found) != 1 || !found[0].NextHops[0].Is6() {
				return fmt.Errorf("the routes are %+v", routes)
			}
		}
		return nil
	})
	awaitState(ctx, t, "node1", "unnumbered-"+name, isEstablished)
	far := map[lab.Host]lab.Host{lab.Router: lab.Far, lab.Router2: lab.Far2}[r.Host()]
	for _, address := range addresses {
		awaitAnswers(ctx, t, far, address, 2)
	}
}

func TestPeerPort(t *testing.T) {
	ctx := testContext(t)
	must.Succeed(t, bird.Configure(ctx, router.Config{ASN: routerASN, Port: 1179, Neighbours: []router.Neighbour{{Address: node1.V4, ASN: nodesASN}}}))
	create(ctx, t, externalPeer("port", lab.AddressesOf(lab.Router2).V4, "peerPort: 1179", onNode("node1")))
	awaitSession(ctx, t, bird, node1.V4, established)
}

// TestVRF checks that the socket is bound to the device with the name of the VRF. The lab's kernel
// does not support VRFs, so the test uses an ordinary device.
func TestVRF(t *testing.T) {
	ctx := testContext(t)
	configure(ctx, t, frr, router.Neighbour{Address: node1.V4, ASN: nodesASN})
	create(ctx, t, externalPeer("red", lab.AddressesOf(lab.Router).V4, "vrf: red", onNode("node1")))
	isDownInVRF := func(s sessionState) error {
		if s.BGPStatus == "Established" || s.VRF != "red" || s.Message == "" {
			return fmt.Errorf("it is %+v", s)
		}
		return nil
	}
	awaitState(ctx, t, "node1", "red", isDownInVRF)
	patch(ctx, t, "BGPPeer", "red", "spec: {vrf: eth0}")
	awaitSession(ctx, t, frr, node1.V4, established)
}

func TestPeerNodeSelectors(t *testing.T) {
	ctx := testContext(t)
	configure(ctx, t, bird, router.NodeNeighbours(cluster, router.Neighbour{ASN: nodesASN})...)
	create(ctx, t, externalPeer("some", lab.AddressesOf(lab.Router2).V4, onNode("node2")))
	awaitSession(ctx, t, bird, node2.V4, established)
	sessions, err := bird.Sessions(ctx)
	must.Succeed(t, err)
	for _, s := range sessions {
		if s.Established != (s.Neighbour == node2.V4.String()) {
			t.Errorf("got %+v", s)
		}
	}
}

const passwords = `
apiVersion: v1
kind: Secret
metadata: {name: password}
type: kubernetes.io/basic-auth
stringData: {username: "", password: first}
`

// TestPasswordChange changes the password in the Secret and in the BGPPeer. The speakers may read
// this Secret, and no others.
func TestPasswordChange(t *testing.T) {
	ctx := testContext(t)
	create(ctx, t, passwords)
	configurePassword := func(password string) {
		configure(ctx, t, bird, router.Neighbour{Address: node1.V4, ASN: nodesASN, Password: password})
	}
	configurePassword("first")
	create(ctx, t, externalPeer("secret", lab.AddressesOf(lab.Router2).V4, "passwordSecret: {name: password}", onNode("node1")))
	awaitSession(ctx, t, bird, node1.V4, established)
	for secret, want := range map[string]string{"password": "yes", "metallb-webhook-cert": "no"} {
		// kubectl fails if the answer is no.
		answer, _ := cluster.Kubectl(ctx, "auth", "can-i", "get", "secret/"+secret, "--as=system:serviceaccount:metallb-system:speaker", "--namespace", herald.Namespace).Output()
		if got := strings.TrimSpace(string(answer)); got != want {
			t.Errorf("may the speakers read Secret %s? %q, want %s", secret, got, want)
		}
	}

	configurePassword("second")
	awaitState(ctx, t, "node1", "secret", isDown("passwordSuspected"))
	patch(ctx, t, "Secret", "password", "stringData: {password: second}")
	awaitSession(ctx, t, bird, node1.V4, established)
	awaitState(ctx, t, "node1", "secret", isEstablished)

	configurePassword("third")
	patch(ctx, t, "BGPPeer", "secret", "spec: {passwordSecret: null, password: third}")
	awaitSession(ctx, t, bird, node1.V4, established)
}

func TestPeerInVersionV1Beta1(t *testing.T) {
	ctx := testContext(t)
	configure(ctx, t, bird, router.Neighbour{Address: node1.V4, ASN: nodesASN})
	manifest := externalPeer("v1beta1", lab.AddressesOf(lab.Router2).V4, "holdTime: 9s", "routerID: 192.0.2.9", onNode("node1"))
	create(ctx, t, "apiVersion: metallb.io/v1beta1"+manifest[len("apiVersion: metallb.io/v1beta2"):])
	awaitSession(ctx, t, bird, node1.V4, func(s router.Session) error {
		return errors.Join(checkEqual("hold time", s.HoldTime, 9*time.Second), checkEqual("router ID", s.RouterID, netip.MustParseAddr("192.0.2.9")))
	})
}

func TestPeersWithDifferentASNsAndRouterIDs(t *testing.T) {
	ctx := testContext(t)
	configure(ctx, t, frr, router.Neighbour{Address: node1.V4})
	configure(ctx, t, bird, router.Neighbour{Address: node1.V4})
	create(ctx, t, bgpPeer("one", lab.AddressesOf(lab.Router).V4, "myASN: 64601", "peerASN: 64513", "routerID: 192.0.2.1", onNode("node1")))
	create(ctx, t, bgpPeer("other", lab.AddressesOf(lab.Router2).V4, "myASN: 64602", "peerASN: 64513", "routerID: 192.0.2.2", onNode("node1")))
	for n, r := range []bgpRouter{frr, bird} {
		awaitSession(ctx, t, r, node1.V4, func(s router.Session) error {
			id := netip.AddrFrom4([4]byte{192, 0, 2, byte(1 + n)})
			return errors.Join(checkEqual("ASN", s.ASN, uint32(64601+n)), checkEqual("router ID", s.RouterID, id))
		})
	}
}

func execIn(ctx context.Context, t *testing.T, host lab.Host, command ...string) {
	t.Helper()
	_, err := cluster.Exec(ctx, host, command...)
	must.Succeed(t, err)
}
