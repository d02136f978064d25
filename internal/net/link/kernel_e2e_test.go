//go:build e2e

package link

import (
	"context"
	"fmt"
	"net/netip"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-kit/log"
	"github.com/vishvananda/netlink"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/nstest"
)

// These tests use the real kernel, in a new network namespace. They need root and iproute2.

// timeout is much longer than anything that a test waits for.
const timeout = 2 * time.Minute

func TestMain(m *testing.M) { nstest.Main(m.Run) }

func ip(t *testing.T, arguments string) {
	t.Helper()
	if out, err := exec.Command("ip", strings.Fields(arguments)...).CombinedOutput(); err != nil {
		t.Fatalf("ip %s: %v: %s", arguments, err, out)
	}
}

// startWatcher starts a Watcher. After the test it deletes the link lan0.
func startWatcher(t *testing.T, exclude ...*regexp.Regexp) *Watcher {
	t.Helper()
	return start(t, New(log.NewLogfmtLogger(t.Output()), exclude))
}

func start(t *testing.T, w *Watcher) *Watcher {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- w.Start(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if _, ok := find(w, "lan0"); ok {
			ip(t, "link delete lan0")
		}
	})
	return w
}

func find(w *Watcher, name string) (lb.Link, bool) {
	for _, l := range w.Links() {
		if l.Name == name {
			return l, true
		}
	}
	return lb.Link{}, false
}

// await waits until a link has the wanted UnusableReason. "" means usable for both ARP and NDP, and
// "deleted" means that the link is gone.
func await(t *testing.T, w *Watcher, name, want string) {
	t.Helper()
	deadline := time.After(timeout)
	for {
		l, ok := find(w, name)
		switch {
		case !ok && want == "deleted", ok && want == "" && l.ARP && l.NDP, ok && want != "" && l.UnusableReason == want:
			return
		}
		select {
		case <-w.Changed():
		case <-time.After(10 * time.Millisecond): // there is no signal while a link stays unusable
		case <-deadline:
			t.Fatalf("timeout: %s is not %q: %+v", name, want, l)
		}
	}
}

func TestStatesOfALink(t *testing.T) {
	w := startWatcher(t)
	ip(t, "link add lan0 type veth peer name lan1")
	await(t, w, "lan0", "down")
	ip(t, "link set lan0 up")
	await(t, w, "lan0", "no carrier")
	ip(t, "link set lan1 up")
	await(t, w, "lan0", "")
	ip(t, "link set lan1 down")
	await(t, w, "lan0", "no carrier")
	ip(t, "link set lan1 up")
	await(t, w, "lan0", "")
	ip(t, "link set lan0 arp off")
	await(t, w, "lan0", "ARP is disabled (NOARP)")
	ip(t, "link set lan0 arp on")
	await(t, w, "lan0", "")
	ip(t, "link set lan0 name lan9")
	await(t, w, "lan0", "deleted")
	await(t, w, "lan9", "")
	ip(t, "link set lan9 name lan0")
	await(t, w, "lan0", "")
	ip(t, "link add br0 type bridge")
	ip(t, "link set lan0 master br0")
	await(t, w, "lan0", "port of bridge br0")
	ip(t, "link delete br0")
	await(t, w, "lan0", "")
	ip(t, "link delete lan0")
	await(t, w, "lan0", "deleted")
}

func TestEveryChangeOfAUsableLinkIsSignalled(t *testing.T) {
	w := startWatcher(t)
	ip(t, "link add lan0 type veth peer name lan1")
	ip(t, "link set lan1 up")
	for range 5 {
		ip(t, "link set lan0 up")
		awaitSignal(t, w, func(l lb.Link) bool { return l.ARP && l.NDP })
		ip(t, "address add 192.0.2.1/24 dev lan0")
		awaitSignal(t, w, func(l lb.Link) bool { return len(l.Addrs) == 2 })
		ip(t, "address delete 192.0.2.1/24 dev lan0")
		awaitSignal(t, w, func(l lb.Link) bool { return len(l.Addrs) == 1 })
		ip(t, "link set lan0 down")
		awaitSignal(t, w, func(l lb.Link) bool { return l.UnusableReason == "down" })
	}
}

// awaitSignal waits until lan0 meets the condition. It checks the link only after the Watcher
// signals a change.
func awaitSignal(t *testing.T, w *Watcher, condition func(lb.Link) bool) {
	t.Helper()
	deadline := time.After(timeout)
	for {
		select {
		case <-w.Changed():
		case <-deadline:
			t.Fatalf("no signal; the links are %+v", w.Links())
		}
		if l, ok := find(w, "lan0"); ok && condition(l) {
			return
		}
	}
}

// Addresses are announced on a bridge or bond, not on its ports. A link in a VRF is not a port.
func TestPortsAreUnusable(t *testing.T) {
	for _, c := range []struct{ kind, options, want string }{
		{"bridge", "", "port of bridge up0"},
		{"bond", "miimon 50", "port of bond up0"},
		{"vrf", "table 10", ""},
	} {
		t.Run(c.kind, func(t *testing.T) {
			add := strings.Fields("link add up0 type " + c.kind + " " + c.options)
			if out, err := exec.Command("ip", add...).CombinedOutput(); err != nil {
				t.Skipf("this kernel has no %s: ip %s: %v: %s", c.kind, strings.Join(add, " "), err, out)
			}
			t.Cleanup(func() { ip(t, "link delete up0") })
			w := startWatcher(t)
			ip(t, "link add lan0 type veth peer name lan1")
			ip(t, "link set lan1 up")
			ip(t, "link set lan0 master up0") // a link must be down to join a bond
			ip(t, "link set lan0 up")
			ip(t, "link set up0 up")
			await(t, w, "lan0", c.want)
			if c.want != "" {
				await(t, w, "up0", "")
			}
		})
	}
}

