package main

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/go-kit/log"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/members"
	"github.com/herald-lb/herald/internal/neighbors"
)

func testLink(name, reason string, addrs ...string) lb.Link {
	l := lb.Link{Name: name, UnusableReason: reason, ARP: reason == "", NDP: reason == ""}
	for _, a := range addrs {
		l.Addrs = append(l.Addrs, netip.MustParsePrefix(a))
	}
	return l
}

func TestNoAnnouncementOnALinkThatRecovers(t *testing.T) {
	network := func(link, addr string) lb.Network { return lb.Network{Link: link, Addr: netip.MustParsePrefix(addr)} }
	links := []lb.Link{testLink("eth0", ""), testLink("eth1", ""), testLink("eth2", lb.NoCarrier)}
	got := withoutRecovering(links, []lb.Network{network("eth0", "10.0.0.1/24"), network("eth1", "2001:db8::1/64")},
		[]lb.Network{network("eth0", "10.0.1.1/24"), network("eth1", "10.0.2.1/24"), network("eth1", "2001:db8:1::1/64")})
	for i, want := range []lb.Link{testLink("eth0", ""), {Name: "eth1", NDP: true}, testLink("eth2", lb.NoCarrier)} {
		if !got[i].Equal(want) {
			t.Errorf("%+v, want %+v", got[i], want)
		}
	}
	if got := withoutRecovering(links[:1], nil, []lb.Network{network("eth0", "10.0.0.1/24"), network("eth0", "::/0")}); got[0].UnusableReason == "" {
		t.Errorf("%+v is usable", got[0])
	}
	if !links[1].ARP {
		t.Error("the links of the watcher were changed")
	}
}

func TestALinkKeepsItsNetworkWhileItsAddressIsRenewed(t *testing.T) {
	lan, wan, none := lb.Network{Link: "eth0", Addr: netip.MustParsePrefix("192.168.1.5/24")}, lb.Network{Link: "eth1", Addr: netip.MustParsePrefix("10.0.0.5/24")}, lb.Network{Link: "eth0", Addr: netip.MustParsePrefix("0.0.0.0/0")}
	for _, tc := range []struct {
		now, last []lb.Network
		after     time.Duration
		want      []lb.Network
	}{
		{[]lb.Network{none, wan}, []lb.Network{lan, wan}, renewalTime - 1, []lb.Network{lan, wan}},
		{[]lb.Network{none, wan}, []lb.Network{lan, wan}, renewalTime, []lb.Network{none, wan}},
		{[]lb.Network{none}, []lb.Network{wan}, 0, []lb.Network{none}},
		{[]lb.Network{lan}, []lb.Network{none}, 0, []lb.Network{lan}},
	} {
		var r renewals
		now := time.Now()
		r.withLast(slices.Clone(tc.last), now.Add(-time.Hour))
		r.withLast(slices.Clone(tc.now), now)
		if got, _ := r.withLast(slices.Clone(tc.now), now.Add(tc.after)); !slices.Equal(got, tc.want) {
			t.Errorf("%v %v after %v: %v, want %v", tc.now, tc.after, tc.last, got, tc.want)
		}
	}
}

func TestANodeThatFailedOnALinkHasNoNetworksThere(t *testing.T) {
	network := func(link, addr string) lb.Network { return lb.Network{Link: link, Addr: netip.MustParsePrefix(addr)} }
	lan, lan6, wan, none := network("eth0", "192.168.1.5/24"), network("eth0", "2001:db8::5/64"), network("eth1", "10.0.0.5/24"), network("eth2", "0.0.0.0/0")
	all := []lb.Network{lan, lan6, wan, none}
	for _, tc := range []struct{ failed, want []lb.Network }{
		{nil, all},
		{[]lb.Network{lan}, []lb.Network{wan, none}},
		{[]lb.Network{wan}, []lb.Network{lan, lan6, none}},
		{[]lb.Network{none}, all},
	} {
		failed := func(a netip.Addr) bool {
			return slices.ContainsFunc(tc.failed, func(n lb.Network) bool { return n.Addr.Addr() == a })
		}
		if got := withoutFailed(all, failed); !slices.Equal(got, tc.want) {
			t.Errorf("failed on %v: %v, want %v", tc.failed, got, tc.want)
		}
	}
	if got := withoutFailed(nil, nil); got != nil {
		t.Errorf("networks of a speaker of MetalLB: %v, want nil", got)
	}
}

// A MetalLB speaker does not report its networks.
func TestASpeakerOfMetalLBIsKnownByItsGossipAddress(t *testing.T) {
	m := members.Member{Addr: netip.MustParseAddrPort("192.0.2.1:7946")}
	if got := addressesOfNode(m); !slices.Equal(got, []netip.Addr{m.Addr.Addr()}) {
		t.Errorf("a member without networks has the addresses %v", got)
	}
	m.Networks = []lb.Network{{Link: "eth1", Addr: netip.MustParsePrefix("198.51.100.1/24")}}
	if got := addressesOfNode(m); !slices.Equal(got, []netip.Addr{m.Networks[0].Addr.Addr()}) {
		t.Errorf("a member with a network has the addresses %v", got)
	}
}

