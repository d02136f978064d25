//go:build e2e

package bonds

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// node1 has an active-backup bond, and node2 has a bond with LACP.
func TestBGPSessionStaysOnABondUntilAllPortsFail(t *testing.T) {
	ctx := begin(t)
	frr := startFRR(ctx, t, lab.Router, neighbour("192.168.40.11"), neighbour("192.168.40.12"))
	createPeer(ctx, t, "bond", "node1, node2", "peerAddress: 192.168.40.1, bfdProfile: patient")
	addresses := service(ctx, t, routed, 100)
	awaitBoth := func() {
		awaitSession(ctx, t, "node1", "bond", isUpWithBFD)
		awaitSession(ctx, t, "node2", "bond", isUpWithBFD)
		awaitNextHops(ctx, t, frr, addresses, "192.168.40.11", "fd00:40::11", "192.168.40.12", "fd00:40::12")
		awaitPorts(ctx, t, "node1", backupPortReady)
		awaitPorts(ctx, t, "node2", lacpPortReady)
	}
	for _, port := range []string{"eth1", "eth2"} {
		must.Succeed(t, herald.Repeat(t.Logf, bfdStall, func() error {
			awaitBoth()
			var repair1, repair2 func()
			defer func() { repair1(); repair2() }()
			return lasts(ctx, t, frr, func() { repair1, repair2 = unplug(ctx, t, "node1", port), unplug(ctx, t, "node2", port) })
		}))
	}

	repair1 := unplug(ctx, t, "node1", "eth1", "eth2")
	awaitSession(ctx, t, "node1", "bond", isDown("the link is down: bond0"))
	awaitNextHops(ctx, t, frr, addresses, "192.168.40.12", "fd00:40::12")
	repair2 := unplug(ctx, t, "node2", "eth1", "eth2")
	awaitSession(ctx, t, "node2", "bond", isDown("the link is down: bond0"))
	awaitNextHops(ctx, t, frr, addresses)
	repair1()
	repair2()
	awaitBoth()
}

func TestBGPOnAVLAN(t *testing.T) {
	for name, c := range map[string]struct{ node, router string }{
		"ipv4": {"192.168.100.11", "192.168.100.1"},
		"ipv6": {"fd00:100::11", "fd00:100::1"},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, peer := begin(t), "vlan-"+name
			frr := startFRR(ctx, t, lab.Router, neighbour(c.node))
			createPeer(ctx, t, peer, "node1", fmt.Sprintf("peerAddress: %q, bfdProfile: patient", c.router))
			addresses := service(ctx, t, routed, 100)
			awaitUp := func() {
				awaitSession(ctx, t, "node1", peer, isUpWithBFD)
				awaitNextHops(ctx, t, frr, addresses, "192.168.100.11", "fd00:100::11")
			}
			awaitUp()

			// The VLAN interface loses its carrier with the bond.
			repair := unplug(ctx, t, "node1", "eth1", "eth2")
			awaitSession(ctx, t, "node1", peer, isDown("the link is down: bond0.100"))
			awaitNextHops(ctx, t, frr, addresses)
			repair()
			awaitUp()

			repair = deleteVLAN(ctx, t)
			awaitNextHops(ctx, t, frr, addresses)
			repair()
			must.Succeed(t, herald.Repeat(t.Logf, bfdStall, func() error { awaitUp(); return lasts(ctx, t, frr, func() {}) }))
		})
	}
}

// addVRF gives node1 the VRF "red" with an interface in VLAN 104. The returned function deletes both.
func addVRF(ctx context.Context, t *testing.T) func() {
	t.Helper()
	return inject(ctx, t, `ip -netns node1 -batch - <<END
link add red up type vrf table 104
link add bond0.104 link bond0 type vlan id 104
link set bond0.104 master red up
address add 192.168.100.11/24 dev bond0.104
address add fd00:104::11/64 dev bond0.104
END`, "ip -netns node1 link delete bond0.104; ip -netns node1 link delete red")
}

// The VRF and the default VRF have the same IPv4 addresses for the node and for the router, but
// lead to different routers.
func TestBGPInAVRFWithTheAddressesOfTheDefaultVRF(t *testing.T) {
	ctx := begin(t)
	deleteVRF := addVRF(ctx, t)
	signed := neighbour("192.168.100.11")
	signed.Password = "only-in-red"
	outside, inside := startFRR(ctx, t, lab.Router, neighbour("192.168.100.11")), startFRR(ctx, t, lab.Router2, signed)
	createPeer(ctx, t, "outside", "node1", "peerAddress: 192.168.100.1, bfdProfile: patient")
	createPeer(ctx, t, "inside", "node1", "peerAddress: 192.168.100.1, bfdProfile: patient, vrf: red, password: only-in-red")
	addresses := service(ctx, t, routed, 100)
	awaitBoth := func() {
		awaitSession(ctx, t, "node1", "outside", isUpWithBFD)
		awaitSession(ctx, t, "node1", "inside", isUpWithBFD)
		awaitNextHops(ctx, t, outside, addresses, "192.168.100.11", "fd00:100::11")
		awaitNextHops(ctx, t, inside, addresses, "192.168.100.11", "fd00:104::11")
	}
	awaitBoth()

	must.Succeed(t, herald.Repeat(t.Logf, bfdStall, func() error {
		awaitBoth()
		return lasts(ctx, t, outside, func() {
			deleteVRF()
			awaitSession(ctx, t, "node1", "inside", isDown("red"))
			awaitNextHops(ctx, t, inside, addresses)
			deleteVRF = addVRF(ctx, t)
			awaitBoth()
		})
	}))
	must.Succeed(t, herald.Repeat(t.Logf, bfdStall, func() error { awaitBoth(); return lasts(ctx, t, inside, func() {}) }))
}

