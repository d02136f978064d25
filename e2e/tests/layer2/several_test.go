//go:build e2e

package layer2

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/internal/lb"
)

// shortDrain lets a needless move redirect the clients while the test looks.
const shortDrain = "drainTime: 2s"

// placement has the owner of each address.
type placement map[netip.Addr]lab.Host

// severalAddresses returns addresses of the pool "several". Each test has its own.
func severalAddresses(hosts ...byte) (out []netip.Addr) {
	for _, host := range hosts {
		out = append(out, netip.AddrFrom4([4]byte{192, 168, 10, host}))
	}
	return out
}

// announceSeveral creates a Service with local traffic, and waits until its addresses are on
// different nodes.
func announceSeveral(ctx context.Context, t *testing.T, name string, addresses []netip.Addr, advertisement ...string) placement {
	t.Helper()
	advertiseAs(ctx, t, "several", append(advertisement, "ipAddressPools: [several]")...)
	create(ctx, t, name, local, annotated("metallb.io/loadBalancerIPs", lb.JoinAddresses(addresses)))
	return awaitSpread(ctx, t, name, addresses)
}

// request changes the addresses of the Service "changing".
func request(ctx context.Context, t *testing.T, addresses []netip.Addr) {
	t.Helper()
	kubectl(ctx, t, "annotate", "--overwrite", "service", "changing", "metallb.io/loadBalancerIPs="+lb.JoinAddresses(addresses))
}

// awaitSpread waits until the addresses have different homes, and only its home answers for each.
func awaitSpread(ctx context.Context, t *testing.T, name string, addresses []netip.Addr) (homes placement) {
	t.Helper()
	await(ctx, t, "different homes", func(ctx context.Context) error {
		homes = placement{}
		for entry := range strings.SplitSeq(conditionOf(ctx, t, name, "metallb.io/HomeNodes").Message, ", ") {
			if address, node, found := strings.Cut(entry, "="); found {
				homes[netip.MustParseAddr(address)] = lab.Host(node)
			}
		}
		missing := slices.ContainsFunc(addresses, func(a netip.Addr) bool { return homes[a] == "" })
		if missing || len(lb.SortedSet(slices.Collect(maps.Values(homes)))) != len(addresses) {
			return fmt.Errorf("they are %v", homes)
		}
		return nil
	})
	awaitPlacement(ctx, t, name, homes)
	return homes
}

// awaitPlacement waits until the condition, the ServiceL2Statuses and the answers to ARP requests
// agree with a placement.
func awaitPlacement(ctx context.Context, t *testing.T, name string, want placement) {
	t.Helper()
	var texts []string
	for _, a := range slices.SortedFunc(maps.Keys(want), netip.Addr.Compare) {
		awaitOwner(ctx, t, []netip.Addr{a}, want[a])
		texts = append(texts, fmt.Sprintf("%s for %s", want[a], a))
	}
	awaitCondition(ctx, t, name, "metallb.io/Announced", "True Announced layer 2: "+strings.Join(texts, ", "))
	await(ctx, t, "a ServiceL2Status for each address", func(ctx context.Context) error {
		output, err := cluster.Kubectl(ctx, "get", "servicel2statuses", "-n", herald.Namespace, "-l", "metallb.io/service-name="+name,
			"-o", `jsonpath={range .items[*]}{.status.node} for {.status.address},{end}`).Output()
		got := strings.FieldsFunc(string(output), func(r rune) bool { return r == ',' })
		if err == nil && !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(texts))) {
			err = fmt.Errorf("they are %q", got)
		}
		return err
	})
}

// connect opens connections from the router, which gets no replies to the ARP requests of the test.
func connect(ctx context.Context, t *testing.T, addresses []netip.Addr) (check func()) {
	t.Helper()
	const count = 10
	clients := must.Get(herald.StartSlowClients(ctx, cluster, lab.Router, addresses))(t)
	t.Cleanup(func() { clients.Stop() })
	open := must.Get(herald.OpenConnections(ctx, cluster, lab.Router, addresses, count))(t)
	t.Cleanup(func() { open.Stop() })
	used := placement{}
	for _, address := range addresses {
		used[address] = must.Get(herald.Neighbour(ctx, cluster, lab.Router, address))(t)
	}
	return func() {
		t.Helper()
		must.Succeed(t, clients.AwaitSteady(ctx, time.Now().Add(2*time.Second)))
		checkOpen(t, open, count*len(addresses))
		for address, node := range used {
			checkRouterUses(ctx, t, []netip.Addr{address}, node)
		}
		clients.Stop()
		for _, client := range clients {
			for _, attempt := range client.Attempts() {
				if attempt.Err != nil {
					t.Errorf("a new connection at %s: %v", attempt.Start.Format(time.StampMilli), attempt.Err)
				}
			}
		}
	}
}

