//go:build e2e

package bonds

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// What ip prints for a port of a bond that can carry traffic.
const (
	backupPortReady = "mii_status UP"
	lacpPortReady   = "collecting,distributing> ad_partner_oper_port_state 63"
)

// portChange is how long a bond may be silent while it replaces a port.
const portChange = 150 * time.Millisecond

func TestAddressStaysOnABondUntilAllPortsFail(t *testing.T) {
	for _, c := range []struct {
		mode        string
		owner, last lab.Host
		ready       string
	}{
		{"active-backup", "node1", "node2", backupPortReady},
		{"LACP", "node2", "node1", lacpPortReady},
	} {
		t.Run(c.mode, func(t *testing.T) {
			ctx, mac := begin(t), macOf(c.owner, "bond0")
			addresses := service(ctx, t, 40, 100, c.owner, "node3", c.last)
			// Unplug each port in turn, because either port may be the active one.
			for _, port := range []string{"eth1", "eth2"} {
				must.Succeed(t, herald.Repeat(t.Logf, herald.FailoverStall-portChange, func() error {
					awaitAnswer(ctx, t, "eth1", addresses, mac)
					awaitPorts(ctx, t, c.owner, c.ready) // not before awaitAnswer: a port that has just come up still shows its old LACP state
					r := record(t)
					defer unplug(ctx, t, c.owner, port)()
					awaitAnswer(ctx, t, "eth1", addresses, mac)
					return r.check(t, addresses, func(c claim) bool { return c.link != "eth1" || c.mac == mac })
				}))
			}
			failOver(ctx, t, "eth1", addresses, mac, macOf("node3", "bond0"), func() func() { return unplug(ctx, t, c.owner, "eth1", "eth2") })
		})
	}
}

// awaitPorts waits until both ports of a node's bond are in the given state.
func awaitPorts(ctx context.Context, t *testing.T, node lab.Host, state string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "both ports of the bond", func(ctx context.Context) error {
		ports, err := inGuest(ctx, "ip -netns "+string(node)+" -details link show master bond0")
		if err == nil && strings.Count(ports, state) != 2 {
			err = errors.New(ports)
		}
		return err
	}))
}

// failOver checks that a fault moves addresses from one MAC address to another, and that the
// addresses move back after the repair.
func failOver(ctx context.Context, t *testing.T, link string, addresses []netip.Addr, from, to string, fault func() (repair func())) {
	t.Helper()
	awaitAnswer(ctx, t, link, addresses, from)
	r := record(t)
	repair := fault()
	r.awaitGratuitous(ctx, t, link, addresses, to)
	awaitAnswer(ctx, t, link, addresses, to)
	repair()
	awaitAnswer(ctx, t, link, addresses, from)
}

// The kernel delivers a tagged request both to the VLAN interface and to its parent. An answer on
// the parent would have no VLAN tag.
func TestParentDoesNotAnswerTaggedRequests(t *testing.T) {
	ctx, mac := begin(t), macOf("node1", "eth3")
	addresses := service(ctx, t, 102, 230, "node1", "node2", "node3")
	awaitAnswer(ctx, t, "eth2", addresses, mac)
	awaitAnswer(ctx, t, "eth2.102", addresses, mac)
}

func TestRequestIsAnsweredInItsOwnVLAN(t *testing.T) {
	ctx, mac := begin(t), macOf("node1", "bond0")
	addresses := service(ctx, t, 100, 100, "node1", "node2")
	awaitAnswer(ctx, t, "eth1.100", addresses, mac)
	// The L2Advertisement lists no interfaces, so the owner answers in all its networks.
	awaitAnswer(ctx, t, "eth1", addresses, mac)
	// No node has an interface in VLAN 103.
	must.Succeed(t, ask(ctx, t, "eth1.103", addresses))
}

func TestAdvertisementForAVLANInterfaceReachesNoOtherVLAN(t *testing.T) {
	ctx, mac := begin(t), macOf("node1", "bond0")
	r := record(t)
	addresses := service(ctx, t, 100, 230, "node1", "node2")
	r.awaitGratuitous(ctx, t, "eth1.100", addresses, mac)
	awaitAnswer(ctx, t, "eth1.100", addresses, mac)
	must.Succeed(t, errors.Join(ask(ctx, t, "eth1", addresses), ask(ctx, t, "eth1.101", addresses)))
	must.Succeed(t, r.check(t, addresses, func(c claim) bool { return c.link == "eth1.100" }))
}

// node3 ranks first for the addresses, but has no interface in VLAN 100.
func TestOnlyNodesInTheVLANOwnItsAddresses(t *testing.T) {
	ctx, first, second := begin(t), macOf("node1", "bond0"), macOf("node2", "bond0")
	addresses := service(ctx, t, 100, 160, "node3", "node1", "node2")
	must.Succeed(t, herald.Repeat(t.Logf, herald.FailoverStall, func() error {
		awaitAnswer(ctx, t, "eth1.100", addresses, first)
		r := record(t)
		failOver(ctx, t, "eth1.100", addresses, first, second, func() func() { return unplug(ctx, t, "node1", "eth1", "eth2") })
		failOver(ctx, t, "eth1.100", addresses, first, second, func() func() { return deleteVLAN(ctx, t) })
		return r.check(t, addresses, func(c claim) bool { return !strings.HasSuffix(c.mac, ":03") })
	}))
}

// deleteVLAN deletes the interface of node1 in VLAN 100. The returned function creates it again.
func deleteVLAN(ctx context.Context, t *testing.T) func() {
	t.Helper()
	return inject(ctx, t, "ip -netns node1 link delete bond0.100", `ip -netns node1 link add bond0.100 link bond0 up type vlan id 100
		ip -netns node1 address add 192.168.100.11/24 dev bond0.100
		ip -netns node1 address add fd00:100::11/64 dev bond0.100`)
}

func TestVLANOverALinkWithoutAnAddress(t *testing.T) {
	ctx := begin(t)
	r := record(t)
	addresses := service(ctx, t, 102, 100, "node1", "node2", "node3")
	awaitAnswer(ctx, t, "eth2.102", addresses, macOf("node1", "eth3"))
	must.Succeed(t, ask(ctx, t, "eth2", addresses))
	must.Succeed(t, r.check(t, addresses, func(c claim) bool { return c.link != "eth2" }))
	failOver(ctx, t, "eth2.102", addresses, macOf("node1", "eth3"), macOf("node2", "eth3"), func() func() { return unplug(ctx, t, "node1", "eth3") })
}

func TestBridgeOverAVLANOverABond(t *testing.T) {
	ctx := begin(t)
	addresses := service(ctx, t, 101, 100, "node1", "node2", "node3")
	failOver(ctx, t, "eth1.101", addresses, macOf("node1", "br0"), macOf("node2", "br0"), func() func() { return unplug(ctx, t, "node1", "eth1", "eth2") })
}
