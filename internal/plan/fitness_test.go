package plan_test

import (
	"net/netip"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

var works = fitness.Signs{Proxy: fitness.Works, API: fitness.Works, PodNetwork: fitness.Both(fitness.Works)}

func proxyFails(n *fitness.Node)  { n.Proxy = fitness.Failed }
func proxySilent(n *fitness.Node) { n.Proxy = fitness.Silent }
func apiLost(n *fitness.Node)     { n.API = fitness.Failed }
func tunnelFails(n *fitness.Node) { n.PodNetwork = fitness.Both(fitness.Failed) }
func unavailable(n *fitness.Node) { n.NetworkUnavailable = true }

func networkLost(n *fitness.Node) {
	n.NetworkUnavailable = true
	n.NetworkLost = true
	n.PodNetwork = fitness.Both(fitness.LacksPodRoutes)
}

// suffer gives some nodes a fault. All checks work on the nodes that have none.
func (c *cluster) suffer(fault func(*fitness.Node), nodes ...lb.NodeName) {
	if c.view.Fitness == nil {
		c.view.Fitness = fitness.Nodes{"node-a": {Signs: works}, "node-b": {Signs: works}, "node-c": {Signs: works}}
	}
	for _, name := range nodes {
		n := c.view.Fitness[name]
		fault(&n)
		c.view.Fitness[name] = n
		c.node(name).NetworkUnavailable = n.NetworkUnavailable
	}
}

// service returns the Service of the cluster. If it is changed, it has just been created.
func (c *cluster) service(changed bool) plan.ServiceEndpoints {
	s := plan.ServiceEndpoints{Service: c.svc, Endpoints: dualStack(c.endpoints)}
	if changed {
		s.Changes = s.ChangesSince(nil, fitness.Changes{}, time.Hour)
	}
	return s
}

// The election prefers node-b, then node-a. The only pod is on node-c.
func TestWhatAFaultDoesToTheFirstRankedNode(t *testing.T) {
	const normal, last, none = "normal", "last choice", "none"
	b := []lb.NodeName{"node-b"}
	for _, tc := range []struct {
		name                    string
		fault                   func(*fitness.Node)
		on                      []lb.NodeName
		changed                 bool
		owner                   lb.NodeName
		failure                 lb.Reason
		existingRoute, newRoute string
	}{
		{"a short NetworkUnavailable", unavailable, b, false, "node-a", "", normal, none},
		{"a long NetworkUnavailable without routes", networkLost, b, false, "node-a", lb.NodeNetworkUnavailable, none, none},
		{"NetworkUnavailable everywhere", networkLost, abc, false, "node-b", "", normal, normal},
		{"kube-proxy stops", proxyFails, b, false, "node-a", "", normal, last},
		{"kube-proxy stops, and the Service changes", proxyFails, b, true, "node-a", lb.ProxyFailed, last, last},
		{"no health port anywhere", proxySilent, abc, true, "node-b", "", normal, normal},
		{"the API server is lost", apiLost, b, false, "node-a", "", normal, last},
		{"the API server is lost, and the Service changes", apiLost, b, true, "node-a", lb.APIServerLost, last, last},
		{"the API server is lost everywhere", apiLost, abc, true, "node-b", "", normal, normal},
		{"the tunnel is blocked", tunnelFails, b, false, "node-a", lb.PodNetworkFailed, last, last},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newBGPCluster()
			c.view.Node = "node-b"
			before := c.bgp()
			c.suffer(tc.fault, tc.on...)
			p := plan.New(c.view)
			s := c.service(tc.changed)
			a := c.svc.Addresses[0]
			owner := p.Layer2([]plan.ServiceEndpoints{s})[0].Owner(a)
			if owner != tc.owner {
				t.Errorf("owner %s, want %s", owner, tc.owner)
			}
			if got := p.Failure("node-b", plan.Report{}, owner, s, a); got != tc.failure {
				t.Errorf("failure %q, want %q", got, tc.failure)
			}
			kind := func(v lb.BGPVerdict) string {
				switch {
				case !v.Advertises():
					return none
				case v.Routes[0].Terminating && v.Routes[0].Backup:
					return last
				}
				return normal
			}
			if got := kind(p.GradedBGP(s, before)); got != tc.existingRoute {
				t.Errorf("existing route: %s, want %s", got, tc.existingRoute)
			}
			first := p.GradedBGP(s, lb.BGPVerdict{})
			if got := kind(first); got != tc.newRoute {
				t.Errorf("new route: %s, want %s", got, tc.newRoute)
			}
			if again := p.GradedBGP(s, first); !again.Equal(first) {
				t.Errorf("the new route changes to %s without new evidence", kind(again))
			}
		})
	}
}

