package bgp

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
)

func TestNextHops(t *testing.T) {
	interfaces := []interfaceAddresses{
		{name: "lo", prefixes: prefixes("127.0.0.1/8", "::1/128")},
		{name: "lan0", prefixes: prefixes("192.0.2.1/24", "fe80::1/64", "2001:db8::1/64")},
		{name: "v6only", prefixes: prefixes("fe80::2/64", "2001:db8:2::1/64")},
	}
	for _, c := range []struct {
		name, local, unnumbered string
		extendedNextHop         bool
		ipv4, ipv6              string
	}{
		{"connection over IPv4", "192.0.2.1", "", false, "192.0.2.1", "2001:db8::1"},
		{"connection over IPv6", "2001:db8::1", "", true, "192.0.2.1", "2001:db8::1"},
		{"no IPv4 address, with extended next hop", "2001:db8:2::1", "", true, "2001:db8:2::1", "2001:db8:2::1"},
		{"no IPv4 address, without extended next hop", "2001:db8:2::1", "", false, "invalid IP", "2001:db8:2::1"},
		{"unnumbered, with extended next hop", "fe80::1%lan0", "lan0", true, "fe80::1%lan0", "fe80::1%lan0"},
		{"unnumbered, without extended next hop", "fe80::1%lan0", "lan0", false, "192.0.2.1", "fe80::1%lan0"},
	} {
		hops := findNextHops(interfaces, lb.Peer{Remote: lb.Remote{Interface: c.unnumbered}}, netip.MustParseAddr(c.local), c.extendedNextHop)
		if hops.ipv4.String() != c.ipv4 || hops.ipv6.String() != c.ipv6 {
			t.Errorf("%s: %s and %s, want %s and %s", c.name, hops.ipv4, hops.ipv6, c.ipv4, c.ipv6)
		}
	}
}

// RFC 2545, section 3.
func TestRoutersInTheSameNetworkReceiveTheLinkLocalNextHop(t *testing.T) {
	interfaces := []interfaceAddresses{
		{name: "lan0", prefixes: prefixes("192.0.2.1/24", "fe80::1/64", "2001:db8::1/64")},
		{name: "lan1", prefixes: prefixes("fe80::2/64", "2001:db8:2::1/64")},
	}
	for _, c := range []struct {
		name, local, router string
		want                string // the next hops of an IPv6 route
	}{
		{"router in the same network", "2001:db8::1", "2001:db8::9", "[2001:db8::1 fe80::1]"},
		{"router in another network of the node", "2001:db8::1", "2001:db8:2::9", "[2001:db8::1]"},
		{"router several hops away", "2001:db8::1", "2001:db8:3::9", "[2001:db8::1]"},
		{"connection over IPv4", "192.0.2.1", "192.0.2.9", "[2001:db8::1]"},
	} {
		hops := findNextHops(interfaces, lb.Peer{Remote: lb.Remote{Address: netip.MustParseAddr(c.router)}}, netip.MustParseAddr(c.local), false)
		e := encoder{negotiated: negotiated{fourOctetASN: true, families: bothFamilies}, nextHops: hops}
		for m, err := range e.updates(nil, []lb.Route{route("2001:db8:51::1/128", lb.Attributes{})}) {
			if err != nil {
				t.Fatal(err)
			}
			update, err := bgp.ParseBGPMessage(m)
			if err != nil {
				t.Fatal(err)
			}
			reach := update.Body.(*bgp.BGPUpdate).PathAttributes[0].(*bgp.PathAttributeMpReachNLRI)
			hops := []netip.Addr{reach.Nexthop}
			if reach.LinkLocalNexthop.IsValid() {
				hops = append(hops, reach.LinkLocalNexthop)
			}
			if got := fmt.Sprint(hops); got != c.want {
				t.Errorf("%s: next hops %s, want %s", c.name, got, c.want)
			}
		}
	}
}

func TestNextHopIsAStableAddress(t *testing.T) {
	address := func(text string, flags int) netlink.Addr {
		a, err := netlink.ParseAddr(text)
		if err != nil {
			t.Fatal(err)
		}
		a.LinkIndex, a.Flags = 2, flags
		return *a
	}
	interfaces := groupByInterface([]netlink.Link{&netlink.Dummy{LinkAttrs: netlink.LinkAttrs{Index: 2, Name: "lan0"}}}, []netlink.Addr{
		address("192.0.2.1/24", unix.IFA_F_PERMANENT), address("2001:db8::1/64", unix.IFA_F_TENTATIVE),
		address("2001:db8::2/64", unix.IFA_F_TEMPORARY), address("2001:db8::3/64", unix.IFA_F_DEPRECATED),
		address("2001:db8::4/64", unix.IFA_F_DADFAILED), address("2001:db8::5/64", 0),
		address("192.0.2.9/24", unix.IFA_F_DEPRECATED), address("192.0.2.10/24", unix.IFA_F_SECONDARY),
	})
	if hops := findNextHops(interfaces, lb.Peer{}, netip.MustParseAddr("192.0.2.1"), false); hops.ipv6 != netip.MustParseAddr("2001:db8::5") {
		t.Errorf("the IPv6 next hop is %s", hops.ipv6)
	}
	for text, want := range map[string]bool{"2001:db8::3": false, "2001:db8::5": true, "192.0.2.9": false, "192.0.2.10": true, "192.0.2.11": false} {
		if got := isStable(interfaces, netip.MustParseAddr(text)); got != want {
			t.Errorf("%s can remain a next hop: %t, want %t", text, got, want)
		}
	}
}