// The test simulates a route from a router advertisement, and an address from DHCPv6.
func TestAddressWithoutANetwork(t *testing.T) {
	w := startWatcher(t)
	ip(t, "link add lan0 type veth peer name lan1")
	ip(t, "link set lan1 up")
	ip(t, "link set lan0 up")
	ip(t, "route add 2001:db8::/64 dev lan0 proto ra")
	ip(t, "address add 2001:db8::5/128 dev lan0 nodad")
	awaitSignal(t, w, func(l lb.Link) bool { return slices.Contains(l.Addrs, netip.MustParsePrefix("2001:db8::5/64")) })
}

func TestAddressesOfServicesAreReadOnlyOnRequest(t *testing.T) {
	var listings atomic.Int32
	w := New(log.NewNopLogger(), nil)
	w.list = func() ([]netlink.Link, []netlink.Addr, error) {
		listings.Add(1)
		return list()
	}
	ip(t, "link add kube-dummy-if type bridge")
	t.Cleanup(func() { ip(t, "link delete kube-dummy-if") })
	start(t, w)
	await(t, w, "kube-dummy-if", "down")
	ip(t, "link add kube-ipvs0 type veth peer name lan1")
	await(t, w, "kube-ipvs0", "down")

	const services = 20
	for _, name := range []string{"kube-dummy-if", "kube-ipvs0"} {
		listings.Store(0)
		for i := 1; i <= services; i++ {
			ip(t, fmt.Sprintf("address add 10.96.0.%d/32 dev %s", i, name))
			ip(t, fmt.Sprintf("address add fd00:96::%d/128 dev %s nodad", i, name))
			ip(t, fmt.Sprintf("address delete fd00:96::%d/128 dev %s", i, name))
		}
		if n := listings.Load(); n > services/2 { // the new links may still cause a few
			t.Errorf("%d Services on %s have caused %d listings", services, name, n)
		}
		w.RefreshServiceLinks(t.Context())
		if l, _ := find(w, name); len(l.Addrs) != services {
			t.Errorf("%s has %d addresses, want %d", name, len(l.Addrs), services)
		}
	}

	// With another name, the same link counts again.
	began := time.Now()
	ip(t, "link set kube-ipvs0 name lan0")
	ip(t, "link set lan1 up")
	ip(t, "link set lan0 up")
	await(t, w, "lan0", "")
	own := netip.MustParsePrefix("192.0.2.1/24")
	ip(t, "address add "+own.String()+" dev lan0")
	awaitSignal(t, w, func(l lb.Link) bool { return slices.Contains(l.Addrs, own) })
	if time.Since(began) > resyncEvery/2 {
		t.Error("only the regular listing has found the address")
	}
}

func TestExcludedLinkStaysExcluded(t *testing.T) {
	w := startWatcher(t, regexp.MustCompile("^lan.*"))
	ip(t, "link add lan0 type veth peer name lan1")
	ip(t, "link set lan1 up")
	ip(t, "link set lan0 up")
	await(t, w, "lan0", "excluded by ^lan.*")
}

func TestNeighborsAreNodesOrHosts(t *testing.T) {
	ip(t, "link add lan0 type veth peer name lan1")
	t.Cleanup(func() { ip(t, "link delete lan0") })
	ip(t, "link set lan0 up")
	ip(t, "link set lan1 up")
	ip(t, "address add 192.0.2.100/24 dev lan0")
	ip(t, "route add default via 192.0.2.1")
	for address, mac := range map[string]string{
		"192.0.2.1": "02:00:00:00:00:01", "192.0.2.2": "02:00:00:00:00:02", "2001:db8::2": "02:00:00:00:00:02", "2001:db8::3": "02:00:00:00:00:03",
		"192.0.2.4": "02:00:00:00:00:01", "192.0.2.5": "02:00:00:00:00:56", "192.0.2.6": "02:00:00:00:00:56", "192.0.2.9": "02:00:00:00:00:09",
	} {
		ip(t, "neighbour replace "+address+" lladdr "+mac+" dev lan0 nud stale")
	}
	found, hosts, _, err := Neighbors(map[lb.NodeName][]netip.Addr{
		"node-2": {netip.MustParseAddr("192.0.2.2"), netip.MustParseAddr("2001:db8::2")},
		"node-3": {netip.MustParseAddr("2001:db8::3")},
		"node-4": {netip.MustParseAddr("192.0.2.4")}, // the gateway answers for node-4
		"node-5": {netip.MustParseAddr("192.0.2.5")}, // a router answers for node-5 and node-6
		"node-6": {netip.MustParseAddr("192.0.2.6")},
	})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, n := range found {
		got = append(got, fmt.Sprintf("%s %s %t", n.Node, n.MAC, n.Link > 1))
	}
	slices.Sort(got)
	got = slices.Compact(got) // a node has one entry for each IP family
	if want := []string{"node-2 02:00:00:00:00:02 true", "node-3 02:00:00:00:00:03 true"}; !slices.Equal(got, want) {
		t.Errorf("found %v, want %v", got, want)
	}
	if want := []netip.Addr{netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.9")}; !slices.Equal(hosts, want) {
		t.Errorf("hosts %v, want %v", hosts, want)
	}
}
