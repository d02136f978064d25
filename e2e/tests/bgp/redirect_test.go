//go:build e2e

package bgp

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// TestRedirects moves the only pod of a Service with externalTrafficPolicy Local. A client in the
// nodes' network follows it only if the router has the settings of the page Routers.
func TestRedirects(t *testing.T) {
	ctx := testContext(t)
	cpu := deliverOnAnotherCPU(ctx, t)
	peerInEachFamily(ctx, t)
	create(ctx, t, bgpAdvertisement("redirects"))

	// A router stops sending redirects to a source that seems to ignore them. So each case has its own.
	t.Run("by default, the client stays with the old node", func(t *testing.T) {
		client := flatClient{cpu: cpu, source: scriptedAddress(18)}
		for _, address := range client.useWhileThePodMoves(ctx, t) {
			if client.get(ctx, address) == nil {
				t.Errorf("the client got an answer from %s", address)
			}
		}
	})
	t.Run("with the settings of the page, the client is served", func(t *testing.T) {
		setUpLinuxRouter(ctx, t)
		client := flatClient{cpu: cpu, source: scriptedAddress(19)}
		for _, address := range client.useWhileThePodMoves(ctx, t) {
			client.use(ctx, t, address)
		}
	})
}

// peerInEachFamily gives IPv6 its own sessions. Only those have link-local next hops, to which alone a
// router may redirect (RFC 4861, section 8).
func peerInEachFamily(ctx context.Context, t *testing.T) {
	neighbours := router.NodeNeighbours(cluster, router.Neighbour{ASN: nodesASN})
	for _, node := range cluster.NodeNames() {
		neighbours = append(neighbours, router.Neighbour{Address: lab.AddressesOf(node).V6, ASN: nodesASN})
	}
	configure(ctx, t, frr, neighbours...)
	create(ctx, t, externalPeer("redirects-4", lab.AddressesOf(lab.Router).V4))
	create(ctx, t, externalPeer("redirects-6", lab.AddressesOf(lab.Router).V6))
}

// deliverOnAnotherCPU makes the router receive packets on one CPU (RPS), and returns another one.
// Otherwise, a redirect arrives within the client's call that sends the packet. The socket is then
// locked, and Linux ignores the redirect. No real network is that fast.
func deliverOnAnotherCPU(ctx context.Context, t *testing.T) (clientCPU int) {
	var allowed unix.CPUSet
	must.Succeed(t, unix.SchedGetaffinity(0, &allowed))
	var cpus []int
	for cpu := range 32 { // one word of the mask
		if allowed.IsSet(cpu) {
			cpus = append(cpus, cpu)
		}
	}
	if len(cpus) < 2 {
		t.Skip("needs two CPUs")
	}
	setMask := func(ctx context.Context, mask uint32) {
		command := fmt.Sprintf("echo %x | tee /sys/class/net/eth0/queues/rx-*/rps_cpus", mask)
		execIn(ctx, t, lab.Router, "sh", "-c", command)
	}
	t.Cleanup(func() { setMask(context.Background(), 0) })
	setMask(ctx, 1<<cpus[1])
	return cpus[0]
}

// setUpLinuxRouter runs the commands of the page Routers, and reverts them after the test.
func setUpLinuxRouter(ctx context.Context, t *testing.T) {
	page := must.Get(os.ReadFile(root + "/website/content/docs/how-to/routers/_index.md"))(t)
	block := regexp.MustCompile("(?ms)^```sh \\{tested=\"e2e/tests/bgp\"\\}\n(.*?)^```$").FindSubmatch(page)
	if block == nil {
		t.Fatal("the page Routers has no commands for this test")
	}
	t.Cleanup(func() {
		execIn(context.Background(), t, lab.Router, "sh", "-ec", `
sysctl -w net.ipv4.conf.all.send_redirects=1 net.ipv4.conf.eth0.send_redirects=1
sysctl -w net.ipv4.fib_multipath_hash_policy=3 net.ipv6.fib_multipath_hash_policy=3
nft delete table ip6 services-redirects`)
	})
	execIn(ctx, t, lab.Router, "sh", "-ec", string(block[1]))
}

// flatClient is a client in the network of the nodes.
type flatClient struct {
	// cpu is where it runs.
	cpu int
	// source is its IPv4 address.
	source netip.Addr
}

// useWhileThePodMoves uses a new Service with a pod on node1. It returns the addresses when a client
// behind the router reaches the pod's successor on node2.
func (c flatClient) useWhileThePodMoves(ctx context.Context, t *testing.T) []netip.Addr {
	const app = "moving"
	deleteOldPod := startPod(ctx, t, app, "node1")
	addresses := service(ctx, t, app, local, withNewAddresses, selecting(app))
	awaitOnly := func(node lab.Host) {
		for _, address := range addresses {
			awaitKernel(ctx, t, lab.Router, address, []lab.Host{node})
			awaitAnswers(ctx, t, lab.Far, address, 1)
		}
	}
	awaitOnly("node1")
	for _, address := range addresses {
		c.use(ctx, t, address)
	}

	startPod(ctx, t, app, "node2")
	deleteOldPod()
	awaitOnly("node2")
	for _, address := range addresses {
		t.Log(must.Get(cluster.Exec(ctx, lab.Client, "ip", "route", "get", address.String()))(t))
	}
	return addresses
}

// use sends ten requests, which must all get an answer.
func (c flatClient) use(ctx context.Context, t *testing.T, address netip.Addr) {
	t.Helper()
	for range 10 {
		must.Succeed(t, c.get(ctx, address))
	}
}

func (c flatClient) get(ctx context.Context, address netip.Addr) error {
	command := []string{
		"taskset", "--cpu-list", fmt.Sprint(c.cpu),
		"curl", "--silent", "--show-error", "--fail", "--noproxy", "*", "--max-time", "5",
		"http://" + netip.AddrPortFrom(address, 80).String(),
	}
	if address.Is4() {
		command = append(command, "--interface", c.source.String())
	}
	_, err := cluster.Exec(ctx, lab.Client, command...)
	return err
}
