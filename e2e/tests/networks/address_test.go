//go:build e2e

package networks

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// As soon as Kubernetes knows the node's new address, the speaker restarts and finds the other
// speakers.
func TestNodeGetsAnotherAddress(t *testing.T) {
	const node, other = lab.Host("node3"), "192.168.10.190"
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "renumbered", node, "192.168.10.200", "fd00:10::200")
	speaker, err := herald.Speaker(ctx, cluster, node)
	must.Succeed(t, err)
	old := lab.AddressesOf(node).V4.String()
	restore := inject(ctx, t, node, replaceAddress(old, other), replaceAddress(other, old))
	must.Succeed(t, herald.Await(ctx, "a restart of the speaker", func(ctx context.Context) error {
		now, err := herald.Speaker(ctx, cluster, node)
		if err == nil && herald.MainStatus(now).RestartCount == herald.MainStatus(speaker).RestartCount {
			err = errors.New("the speaker has not restarted")
		}
		return err
	}))
	awaitOwners(ctx, t, addresses, herald.Only(node))
	restore()
	must.Succeed(t, herald.Kill(ctx, cluster, speaker)) // faster than waiting until the speaker notices that the old address is back
	awaitOwners(ctx, t, addresses, herald.Only(node))
}

// replaceAddress returns a function that replaces an address of a node, as a DHCP client does. The
// function also closes the connections of the old address: programs on the node would need a minute
// to notice that these connections are dead.
func replaceAddress(old, other string) func(context.Context, lab.Host) error {
	script := strings.NewReplacer("OLD", old, "NEW", other).Replace(`set -e
sysctl -q -w net.ipv4.conf.eth0.promote_secondaries=1
ip address add NEW/24 dev eth0
ip address delete OLD/24 dev eth0
sed -i s/OLD/NEW/ /etc/kubernetes/node-ip
ss --kill src OLD >/dev/null`)
	return func(ctx context.Context, node lab.Host) error {
		_, err := cluster.Exec(ctx, node, "sh", "-c", script)
		return errors.Join(err, cluster.MoveTunnel(ctx, node, netip.MustParseAddr(other)))
	}
}
