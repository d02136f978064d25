//go:build e2e

package arpquery

import (
	"maps"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/mdlayher/arp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/nstest"
)

func TestMain(m *testing.M) { nstest.Main(m.Run) }

// The other end of a cable answers for some addresses, with one or two hardware addresses.
func TestAsk(t *testing.T) {
	cable := &netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "here"}, PeerName: "there"}
	if err := netlink.LinkAdd(cable); err != nil {
		t.Fatal(err)
	}
	for name, address := range map[string]string{"here": "192.0.2.1/24", "there": "198.51.100.1/24"} {
		link, err := netlink.LinkByName(name)
		if err != nil {
			t.Fatal(err)
		}
		parsed, err := netlink.ParseAddr(address)
		if err != nil {
			t.Fatal(err)
		}
		if err := netlink.AddrAdd(link, parsed); err != nil {
			t.Fatal(err)
		}
		if err := netlink.LinkSetUp(link); err != nil {
			t.Fatal(err)
		}
	}
	one, two, none := netip.MustParseAddr("192.0.2.7"), netip.MustParseAddr("192.0.2.8"), netip.MustParseAddr("192.0.2.9")
	answer(t, map[netip.Addr][]string{one: {"02:00:00:00:00:01"}, two: {"02:00:00:00:00:02", "02:00:00:00:00:01"}})

	if networks, err := Networks("here"); err != nil || len(networks) != 1 || networks[0].String() != "192.0.2.0/24" {
		t.Errorf("networks %v, error %v", networks, err)
	}
	awaitAnswers(t, "here", map[netip.Addr][]string{one: {"02:00:00:00:00:01"}, two: {"02:00:00:00:00:01", "02:00:00:00:00:02"}, none: nil})
	if _, err := Ask("missing", nil); err == nil {
		t.Error("no error for an interface that does not exist")
	}
}

// awaitAnswers repeats Ask until it returns exactly the wanted answers. On a busy test machine, an
// answer may be late.
func awaitAnswers(t *testing.T, link string, want map[netip.Addr][]string) {
	t.Helper()
	diff := "not asked"
	for deadline := time.Now().Add(time.Minute); diff != ""; {
		if time.Now().After(deadline) {
			t.Fatalf("answers (-want +got):\n%s", diff)
		}
		got, err := Ask(link, slices.Collect(maps.Keys(want)))
		if err != nil {
			t.Fatal(err)
		}
		diff = cmp.Diff(want, got, cmpopts.EquateComparable(netip.Addr{}))
	}
}

// answer replies to ARP requests until the test ends.
func answer(t *testing.T, machines map[netip.Addr][]string) {
	t.Helper()
	link, err := net.InterfaceByName("there")
	if err != nil {
		t.Fatal(err)
	}
	c, err := arp.Dial(link)
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	t.Cleanup(func() {
		_ = c.Close()
		<-ended
	})
	go func() {
		defer close(ended)
		for {
			request, _, err := c.Read()
			if err != nil {
				return
			}
			for _, text := range machines[request.TargetIP] {
				mac, _ := net.ParseMAC(text)
				_ = c.Reply(request, mac, request.TargetIP)
			}
		}
	}()
}

// The kernel at the other end of a cable answers for its own IPv6 address. No machine answers for
// an unused address.
func TestAskForIPv6(t *testing.T) {
	cable := &netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "here6"}, PeerName: "there6"}
	if err := netlink.LinkAdd(cable); err != nil {
		t.Fatal(err)
	}
	taken, free := netip.MustParseAddr("2001:db8::7"), netip.MustParseAddr("2001:db8::8")
	var there netlink.Link
	for name, address := range map[string]string{"here6": "2001:db8::1/64", "there6": "2001:db8::7/64"} {
		link, err := netlink.LinkByName(name)
		if err != nil {
			t.Fatal(err)
		}
		if name == "there6" {
			there = link
		}
		parsed, err := netlink.ParseAddr(address)
		if err != nil {
			t.Fatal(err)
		}
		parsed.Flags = unix.IFA_F_NODAD
		if err := netlink.AddrAdd(link, parsed); err != nil {
			t.Fatal(err)
		}
		if err := netlink.LinkSetUp(link); err != nil {
			t.Fatal(err)
		}
	}
	awaitLinkLocal(t, "here6")
	awaitAnswers(t, "here6", map[netip.Addr][]string{taken: {there.Attrs().HardwareAddr.String()}, free: nil})
}

// awaitLinkLocal waits until a link may use its link-local address.
func awaitLinkLocal(t *testing.T, name string) {
	t.Helper()
	link, err := netlink.LinkByName(name)
	if err != nil {
		t.Fatal(err)
	}
	for t.Context().Err() == nil {
		addrs, err := netlink.AddrList(link, netlink.FAMILY_V6)
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(addrs, func(a netlink.Addr) bool { return a.IP.IsLinkLocalUnicast() && a.Flags&unix.IFA_F_TENTATIVE == 0 }) {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}
