//go:build e2e

package networks

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// The node is still in the gossip ring, because only its cable to the second network is unplugged.
func TestCableOfTheSecondNetwork(t *testing.T) {
	checkTakeover(t, "cable", "node1", onSecond(cluster.Unplug), onSecond(cluster.PlugIn))
}

// The interface of the node keeps its carrier, but the switch drops all packets.
func TestIsolatedPortOfTheSecondNetwork(t *testing.T) {
	checkTakeover(t, "isolated", "node2", onSecond(cluster.Isolate), onSecond(cluster.Unisolate))
}

// With spanning tree, the port of a switch drops all packets for some time after a cable is plugged in.
func TestPortThatForwardsLate(t *testing.T) {
	checkTakeover(t, "late", "node1", onSecond(cluster.Unplug), func(ctx context.Context, node lab.Host) error {
		return errors.Join(
			cluster.Isolate(ctx, lab.LAN2, node), cluster.PlugIn(ctx, lab.LAN2, node), sleep(ctx, 10*time.Second), cluster.Unisolate(ctx, lab.LAN2, node),
		)
	})
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// The node's second interface is a port of a bridge. Without the cable, the bridge keeps its
// carrier, because a virtual machine uses another port. The only sign of the fault is that the
// other nodes do not answer.
func TestBridgeWithoutItsCable(t *testing.T) {
	inject(t.Context(), t, "node1", replaceWithBridge, removeBridge)
	checkTakeover(t, "bridge", "node1", onSecond(cluster.Unplug), onSecond(cluster.PlugIn))
}

// Gossip uses the first network. The unplugged node answers in the second network until the other
// nodes take over. Clients may see errors until Kubernetes notices the fault, because some
// connections still go to the pod on the unplugged node.
func TestCableOfTheFirstNetwork(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "first-cable", "node1", "192.168.40.200", "fd00:40::200")
	restore := inject(ctx, t, "node1", cluster.CableOut, cluster.CableIn)
	awaitNewOwners(ctx, t, addresses, "node1")
	restore()
	awaitOwners(ctx, t, addresses, herald.Only("node1"))
}

func onFirst(change func(context.Context, lab.Network, lab.Host) error) func(context.Context, lab.Host) error {
	return func(ctx context.Context, node lab.Host) error { return change(ctx, lab.LAN, node) }
}

func onSecond(change func(context.Context, lab.Network, lab.Host) error) func(context.Context, lab.Host) error {
	return func(ctx context.Context, node lab.Host) error { return change(ctx, lab.LAN2, node) }
}

// replaceWithBridge makes the second network card a port of a bridge, as on hosts of virtual
// machines. The bridge has the addresses.
func replaceWithBridge(ctx context.Context, node lab.Host) error {
	a := lab.LAN2.AddressesOf(node)
	_, err := cluster.Exec(ctx, node, "sh", "-ec", fmt.Sprintf(`ip link add br0 address $(cat /sys/class/net/eth1/address) type bridge forward_delay 0 mcast_snooping 0
ip link add vm0 type veth peer name vethvm
ip link set vethvm up
ip link set vm0 master br0 up
ip address flush dev eth1 scope global
ip link set eth1 master br0
ip link set br0 up
ip address add %s/24 dev br0
ip address add %s/64 dev br0 nodad`, a.V4, a.V6))
	return err
}

func removeBridge(ctx context.Context, node lab.Host) error {
	a := lab.LAN2.AddressesOf(node)
	_, err := cluster.Exec(ctx, node, "sh", "-ec", fmt.Sprintf(`ip link delete br0
ip link delete vm0
ip address add %s/24 dev eth1
ip address add %s/64 dev eth1 nodad`, a.V4, a.V6))
	return err
}

// checkTakeover checks that other nodes take over while the owner has lost the second network, and
// that no connection fails when the owner has its network again.
func checkTakeover(t *testing.T, name string, owner lab.Host, fault, repair func(context.Context, lab.Host) error) {
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, name, owner, "192.168.40.200", "fd00:40::200")

	clients, err := herald.StartSlowClients(ctx, cluster, lab.Client, addresses)
	must.Succeed(t, err)
	defer clients.Stop()
	restore := inject(ctx, t, owner, fault, repair)
	err = clients.AwaitSteady(ctx, time.Now())
	for i, r := range clients.Stop() {
		t.Logf("%s: fault: %s", addresses[i], r)
	}
	must.Succeed(t, err)
	awaitNewOwners(ctx, t, addresses, owner)

	clients, err = herald.StartSlowClients(ctx, cluster, lab.Client, addresses)
	must.Succeed(t, err)
	defer clients.Stop()
	repaired := time.Now()
	restore()
	awaitOwners(ctx, t, addresses, herald.Only(owner))
	t.Logf("%s announces again %v after the repair", owner, time.Since(repaired).Round(time.Millisecond))
	must.Succeed(t, clients.AwaitSteady(ctx, time.Now()))
	for _, a := range clients.Failures() {
		t.Errorf("a connection failed %v after the repair: %v", a.Start.Sub(repaired).Round(time.Millisecond), a.Err)
	}
}

