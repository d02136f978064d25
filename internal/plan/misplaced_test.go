package plan

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
)

func TestAnOwnerInAnotherRackDoesNotCountAsAnnouncing(t *testing.T) {
	network := func(link, prefix string) lb.Network {
		return lb.Network{Link: link, Addr: netip.MustParsePrefix(prefix)}
	}
	clients := network("eth0", "192.0.2.0/24")
	otherRack := network("eth0", "198.51.100.0/24")
	for name, tc := range map[string]struct {
		owner, other   []lb.Network
		routed, counts bool
	}{
		"another rack":            {[]lb.Network{otherRack}, []lb.Network{clients}, false, false},
		"a VLAN that it lacks":    {[]lb.Network{otherRack}, []lb.Network{otherRack, network("vlan", "192.0.2.0/24")}, false, false},
		"a routed pool":           {[]lb.Network{otherRack}, []lb.Network{clients}, true, true},
		"no node is inside":       {[]lb.Network{otherRack}, []lb.Network{otherRack}, false, true},
		"two networks on one LAN": {[]lb.Network{otherRack}, []lb.Network{otherRack, clients}, false, true},
		"a link without address":  {[]lb.Network{otherRack, network("vlan", "0.0.0.0/0")}, []lb.Network{clients}, false, true},
	} {
		a := netip.MustParseAddr("192.0.2.200")
		p := New(View{
			Node: "owner", Nodes: []lb.Node{{Name: "other"}, {Name: "owner"}},
			Links:   []lb.Link{{Name: "eth0", ARP: true, Addrs: []netip.Prefix{otherRack.Addr}}},
			Reports: map[lb.NodeName]Report{"owner": {Networks: tc.owner}, "other": {Networks: tc.other}},
			Config: lb.Config{
				Pools:            []lb.Pool{{Name: "lan", Ranges: []lb.Range{{First: a, Last: a}}, Routed: tc.routed}},
				L2Advertisements: []lb.L2Advertisement{{Pools: []lb.PoolName{"lan"}, Nodes: []lb.NodeName{"other", "owner"}}},
			},
		})
		svc := lb.Service{Addresses: []netip.Addr{a}, Pool: "lan", LocalTraffic: true}
		var v lb.Layer2Verdict
		p.announce(&v, svc, a)
		counts := len(v.Announcements) > 0
		if counts != tc.counts || len(v.Announcements)+len(v.Unreachable) != 1 {
			t.Errorf("%s: verdict %+v, want an answer that counts: %t", name, v, tc.counts)
		}
		why := p.ExplainUnannounced(svc, []lb.Endpoint{{Node: "owner", Serving: true}})
		if strings.Contains(why.Message, "run pods on other") == tc.counts {
			t.Errorf("%s: the explanation is %q", name, why.Message)
		}
	}
}
