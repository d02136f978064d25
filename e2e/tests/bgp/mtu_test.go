//go:build e2e

package bgp

import (
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// The router sends "packet too big" to any node, which passes it to the node of the connection.
func TestNoLargeAnswerHangsWithTheSecondChance(t *testing.T) {
	ctx := testContext(t)
	peerWithAllNodes(ctx, t, frr, "large")
	create(ctx, t, bgpAdvertisement("large"))
	addresses := append(service(ctx, t, "large"), service(ctx, t, "large-local", local)...)
	for _, address := range addresses {
		awaitKernel(ctx, t, lab.Router, address, cluster.NodeNames())
		awaitAnswers(ctx, t, lab.Far, address, 3)
	}
	must.Succeed(t, herald.AwaitRing(ctx, cluster, cluster.NodeNames()...))
	clients := addTunnel(ctx, t)
	for _, address := range addresses {
		clients.check(ctx, t, address, "/large", false)
	}
}

// TestSmallerMTU reproduces "Large answers hang" on the page "Pitfalls", and runs the remedies for
// the router.
func TestSmallerMTU(t *testing.T) {
	ctx := testContext(t)
	turnOffSecondChance(ctx, t)
	remedies := commandsOfPitfall(t, "Large answers hang", 2)
	peerWithAllNodes(ctx, t, frr, "mtu")
	create(ctx, t, bgpAdvertisement("mtu"))
	addresses := service(ctx, t, "mtu", local)
	for _, address := range addresses {
		awaitKernel(ctx, t, lab.Router, address, cluster.NodeNames())
		awaitAnswers(ctx, t, lab.Far, address, 3)
	}
	clients := addTunnel(ctx, t)

	const hashByPorts = "sysctl -w net.ipv4.fib_multipath_hash_policy=3" // as the lab sets it
	for _, c := range []struct {
		name, commands, undo string
		path                 string
		addresses            []netip.Addr
		hang                 bool
	}{
		{"small answers arrive", "", "", "/", addresses, false},
		{"large answers hang", "", "", "/large", addresses, true},
		{"a limit for the MSS", remedies[0], "nft delete table inet services-mss", "/large", addresses, false},
		{"hashing by addresses for IPv4", remedies[1], hashByPorts, "/large", addresses[:1], false},
	} {
		t.Run(c.name, func(t *testing.T) {
			execIn(ctx, t, lab.Router, "sh", "-ec", c.commands)
			t.Cleanup(func() { execIn(context.Background(), t, lab.Router, "sh", "-ec", c.undo) })
			for _, address := range c.addresses {
				clients.check(ctx, t, address, c.path, c.hang)
			}
		})
	}
}

// tunnelClients are the addresses of the host "far2" behind the tunnel. Each request needs a new
// one, because pods remember the MTU of an address.
type tunnelClients struct{ ipv4, ipv6 netip.Addr }

// addTunnel lets the host "far2" reach the pool through the host "far", whose link to far2 has the
// MTU 1400. far2 itself has the MTU 1500, like a client behind a VPN gateway.
func addTunnel(ctx context.Context, t *testing.T) *tunnelClients {
	t.Helper()
	must.Succeed(t, cluster.AddLink(ctx, lab.Far, lab.Far2, "tunnel"))
	t.Cleanup(func() {
		execIn(context.Background(), t, lab.Far, "sh", "-ec", "ip link delete tunnel; sysctl -w net.ipv4.ip_forward=0 net.ipv6.conf.all.forwarding=0")
		execIn(context.Background(), t, lab.Router, "sh", "-ec", "ip route delete 192.168.21.0/24; ip route delete fd00:21::/64")
	})
	execIn(ctx, t, lab.Far, "sh", "-ec", `
		sysctl -w net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
		ip link set tunnel mtu 1400
		ip address add 192.168.21.1/24 dev tunnel
		ip address add fd00:21::1/64 dev tunnel nodad`)
	execIn(ctx, t, lab.Far2, "sh", "-ec", `
		ip address add 192.168.21.2/24 dev tunnel
		ip address add fd00:21::2/64 dev tunnel nodad
		ip route add 198.51.100.0/24 via 192.168.21.1
		ip route add 2001:db8:51::/64 via fd00:21::1`)
	far := lab.AddressesOf(lab.Far)
	execIn(ctx, t, lab.Router, "sh", "-ec", fmt.Sprintf("ip route add 192.168.21.0/24 via %s; ip route add fd00:21::/64 via %s", far.V4, far.V6))
	return &tunnelClients{netip.MustParseAddr("192.168.21.2"), netip.MustParseAddr("fd00:21::2")}
}

// add gives far2 another address in the family of the Service's address.
func (c *tunnelClients) add(ctx context.Context, t *testing.T, service netip.Addr) netip.Addr {
	t.Helper()
	last := &c.ipv6
	if service.Is4() {
		last = &c.ipv4
	}
	*last = last.Next()
	execIn(ctx, t, lab.Far2, "ip", "address", "add", last.String(), "dev", "tunnel")
	return *last
}

// check sends requests from 18 new clients. If the problem exists, each request hangs with a
// probability of two thirds.
func (c *tunnelClients) check(ctx context.Context, t *testing.T, address netip.Addr, path string, wantHang bool) {
	t.Helper()
	const requests = 18
	seconds := 60
	if wantHang {
		seconds = 5
	}
	for _, node := range cluster.NodeNames() { // an earlier check may have told the pods the MTU
		execIn(ctx, t, node, "ip", "-all", "netns", "exec", "sh", "-ec", "ip -4 route flush cache; ip -6 route flush cache")
	}
	url := "http://" + netip.AddrPortFrom(address, 80).String() + path
	var hung atomic.Int64
	var running sync.WaitGroup
	for range requests {
		client := c.add(ctx, t, address)
		running.Go(func() {
			_, err := cluster.Exec(ctx, lab.Far2, "curl", "--silent", "--fail", "--interface", client.String(), "--max-time", strconv.Itoa(seconds), url)
			if err != nil {
				hung.Add(1)
			}
		})
	}
	running.Wait()
	t.Logf("%d of %d requests to %s got no complete answer", hung.Load(), requests, url)
	if hangs := hung.Load() > 0; hangs != wantHang {
		t.Errorf("requests to %s hang: %t, want %t", url, hangs, wantHang)
	}
}
