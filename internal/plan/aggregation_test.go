package plan_test

import (
	"testing"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// Nodes without an endpoint drop the traffic that an aggregated route attracts.
func TestExplainAggregation(t *testing.T) {
	wide := lb.BGPAdvertisement{AggregationLength: 24}
	const warning = "externalTrafficPolicy is Local, but BGPAdvertisement ad-0 only advertises 10.0.0.0/24: " +
		"nodes without a ready Pod of the Service may get its traffic and drop it"
	for _, c := range []struct {
		name  string
		local bool
		ads   []lb.BGPAdvertisement
		want  string
	}{
		{"an aggregated route", true, []lb.BGPAdvertisement{wide}, warning},
		{"externalTrafficPolicy Cluster", false, []lb.BGPAdvertisement{wide}, ""},
		{"a host route", true, []lb.BGPAdvertisement{{}}, ""},
		{"a host route takes precedence", true, []lb.BGPAdvertisement{wide, {}}, ""},
		{"a host route for other Services", true, []lb.BGPAdvertisement{wide, {ServiceSelectors: selecting("tier=gold")}}, warning},
		{"a host route from some of the nodes", true, []lb.BGPAdvertisement{wide, {Nodes: abc[:2]}}, warning},
		{"host routes from all nodes together", true, []lb.BGPAdvertisement{wide, {Nodes: abc[:2]}, {Nodes: abc[2:]}}, ""},
		{"a host route for another router", true, []lb.BGPAdvertisement{wide, {Peers: []lb.PeerName{"spine"}}}, warning},
		{"a host route for the same router", true, []lb.BGPAdvertisement{wide, {Peers: []lb.PeerName{"tor"}}}, ""}, // the router "spine" carries only IPv6
		{"an aggregated route from only one node", true, []lb.BGPAdvertisement{{AggregationLength: 24, Nodes: abc[:1]}}, ""},
		{"an aggregated route for another pool", true, []lb.BGPAdvertisement{{AggregationLength: 24, Pools: []lb.PoolName{"green"}}}, ""},
	} {
		cluster := newBGPCluster()
		cluster.svc.LocalTraffic = c.local
		cluster.advertiseRoutes(c.ads...)
		if got := plan.New(cluster.view).ExplainAggregation(cluster.svc); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
