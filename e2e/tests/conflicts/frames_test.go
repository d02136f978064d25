//go:build e2e

package conflicts

import (
	"context"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// burstTime is longer than a burst of gratuitous frames.
const burstTime = 7 * time.Second

// isUnrequested reports whether a frame is a gratuitous frame or a probe. The others are answers,
// or the kernel's requests for its neighbors.
func isUnrequested(f lab.Frame) bool {
	switch {
	case f.Data[12] == 0x08: // ARP
		sender, target := netip.AddrFrom4([4]byte(f.Data[28:32])), netip.AddrFrom4([4]byte(f.Data[38:42]))
		return sender.IsUnspecified() || sender == target
	case f.Data[54] == 136: // a neighbor advertisement
		return f.Data[38] == 0xff
	}
	target := netip.AddrFrom16([16]byte(f.Data[62:78]))
	isTarget := func(h lab.Host) bool { return lab.AddressesOf(h).V6 == target || lab.LAN2.AddressesOf(h).V6 == target }
	return !target.IsLinkLocalUnicast() && !slices.ContainsFunc(cluster.Hosts(), isTarget)
}

// peak returns the frames of the second that has the most.
func peak(frames []lab.Frame) (most []lab.Frame) {
	first := 0
	for i, f := range frames {
		for f.At.Sub(frames[first].At) > time.Second {
			first++
		}
		if i+1-first > len(most) {
			most = frames[first : i+1]
		}
	}
	return most
}

// countFrames checks how many unrequested frames the switch receives from each node in any second,
// while a function runs.
func countFrames(t *testing.T, what string, network lab.Network, limit int, during func()) {
	t.Helper()
	var stops []func() ([]lab.Frame, error)
	for _, node := range cluster.NodeNames() {
		stops = append(stops, must.Get(cluster.RecordNeighborFrames(network, node))(t))
	}
	began := time.Now()
	during()
	total, most, mostOfAll := 0, 0, 0
	for _, stop := range stops {
		frames := must.Get(stop())(t)
		mostOfAll = max(mostOfAll, len(peak(frames)))
		frames = slices.DeleteFunc(frames, func(f lab.Frame) bool { return !isUnrequested(f) })
		busiest := peak(frames)
		total, most = total+len(frames), max(most, len(busiest))
		for i := 0; len(busiest) > limit && i < min(len(busiest), 12); i++ {
			t.Logf("%s %x", busiest[i].At.Format("05.000"), busiest[i].Data)
		}
	}
	t.Logf("%s: %d unrequested frames in %.0f s; at most %d in a second from one node, and %d with all other ARP and NDP", what, total, time.Since(began).Seconds(), most, mostOfAll)
	if total == 0 || most > limit {
		t.Errorf("%s: want some frames, and at most %d in a second", what, limit)
	}
}

// manyServices creates Services, and returns their addresses.
func manyServices(ctx context.Context, t *testing.T, pool string, count int) (addresses []netip.Addr) {
	t.Helper()
	for n := range count {
		cluster.service(ctx, t, fmt.Sprint(pool, "-", n), pool)
	}
	for n := range count {
		addresses = append(addresses, cluster.addresses(ctx, t, fmt.Sprint(pool, "-", n))...)
	}
	return addresses
}

// failOver pulls a cable of node2 until other nodes answer for all addresses, and have sent their
// bursts.
func failOver(ctx context.Context, t *testing.T, addresses []netip.Addr) {
	t.Helper()
	must.Succeed(t, cluster.Unplug(ctx, lab.LAN2, "node2"))
	t.Cleanup(func() { must.Succeed(t, cluster.PlugIn(context.Background(), lab.LAN2, "node2")) })
	must.Get(herald.AwaitOwners(ctx, cluster.Lab, addresses, func(h lab.Host) bool { return h != "node2" }))(t)
	time.Sleep(burstTime)
}

// Only node1 may announce the pool, so it probes and announces each address.
func TestFramesOfOneNewService(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.pool(ctx, t, "one", `addresses: [192.168.10.160-192.168.10.199, "fd00:10::160-fd00:10::199"]`)
	cluster.kubectl(ctx, t, "", "patch", "-n", herald.Namespace, "l2advertisement/one", "--type=merge", "-p",
		`{"spec": {"nodeSelectors": [{"matchLabels": {"kubernetes.io/hostname": "node1"}}]}}`)
	await(ctx, t, cluster.poolStatus("one"), `"availableIPv4": 40`)
	time.Sleep(burstTime) // earlier tests may have moved addresses
	create := func(name, want string) func() {
		return func() {
			cluster.service(ctx, t, name, "one")
			cluster.wantAddresses(ctx, t, name, want)
			time.Sleep(burstTime)
		}
	}
	countFrames(t, "one new Service", lab.LAN, 10, create("one", "192.168.10.160 fd00:10::160"))
	for n := 161; n <= 170; n++ {
		occupy(ctx, t, fmt.Sprint("192.168.10.", n))
	}
	countFrames(t, "one new Service after ten conflicts", lab.LAN, 10, create("one-more", "192.168.10.171 fd00:10::161"))
}

func TestFramesAtRest(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.pool(ctx, t, "rest", `addresses: [192.168.40.100-192.168.40.199, "fd00:40::1000-fd00:40::1fff"]`)
	var addresses []netip.Addr
	countFrames(t, "90 new Services", lab.LAN2, math.MaxInt, func() {
		addresses = manyServices(ctx, t, "rest", 90)
		must.Get(herald.AwaitOwners(ctx, cluster.Lab, addresses, herald.AnyHost))(t)
		time.Sleep(burstTime)
	})
	countFrames(t, "at rest with 180 addresses", lab.LAN2, 4, func() { time.Sleep(20 * time.Second) })
	countFrames(t, "a failover", lab.LAN2, math.MaxInt, func() { failOver(ctx, t, addresses) })
}

func TestFramesWithALimit(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.kubectl(ctx, t, "", "patch", "-n", herald.Namespace, "daemonset/speaker", "--type=json", "-p",
		`[{"op": "add", "path": "/spec/template/spec/containers/0/args/-", "value": "--l2-frame-limit=8"}]`)
	defer func() {
		cluster.kubectl(ctx, t, "", "rollout", "undo", "-n", herald.Namespace, "daemonset/speaker")
		must.Succeed(t, herald.AwaitReady(ctx, cluster.Lab))
	}()
	must.Succeed(t, herald.AwaitReady(ctx, cluster.Lab))
	cluster.pool(ctx, t, "limit", `addresses: [192.168.40.60-192.168.40.99, "fd00:40::2000-fd00:40::2fff"]`)
	used := netip.MustParseAddr("192.168.40.75")
	cluster.shell(ctx, t, lab.Client, "ip address add 192.168.40.75 dev eth1")
	defer cluster.shell(ctx, t, lab.Client, "ip address delete 192.168.40.75/32 dev eth1")
	var addresses []netip.Addr
	countFrames(t, "20 new Services with the limit", lab.LAN2, 8, func() {
		addresses = manyServices(ctx, t, "limit", 20)
		must.Get(herald.AwaitOwners(ctx, cluster.Lab, addresses, herald.AnyHost))(t)
	})
	if slices.Contains(addresses, used) {
		t.Errorf("a Service has %s", used)
	}
	await(ctx, t, cluster.events("limit"), used.String(), "!probeFailed")
	countFrames(t, "a failover with the limit", lab.LAN2, 8, func() { failOver(ctx, t, addresses) })
}
