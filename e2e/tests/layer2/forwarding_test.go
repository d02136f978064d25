//go:build e2e

package layer2

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// After a node fails, packets of old connections arrive at the new owner. kube-proxy there does not
// know these connections, so the kernel forwards the packets. If that kernel had resolved the
// Service address to the MAC address of another node, it would redirect the clients to that node,
// even for new connections.
func TestOtherNodesCannotResolveAServiceAddress(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	address := service(ctx, t, "forwarding", families["IPv6"])[0]
	advertise(ctx, t, "forwarding")
	owner, err := herald.AwaitOwner(ctx, cluster, address, herald.AnyHost)
	must.Succeed(t, err)
	other := cluster.NodeNames()[slices.IndexFunc(cluster.NodeNames(), func(n lab.Host) bool { return n != owner })]
	t.Cleanup(func() {
		_, _ = cluster.Exec(context.Background(), lab.Client, "ip", "neighbour", "delete", address.String(), "dev", "eth0")
	})

	state := ""
	for deadline := time.Now().Add(5 * time.Minute); !strings.Contains(state, "INCOMPLETE") && !strings.Contains(state, "FAILED"); {
		if time.Now().After(deadline) {
			t.Fatalf("%s has resolved %s: %s", other, address, state)
		}
		state = forward(t, address, other)
	}
}

// forward makes a node forward a packet to an address, and returns the node's resulting neighbor
// entry for the address.
func forward(t *testing.T, address netip.Addr, node lab.Host) string {
	t.Helper()
	run := func(host lab.Host, line string) string {
		output, err := cluster.Exec(t.Context(), host, "sh", "-c", line)
		must.Succeed(t, err)
		return strings.TrimSpace(output)
	}
	mac := run(node, "cat /sys/class/net/eth0/address")
	run(node, fmt.Sprintf("ip neighbour delete %s dev eth0 2>/dev/null || true", address))
	run(lab.Client, fmt.Sprintf("ip neighbour replace %s lladdr %s dev eth0 nud permanent && bash -c 'echo > /dev/udp/%s/9'", address, mac, address))
	time.Sleep(200 * time.Millisecond) // no answer may resolve the address
	return run(node, fmt.Sprintf("ip neighbour show %s dev eth0", address))
}
