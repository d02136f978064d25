//go:build e2e

package networks

import (
	"context"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// No host of this cluster has an IPv4 address.
func TestClusterWithoutIPv4(t *testing.T) {
	useCluster(t, lab.Options{Families: lab.IPv6Only}, `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: lan, namespace: metallb-system}
spec: {addresses: ["fd00:10::200-fd00:10::250"]}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: lan, namespace: metallb-system}
`)
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "web", "node1", "fd00:10::200")
	awaitAnswers(ctx, t, lab.Client, addresses)
	inject(ctx, t, "node1", cluster.CableOut, cluster.CableIn)
	awaitOwners(ctx, t, addresses, herald.OtherThan("node1"))
	awaitAnswers(ctx, t, lab.Client, addresses)
}

// A node loses one address family in the second network. Clients there still reach the node over
// the other family.
func TestANodeLosesOneAddressFamily(t *testing.T) {
	for i, tc := range []struct{ family, remove, add string }{
		{"IPv4", "ip address delete 192.168.40.11/24 dev eth1", "ip address add 192.168.40.11/24 dev eth1"},
		{"IPv6", "sysctl -qw net.ipv6.conf.eth1.disable_ipv6=1", "sysctl -qw net.ipv6.conf.eth1.disable_ipv6=0 && ip address add fd00:40::11/64 dev eth1 nodad"},
	} {
		t.Run(tc.family, func(t *testing.T) {
			ctx := herald.Begin(t, cluster)
			addresses := service(ctx, t, "family", "node1", "192.168.40.200", "fd00:40::200")
			lost, kept := addresses[i:i+1], addresses[1-i:2-i]
			run := func(command string) func(context.Context, lab.Host) error {
				return func(ctx context.Context, node lab.Host) error {
					_, err := cluster.Exec(ctx, node, "sh", "-ec", command)
					return err
				}
			}
			open, err := herald.OpenConnections(ctx, cluster, lab.Client, kept, 20)
			must.Succeed(t, err)
			defer open.Stop()
			restore := inject(ctx, t, "node1", run(tc.remove), run(tc.add))
			awaitOwners(ctx, t, lost, herald.OtherThan("node1"))
			for range 10 { // keep checking, because gossip remembers a lost network for some seconds
				awaitOwners(ctx, t, kept, herald.Only("node1"))
				awaitOwners(ctx, t, lost, herald.OtherThan("node1"))
			}
			restore()
			awaitOwners(ctx, t, addresses, herald.Only("node1"))
			if broken := open.Broken(); len(broken) > 0 {
				t.Errorf("%d of 20 connections to %s broke, the first one with: %v", len(broken), kept[0], broken[0])
			}
		})
	}
}
