//go:build e2e

package bgp

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// TestRelayPacketTooBig runs the first remedy for "Large answers hang" on the page "Pitfalls", with
// both traffic policies and IP families.
func TestRelayPacketTooBig(t *testing.T) {
	ctx := testContext(t)
	turnOffSecondChance(ctx, t)
	peerWithAllNodes(ctx, t, frr, "relay")
	create(ctx, t, bgpAdvertisement("relay"))
	withCluster, withLocal := service(ctx, t, "relay"), service(ctx, t, "relay-local", local)
	addresses := slices.Concat(withCluster, withLocal)
	for _, address := range addresses {
		awaitKernel(ctx, t, lab.Router, address, cluster.NodeNames())
		awaitAnswers(ctx, t, lab.Far, address, 3)
	}
	clients := addTunnel(ctx, t)

	t.Run("large answers hang without the field", func(t *testing.T) {
		must.Succeed(t, herald.AwaitICMPSockets(ctx, cluster, 0))
		// With the policy Cluster, pods see only the addresses of the nodes. A few lucky errors can
		// then help all clients.
		for _, address := range withLocal {
			clients.check(ctx, t, address, "/large", true)
		}
	})

	patch(ctx, t, "BGPAdvertisement", "relay", "spec: {relayPacketTooBig: true}")
	must.Succeed(t, herald.AwaitICMPSockets(ctx, cluster, 1))
	for _, address := range withCluster {
		t.Run("one error for "+address.String(), func(t *testing.T) { checkOneError(ctx, t, address) })
	}
	t.Run("no answer hangs with the field", func(t *testing.T) {
		for _, address := range addresses {
			clients.check(ctx, t, address, "/large", false)
		}
	})

	patch(ctx, t, "BGPAdvertisement", "relay", "spec: {relayPacketTooBig: false}")
	must.Succeed(t, herald.AwaitICMPSockets(ctx, cluster, 0))
}

// checkOneError sends an error about a connection that no node knows, so all kernels forward it.
// The original loops, as in "Routing loops" on the page "Pitfalls". Its TTL is odd on the router
// and even on the nodes, and that of a copy is the opposite.
func checkOneError(ctx context.Context, t *testing.T, address netip.Addr) {
	const (
		table   = "table inet filter { chain in { type filter hook prerouting priority raw; %s }; chain out { type filter hook output priority raw; %s }; }"
		withTTL = "icmp type destination-unreachable icmp mtu 1333 ip ttl %[1]s counter; icmpv6 type packet-too-big icmpv6 mtu 1333 ip6 hoplimit %[1]s counter;"
		answers = "icmp type { time-exceeded, redirect } counter; icmpv6 type { time-exceeded, nd-redirect } counter;"
	)
	addRules(ctx, t, lab.Router, fmt.Sprintf(table, fmt.Sprintf(withTTL, "{ 1, 2 }"), ""))
	for _, node := range cluster.NodeNames() {
		addRules(ctx, t, node, fmt.Sprintf(table, fmt.Sprintf(withTTL, "3"), answers))
	}
	sendTooBig(ctx, t, address, 1333)
	await(ctx, t, "the error and its copies to end", func(ctx context.Context) error {
		onNodes := 0
		for _, node := range cluster.NodeNames() {
			onNodes += countedPackets(ctx, t, node, "filter")
		}
		return errors.Join(
			checkEqual("copies that the nodes have got, and their answers", onNodes, 2),
			checkEqual("the last round of the original, and copies that came to the router", countedPackets(ctx, t, lab.Router, "filter"), 1+2),
		)
	})
}

// sendTooBig sends an error with the TTL 65 from the host "far". It quotes a UDP datagram of the
// address to that host.
func sendTooBig(ctx context.Context, t *testing.T, to netip.Addr, mtu uint16) {
	t.Helper()
	far, datagram := lab.AddressesOf(lab.Far), []byte{0, 80, 0x10, 0, 5, 0, 0, 0}
	mtuField := []byte{0, 0, byte(mtu >> 8), byte(mtu)}
	network, m := "ip4:1", icmp.Message{Type: ipv4.ICMPTypeDestinationUnreachable, Code: 4}
	header := slices.Concat([]byte{0x45, 0, 5, 0x94, 0, 0, 0x40, 0, 62, 17, 0, 0}, to.AsSlice(), far.V4.AsSlice())
	if to.Is6() {
		network, m = "ip6:58", icmp.Message{Type: ipv6.ICMPTypePacketTooBig}
		header = slices.Concat([]byte{0x60, 0, 0, 0, 5, 0x6c, 17, 62}, to.AsSlice(), far.V6.AsSlice())
	}
	m.Body = &icmp.RawBody{Data: slices.Concat(mtuField, header, datagram)}
	message, err := m.Marshal(nil) // the kernel computes the checksum of ICMPv6
	must.Succeed(t, err)

	conn, err := cluster.Dial(ctx, lab.Far, network, to.String())
	must.Succeed(t, err)
	defer conn.Close()
	if to.Is6() {
		must.Succeed(t, ipv6.NewConn(conn).SetHopLimit(65))
	} else {
		must.Succeed(t, ipv4.NewConn(conn).SetTTL(65))
	}
	_, err = conn.Write(message)
	must.Succeed(t, err)
}
