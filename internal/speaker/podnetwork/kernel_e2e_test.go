//go:build e2e

package podnetwork

import (
	"context"
	"fmt"
	"net/netip"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/go-kit/log"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/nstest"
)

// These tests use the real kernel, in new network namespaces. They need root and iproute2.

func TestMain(m *testing.M) { nstest.Main(m.Run) }

// startFlannel builds the end of a tunnel on node n, as flannel does. "ranges" is the format of the
// pod ranges.
func startFlannel(ip func(string), ranges string, n, other int) {
	here := netip.MustParsePrefix(fmt.Sprintf(ranges, n)).Addr()
	there := netip.MustParsePrefix(fmt.Sprintf(ranges, other))
	ip(fmt.Sprintf("link add flannel.1 address 02:00:00:00:00:0%d type vxlan id 1 dstport 8472 local %s nolearning", n, ordinary(n)))
	ip("link set flannel.1 up")
	ip(fmt.Sprintf("address add %s dev flannel.1 nodad", here))
	ip(fmt.Sprintf("neighbor add %s lladdr 02:00:00:00:00:0%d dev flannel.1", there.Addr(), other))
	ip(fmt.Sprintf("link set flannel.1 type vxlan remote %s", ordinary(other)))
	ip(fmt.Sprintf("route add %s via %s dev flannel.1 onlink", there, there.Addr()))
}

func TestATunnelStartsLateAndIsBlocked(t *testing.T) {
	for name, ranges := range map[string]string{"IPv4": "10.244.%d.0/24", "IPv6": "fd00:244:%d::/64"} {
		t.Run(name, func(t *testing.T) {
			neighbor := nstest.NewNeighbor(t, "lan0")
			here := func(arguments string) { nstest.IP(t, arguments) }
			there := func(arguments string) { neighbor.IP(t, arguments) }
			here("link set lo up")
			here("address add 192.0.2.1/24 dev lan0")
			here("route add default via 192.0.2.254")
			there("address add 192.0.2.2/24 dev eth0")
			startFlannel(there, ranges, 2, 1)

			await := startCheck(t, ranges)
			await(fitness.Silent)
			startFlannel(here, ranges, 1, 2)
			t.Cleanup(func() { here("link delete flannel.1") })
			await(fitness.Works)
			here("rule add ipproto udp dport 8472 blackhole")
			await(fitness.Faltering)
			await(fitness.Failed)
			here("rule delete ipproto udp dport 8472 blackhole")
			await(fitness.Recovered)
		})
	}
}

func TestTheKernelShowsTheEndsOfTunnels(t *testing.T) {
	for ipv6, ranges := range map[bool]string{false: "10.244.%d.0/24", true: "fd00:244:%d::/64"} {
		ip := func(arguments string) { nstest.IP(t, arguments) }
		startFlannel(ip, ranges, 1, 2)
		end := netip.MustParsePrefix(fmt.Sprintf(ranges, 2)).Addr()
		ip(fmt.Sprintf("route add %s dev flannel.1", end))
		entry := []string{"fdb", "add", "02:00:00:00:00:02", "dev", "flannel.1", "dst", ordinary(2).String()}
		if output, err := exec.CommandContext(t.Context(), "bridge", entry...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		}
		if got := tunnelEnds(ipv6); len(got) != 1 || got[ordinary(2)] != end {
			t.Errorf("the ends are %v, want %s", got, end)
		}
		if r := lookUp(end.Next()); !(surveyor{lookUp: lookUp}).isTunnel(r) {
			t.Errorf("%+v is no tunnel beside the host route %+v", r, lookUp(end))
		}
		ip("link delete flannel.1")
	}
}

// Only node 2 has a known pod, outside the range of its Node. The route to node 3 is BIRD's.
func TestTheKernelShowsThatARouteGoesAndReturns(t *testing.T) {
	ip := func(arguments string) { nstest.IP(t, arguments) }
	nstest.NewNeighbor(t, "lan1")
	ip("address add 198.51.100.1/24 dev lan1")
	ip("address add 2001:db8::1/64 dev lan1 nodad")
	ip("route add ::/0 via 2001:db8::fe")
	ip("route add 172.16.2.0/26 via 198.51.100.2 dev lan1 onlink proto bird")
	ip("route add fd00:2::/122 via 2001:db8::2 proto bird")
	ip("route add fd00:3::/122 via 2001:db8::3 proto bird")
	var nodes []Node
	for n := 1; n <= 3; n++ {
		addresses := []netip.Addr{address("198.51.100.%d", n), address("2001:db8::%d", n)}
		node := lb.Node{Name: lb.NodeName(fmt.Sprint("node", n)), Addresses: addresses}
		nodes = append(nodes, Node{Node: node, Ready: true})
	}
	nodes[1].Pods = []netip.Addr{address("172.16.%d.9", 2), address("fd00:%d::9", 2)}
	results := make(chan string, 100)
	report := func(r fitness.ByFamily[fitness.Routes]) { results <- fmt.Sprint(r.IPv4, ", ", r.IPv6) }
	check := NewRouteCheck("node1", func(context.Context) []Node { return nodes }, report)
	var running sync.WaitGroup
	running.Go(func() { _ = check.Start(t.Context()) })
	t.Cleanup(running.Wait)
	await := func(want string) {
		t.Helper()
		timeout := time.After(time.Minute)
		for got := ""; got != want; {
			select {
			case got = <-results:
			case <-timeout:
				t.Fatalf("timeout: the routes are %q, want %q", got, want)
			}
		}
	}

	await("tunneled, direct")
	ip("route delete fd00:2::/122")
	await("tunneled, direct; missing for node2")
	ip("route add fd00:2::/122 via 2001:db8::2 proto bird")
	await("tunneled, direct")
}

// startCheck runs the check on node 1 of two. Its result waits for the next change of the evidence.
func startCheck(t *testing.T, ranges string) (await func(fitness.Evidence)) {
	var nodes []Node
	for n := 1; n <= 2; n++ {
		pods := netip.MustParsePrefix(fmt.Sprintf(ranges, n))
		node := lb.Node{Name: lb.NodeName(fmt.Sprint("node", n)), Addresses: []netip.Addr{ordinary(n)}, PodRanges: []netip.Prefix{pods}}
		nodes = append(nodes, Node{Node: node, Ready: true, Pods: []netip.Addr{pods.Addr().Next().Next()}})
	}
	changes := make(chan fitness.Evidence, 100)
	last := fitness.Unchecked
	check := New(log.NewNopLogger(), "node1", func(context.Context) []Node { return nodes }, func(both fitness.ByFamily[fitness.Evidence]) {
		e := fitness.Signs{PodNetwork: both}.AnyPodNetwork()
		if e != last {
			last = e
			changes <- e
		}
	})
	var running sync.WaitGroup
	running.Go(func() { _ = check.Start(t.Context()) })
	t.Cleanup(running.Wait)
	return func(want fitness.Evidence) {
		t.Helper()
		timeout := time.After(time.Minute)
		for {
			select {
			case got := <-changes:
				if got == want {
					return
				}
				if got != fitness.Unchecked {
					t.Fatalf("the evidence became %q, want %q", got, want)
				}
			case <-timeout:
				t.Fatalf("timeout: the evidence did not become %q", want)
			}
		}
	}
}