func awaitPlugin(ctx context.Context, t *testing.T, command, want string) {
	t.Helper()
	await(ctx, t, fmt.Sprintf("kubectl herald %s to say %q", command, want), func(ctx context.Context) error {
		arguments := append([]string{herald.Plugin(root), "--kubeconfig", cluster.Kubeconfig()}, strings.Fields(command)...)
		plugin, err := cluster.Command(ctx, lab.Client, arguments...)
		if err != nil {
			return err
		}
		output, _ := plugin.CombinedOutput() // the exit code says whether there is a problem
		if !strings.Contains(string(output), want) {
			return fmt.Errorf("it says:\n%s", output)
		}
		return nil
	})
}

func TestAPowerCutMovesOnlyOneOfSeveralAddresses(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := severalAddresses(150, 151, 152)
	before := announceSeveral(ctx, t, "three", addresses, shortDrain)
	for a, node := range before {
		awaitPlugin(ctx, t, "why three", fmt.Sprintf("%s by %s (layer 2)", a, node))
	}
	lost := before[addresses[0]]
	check := connect(ctx, t, addresses[1:])

	t.Cleanup(func() {
		ctx := context.Background()
		must.Succeed(t, cluster.PowerOn(ctx, lost))
		must.Succeed(t, herald.AwaitReady(ctx, cluster))
	})
	must.Succeed(t, cluster.Kill(ctx, lost))
	meanwhile := maps.Clone(before)
	meanwhile[addresses[0]] = must.Get(herald.AwaitOwner(ctx, cluster, addresses[0], herald.OtherThan(lost)))(t)
	awaitPlacement(ctx, t, "three", meanwhile)
	must.Get(herald.StartSlowClients(ctx, cluster, lab.Router, addresses[:1]))(t).Stop()
	awaitPlugin(ctx, t, "failovers", fmt.Sprintf("default/three (%s)", addresses[0]))

	must.Succeed(t, cluster.PowerOn(ctx, lost))
	awaitPlacement(ctx, t, "three", before)
	check()
}

// The first address is the key of the election, so its removal is the hardest case.
func TestAddressesComeAndGoUnderTraffic(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := severalAddresses(153, 154, 155, 156)
	advertiseAs(ctx, t, "several", shortDrain, "ipAddressPools: [several]")
	service(ctx, t, "changing", local, annotated("metallb.io/loadBalancerIPs", addresses[0].String()))
	owner := first(addresses[0], all()...)
	awaitOwner(ctx, t, addresses[:1], owner)
	check := connect(ctx, t, addresses[:1])
	request(ctx, t, addresses[:3])
	before := awaitSpread(ctx, t, "changing", addresses[:3])
	if before[addresses[0]] != owner {
		t.Errorf("the first address has moved from %s: %v", owner, before)
	}
	check()

	check = connect(ctx, t, addresses[1:3])
	request(ctx, t, addresses[1:3])
	delete(before, addresses[0])
	awaitNoOwner(ctx, t, addresses[:1])
	awaitPlacement(ctx, t, "changing", before)
	request(ctx, t, addresses[1:])
	before[addresses[3]] = owner
	awaitPlacement(ctx, t, "changing", before)
	check()

	check = connect(ctx, t, addresses[2:3])
	request(ctx, t, addresses[2:3])
	awaitCondition(ctx, t, "changing", "metallb.io/Announced", "True Announced layer 2: "+string(before[addresses[2]]))
	check()
}

// Two nodes in turn get a speaker of the previous release, and then the present one again.
func TestSeveralAddressesBesideReleasedSpeakers(t *testing.T) {
	released := must.Get(herald.BuildCommit(t.Context(), root, herald.Released, "binaries"))(t)
	ctx := herald.Begin(t, cluster)
	addresses := severalAddresses(157, 158, 159)
	before := announceSeveral(ctx, t, "mixed", addresses)
	check := connect(ctx, t, addresses)
	replace := func(ctx context.Context, node lab.Host, commit string) {
		t.Helper()
		const image = "ghcr.io/herald-lb/speaker"
		must.Succeed(t, cluster.ReplacePrograms(map[string]string{image: herald.Programs(commit)[image]}))
		kubectl(ctx, t, "delete", "pod", "-n", herald.Namespace, must.Get(herald.Speaker(ctx, cluster, node))(t).Name)
		must.Succeed(t, herald.AwaitReady(ctx, cluster))
	}
	t.Cleanup(func() {
		must.Succeed(t, cluster.ReplacePrograms(herald.Programs(root)))
		restartSpeakers(context.Background(), t)
	})
	stays := func() {
		t.Helper()
		onNode(ctx, t, lab.Router, "ip neigh flush dev eth0")
		for a, node := range before {
			awaitOwner(ctx, t, []netip.Addr{a}, node)
		}
		await(ctx, t, "the condition to show all addresses", func(ctx context.Context) error {
			if c := conditionOf(ctx, t, "mixed", "metallb.io/Announced"); c.Reason != "Announced" {
				return fmt.Errorf("it is %+v", c)
			}
			return nil
		})
	}
	for _, a := range addresses[:2] {
		replace(ctx, before[a], released)
		stays()
	}
	for _, a := range addresses[:2] {
		replace(ctx, before[a], root)
		stays()
	}
	awaitPlacement(ctx, t, "mixed", before)
	check()
}
