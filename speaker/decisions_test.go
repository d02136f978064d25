package main

import (
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

func TestARapidWeightChangeIsAppliedAfterADelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, nodes := newChanges(), []lb.NodeName{"node-a"}
		d := newDecisions(c.addServiceLater, nothingMissing)
		d.setView(plan.View{Node: "node-a", Nodes: []lb.Node{{Name: "node-a"}}, Config: lb.Config{
			Pools: []lb.Pool{{Name: "blue", Ranges: []lb.Range{{First: netip.MustParseAddr("192.0.2.0"), Last: netip.MustParseAddr("192.0.2.255")}}}},
			Peers: []lb.Peer{{Name: "tor", Nodes: nodes, Remote: lb.Remote{Address: netip.MustParseAddr("198.51.100.1")}}},
			BGPAdvertisements: []lb.BGPAdvertisement{{
				Pools: []lb.PoolName{"blue"}, Nodes: nodes, AggregationLength: 32, AggregationLengthV6: 128, WeightedByEndpoints: true,
			}},
		}})
		web := observed{exists: true}
		web.Service = lb.Service{Key: key("web"), Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}, LocalTraffic: true}
		weight := func(endpoints int) int {
			web.Endpoints = make([]lb.Endpoint, endpoints)
			for i := range web.Endpoints {
				web.Endpoints[i] = lb.Endpoint{Node: "node-a", Serving: true}
			}
			services := map[lb.ServiceKey]observed{key("web"): web}
			d.setAddresses(services)
			d.decide(services)
			return d.routes.Sessions(d.planner.Peers())[0].Routes[0].Weight
		}
		start := time.Now()
		if first, second := weight(1), weight(3); first != 1 || second != 1 {
			t.Errorf("weights %d and %d, want 1 twice", first, second)
		}
		<-c.pending
		if _, again := c.take().services[key("web")]; !again || time.Since(start) != plan.WeightInterval {
			t.Errorf("after %s, the Service is decided again: %t", time.Since(start), again)
		}
		if last := weight(3); last != 3 {
			t.Errorf("the last weight is %d, want 3", last)
		}
	})
}

// A speaker forgets its role when it restarts. After an address has moved to another node, some clients may still use this node, and check whether this
// node answers. This node must answer only these clients, and must not answer if it would drop their packets.
func TestARestartedSpeakerAnswersTheClientsThatStillUseItsNode(t *testing.T) {
	address := netip.MustParseAddr("192.0.2.1")
	both := []lb.NodeName{"node-a", "node-b"}
	for name, tc := range map[string]struct {
		change func(*plan.View, *observed)
		want   string
	}{
		"another node is preferred": {func(v *plan.View, _ *observed) {
			v.Config.L2Advertisements[0].Preferences = []lb.Preference{{Nodes: both[1:], Weight: 1}}
		}, "[192.0.2.1 on eth0 as previous owner]"},
		"this node is drained": {func(v *plan.View, _ *observed) { v.Nodes[0].Excluded = true }, "[192.0.2.1 on eth0 as previous owner]"},
		"this node owns the address again": {func(v *plan.View, _ *observed) {
			v.Config.L2Advertisements[0].Preferences = []lb.Preference{{Nodes: both[:1], Weight: 1}}
		}, "[192.0.2.1 on eth0 as quiet owner]"},
		"traffic is local, without a pod here":    {func(_ *plan.View, o *observed) { o.Service.LocalTraffic = true }, "[]"},
		"the L2Advertisement selects other nodes": {func(v *plan.View, _ *observed) { v.Config.L2Advertisements[0].Nodes = both[1:] }, "[]"},
		"the link is down": {func(v *plan.View, _ *observed) {
			v.Nodes[0].Excluded, v.Links[0].ARP = true, false
		}, "[]"},
		"the drain time is 0": {func(v *plan.View, _ *observed) { v.Nodes[0].Excluded, v.DrainTime = true, 0 }, "[]"},
		"gossip is off":       {func(v *plan.View, _ *observed) { v.Nodes[0].Excluded, v.Speakers = true, nil }, "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			web := observed{exists: true}
			web.Service = lb.Service{Key: key("web"), Addresses: []netip.Addr{address}}
			web.Endpoints = []lb.Endpoint{{Node: "node-b", Serving: true}}
			view := plan.View{
				Node: "node-a", Nodes: []lb.Node{{Name: "node-a"}, {Name: "node-b"}}, Speakers: both, DrainTime: time.Minute,
				Links: []lb.Link{{Name: "eth0", ARP: true}},
				Config: lb.Config{
					Pools:            []lb.Pool{{Name: "blue", Ranges: []lb.Range{{First: address, Last: address}}}},
					L2Advertisements: []lb.L2Advertisement{{Pools: []lb.PoolName{"blue"}, Nodes: both, Links: []string{"eth0"}}},
				},
			}
			tc.change(&view, &web)
			d, services := newDecisions(nil, nothingMissing), map[lb.ServiceKey]observed{key("web"): web}
			d.setView(view)
			d.setAddresses(services)
			d.learnOwners(services, nil)
			now := time.Now()
			d.moves.Update(d.planner, d.ownerships(services, d.decide(services)), now)
			if got := fmt.Sprint(d.moves.Announcements(d.announcements.List(), now)); got != tc.want {
				t.Errorf("announcements %s, want %s", got, tc.want)
			}
		})
	}
}

// A change of a BGPAdvertisement changes the routes of all Services.
func BenchmarkDecideAllOf10000Services(b *testing.B) {
	services := map[lb.ServiceKey]observed{}
	for i := range 10_000 {
		web := observed{exists: true}
		web.Service = lb.Service{Key: key(fmt.Sprint("web-", i)), Addresses: []netip.Addr{netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)})}}
		web.Endpoints = []lb.Endpoint{{Node: "node-a", Serving: true}}
		services[web.Service.Key] = web
	}
	nodes := []lb.NodeName{"node-a"}
	config := lb.Config{
		Pools: []lb.Pool{{Name: "blue", Ranges: []lb.Range{{First: netip.MustParseAddr("10.0.0.0"), Last: netip.MustParseAddr("10.0.255.255")}}}},
		Peers: []lb.Peer{
			{Name: "a", Nodes: nodes, Remote: lb.Remote{Address: netip.MustParseAddr("198.51.100.1")}},
			{Name: "b", Nodes: nodes, Remote: lb.Remote{Address: netip.MustParseAddr("198.51.100.2")}},
		},
	}
	d := newDecisions(nil, nothingMissing)
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		config.BGPAdvertisements = []lb.BGPAdvertisement{{
			Pools: []lb.PoolName{"blue"}, Nodes: nodes, AggregationLength: 32, AggregationLengthV6: 128, Attributes: lb.Attributes{Communities: []lb.Community{lb.Community(i)}},
		}}
		d.setView(plan.View{Node: "node-a", Nodes: []lb.Node{{Name: "node-a"}}, Config: config})
		d.setAddresses(services)
		if changes := d.decide(services); len(changes) != len(services) {
			b.Fatalf("%d Services changed", len(changes))
		}
		d.routes.Sessions(d.planner.Peers())
	}
}

func nothingMissing(lb.ServiceKey) bool { return false }
