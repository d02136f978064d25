package rounds

import (
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/speaker/servicestore"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

func TestARapidWeightChangeIsAppliedAfterADelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, nodes := NewChanges(), []lb.NodeName{"node-a"}
		d := newDecisions(c.addServiceLater, nothingMissing)
		d.setView(plan.View{Node: "node-a", Nodes: []lb.Node{{Name: "node-a"}}, Config: lb.Config{
			Pools: []lb.Pool{{Name: "blue", Ranges: []lb.Range{{First: netip.MustParseAddr("192.0.2.0"), Last: netip.MustParseAddr("192.0.2.255")}}}},
			Peers: []lb.Peer{{Name: "tor", Nodes: nodes, Remote: lb.Remote{Address: netip.MustParseAddr("198.51.100.1")}}},
			BGPAdvertisements: []lb.BGPAdvertisement{{
				Pools: []lb.PoolName{"blue"}, Nodes: nodes, AggregationLength: 32, AggregationLengthV6: 128, WeightedByEndpoints: true,
			}},
		}})
		web := &plan.ServiceEndpoints{}
		web.Service = lb.Service{Key: speakertest.Key("web"), Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}, LocalTraffic: true}
		weight := func(endpoints int) int {
			web.Endpoints = make([]lb.Endpoint, endpoints)
			for i := range web.Endpoints {
				web.Endpoints[i] = lb.Endpoint{Node: "node-a", Serving: true}
			}
			services := servicestore.Services{speakertest.Key("web"): web}
			d.decide(services)
			return d.routes.Sessions(d.planner.Peers())[0].Routes[0].Weight
		}
		start := time.Now()
		if first, second := weight(1), weight(3); first != 1 || second != 1 {
			t.Errorf("weights %d and %d, want 1 twice", first, second)
		}
		<-c.pending
		if _, again := c.take().services[speakertest.Key("web")]; !again || time.Since(start) != plan.WeightInterval {
			t.Errorf("after %s, the Service is decided again: %t", time.Since(start), again)
		}
		if last := weight(3); last != 3 {
			t.Errorf("the last weight is %d, want 3", last)
		}
	})
}

func TestARouteStaysTheLastChoiceUntilKubeProxyForwardsToTheNewPod(t *testing.T) {
	nodes := []lb.NodeName{"node-a", "node-b"}
	web := &plan.ServiceEndpoints{
		Service:   lb.Service{Key: speakertest.Key("web"), Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}, Pool: "blue", LocalTraffic: true},
		Endpoints: []lb.Endpoint{{Node: "node-a", Serving: true, Terminating: true}, {Node: "node-a", Serving: true}, {Node: "node-b", Serving: true}},
	}
	for _, missing := range []bool{true, false} {
		d := newDecisions(nil, func(lb.ServiceKey) bool { return missing })
		d.setView(plan.View{Node: "node-a", Config: lb.Config{
			Peers:             []lb.Peer{{Name: "tor", Nodes: nodes, Remote: lb.Remote{Address: netip.MustParseAddr("198.51.100.1")}}},
			BGPAdvertisements: []lb.BGPAdvertisement{{Pools: []lb.PoolName{"blue"}, Nodes: nodes, AggregationLength: 32}},
		}})
		d.decide(servicestore.Services{speakertest.Key("web"): web})
		routes := d.routes.Sessions(d.planner.Peers())[0].Routes
		if len(routes) != 1 || routes[0].Terminating != missing {
			t.Errorf("the rules are missing: %t; the routes are %+v", missing, routes)
		}
	}
}

// A change of a BGPAdvertisement changes the routes of all Services.
func BenchmarkDecideAllOf10000Services(b *testing.B) {
	services := servicestore.Services{}
	for i := range 10_000 {
		web := &plan.ServiceEndpoints{}
		web.Service = lb.Service{Key: speakertest.Key(fmt.Sprint("web-", i)), Addresses: []netip.Addr{netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)})}}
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
		if changes := d.decide(services); len(changes) != len(services) {
			b.Fatalf("%d Services changed", len(changes))
		}
		d.routes.Sessions(d.planner.Peers())
	}
}

func nothingMissing(lb.ServiceKey) bool { return false }