func TestASpeakerMissingFromGossipIsConsideredAliveOnItsOtherLinks(t *testing.T) {
	m, err := members.New(log.NewNopLogger(), members.Config{NodeName: "node-a", BindAddr: "127.0.0.1"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	lan, wan := lb.Network{Link: "eth0", Addr: netip.MustParsePrefix("192.168.1.5/24")}, lb.Network{Link: "eth1", Addr: netip.MustParsePrefix("10.0.0.5/24")}
	missing := func(name string, networks ...lb.Network) members.Member {
		return members.Member{Name: name, Addr: netip.AddrPortFrom(lan.Addr.Addr(), 7946), Usable: true, Networks: networks}
	}
	never := func(netip.Addr) bool { return false }
	nodes, reports := gossip{m}.speakers([]members.Member{missing("node-b", lan, wan), missing("node-c", lan)}, never, never)
	if got := reports["node-b"].Networks; !slices.Equal(nodes, []lb.NodeName{"node-b"}) || !slices.Equal(got, []lb.Network{wan}) {
		t.Errorf("the announcing nodes are %v, and the networks of node-b are %v", nodes, got)
	}
}

func TestASpeakerWatchesTwoNodesPerLinkAndUsesOneNetworkPerLink(t *testing.T) {
	member := func(name string, prefixes ...string) members.Member {
		m := members.Member{Name: name}
		for _, p := range prefixes {
			m.Networks = append(m.Networks, lb.Network{Link: "eth9", Addr: netip.MustParsePrefix(p)})
		}
		return m
	}
	links := []lb.Link{testLink("eth0", "", "10.0.0.1/24", "10.0.1.1/24", "10.0.2.1/24"), testLink("eth1", "", "10.0.3.1/24")}
	others := []members.Member{member("b", "10.0.1.2/24", "10.0.2.2/24"), member("c", "10.0.1.3/24", "10.0.3.3/24"), member("e", "10.0.1.5/24")}
	var got []string
	for _, n := range neighborsOn(links, others, []members.Member{member("d", "10.0.1.4/24")}) {
		got = append(got, fmt.Sprintf("%s watched %t speaker gone %t", n.Addr, n.Watched, n.SpeakerGone))
	}
	want := []string{"10.0.1.2 watched true speaker gone false", "10.0.1.3 watched true speaker gone false", "10.0.1.5 watched false speaker gone false", "10.0.1.4 watched true speaker gone true", "10.0.3.3 watched true speaker gone false"}
	if !slices.Equal(got, want) {
		t.Errorf("neighbors %q, want %q", got, want)
	}
}

func TestNetworksThatOverlapAPoolAreSortedFirst(t *testing.T) {
	network := func(link, addr string) lb.Network { return lb.Network{Link: link, Addr: netip.MustParsePrefix(addr)} }
	pool := func(first, last string) lb.Pool {
		return lb.Pool{Ranges: []lb.Range{{First: netip.MustParseAddr(first), Last: netip.MustParseAddr(last)}}}
	}
	docker, lan, lan6, wan := network("br-1", "172.17.0.1/16"), network("eth0", "192.168.1.5/24"), network("eth0", "2001:db8::5/64"), network("eth1", "10.0.0.5/30")
	got := withPoolsFirst([]lb.Network{docker, lan, lan6, wan}, []lb.Pool{pool("192.168.1.200", "192.168.1.250"), pool("10.0.0.0", "10.0.0.255")})
	if want := []lb.Network{lan, wan, docker, lan6}; !slices.Equal(got, want) {
		t.Errorf("networks %v, want %v", got, want)
	}
}

func TestHostsAreWatchedWhereThereIsOneOtherNode(t *testing.T) {
	lan := netip.MustParsePrefix("10.0.0.0/24")
	node := func(a string) neighbors.Node { return neighbors.Node{Network: lan, Addr: netip.MustParseAddr(a)} }
	hosts := []netip.Addr{netip.MustParseAddr("10.0.9.1")}
	for a := netip.MustParseAddr("10.0.0.2"); len(hosts) < 20; a = a.Next() {
		hosts = append(hosts, a)
	}
	got := hostsNear([]neighbors.Node{node("10.0.0.2")}, hosts)
	if len(got) != maxHosts || got[0] != (neighbors.Node{Network: lan, Addr: hosts[2], Host: true}) {
		t.Errorf("%v are watched", got)
	}
	if got := hostsNear([]neighbors.Node{node("10.0.0.2"), node("10.0.0.3")}, hosts); len(got) > 0 {
		t.Errorf("%v are watched although there are two other nodes", got)
	}
}
