package plan_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// newBGPCluster returns a cluster as node-a sees it. The cluster has a BGPAdvertisement and two
// peers: tor with an IPv4 session, and spine with an IPv6 session.
func newBGPCluster() *cluster {
	c := newCluster()
	c.view.Node = "node-a"
	c.view.Config.Peers = []lb.Peer{
		{Name: "spine", Nodes: abc, Remote: lb.Remote{Address: netip.MustParseAddr("fd00::1")}},
		{Name: "tor", Nodes: abc, Remote: lb.Remote{Address: netip.MustParseAddr("192.0.2.1")}},
	}
	c.advertiseRoutes(lb.BGPAdvertisement{})
	return c
}

// advertiseRoutes replaces the BGPAdvertisements. By default, they advertise single addresses.
func (c *cluster) advertiseRoutes(ads ...lb.BGPAdvertisement) {
	for i := range ads {
		ad := &ads[i]
		ad.Name = fmt.Sprintf("ad-%d", i)
		if ad.Pools == nil {
			ad.Pools = []lb.PoolName{"blue"}
		}
		if ad.Nodes == nil {
			ad.Nodes = abc
		}
		if ad.AggregationLength == 0 {
			ad.AggregationLength = 32
		}
		if ad.AggregationLengthV6 == 0 {
			ad.AggregationLengthV6 = 128
		}
	}
	c.view.Config.BGPAdvertisements = ads
}

func (c *cluster) bgp() lb.BGPVerdict {
	return plan.New(c.view).GradedBGP(c.service(false), lb.BGPVerdict{})
}

func describeBGP(v lb.BGPVerdict) string {
	var out []string
	for _, o := range v.Routes {
		var peers []string
		for _, p := range o.Peers {
			peers = append(peers, string(p))
		}
		out = append(out, describeRoute(o.Route)+" to "+strings.Join(peers, ","))
	}
	for _, s := range v.Skipped {
		out = append(out, fmt.Sprintf("skips %s: %s", s.Address, s.Message))
	}
	if v.Reason != lb.Announced {
		out = append([]string{string(v.Reason) + ": " + v.Message}, out...)
	}
	return strings.Join(out, "; ")
}

func describeRoute(r lb.Route) string {
	out := r.Prefix.String()
	if r.LocalPref != 0 {
		out += fmt.Sprintf(" pref %d", r.LocalPref)
	}
	if r.MED != nil {
		out += fmt.Sprintf(" med %d", *r.MED)
	}
	if r.Prepend != 0 {
		out += fmt.Sprintf(" prepend %d", r.Prepend)
	}
	for _, c := range r.SentCommunities() {
		out += fmt.Sprintf(" %d:%d", c>>16, c&0xffff)
	}
	for _, c := range r.LargeCommunities {
		out += fmt.Sprintf(" large:%d:%d:%d", c.Global, c.Local1, c.Local2)
	}
	if r.Weight != 0 {
		out += fmt.Sprintf(" weight %d", r.Weight)
	}
	if r.Backup {
		out += " backup"
	}
	return out
}