// Without BFD, only the speaker's view of the links ends a session before the hold time. Another
// VRF still has a link with the same address.
func TestBGPSessionEndsWithTheLinkOfItsVRF(t *testing.T) {
	ctx := begin(t)
	addVRF(ctx, t)
	plain := neighbour("192.168.100.11")
	plain.BFD = nil
	startFRR(ctx, t, lab.Router2, plain)
	createPeer(ctx, t, "vrf-link", "node1", "peerAddress: 192.168.100.1, vrf: red")
	for _, c := range []struct{ fault, repair, message string }{
		{"link set bond0.104 down", "link set bond0.104 up", "the link is down: bond0.104"},
		{"address delete 192.168.100.11/24 dev bond0.104", "address add 192.168.100.11/24 dev bond0.104", ""},
	} {
		awaitSession(ctx, t, "node1", "vrf-link", isUp)
		repair := inject(ctx, t, "ip -netns node1 "+c.fault, "ip -netns node1 "+c.repair)
		awaitSession(ctx, t, "node1", "vrf-link", isDown(c.message))
		repair()
	}
	awaitSession(ctx, t, "node1", "vrf-link", isUp)
}

func TestKindsOfBGPSessionsInAVRF(t *testing.T) {
	internal, multiHop := neighbour("fd00:104::11"), neighbour("192.168.100.11")
	internal.ASN, multiHop.MultiHop = routerASN, true
	unnumbered := router.Neighbour{Interface: "vlan104", ASN: nodesASN, ExtendedNextHop: true, BFD: patient}
	for name, c := range map[string]struct {
		neighbour router.Neighbour
		options   string
	}{
		"ipv6":           {neighbour("fd00:104::11"), "vrf: red, peerAddress: 'fd00:104::1'"},
		"internal":       {internal, "vrf: red, peerAddress: 'fd00:104::1', myASN: 64513"},
		"multihop":       {multiHop, "vrf: red, peerAddress: 192.168.100.1, ebgpMultiHop: true, sourceAddress: 192.168.100.11"},
		"unnumbered":     {unnumbered, "vrf: red, interface: bond0.104"},
		"gateway":        {neighbour("192.168.100.11"), "vrf: red, defaultGateway: {within: [192.168.100.0/24]}"},
		"only-interface": {unnumbered, "interface: bond0.104"},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := begin(t)
			addVRF(ctx, t)
			if strings.Contains(c.options, "defaultGateway") {
				inject(ctx, t, "ip -netns node1 route add default via 192.168.100.1 vrf red", "ip -netns node1 route delete default vrf red")
			}
			frr := startFRR(ctx, t, lab.Router2, c.neighbour)
			createPeer(ctx, t, name, "node1", c.options+", bfdProfile: patient")
			addresses := service(ctx, t, routed, 100)
			must.Succeed(t, herald.Repeat(t.Logf, bfdStall, func() error {
				awaitSession(ctx, t, "node1", name, isUpWithBFD)
				return lasts(ctx, t, frr, func() {})
			}))
			await(ctx, t, "the routes in the router's kernel", func(ctx context.Context) error {
				for _, a := range addresses {
					if _, err := cluster.Exec(ctx, lab.Router2, "sh", "-c", "ip route get $0 | grep 'dev vlan104'", a.String()); err != nil {
						return fmt.Errorf("the route to %s does not use vlan104: %w", a, err)
					}
				}
				return nil
			})
		})
	}
}

// With the wrong peerPort, the node cannot connect. So both routers have to reach port 179 of the
// node, each in its own VRF.
func TestRoutersConnectInsideAndOutsideOfAVRF(t *testing.T) {
	// With 1, a listener in the default VRF also takes its port in all other VRFs.
	for _, accept := range []string{"0", "1"} {
		t.Run("tcp_l3mdev_accept="+accept, func(t *testing.T) {
			ctx := begin(t)
			const set = "ip netns exec node1 sysctl net.ipv4.tcp_l3mdev_accept="
			inject(ctx, t, set+accept, set+"0")
			checkRoutersConnect(ctx, t, "passive"+accept)
		})
	}
}

func checkRoutersConnect(ctx context.Context, t *testing.T, name string) {
	t.Helper()
	addVRF(ctx, t)
	addresses := service(ctx, t, routed, 100)
	for _, c := range []struct {
		router            lab.Host
		name, vrf, nextV6 string
	}{{lab.Router, name, "", "fd00:100::11"}, {lab.Router2, name + "-red", "red", "fd00:104::11"}} {
		signed := neighbour("192.168.100.11")
		signed.Password, signed.BFD = c.name, nil
		frr := startFRR(ctx, t, c.router, signed)
		createPeer(ctx, t, c.name, "node1", fmt.Sprintf("peerAddress: 192.168.100.1, peerPort: 178, passive: true, vrf: %q, password: %s", c.vrf, c.name))
		must.Succeed(t, frr.Command(ctx, "configure terminal", "router bgp", "neighbor 192.168.100.11 timers connect 1", "no neighbor 192.168.100.11 passive"))
		awaitSession(ctx, t, "node1", c.name, isUp)
		awaitNextHops(ctx, t, frr, addresses, "192.168.100.11", c.nextV6)
	}
}
