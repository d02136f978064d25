package plan_test

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// Each case changes a cluster in which an L2Advertisement and a BGPAdvertisement select pool blue.
func TestExplainUnannounced(t *testing.T) {
	noL2 := func(c *cluster) { c.view.Config.L2Advertisements = nil }
	noBGP := func(c *cluster) { c.view.Config.BGPAdvertisements = nil }
	for _, r := range []struct {
		name    string
		changes []func(*cluster)
		// The field "always" is true if the reason applies regardless of the endpoints.
		always bool
		want   string
	}{
		{
			"no advertisement selects the pool",
			[]func(*cluster){noL2, noBGP},
			true,
			`noMatchingAdvertisement: no L2Advertisement or BGPAdvertisement selects pool "blue"`,
		},
		{
			"the address is in no pool",
			[]func(*cluster){func(c *cluster) { c.svc.Addresses, c.svc.Pool = addrs("192.0.2.1"), "" }},
			true,
			"noMatchingPool: the address of the Service is in no pool",
		},
		{
			"no advertisement selects the Service",
			[]func(*cluster){noBGP, func(c *cluster) {
				c.view.Config.L2Advertisements[0].ServiceSelectors = selecting("tier=gold")
			}},
			true,
			`noMatchingAdvertisement: no L2Advertisement for pool "blue" selects the Service by its labels`,
		},
		{
			"no node is selected",
			[]func(*cluster){noBGP, func(c *cluster) { c.view.Config.L2Advertisements[0].Nodes = nil }},
			true,
			"noMatchingAdvertisement: the nodeSelectors of the advertisements select no node",
		},
		{
			"the Service has a sharing key, and the L2Advertisement has serviceSelectors",
			[]func(*cluster){noBGP, func(c *cluster) {
				c.svc.Request.HasSharingKey = true
				c.svc.Labels = map[string]string{"tier": "gold"}
				c.view.Config.L2Advertisements[0].ServiceSelectors = selecting("tier=gold")
			}},
			true,
			"sharedIPWithServiceSelector: a Service with the annotation allow-shared-ip cannot be announced by an L2Advertisement with serviceSelectors",
		},
		{
			"every node is blocked",
			[]func(*cluster){noBGP, func(c *cluster) {
				c.node("node-a").Excluded, c.node("node-b").NetworkUnavailable = true, true
				c.view.Speakers = []lb.NodeName{"node-a", "node-b"}
				c.view.HasMetalLB = true
			}},
			true,
			"nodeLabeledExcludeBalancers: node-a: excluded by the label node.kubernetes.io/exclude-from-external-load-balancers, " +
				"node-b: the condition NetworkUnavailable is True, node-c: no live speaker",
		},
		{
			"there is no live speaker",
			[]func(*cluster){noL2, func(c *cluster) { c.view.Speakers = []lb.NodeName{} }},
			true,
			"noSpeaker: node-a, node-b, node-c: no live speaker",
		},
		{
			"there is no BGPPeer",
			[]func(*cluster){noL2, func(c *cluster) { c.view.Config.Peers = nil }},
			true,
			"noMatchingPeer: there is no BGPPeer",
		},
		{
			"advertisements conflict",
			[]func(*cluster){noL2, func(c *cluster) {
				c.advertiseRoutes(lb.BGPAdvertisement{Attributes: lb.Attributes{LocalPref: 1}}, lb.BGPAdvertisement{Attributes: lb.Attributes{LocalPref: 2}})
			}},
			true,
			"conflictingAdvertisements: BGPAdvertisements ad-0 and ad-1 give 10.0.0.1/32 different localPref values",
		},
		{
			"only the configured protocol counts",
			[]func(*cluster){noBGP, func(c *cluster) { c.endpoints = nil }},
			false,
			"noEndpoints: the Service has no ready endpoint",
		},
		{
			"there is no endpoint",
			[]func(*cluster){func(c *cluster) { c.endpoints = nil }},
			false,
			"noEndpoints: the Service has no ready endpoint",
		},
		{
			"no eligible node has an endpoint, and externalTrafficPolicy is Local",
			[]func(*cluster){func(c *cluster) {
				c.svc.LocalTraffic = true
				c.node("node-a").Excluded = true
				c.endpoints = []lb.Endpoint{{Node: "node-a", Serving: true}}
			}},
			false,
			"nodeLabeledExcludeBalancers: externalTrafficPolicy is Local, and ready pods are only on node-a " +
				"(excluded by the label node.kubernetes.io/exclude-from-external-load-balancers)",
		},
		{
			"one pod is on a node without a speaker, and the other on a node that is not selected",
			[]func(*cluster){noBGP, func(c *cluster) {
				c.svc.LocalTraffic = true
				c.view.Speakers = []lb.NodeName{"node-a", "node-c"}
				c.view.Config.L2Advertisements[0].Nodes = []lb.NodeName{"node-b", "node-c"}
				c.endpoints = []lb.Endpoint{{Node: "node-a", Serving: true}, {Node: "node-b", Serving: true}}
			}},
			false,
			"noSpeaker: externalTrafficPolicy is Local, and ready pods are only on node-b (no live speaker) and on node-a (not selected by an advertisement)",
		},
		{
			"the node of the only pod has no peer",
			[]func(*cluster){noL2, func(c *cluster) {
				c.svc.LocalTraffic = true
				for i := range c.view.Config.Peers {
					c.view.Config.Peers[i].Nodes = []lb.NodeName{"node-b"}
				}
				c.endpoints = []lb.Endpoint{{Node: "node-a", Serving: true}}
			}},
			false,
			"noMatchingPeer: externalTrafficPolicy is Local, and ready pods are only on node-a (no selected BGPPeer carries the route from there)",
		},
		{
			"the advertisement names a missing peer",
			[]func(*cluster){noL2, func(c *cluster) { c.advertiseRoutes(lb.BGPAdvertisement{Peers: []lb.PeerName{"typo"}}) }},
			true,
			"noMatchingPeer: BGPAdvertisement ad-0 names the missing BGPPeer typo",
		},
		{
			"the owner fails for an unknown reason",
			[]func(*cluster){noBGP},
			false,
			"announceFailed: node node-b should announce the Service but does not: check its speaker and its interfaces",
		},
		{
			"kube-proxy has failed on the first-ranked node, and the next owner fails",
			[]func(*cluster){noBGP, func(c *cluster) { c.suffer(proxyFails, "node-b") }},
			false,
			"announceFailed: node node-a should announce the Service but does not: check its speaker and its interfaces",
		},
		{
			"the owner fails, and a node that ranks before it runs MetalLB",
			[]func(*cluster){noBGP, func(c *cluster) {
				c.report("node-b", plan.Report{Networks: networks("eth0 10.0.0.7/24")})
				c.suffer(proxyFails, "node-b")
				c.report("node-c", plan.Report{Networks: networks("eth0 10.0.0.8/24")})
			}},
			false,
			"announceFailed: node node-c should announce the Service but does not: check its speaker and its interfaces",
		},
		{
			"the owner fails, and the L2Advertisement names interfaces",
			[]func(*cluster){noBGP, func(c *cluster) { c.view.Config.L2Advertisements[0].Links = []string{"eth8", "eth9"} }},
			false,
			"announceFailed: node node-b should announce the Service but does not: check its speaker and the interfaces eth8, eth9",
		},
		{
			"no node has the interface that the L2Advertisement names",
			[]func(*cluster){noBGP, func(c *cluster) {
				c.view.Config.L2Advertisements[0].Links = []string{"eth7"}
				for _, n := range c.view.Nodes {
					c.report(n.Name, plan.Report{Networks: []lb.Network{{Link: "eth0", Addr: netip.MustParsePrefix("10.0.0.0/24")}}})
				}
			}},
			true,
			"announceFailed: no selected node has a usable interface: the L2Advertisement permits only eth7",
		},
		{
			"the two protocols have different reasons",
			[]func(*cluster){func(c *cluster) { c.view.Config.Peers = nil }},
			false,
			"announceFailed: layer 2: node node-b should announce the Service but does not: check its speaker and its interfaces; " +
				"BGP: there is no BGPPeer",
		},
	} {
		t.Run(r.name, func(t *testing.T) {
			c := newBGPCluster()
			for _, change := range r.changes {
				change(c)
			}
			p := plan.New(c.view)
			a := p.ExplainUnannounced(c.svc, c.endpoints)
			if diff := cmp.Diff(r.want, string(a.Reason)+": "+a.Message); diff != "" {
				t.Errorf("reason (-want +got):\n%s", diff)
			}
			want := plan.Unannounced{}
			if r.always {
				want = a
			}
			if diff := cmp.Diff(want, p.ExplainUnannounceable(c.svc)); diff != "" {
				t.Errorf("without endpoints (-want +got):\n%s", diff)
			}
		})
	}
}
