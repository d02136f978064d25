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

	"golang.org/x/sync/errgroup"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// addLink gives a node a second link on the LAN, and returns the link's MAC. The link is deleted
// after the test.
func addLink(ctx context.Context, t *testing.T, node lab.Host, name string) (mac string) {
	t.Helper()
	mac = fmt.Sprintf("02:4c:41:42:01:%02x", lab.AddressesOf(node).V4.As4()[3]+0x80)
	onNode(ctx, t, node, fmt.Sprintf("ip link add %s link eth0 address %s type macvlan mode bridge && ip link set %s up", name, mac, name))
	t.Cleanup(func() {
		onNode(context.Background(), t, node, fmt.Sprintf("ip link delete %s 2>/dev/null || true", name))
	})
	return mac
}

// awaitMACs waits until exactly these MACs answer for each address. The name of a host stands for
// the MAC of its eth0.
func awaitMACs(ctx context.Context, t *testing.T, addresses []netip.Addr, want ...string) {
	t.Helper()
	slices.Sort(want)
	var all errgroup.Group
	for _, a := range addresses {
		all.Go(func() error {
			return herald.Await(ctx, fmt.Sprintf("only %v to answer for %s", want, a), func(ctx context.Context) error {
				hosts, err := herald.Responders(ctx, cluster, a)
				if err != nil {
					return err
				}
				var got []string
				for _, h := range hosts {
					got = append(got, strings.ToLower(string(h)))
				}
				if slices.Sort(got); !slices.Equal(got, want) {
					return fmt.Errorf("%v answer", got)
				}
				return nil
			})
		})
	}
	must.Succeed(t, all.Wait())
}

func TestInterfaces(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "interfaces", dualStack)
	owner := first(addresses[0], all()...)
	advertise(ctx, t, "interfaces", "interfaces: [lan1]")
	awaitEvent(ctx, t, "interfaces", "announceFailed", "lan1 does not exist")
	awaitNoOwner(ctx, t, addresses)

	mac := addLink(ctx, t, owner, "lan1")
	awaitMACs(ctx, t, addresses, mac)
	awaitStatus(ctx, t, "interfaces", owner, "lan1")
	advertise(ctx, t, "interfaces", "interfaces: [lan1, eth0]")
	awaitMACs(ctx, t, addresses, string(owner), mac)
	awaitStatus(ctx, t, "interfaces", owner, "eth0", "lan1")
	advertise(ctx, t, "interfaces", "interfaces: [eth0]")
	awaitOwner(ctx, t, addresses, owner)
	awaitStatus(ctx, t, "interfaces", owner, "eth0")
	advertise(ctx, t, "interfaces") // only eth0 answers: it is in the subnet of the addresses, and lan1 is not
	awaitOwner(ctx, t, addresses, owner)
	awaitStatus(ctx, t, "interfaces", owner)
}

func TestLinksThatChange(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "changing", dualStack)
	owner := first(addresses[0], all()...)
	advertise(ctx, t, "changing", "interfaces: [lan2, lan3]")
	mac := addLink(ctx, t, owner, "lan2")
	answers := func(t *testing.T, want ...string) { t.Helper(); awaitMACs(ctx, t, addresses, want...) }
	answers(t, mac)

	t.Run("link goes down and up", func(t *testing.T) {
		onNode(ctx, t, owner, "ip link set lan2 down")
		answers(t)
		onNode(ctx, t, owner, "ip link set lan2 up")
		answers(t, mac)
	})
	t.Run("link is renamed", func(t *testing.T) {
		onNode(ctx, t, owner, "ip link set lan2 down && ip link set lan2 name lan3 && ip link set lan3 up")
		answers(t, mac)
		onNode(ctx, t, owner, "ip link set lan3 down && ip link set lan3 name lan4 && ip link set lan4 up")
		answers(t) // the advertisement does not permit lan4
		onNode(ctx, t, owner, "ip link set lan4 down && ip link set lan4 name lan2 && ip link set lan2 up")
		answers(t, mac)
	})
	t.Run("link gets a new MAC while it is up", func(t *testing.T) {
		other := strings.Replace(mac, "02:4c:41:42:01", "02:4c:41:42:02", 1)
		onNode(ctx, t, owner, "ip link set lan2 address "+other)
		answers(t, other)
		onNode(ctx, t, owner, "ip link set lan2 address "+mac)
		answers(t, mac)
	})
	t.Run("link gets new IP addresses", func(t *testing.T) {
		onNode(ctx, t, owner, "ip address add 172.31.9.1/24 dev lan2 && ip address flush dev lan2 scope link && ip address add fe80::99/64 dev lan2")
		answers(t, mac)
	})
	t.Run("link becomes a port of a bridge", func(t *testing.T) {
		t.Cleanup(func() { onNode(context.Background(), t, owner, "ip link delete lan9 2>/dev/null || true") })
		onNode(ctx, t, owner, "ip link add lan9 type bridge && ip link set lan9 up && ip link set lan2 master lan9")
		answers(t)
		awaitEvent(ctx, t, "changing", "announceFailed", "lan2 is unusable (port of bridge lan9)")
		onNode(ctx, t, owner, "ip link set lan2 nomaster")
		answers(t, mac)
	})
}

func TestTheOwnerHasAPermittedLink(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "linked", dualStack)
	owner := first(addresses[0], all()...)
	next := first(addresses[0], others(owner)...)
	advertise(ctx, t, "linked", "interfaces: [lan2]")
	owners, nexts := addLink(ctx, t, owner, "lan2"), addLink(ctx, t, next, "lan2")
	answers := func(want string) { t.Helper(); awaitMACs(ctx, t, addresses, want) }
	answers(owners)
	onNode(ctx, t, owner, "ip link set lan2 down")
	answers(nexts)
	awaitStatus(ctx, t, "linked", next, "lan2")
	onNode(ctx, t, owner, "ip link set lan2 up")
	answers(owners)
	onNode(ctx, t, owner, "ip link delete lan2")
	answers(nexts)
}

// A node without a carrier is not a candidate.
func TestCable(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "cable", dualStack)
	advertise(ctx, t, "cable")
	owner := first(addresses[0], all()...)
	awaitOwner(ctx, t, addresses, owner)
	t.Cleanup(func() { must.Succeed(t, cluster.CableIn(context.Background(), owner)) })
	began := time.Now()
	must.Succeed(t, cluster.CableOut(ctx, owner))
	awaitOwner(ctx, t, addresses, first(addresses[0], others(owner)...))
	t.Logf("another node answers %v after the cable was pulled", time.Since(began).Round(time.Millisecond))
	began = time.Now()
	must.Succeed(t, cluster.CableIn(ctx, owner))
	awaitOwner(ctx, t, addresses, owner)
	t.Logf("the owner answers %v after the cable was plugged in", time.Since(began).Round(time.Millisecond))
}
