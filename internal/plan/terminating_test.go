package plan_test

import (
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// The endpoints of these tests. node-a decides.
var (
	readyHere        = lb.Endpoint{Node: "node-a", Serving: true}
	terminatingHere  = lb.Endpoint{Node: "node-a", Serving: true, Terminating: true}
	readyThere       = lb.Endpoint{Node: "node-b", Serving: true}
	terminatingThere = lb.Endpoint{Node: "node-b", Serving: true, Terminating: true}
)

const (
	usualRoute      = "10.0.0.1/32 to tor"
	lastChoiceRoute = "10.0.0.1/32 prepend 1 65535:0 backup to tor"
)

func TestANodeWhosePodsTerminateIsTheLastChoice(t *testing.T) {
	for name, tc := range map[string]struct {
		endpoints []lb.Endpoint
		want      string
	}{
		"a rolling update, or scaling down":     {[]lb.Endpoint{terminatingHere, readyThere}, lastChoiceRoute},
		"the next pod here is not ready yet":    {[]lb.Endpoint{terminatingHere, {Node: "node-a"}, readyThere}, lastChoiceRoute},
		"a DaemonSet with maxSurge":             {[]lb.Endpoint{terminatingHere, readyHere, readyThere}, usualRoute},
		"the pod on the other node terminates":  {[]lb.Endpoint{readyHere, terminatingThere}, usualRoute},
		"the last pod":                          {[]lb.Endpoint{terminatingHere}, usualRoute},
		"all pods terminate":                    {[]lb.Endpoint{terminatingHere, terminatingThere}, usualRoute},
		"the pod on the other node is starting": {[]lb.Endpoint{terminatingHere, {Node: "node-b"}}, usualRoute},
		"the ready endpoint is on no node":      {[]lb.Endpoint{terminatingHere, {Serving: true}}, usualRoute},
		"the ready endpoint has another family": {[]lb.Endpoint{terminatingHere, {Node: "node-b", Serving: true, IPv6: true}}, usualRoute},
	} {
		t.Run(name, func(t *testing.T) {
			c := newBGPCluster()
			c.svc.LocalTraffic = true
			if got := describeBGP(plan.New(c.view).BGP(c.svc, tc.endpoints)); got != tc.want {
				t.Errorf("verdict %q, want %q", got, tc.want)
			}
		})
	}
}

func TestTheLastChoiceWithOtherSettings(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*cluster)
		want   string
	}{
		"externalTrafficPolicy Cluster":      {func(c *cluster) { c.svc.LocalTraffic = false }, usualRoute},
		"terminatingEndpoints: use":          {func(c *cluster) { c.advertiseRoutes(lb.BGPAdvertisement{UsesTerminating: true}) }, usualRoute},
		"the other node has another router":  {func(c *cluster) { c.view.Config.Peers[1].Nodes = abc[:1] }, lastChoiceRoute},
		"the other node has no live speaker": {func(c *cluster) { c.view.Speakers = abc[:1] }, lastChoiceRoute},
		"the other node has a longer path": {
			func(c *cluster) { c.advertiseRoutes(lb.BGPAdvertisement{LongestPrepend: 3}) },
			"10.0.0.1/32 prepend 4 65535:0 backup to tor",
		},
		"this node is drained": {
			func(c *cluster) { c.view.Draining, c.node("node-a").Excluded = true, true },
			"nodeLabeledExcludeBalancers: the node has the exclude label: its routes are withdrawn after the drain time; " + lastChoiceRoute,
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newBGPCluster()
			c.svc.LocalTraffic, c.endpoints = true, []lb.Endpoint{terminatingHere, readyThere}
			tc.change(c)
			if got := describeBGP(c.bgp()); got != tc.want {
				t.Errorf("verdict %q, want %q", got, tc.want)
			}
		})
	}
}

func TestTheLastChoiceDoesNotWaitForTheWeight(t *testing.T) {
	c, weights, now := newBGPCluster(), plan.NewWeights(), time.Now()
	c.advertiseRoutes(lb.BGPAdvertisement{WeightedByEndpoints: true})
	c.svc.LocalTraffic, c.endpoints = true, []lb.Endpoint{readyHere, readyHere, readyThere}
	weights.Damp(c.svc.Key, c.bgp().Routes, now)
	c.endpoints = []lb.Endpoint{terminatingHere, readyThere}
	verdict := c.bgp()
	weights.Damp(c.svc.Key, verdict.Routes, now)
	if got, want := describeBGP(verdict), "10.0.0.1/32 prepend 1 65535:0 weight 2 backup to tor"; got != want {
		t.Errorf("verdict %q, want %q", got, want)
	}
}

// The pods of the first Service, at 10.0.0.1, terminate on this node. The cases differ in the
// second Service.
func TestAMergedRouteIsTheLastChoiceOnlyIfAllItsPartsAre(t *testing.T) {
	type ads = []lb.BGPAdvertisement
	replaced, stays := []lb.Endpoint{terminatingHere, readyThere}, []lb.Endpoint{readyHere}
	host, aggregate := lb.BGPAdvertisement{}, lb.BGPAdvertisement{AggregationLength: 24, LongestPrepend: 2}
	tagged := lb.BGPAdvertisement{Attributes: lb.Attributes{Communities: []lb.Community{1<<16 | 2}}}
	for name, tc := range map[string]struct {
		ads       ads
		address   string
		endpoints []lb.Endpoint
		want      string
	}{
		"shared, and both terminate":       {ads{host}, "10.0.0.1", replaced, "10.0.0.1/32 prepend 1 65535:0 backup"},
		"shared, and one stays":            {ads{host}, "10.0.0.1", stays, "10.0.0.1/32"},
		"aggregated, and both terminate":   {ads{aggregate}, "10.0.0.2", replaced, "10.0.0.0/24 prepend 3 65535:0 backup"},
		"aggregated, and one stays":        {ads{aggregate}, "10.0.0.2", stays, "10.0.0.0/24"},
		"aggregated, with a last pod":      {ads{aggregate}, "10.0.0.2", []lb.Endpoint{terminatingHere}, "10.0.0.0/24"},
		"aggregated, and with host routes": {ads{aggregate, host}, "10.0.0.2", stays, "10.0.0.0/24; 10.0.0.1/32 prepend 1 65535:0 backup; 10.0.0.2/32"},
		"one advertisement has use":        {ads{tagged, {UsesTerminating: true}}, "10.0.0.1", replaced, "10.0.0.1/32 1:2"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newBGPCluster()
			c.advertiseRoutes(tc.ads...)
			c.svc.LocalTraffic = true
			second := c.svc
			second.Key.Name, second.Addresses = "second", addrs(tc.address)
			p, routes := plan.New(c.view), plan.NewRoutes()
			routes.Set(c.svc.Key, p.BGP(c.svc, replaced).Routes)
			routes.Set(second.Key, p.BGP(second, tc.endpoints).Routes)
			var sent []string
			for _, r := range routes.Sessions(p.Peers())[1].Routes {
				sent = append(sent, describeRoute(r))
			}
			if got := strings.Join(sent, "; "); got != tc.want {
				t.Errorf("tor gets %q, want %q", got, tc.want)
			}
		})
	}
}
