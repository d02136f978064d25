package plan

import (
	"net/netip"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
)

func TestPreferSameNode(t *testing.T) {
	nodes := []lb.NodeName{"a", "b", "c"}
	address := netip.MustParseAddr("192.0.2.1")
	view := View{Nodes: []lb.Node{{Name: "a"}, {Name: "b"}, {Name: "c"}}, Config: lb.Config{
		Pools:             []lb.Pool{{Name: "pool", Ranges: []lb.Range{{First: address, Last: address}}}},
		L2Advertisements:  []lb.L2Advertisement{{Pools: []lb.PoolName{"pool"}, Nodes: nodes}},
		BGPAdvertisements: []lb.BGPAdvertisement{{Pools: []lb.PoolName{"pool"}, Nodes: nodes}},
		Peers:             []lb.Peer{{Name: "router", Nodes: nodes, Remote: lb.Remote{Address: netip.MustParseAddr("10.0.0.1")}}},
	}}
	for _, withPod := range nodes {
		s := ServiceEndpoints{
			Service:   lb.Service{Addresses: []netip.Addr{address}, PrefersSameNode: true},
			Endpoints: []lb.Endpoint{{Node: withPod, Serving: true}},
		}
		for _, view.Node = range nodes {
			p := New(view)
			if owner := p.Layer2([]ServiceEndpoints{s})[0].Owner(address); owner != withPod {
				t.Errorf("%s elects %q, want %s, which has the pod", view.Node, owner, withPod)
			}
			if routes := p.BGP(s.Service, s.Endpoints).Routes; len(routes) != 1 || routes[0].Backup != (view.Node != withPod) {
				t.Errorf("%s advertises %+v, while the pod is on %s", view.Node, routes, withPod)
			}
		}
		s.Endpoints[0].Node = "a node without a speaker"
		if owner := New(view).Layer2([]ServiceEndpoints{s})[0].Owner(address); owner == "" {
			t.Error("no owner while no candidate has a pod")
		}
	}
}