func TestTheElectionFollowsOlderSpeakers(t *testing.T) {
	released := func(fault func(*fitness.Node), nodes ...lb.NodeName) func(*cluster) {
		return func(c *cluster) {
			c.view.HasMetalLB = true
			c.view.Fitness = fitness.Nodes{}
			c.suffer(fault, nodes...)
		}
	}
	check(t, []rule{
		{"they know no failed kube-proxy", released(proxyFails, "node-b"), ownedBy("node-b")},
		{"they know no silent kube-proxy", released(proxySilent, "node-b"), ownedBy("node-b")},
		{"they know no API server", released(apiLost, "node-b"), ownedBy("node-b")},
		{"they prefer a failed kube-proxy to NetworkUnavailable", func(c *cluster) {
			released(unavailable, "node-b", "node-a")(c)
			c.suffer(proxyFails, "node-c")
		}, ownedBy("node-c")},
	})
}

func TestASharedAddressHasTheWorstGradeOfItsServices(t *testing.T) {
	c := newBGPCluster()
	before := c.bgp()
	c.suffer(proxyFails, "node-a")
	v := plan.New(c.view).GradedBGP(c.service(false), before, c.service(true))
	if !v.Routes[0].Terminating {
		t.Error("the route of the unchanged Service still attracts the clients of the changed one")
	}
}

func TestANodeWithoutTheAPIServerFollowsAdvice(t *testing.T) {
	c := newBGPCluster()
	before := c.bgp()
	a := c.svc.Addresses[0]
	c.suffer(apiLost, "node-a")
	c.view.Advice = &plan.Advice{Owned: sets.New(a)}
	if !c.verdict("node-a").Announces() {
		t.Error("the node does not announce an address for which the others elect it")
	}
	c.svc.LocalTraffic = true
	c.endpoints = []lb.Endpoint{{Node: "node-a", Serving: true}}
	c.view.Advice = &plan.Advice{Outdated: sets.New[netip.Addr](a)}
	if c.verdict("node-a").Announces() {
		t.Error("the node announces for a pod that is gone")
	}
	if v := plan.New(c.view).GradedBGP(c.service(false), before); !v.Routes[0].Terminating {
		t.Error("the route for a pod that is gone is not the last choice")
	}
}

// Both routes have the same ORIGIN, and a router may ignore GRACEFUL_SHUTDOWN.
func TestTheLastChoiceHasALongerPathThanABackup(t *testing.T) {
	routeOf := func(node lb.NodeName) lb.AdvertisedRoute {
		c := newBGPCluster()
		c.view.Node = node
		c.svc.PrefersSameNode = true
		c.endpoints = []lb.Endpoint{{Node: "node-b", Serving: true}}
		c.suffer(proxyFails, "node-b")
		return plan.New(c.view).GradedBGP(c.service(true), lb.BGPVerdict{}).Routes[0]
	}
	if unfit, backup := routeOf("node-b"), routeOf("node-a"); unfit.Prepend <= backup.Prepend {
		t.Errorf("the unfit node advertises %+v, and the node without a pod %+v", unfit, backup)
	}
}