func TestBGPVerdict(t *testing.T) {
	pref := func(n uint32) lb.Attributes { return lb.Attributes{LocalPref: n} }
	front, back := selecting("tier=front"), selecting("tier=back")
	for _, tc := range []struct {
		name   string
		change func(*cluster)
		want   string
	}{
		{"an address is advertised to peers that carry its family", func(*cluster) {}, "10.0.0.1/32 to tor"},
		{"a dual-stack Service has a route for each family", func(c *cluster) { c.svc.Addresses = addrs("10.0.0.1", "2001:db8::1") }, "10.0.0.1/32 to tor; 2001:db8::1/128 to spine"},
		{"a dual-stack session carries both families", func(c *cluster) { c.view.Config.Peers[0].DualStack = true }, "10.0.0.1/32 to spine,tor"},
		{"an unnumbered session carries both families", func(c *cluster) {
			c.view.Config.Peers[1].Address, c.view.Config.Peers[1].Interface = netip.Addr{}, "eth1"
			c.svc.Addresses = addrs("2001:db8::1")
		}, "2001:db8::1/128 to spine,tor"},
		{"an address that no peer carries is skipped", func(c *cluster) {
			c.view.Config.Peers = c.view.Config.Peers[1:]
			c.svc.Addresses = addrs("10.0.0.1", "2001:db8::1")
		}, "10.0.0.1/32 to tor; skips 2001:db8::1: no selected BGPPeer carries IPv6"},
		{"aggregationLength shortens the prefix", func(c *cluster) {
			c.svc.Addresses = addrs("10.0.0.1", "2001:db8::1")
			c.advertiseRoutes(lb.BGPAdvertisement{AggregationLength: 24, AggregationLengthV6: 64})
		}, "10.0.0.0/24 to tor; 2001:db8::/64 to spine"},
		{"several advertisements create several routes", func(c *cluster) {
			c.advertiseRoutes(lb.BGPAdvertisement{Attributes: pref(100)}, lb.BGPAdvertisement{AggregationLength: 24, Attributes: pref(50)})
		}, "10.0.0.0/24 pref 50 to tor; 10.0.0.1/32 pref 100 to tor"},
		{"only the named peers get the route", func(c *cluster) {
			c.view.Config.Peers[0].DualStack = true
			c.advertiseRoutes(lb.BGPAdvertisement{Peers: []lb.PeerName{"spine"}})
		}, "10.0.0.1/32 to spine"},
		{"a node without endpoints advertises, too", func(c *cluster) { c.endpoints = []lb.Endpoint{{Node: "node-c", Serving: true}} }, "10.0.0.1/32 to tor"},

		{"without an address", func(c *cluster) { c.svc.Addresses = nil }, "noIPAllocated: the Service has no address"},
		{"with an address in no pool", func(c *cluster) { c.svc.Addresses, c.svc.Pool = addrs("192.0.2.1"), "" }, "noMatchingPool: 192.0.2.1 is in no pool"},
		{"with an address that was removed from its pool", func(c *cluster) { c.view.Config.Pools = nil }, "10.0.0.1/32 to tor"},
		{
			"without an advertisement", func(c *cluster) { c.advertiseRoutes() },
			"notOwner: no BGPAdvertisement selects the pool and this node",
		},
		{
			"with an advertisement for another pool", func(c *cluster) { c.advertiseRoutes(lb.BGPAdvertisement{Pools: []lb.PoolName{"green"}}) },
			"notOwner: no BGPAdvertisement selects the pool and this node",
		},
		{
			"with an advertisement for other nodes", func(c *cluster) { c.advertiseRoutes(lb.BGPAdvertisement{Nodes: abc[1:]}) },
			"notOwner: no BGPAdvertisement selects the pool and this node",
		},
		{
			"with an advertisement for other Services", func(c *cluster) { c.advertiseRoutes(lb.BGPAdvertisement{ServiceSelectors: back}) },
			"noMatchingAdvertisement: no BGPAdvertisement selects the pool, the Service and this node",
		},
		{"with two advertisements, one of them for this Service", func(c *cluster) {
			c.advertiseRoutes(lb.BGPAdvertisement{ServiceSelectors: back, Attributes: pref(1)}, lb.BGPAdvertisement{ServiceSelectors: front, Attributes: pref(2)})
		}, "10.0.0.1/32 pref 2 to tor"},
		{"with conflicting localPref values", func(c *cluster) {
			c.advertiseRoutes(lb.BGPAdvertisement{Attributes: pref(1)}, lb.BGPAdvertisement{ServiceSelectors: front, Attributes: pref(2)})
		}, "conflictingAdvertisements: BGPAdvertisements ad-0 and ad-1 give 10.0.0.1/32 different localPref values"},
		{"with conflicting asPathPrepend values", func(c *cluster) {
			c.advertiseRoutes(lb.BGPAdvertisement{}, lb.BGPAdvertisement{ServiceSelectors: front, Attributes: lb.Attributes{Prepend: 2}})
		}, "conflictingAdvertisements: BGPAdvertisements ad-0 and ad-1 give 10.0.0.1/32 different asPathPrepend values"},
		{"with different communities", func(c *cluster) {
			c.advertiseRoutes(lb.BGPAdvertisement{Attributes: pref(1)}, lb.BGPAdvertisement{Attributes: lb.Attributes{LocalPref: 1, Communities: []lb.Community{65536}}})
		}, "10.0.0.1/32 pref 1 to tor; 10.0.0.1/32 pref 1 1:0 to tor"},
		{"with different localPref values for different peers", func(c *cluster) {
			c.view.Config.Peers[0].DualStack = true
			c.advertiseRoutes(lb.BGPAdvertisement{Attributes: pref(1), Peers: []lb.PeerName{"spine"}}, lb.BGPAdvertisement{Attributes: pref(2), Peers: []lb.PeerName{"tor"}})
		}, "10.0.0.1/32 pref 1 to spine; 10.0.0.1/32 pref 2 to tor"},
		{
			"while the node has NetworkUnavailable", func(c *cluster) { c.suffer(networkLost, "node-a") },
			"nodeNetworkUnavailable: the condition NetworkUnavailable is True",
		},
		{
			"while the node has the exclude label", func(c *cluster) { c.node("node-a").Excluded = true },
			"nodeLabeledExcludeBalancers: the node has the exclude label",
		},
		{"while another node has the exclude label", func(c *cluster) { c.node("node-b").Excluded = true }, "10.0.0.1/32 to tor"},
		{"while the exclude label is ignored", func(c *cluster) {
			c.node("node-a").Excluded, c.view.IgnoreExcludeLabel = true, true
		}, "10.0.0.1/32 to tor"},
		{"with externalTrafficPolicy Local and no endpoint on the node", func(c *cluster) { c.svc.LocalTraffic = true }, "noLocalEndpoints: externalTrafficPolicy is Local, and this node has no ready endpoint"},
		{"with externalTrafficPolicy Local and an endpoint that is not ready", func(c *cluster) {
			c.svc.LocalTraffic, c.endpoints = true, []lb.Endpoint{{Node: "node-a"}}
		}, "noLocalEndpoints: externalTrafficPolicy is Local, and this node has no ready endpoint"},
		{"with externalTrafficPolicy Local and a ready endpoint on the node", func(c *cluster) {
			c.svc.LocalTraffic, c.endpoints = true, []lb.Endpoint{{Node: "node-a", Serving: true}}
		}, "10.0.0.1/32 to tor"},
		{"without a ready endpoint", func(c *cluster) { c.endpoints[0].Serving = false }, "noEndpoints: the Service has no ready endpoint"},
		{"without a peer", func(c *cluster) { c.view.Config.Peers = nil }, noPeer},
		{"without a session on this node", func(c *cluster) { c.view.Config.Peers[1].Nodes = abc[1:] }, noPeer},
		{"with a peer that does not exist", func(c *cluster) { c.advertiseRoutes(lb.BGPAdvertisement{Peers: []lb.PeerName{"none"}}) }, noPeer},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newBGPCluster()
			tc.change(c)
			if got := describeBGP(c.bgp()); got != tc.want {
				t.Errorf("verdict %q, want %q", got, tc.want)
			}
		})
	}
}

