package link

import (
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
)

const usualFlags = unix.IFF_UP | unix.IFF_BROADCAST | unix.IFF_LOWER_UP | unix.IFF_MULTICAST

var (
	testMAC       = net.HardwareAddr{2, 0, 0, 0, 0, 1}
	infiniBandMAC = make(net.HardwareAddr, 20)
)

func TestUsability(t *testing.T) {
	usual := facts{
		LinkAttrs: netlink.LinkAttrs{Name: "eth0", HardwareAddr: testMAC, RawFlags: usualFlags, OperState: netlink.OperUp, EncapType: "ether"},
		linkLocal: true,
	}
	with := func(change func(*facts)) facts {
		f := usual
		change(&f)
		return f
	}
	tests := map[string]struct {
		facts facts
		want  usability
	}{
		"Ethernet link that is up":               {usual, usability{arp: true, ndp: true}},
		"driver does not report its state":       {with(func(f *facts) { f.OperState = netlink.OperUnknown }), usability{arp: true, ndp: true}},
		"link without IPv6 allows only ARP":      {with(func(f *facts) { f.linkLocal = false }), usability{arp: true}},
		"link without broadcast allows only NDP": {with(func(f *facts) { f.RawFlags &^= unix.IFF_BROADCAST }), usability{ndp: true}},
		"neither broadcast nor IPv6":             {with(func(f *facts) { f.RawFlags &^= unix.IFF_BROADCAST; f.linkLocal = false }), usability{problem: "no broadcast and no IPv6 link-local address"}},
		"down":                                   {with(func(f *facts) { f.RawFlags &^= unix.IFF_UP }), usability{problem: "down"}},
		"cable unplugged":                        {with(func(f *facts) { f.RawFlags &^= unix.IFF_LOWER_UP; f.OperState = netlink.OperDown }), usability{problem: "no carrier"}},
		"VLAN on a link that is down":            {with(func(f *facts) { f.OperState = netlink.OperLowerLayerDown }), usability{problem: "no carrier"}},
		"port waits for 802.1X":                  {with(func(f *facts) { f.OperState = netlink.OperDormant }), usability{problem: "no carrier"}},
		"ARP disabled":                           {with(func(f *facts) { f.RawFlags |= unix.IFF_NOARP }), usability{problem: "ARP is disabled (NOARP)"}},
		"port of a bridge":                       {with(func(f *facts) { f.portOf = "bridge br0" }), usability{problem: "port of bridge br0"}},
		"tunnel":                                 {with(func(f *facts) { f.EncapType = "none"; f.HardwareAddr = nil }), usability{problem: "not Ethernet"}},
		"InfiniBand":                             {with(func(f *facts) { f.HardwareAddr = infiniBandMAC }), usability{problem: "not Ethernet"}},
		"excluded name":                          {with(func(f *facts) { f.Name = "veth12" }), usability{problem: "excluded by ^veth.*"}},
		"excluded name is reported before other problems": {with(func(f *facts) { f.Name = "veth12"; f.RawFlags = 0; f.portOf = "bridge br0" }), usability{problem: "excluded by ^veth.*"}},
		"anchored pattern does not match inside a name":   {with(func(f *facts) { f.Name = "myveth" }), usability{arp: true, ndp: true}},
	}
	exclude := []*regexp.Regexp{regexp.MustCompile("^docker.*"), regexp.MustCompile("^veth.*")}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			if got := usabilityOf(tt.facts, exclude); got != tt.want {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}

func TestSnapshot(t *testing.T) {
	attrs := func(index int, name string, change func(*netlink.LinkAttrs)) netlink.LinkAttrs {
		a := netlink.LinkAttrs{Index: index, Name: name, HardwareAddr: testMAC, RawFlags: usualFlags, OperState: netlink.OperUp, EncapType: "ether"}
		if change != nil {
			change(&a)
		}
		return a
	}
	port := func(master int) func(*netlink.LinkAttrs) {
		return func(a *netlink.LinkAttrs) { a.MasterIndex = master }
	}
	links := []netlink.Link{
		&netlink.Device{LinkAttrs: attrs(1, "lo", func(a *netlink.LinkAttrs) { a.RawFlags |= unix.IFF_LOOPBACK })},
		&netlink.Device{LinkAttrs: attrs(9, "eth1", port(5))},
		&netlink.Device{LinkAttrs: attrs(2, "eth0", nil)},
		&netlink.Bridge{LinkAttrs: attrs(3, "br0", nil)},
		&netlink.Device{LinkAttrs: attrs(4, "in-br0", port(3))},
		&netlink.Vrf{LinkAttrs: attrs(5, "blue", func(a *netlink.LinkAttrs) { a.RawFlags |= unix.IFF_NOARP })},
		&netlink.Device{LinkAttrs: attrs(6, "elsewhere", port(77))},
	}
	addr := func(index int, prefix string, flags int) netlink.Addr {
		ip, ipNet, err := net.ParseCIDR(prefix)
		if err != nil {
			t.Fatal(err)
		}
		return netlink.Addr{LinkIndex: index, IPNet: &net.IPNet{IP: ip, Mask: ipNet.Mask}, Flags: flags}
	}
	addrs := []netlink.Addr{
		addr(2, "fe80::2/64", 0),
		addr(2, "192.0.2.9/24", unix.IFA_F_PERMANENT),
		addr(2, "192.0.2.1/24", unix.IFA_F_PERMANENT),
		addr(2, "fe80::1/64", unix.IFA_F_TENTATIVE),
		addr(2, "2001:db8::1/64", unix.IFA_F_TEMPORARY),
		addr(2, "2001:db8::2/64", unix.IFA_F_DEPRECATED),
		addr(2, "2001:db8::9/64", 0),
		addr(2, "2001:db8:1::1/64", unix.IFA_F_TENTATIVE),
		addr(3, "fe80::3/64", unix.IFA_F_TENTATIVE),
		addr(3, "fe80::4/64", unix.IFA_F_PERMANENT|unix.IFA_F_DADFAILED),
		addr(9, "fe80::9/64", unix.IFA_F_TENTATIVE|unix.IFA_F_OPTIMISTIC),
	}
	prefixes := func(texts ...string) (out []netip.Prefix) {
		for _, text := range texts {
			out = append(out, netip.MustParsePrefix(text))
		}
		return out
	}
	want := []lb.Link{
		{Name: "blue", Index: 5, MAC: testMAC, VRF: "blue", UnusableReason: "ARP is disabled (NOARP)"},
		{Name: "br0", Index: 3, MAC: testMAC, ARP: true, Bridge: true}, // its link-local addresses are not usable
		{Name: "elsewhere", Index: 6, MAC: testMAC, UnusableReason: "port of another link"},
		{
			Name: "eth0", Index: 2, MAC: testMAC, ARP: true, NDP: true, Preferred: prefixes("192.0.2.1/24", "192.0.2.9/24", "2001:db8::1/64", "2001:db8::9/64", "2001:db8:1::1/64"),
			Addrs: prefixes("192.0.2.1/24", "192.0.2.9/24", "2001:db8::9/64", "fe80::2/64", "2001:db8::1/64", "2001:db8::2/64"),
		},
		{Name: "eth1", Index: 9, MAC: testMAC, ARP: true, NDP: true, VRF: "blue", Addrs: prefixes("fe80::9/64")},
		{Name: "in-br0", Index: 4, MAC: testMAC, UnusableReason: "port of bridge br0"},
	}
	got := snapshot(links, addrs, nil)
	if diff := cmp.Diff(want, got, cmp.Comparer(func(a, b netip.Prefix) bool { return a == b })); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// DHCPv6 assigns /128 addresses, so the network is known only from the on-link route.
func TestA128AddressGetsThePrefixLengthOfItsOnLinkRoute(t *testing.T) {
	network := func(text string) *net.IPNet {
		ip, out, err := net.ParseCIDR(text)
		if err != nil {
			t.Fatal(err)
		}
		out.IP = ip
		return out
	}
	const eth0, eth1 = 2, 3
	address := netlink.Addr{LinkIndex: eth0, IPNet: network("2001:db8::5/128")}
	host := netlink.Route{LinkIndex: eth0, Dst: network("2001:db8::5/128")}
	for name, tc := range map[string]struct {
		routes []netlink.Route
		others []netlink.Addr
		want   string
	}{
		"on-link route":            {[]netlink.Route{{LinkIndex: eth0}, host, {LinkIndex: eth0, Dst: network("2001:db8::/64")}}, nil, "2001:db8::5/64"},
		"no route":                 {[]netlink.Route{{LinkIndex: eth0}, host}, nil, "2001:db8::5/128"},
		"route through a router":   {[]netlink.Route{{LinkIndex: eth0, Dst: network("2001:db8::/64"), Gw: net.ParseIP("fe80::1")}}, nil, "2001:db8::5/128"},
		"route on another link":    {[]netlink.Route{{LinkIndex: eth1, Dst: network("2001:db8::/64")}}, nil, "2001:db8::5/128"},
		"route to another network": {[]netlink.Route{{LinkIndex: eth0, Dst: network("2001:db8:1::/64")}}, nil, "2001:db8::5/128"},
		"the link has another address in the network": {
			[]netlink.Route{{LinkIndex: eth0, Dst: network("2001:db8::/64")}}, []netlink.Addr{{LinkIndex: eth0, IPNet: network("2001:db8::7/64")}}, "2001:db8::5/128",
		},
	} {
		if got := withNetworks(append(tc.others, address), tc.routes)[len(tc.others)].IPNet.String(); got != tc.want {
			t.Errorf("%s: %s, want %s", name, got, tc.want)
		}
	}
}

func TestParseExcludes(t *testing.T) {
	tests := map[string]struct {
		file    string
		want    []string
		wantErr string
	}{
		"keeps the order of patterns":     {"announcedInterfacesToExclude: ['^docker.*', 'veth']", []string{"^docker.*", "veth"}, ""},
		"ignores empty patterns":          {"announcedInterfacesToExclude: ['', null, 'veth']", []string{"veth"}, ""},
		"empty file":                      {"", nil, ""},
		"unknown key":                     {"somethingElse: true", nil, ""},
		"invalid pattern is in the error": {"announcedInterfacesToExclude: ['^ok', 'b(d']", nil, `pattern "b(d"`},
		"string instead of a list":        {"announcedInterfacesToExclude: veth", nil, "parse links to exclude"},
		"invalid YAML":                    {"\t{", nil, "parse links to exclude"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			patterns, err := ParseExcludes([]byte(tt.file))
			if (err != nil) != (tt.wantErr != "") || err != nil && !strings.Contains(err.Error(), tt.wantErr) {
				t.Fatalf("got error %v, want %q", err, tt.wantErr)
			}
			var got []string
			for _, p := range patterns {
				got = append(got, p.String())
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// FuzzParseExcludes checks that ParseExcludes never returns both patterns and an error, and that
// all returned patterns are usable.
func FuzzParseExcludes(f *testing.F) {
	f.Add([]byte("announcedInterfacesToExclude: ['^docker.*']"))
	f.Add([]byte("announcedInterfacesToExclude: [1, null]"))
	f.Fuzz(func(t *testing.T, file []byte) {
		patterns, err := ParseExcludes(file)
		if err != nil && patterns != nil {
			t.Errorf("got both patterns and an error: %v", err)
		}
		for _, p := range patterns {
			p.MatchString("eth0")
		}
	})
}

func TestLinksOnTopOfABondAreBonded(t *testing.T) {
	var got []string
	for _, l := range snapshot([]netlink.Link{
		&netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Index: 1, Name: "br0"}},
		&netlink.Vlan{LinkAttrs: netlink.LinkAttrs{Index: 2, Name: "bond0.7", ParentIndex: 3, MasterIndex: 1}},
		&netlink.Bond{LinkAttrs: netlink.LinkAttrs{Index: 3, Name: "bond0"}},
		&netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: 4, Name: "eth0", MasterIndex: 3}},
		&netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: 5, Name: "eth1"}},
		&netlink.Vlan{LinkAttrs: netlink.LinkAttrs{Index: 6, Name: "eth1.7", ParentIndex: 5}},
		&netlink.GenericLink{LinkAttrs: netlink.LinkAttrs{Index: 7, Name: "br-ex"}, LinkType: "openvswitch"},
	}, nil, nil) {
		if l.Bonded {
			got = append(got, l.Name)
		}
	}
	if diff := cmp.Diff([]string{"bond0", "bond0.7", "br-ex", "br0"}, got); diff != "" {
		t.Errorf("bonded links (-want +got):\n%s", diff)
	}
}

func TestASecondaryAddressComesLast(t *testing.T) {
	address := func(last byte, flags int) netlink.Addr {
		return netlink.Addr{LinkIndex: 1, Flags: flags, IPNet: &net.IPNet{IP: net.IPv4(192, 0, 2, last), Mask: net.CIDRMask(24, 32)}}
	}
	got := usableAddrs([]netlink.Addr{address(5, unix.IFA_F_SECONDARY), address(11, 0)})[1]
	if want := "[192.0.2.11/24 192.0.2.5/24]"; fmt.Sprint(got) != want {
		t.Errorf("addresses %v, want %s", got, want)
	}
}
