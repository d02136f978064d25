//go:build e2e

package bgp

import (
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// unusedPort is no port of the Service. countUnusedPort counts how often a host forwards packets
// for it.
const (
	unusedPort      = 9999
	countUnusedPort = "table inet filter { chain forward { type filter hook forward priority filter; udp dport 9999 counter; }; }"
)

// TestRoutingLoop reproduces the problem in the section "Routing loops" of the manual, and runs its
// remedy.
func TestRoutingLoop(t *testing.T) {
	ctx := testContext(t)
	remedy := commandsOfPitfall(t, "Routing loops", 1)[0]
	peerWithAllNodes(ctx, t, frr, "loop")
	create(ctx, t, bgpAdvertisement("hosts"))
	create(ctx, t, bgpAdvertisement("aggregate", "aggregationLength: 24", "aggregationLengthV6: 120"))
	addresses := append(service(ctx, t, "loop"), service(ctx, t, "loop-local", local)...)
	for _, address := range addresses {
		awaitKernel(ctx, t, lab.Router, address, cluster.NodeNames())
		awaitAnswers(ctx, t, lab.Far, address, 3)
	}
	targets := map[string]netip.Addr{
		"another port, IPv4": addresses[0], "a free address, IPv4": netip.MustParseAddr("198.51.100.250"),
		"another port, IPv6": addresses[1], "a free address, IPv6": netip.MustParseAddr("2001:db8:51::fa"),
	}

	for name, target := range targets {
		t.Run("a packet loops: "+name, func(t *testing.T) {
			sendToUnusedPort(ctx, t, target)
			awaitForwarded(ctx, t, 32) // the TTL is 64, and each round takes two hops
		})
	}

	for _, node := range cluster.NodeNames() {
		execIn(ctx, t, node, "sh", "-ec", remedy)
		t.Cleanup(func() { execIn(context.Background(), t, node, "nft", "delete table inet services-loop") })
	}
	for name, target := range targets {
		t.Run("the nodes drop a packet: "+name, func(t *testing.T) {
			before := droppedByNodes(ctx, t)
			sendToUnusedPort(ctx, t, target)
			await(ctx, t, "a node to drop the packet", func(ctx context.Context) error {
				return checkEqual("number of dropped packets", droppedByNodes(ctx, t), before+1)
			})
			awaitForwarded(ctx, t, 1)
		})
	}
	for _, address := range addresses {
		awaitAnswers(ctx, t, lab.Far, address, 3)
	}
}

// sendToUnusedPort lets the router count, and sends one UDP packet from the host "far".
func sendToUnusedPort(ctx context.Context, t *testing.T, to netip.Addr) {
	t.Helper()
	addRules(ctx, t, lab.Router, countUnusedPort)
	conn, err := cluster.Dial(ctx, lab.Far, "udp", netip.AddrPortFrom(to, unusedPort).String())
	must.Succeed(t, err)
	defer conn.Close()
	_, err = fmt.Fprint(conn, "hello")
	must.Succeed(t, err)
}

func awaitForwarded(ctx context.Context, t *testing.T, times int) {
	t.Helper()
	await(ctx, t, "the router to forward the packet", func(ctx context.Context) error {
		return checkEqual("number of times", countedPackets(ctx, t, lab.Router, "filter"), times)
	})
}

func droppedByNodes(ctx context.Context, t *testing.T) (sum int) {
	t.Helper()
	for _, node := range cluster.NodeNames() {
		sum += countedPackets(ctx, t, node, "services-loop")
	}
	return sum
}

// countedPackets adds up the counters in a table of nftables.
func countedPackets(ctx context.Context, t *testing.T, host lab.Host, table string) (sum int) {
	t.Helper()
	rules, err := cluster.Exec(ctx, host, "nft", "list table inet "+table)
	must.Succeed(t, err)
	for _, found := range regexp.MustCompile(`counter packets (\d+)`).FindAllStringSubmatch(rules, -1) {
		packets, err := strconv.Atoi(found[1])
		must.Succeed(t, err)
		sum += packets
	}
	return sum
}
