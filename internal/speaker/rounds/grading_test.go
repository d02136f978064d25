package rounds

import (
	"net/netip"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/l2/grading"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/speaker/servicestore"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

func TestWhenAFailedKubeProxyMarksTheRoutes(t *testing.T) {
	for name, tc := range map[string]struct {
		gossips        bool
		here, there    fitness.Evidence
		after          time.Duration
		replaced, want bool
	}{
		"it has no result yet":                       {true, fitness.Unchecked, fitness.Works, time.Second, false, false},
		"it fails":                                   {true, fitness.Failed, fitness.Works, time.Minute, false, false},
		"it fails, and the pod is replaced":          {true, fitness.Failed, fitness.Works, time.Minute, true, true},
		"it fails everywhere":                        {true, fitness.Failed, fitness.Failed, time.Minute, true, false},
		"its first result is bad":                    {true, fitness.Silent, fitness.Works, time.Second, false, true},
		"without gossip, it fails":                   {false, fitness.Failed, fitness.Unchecked, time.Minute, false, false},
		"without gossip, the pod is replaced":        {false, fitness.Failed, fitness.Unchecked, time.Minute, true, true},
		"without gossip, the proxy has no such port": {false, fitness.Silent, fitness.Unchecked, time.Minute, true, false},
	} {
		nodes := []lb.NodeName{"node-a", "node-b"}
		d := newDecisions(nil, nothingMissing)
		d.setView(plan.View{Node: "node-a", Nodes: []lb.Node{{Name: "node-a"}, {Name: "node-b"}}, Config: lb.Config{
			Peers:             []lb.Peer{{Name: "tor", Nodes: nodes, Remote: lb.Remote{Address: netip.MustParseAddr("198.51.100.1")}}},
			BGPAdvertisements: []lb.BGPAdvertisement{{Pools: []lb.PoolName{"blue"}, Nodes: nodes, AggregationLength: 32}},
		}})
		round := func(podOn lb.NodeName, now fitness.Time) {
			web := lb.Service{Key: speakertest.Key("web"), Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}, Pool: "blue"}
			services := servicestore.Services{web.Key: {Service: web, Endpoints: []lb.Endpoint{{Node: podOn, Serving: true}}}}
			d.history.record(services, now)
			d.decide(services)
		}
		round("node-a", time.Hour)
		d.setGrades(ownership.Grades{Grades: grading.Grades{Gossips: tc.gossips, Nodes: fitness.Nodes{
			"node-a": {Signs: fitness.Signs{Proxy: tc.here}},
			"node-b": {Signs: fitness.Signs{Proxy: tc.there}},
		}}})
		round("node-a", time.Hour+tc.after)
		if tc.replaced {
			round("node-b", 2*time.Hour)
		}
		routes := d.routes.Sessions(d.planner.Peers())[0].Routes
		if len(routes) != 1 || routes[0].Terminating != tc.want {
			t.Errorf("%s: routes %+v, want the last choice: %t", name, routes, tc.want)
		}
	}
}

func TestANodeThatIsCutOffMarksTheRoutesThatNeedOtherNodes(t *testing.T) {
	here := lb.Endpoint{Node: "node-a", Serving: true}
	there := lb.Endpoint{Node: "node-b", Serving: true}
	for name, tc := range map[string]struct {
		endpoints   []lb.Endpoint
		local, want bool
	}{
		"pods on both nodes": {[]lb.Endpoint{here, there}, false, true},
		"all pods are here":  {[]lb.Endpoint{here}, false, false},
		"the policy Local":   {[]lb.Endpoint{here, there}, true, false},
	} {
		nodes := []lb.NodeName{"node-a", "node-b"}
		d := newDecisions(nil, nothingMissing)
		d.setView(plan.View{Node: "node-a", Nodes: []lb.Node{{Name: "node-a"}, {Name: "node-b"}}, Config: lb.Config{
			Peers:             []lb.Peer{{Name: "tor", Nodes: nodes, Remote: lb.Remote{Address: netip.MustParseAddr("198.51.100.1")}}},
			BGPAdvertisements: []lb.BGPAdvertisement{{Pools: []lb.PoolName{"blue"}, Nodes: nodes, AggregationLength: 32}},
		}})
		web := lb.Service{Key: speakertest.Key("web"), Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}, Pool: "blue"}
		web.LocalTraffic = tc.local
		services := servicestore.Services{web.Key: {Service: web, Endpoints: tc.endpoints}}
		d.history.record(services, time.Hour)
		for _, cutOff := range []bool{false, true, false} {
			d.setGrades(ownership.Grades{Grades: grading.Grades{Gossips: true, CutOff: cutOff, Nodes: fitness.Nodes{"node-a": {}}}})
			d.decide(services)
			routes := d.routes.Sessions(d.planner.Peers())[0].Routes
			isReported := len(d.verdicts[web.Key].LastChoice) > 0
			want := cutOff && tc.want
			if len(routes) != 1 || routes[0].Terminating != want || isReported != want {
				t.Errorf("%s, cut off %t: routes %+v, reported %t, want the last choice: %t", name, cutOff, routes, isReported, want)
			}
		}
	}
}