func TestWeightsOfRoutes(t *testing.T) {
	const ready, terminating, failed = "ready", "terminating", "failed"
	here := func(states ...string) []lb.Endpoint {
		out := []lb.Endpoint{{Node: "node-b", Serving: true}, {Node: "node-b", Serving: true}, {Serving: true}}
		for _, s := range states {
			out = append(out, lb.Endpoint{Node: "node-a", Serving: s != failed, Terminating: s == terminating})
		}
		return out
	}
	for _, tc := range []struct {
		name      string
		local     bool
		endpoints []lb.Endpoint
		want      string
	}{
		{"all nodes are equal with externalTrafficPolicy Cluster", false, here(ready, ready), "10.0.0.1/32 weight 1 to tor"},
		{"ready endpoints on the node count", true, here(ready, ready, failed, terminating), "10.0.0.1/32 weight 2 to tor"},
		{"terminating endpoints count if no endpoint on the node is ready", true, here(terminating, terminating, failed), "10.0.0.1/32 prepend 1 65535:0 weight 2 backup to tor"},
		{"endpoints of the other family do not count", true, append(here(ready), lb.Endpoint{Node: "node-a", Serving: true, IPv6: true}), "10.0.0.1/32 weight 1 to tor"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newBGPCluster()
			c.advertiseRoutes(lb.BGPAdvertisement{WeightedByEndpoints: true})
			c.svc.LocalTraffic = tc.local
			if got := describeBGP(plan.New(c.view).BGP(c.svc, tc.endpoints)); got != tc.want {
				t.Errorf("verdict %q, want %q", got, tc.want)
			}
		})
	}
}

const noPeer = "noMatchingPeer: no selected BGPPeer on this node carries IPv4"

func TestDrainingNodeAddsGracefulShutdown(t *testing.T) {
	c := newBGPCluster()
	c.view.Draining = true
	c.advertiseRoutes(lb.BGPAdvertisement{Attributes: lb.Attributes{Communities: []lb.Community{1<<16 | 2}}})
	if got, want := describeBGP(c.bgp()), "10.0.0.1/32 1:2 to tor"; got != want {
		t.Errorf("before the node has the label: %q, want %q", got, want)
	}
	c.node("node-a").Excluded = true
	why := "nodeLabeledExcludeBalancers: the node has the exclude label: its routes are withdrawn after the drain time"
	if got, want := describeBGP(c.bgp()), why+"; 10.0.0.1/32 1:2 65535:0 to tor"; got != want {
		t.Errorf("while the node drains: %q, want %q", got, want)
	}
	if got := c.view.Config.BGPAdvertisements[0].Attributes.Communities; !slices.Equal(got, []lb.Community{1<<16 | 2}) {
		t.Errorf("the advertisement now has the communities %v", got)
	}
	c.suffer(networkLost, "node-a")
	if got, want := describeBGP(c.bgp()), "nodeNetworkUnavailable: the condition NetworkUnavailable is True"; got != want {
		t.Errorf("when the network is unavailable: %q, want %q", got, want)
	}
}

func TestVerdictListsAllPeers(t *testing.T) {
	c := newBGPCluster()
	c.svc.Addresses = addrs("10.0.0.1", "2001:db8::1")
	if diff := cmp.Diff([]lb.PeerName{"spine", "tor"}, c.bgp().Peers()); diff != "" {
		t.Errorf("peers (-want +got):\n%s", diff)
	}
}

func TestSessionsOfSelectedPeers(t *testing.T) {
	c := newBGPCluster()
	c.view.Config.Peers[0].Nodes = abc[1:]
	peers := plan.New(c.view).Peers()
	if len(peers) != 1 || peers[0].Name != "tor" {
		t.Errorf("peers %v, want only tor", peers)
	}
	sessions := plan.NewRoutes().Sessions(peers)
	if len(sessions) != 1 || sessions[0].Peer.Name != "tor" || len(sessions[0].Routes) != 0 {
		t.Errorf("sessions %v, want one with tor and no routes", sessions)
	}
}