// All nodes lose the first network at the same time. Clients in the second network still reach them.
func TestSwitchOfTheFirstNetworkFails(t *testing.T) {
	t.Run("without carrier", func(t *testing.T) { checkSwitchFailure(t, cluster.CableOut, cluster.CableIn) })
	t.Run("with carrier", func(t *testing.T) { checkSwitchFailure(t, onFirst(cluster.Isolate), onFirst(cluster.Unisolate)) })
}

// checkSwitchFailure checks that the owners in the second network stay the same while a fault
// affects all nodes.
func checkSwitchFailure(t *testing.T, fault, repair func(context.Context, lab.Host) error) {
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "switch", "node1", "192.168.40.200", "fd00:40::200")
	others := service(ctx, t, "switch2", "node2", "192.168.40.210", "fd00:40::210")
	var restore []func()
	for _, node := range cluster.NodeNames() {
		restore = append(restore, inject(ctx, t, node, fault, repair))
	}
	for range 3 { // keep checking: the nodes need two seconds to notice that they have lost contact
		awaitOwners(ctx, t, addresses, herald.Only("node1"))
		awaitOwners(ctx, t, others, herald.Only("node2"))
	}
	for _, repair := range restore {
		repair()
	}
	awaitOwners(ctx, t, addresses, herald.Only("node1"))
	awaitOwners(ctx, t, others, herald.Only("node2"))
}

// The only node in the second network loses the first network. The node keeps its addresses,
// because no other node can take over.
func TestOnlyNodeInSecondNetworkLosesFirstNetwork(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "only", "node3", "192.168.40.200", "fd00:40::200")
	inject(ctx, t, "node1", cluster.DeleteInterface, cluster.AddInterface)
	inject(ctx, t, "node2", cluster.DeleteInterface, cluster.AddInterface)
	inject(ctx, t, "node3", cluster.CableOut, cluster.CableIn)
	for range 5 { // keep checking: the other nodes need two seconds to notice that they have lost node3
		awaitOwners(ctx, t, addresses, herald.Only("node3"))
	}
}

// Gossip runs over the first network, so both nodes know that the other one works. To find out
// which of them is isolated, the nodes ping other hosts in the second network.
func TestIsolatedPortInANetworkWithTwoNodes(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	inject(ctx, t, "node3", cluster.DeleteInterface, cluster.AddInterface)
	addresses := service(ctx, t, "pair", "node1", "192.168.40.200", "fd00:40::200")
	// node1 can ping the client only if the client is in node1's neighbor table. At first, another
	// node may answer the client, because node1 lost this network in the previous test.
	err := herald.Await(ctx, "the node to know the client", func(ctx context.Context) error {
		_, err := cluster.Exec(ctx, lab.Client, "ip", "neighbor", "flush", "dev", "eth1")
		must.Succeed(t, err)
		awaitAnswers(ctx, t, lab.Client, addresses)
		known, err := cluster.Exec(ctx, "node1", "ip", "neighbor", "show", "to", lab.LAN2.AddressesOf(lab.Client).V4.String())
		if err == nil && !strings.Contains(known, "lladdr") {
			err = errors.New("the node has no neighbor entry for the client")
		}
		return err
	})
	must.Succeed(t, err)
	// Wait until the client has answered a ping from the node.
	_, err = cluster.Exec(ctx, lab.Client, "tcpdump", "--immediate-mode", "-c", "1", "-i", "eth1", "icmp[icmptype] == icmp-echoreply and dst host 192.168.40.11")
	must.Succeed(t, err)
	inject(ctx, t, "node1", onSecond(cluster.Isolate), onSecond(cluster.Unisolate))
	for range 10 {
		awaitOwners(ctx, t, addresses, herald.Only("node2"))
	}
}

// The node's port in the first network keeps its carrier, but drops all packets.
// The node loses contact with the other speakers, but must not take over their addresses.
func TestIsolatedPortOfTheFirstNetwork(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	first := service(ctx, t, "first", "node1", "192.168.10.200", "fd00:10::200")
	own := service(ctx, t, "own", "node1", "192.168.40.200", "fd00:40::200")
	others := service(ctx, t, "others", "node2", "192.168.40.210", "fd00:40::210")
	restore := inject(ctx, t, "node1", onFirst(cluster.Isolate), onFirst(cluster.Unisolate))
	awaitNewOwners(ctx, t, slices.Concat(first, own), "node1")
	awaitOwners(ctx, t, others, herald.Only("node2"))
	time.Sleep(35 * time.Second) // gossip remembers lost speakers for 30 s
	awaitOwners(ctx, t, others, herald.Only("node2"))
	restore()
	awaitOwners(ctx, t, slices.Concat(first, own), herald.Only("node1"))
	awaitOwners(ctx, t, others, herald.Only("node2"))
}
