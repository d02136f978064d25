package lab

import (
	"net/netip"
	"testing"
)

func TestNodeNames(t *testing.T) {
	for _, c := range []struct {
		host   Host
		number int
		isNode bool
	}{
		{"node1", 1, true},
		{"node150", 150, true},
		{"node0", 0, false},
		{"node01", 0, false},
		{"node-1", 0, false},
		{"node", 0, false},
		{"client", 0, false},
		{"", 0, false},
	} {
		n, ok := c.host.nodeNumber()
		if ok != c.isNode || (ok && n != c.number) {
			t.Errorf("%q: got number %d, node %v; want %d, %v", c.host, n, ok, c.number, c.isNode)
		}
	}
}

func TestLabNames(t *testing.T) {
	for name, valid := range map[string]bool{
		"herald": true, "a1": true, "": false, "a-b": false, "Lab": false, "../x": false, "1a": false, "abcdefghijklmnopqrstu": false,
	} {
		if err := checkName(name); (err == nil) != valid {
			t.Errorf("%q: got %v, want valid %v", name, err, valid)
		}
	}
}

// The ports of the bridge have the names of the hosts, and a link name has at most 15 characters.
func TestHostNamesAreValidLinkNames(t *testing.T) {
	for _, host := range hosts(nodeNames(MaxNodes, MaxFarNodes)) {
		for _, n := range networks(MaxNetworks) {
			if port := n.port(host); len(port) > 15 {
				t.Errorf("%s: %d characters", port, len(port))
			}
		}
	}
}

func TestAddressPlan(t *testing.T) {
	used := map[netip.Addr]Host{}
	macs := map[string]Host{}
	check := func(host Host, own Addresses, network string) {
		for _, a := range []netip.Addr{own.V4, own.V6} {
			if other, taken := used[a]; taken {
				t.Errorf("%s and %s both have %s", host, other, a)
			}
			used[a] = host
			if got := networkOf(a); got != network {
				t.Errorf("%s has %s, which is in network %q", host, a, got)
			}
		}
	}
	for _, n := range networks(MaxNetworks) {
		for _, host := range hosts(nodeNames(MaxNodes, MaxFarNodes)) {
			if !n.Has(host) {
				continue
			}
			check(host, n.AddressesOf(host), segments[n].bridge)
			if other, taken := macs[n.macOf(host)]; taken {
				t.Errorf("%s and %s both have %s", host, other, n.macOf(host))
			}
			macs[n.macOf(host)] = host
		}
	}
}

func TestNetworkOf(t *testing.T) {
	for _, n := range networks(MaxNetworks) {
		own := n.AddressesOf(n.Client())
		for _, a := range []netip.Addr{own.V4, own.V6} {
			if got := NetworkOf(a); got != n {
				t.Errorf("%s: got network %d, want %d", a, got, n)
			}
		}
	}
	if got := NetworkOf(netip.MustParseAddr("192.0.2.1")); got != LAN {
		t.Errorf("an address in no network: got network %d, want %d", got, LAN)
	}
}

// networkOf returns the network of an address, or "pool" for the part of a network that is reserved
// for pools.
func networkOf(a netip.Addr) string {
	for bridge, number := range map[string]string{"lan": "10", "farlan": "20", "far2lan": "30", "lan2": "40"} {
		v4, v6 := "192.168."+number+".", "fd00:"+number+"::"
		pool := func(first, last string) bool {
			return a.Compare(netip.MustParseAddr(first)) >= 0 && a.Compare(netip.MustParseAddr(last)) <= 0
		}
		switch {
		case pool(v4+"200", v4+"250"), pool(v6+"200", v6+"250"):
			return "pool"
		case netip.MustParsePrefix(v4 + "0/24").Contains(a), netip.MustParsePrefix(v6 + "/64").Contains(a):
			return bridge
		}
	}
	return "nowhere"
}

func TestHostAt(t *testing.T) {
	l := &Lab{nodes: nodeNames(3, 2)}
	for _, host := range l.Hosts() {
		own := AddressesOf(host)
		for _, a := range []netip.Addr{own.V4, own.V6} {
			if got, ok := l.HostAt(a); !ok || got != host {
				t.Errorf("%s: got %q, want %s", a, got, host)
			}
		}
	}
	for address, want := range map[string]Host{"fe80::4c:41ff:fe42:c": "node2", "fe80::4c:41ff:fe42:1%eth0": Router, "192.0.2.1": "", "fe80::1": ""} {
		if got, _ := l.HostAt(netip.MustParseAddr(address)); got != want {
			t.Errorf("%s: got %q, want %q", address, got, want)
		}
	}
}

func TestPodRangesDoNotOverlap(t *testing.T) {
	var all []netip.Prefix
	for _, host := range append(nodeNames(MaxNodes, MaxFarNodes), Control) {
		v4, v6 := podRangesOf(host)
		for _, p := range []netip.Prefix{v4, v6} {
			for _, other := range all {
				if p.Overlaps(other) {
					t.Fatalf("%s overlaps %s", p, other)
				}
			}
			if !netip.MustParsePrefix(PodsV4).Overlaps(p) && !netip.MustParsePrefix(PodsV6).Overlaps(p) {
				t.Errorf("%s is outside %s and %s", p, PodsV4, PodsV6)
			}
		}
		all = append(all, v4, v6)
	}
}
