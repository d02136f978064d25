package services

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/controller/nodefailure"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/report"
)

// surveyed is a Detector whose verdict on dead nodes the test can replace.
type surveyed struct {
	*nodefailure.Detector
	cluster *cluster
}

func (s surveyed) Survey() outlook.Survey {
	dead := s.cluster.dead.Load()
	if dead == nil {
		return s.Detector.Survey()
	}
	return new(outlook.Observer).Observe(outlook.Input{Dead: *dead}, s.Now())
}

var working = fitness.Signs{Proxy: fitness.Works, API: fitness.Works, PodNetwork: fitness.Both(fitness.Works)}

// reports replaces the report of a speaker by that of a healthy node, with a change.
func (c *cluster) reports(node string, change func(*report.Node)) {
	c.T.Helper()
	var state v1beta1.ConfigurationState
	if err := c.API.Get(c.T.Context(), client.ObjectKey{Namespace: "metallb-system", Name: "speaker-" + node}, &state); err != nil {
		c.T.Fatal(err)
	}
	r := report.Node{Signs: working, Host: &lb.Host{}}
	change(&r)
	state.Status.Node = report.Encode(r, "")
	c.Replace(&state)
	c.readCluster()
}

func (c *cluster) allWork() {
	c.T.Helper()
	for _, node := range []string{"a", "b", "c"} {
		c.reports(node, func(*report.Node) {})
	}
}

func proxyIs(e fitness.Evidence) func(*report.Node) {
	return func(r *report.Node) { r.Signs.Proxy = e }
}

func (c *cluster) replacePod() {
	c.T.Helper()
	var slice discoveryv1.EndpointSlice
	if err := c.API.Get(c.T.Context(), client.ObjectKey{Namespace: "default", Name: "web-1"}, &slice); err != nil {
		c.T.Fatal(err)
	}
	slice.Endpoints[0].Addresses[0] = netip.MustParseAddr(slice.Endpoints[0].Addresses[0]).Next().String()
	if err := c.API.Update(c.T.Context(), &slice); err != nil {
		c.T.Fatal(err)
	}
}

func (c *cluster) setNetworkUnavailable(name string, status corev1.ConditionStatus) {
	c.T.Helper()
	var node corev1.Node
	if err := c.API.Get(c.T.Context(), client.ObjectKey{Name: name}, &node); err != nil {
		c.T.Fatal(err)
	}
	node.Status.Conditions = append(node.Status.Conditions[:1], corev1.NodeCondition{Type: corev1.NodeNetworkUnavailable, Status: status})
	c.Replace(&node)
	c.readCluster()
}

const allThree, withoutB = "192.0.2.1,192.0.2.2,192.0.2.3", "192.0.2.1,192.0.2.3"

func TestAListOfNodesFollowsTheirFitness(t *testing.T) {
	for name, run := range map[string]func(c *cluster){
		"NetworkUnavailable has a grace time": func(c *cluster) {
			c.setNetworkUnavailable("b", corev1.ConditionTrue)
			c.wantListed(allThree, "True", "")
			time.Sleep(fitness.NetworkGrace)
			c.wantListed(allThree, "True", "")
			c.reports("b", func(r *report.Node) { r.Signs.PodNetwork = fitness.Both(fitness.Unchecked) })
			c.wantListed(allThree, "True", "")
			c.reports("b", func(r *report.Node) { r.Signs.PodNetwork = fitness.Both(fitness.LacksPodRoutes) })
			c.wantListed(withoutB, "True", "left out: b (the condition NetworkUnavailable is True)")
			c.allWork()
			c.setNetworkUnavailable("b", corev1.ConditionFalse)
			c.wantListed(allThree, "True", "")
		},
		"NetworkUnavailable on all nodes": func(c *cluster) {
			for _, node := range []string{"a", "b", "c"} {
				c.setNetworkUnavailable(node, corev1.ConditionTrue)
			}
			time.Sleep(fitness.NetworkGrace)
			c.wantListed(allThree, "True", "")
		},
		"a proxy that flaps": func(c *cluster) {
			c.reports("b", proxyIs(fitness.Failed))
			c.wantListed(allThree, "True", "")
			c.replacePod()
			c.wantListed(withoutB, "True", "left out: b (kube-proxy or its replacement has failed)")
			for _, e := range []fitness.Evidence{fitness.Recovered, fitness.Faltering, fitness.Failed, fitness.Recovered} {
				c.reports("b", proxyIs(e))
				c.wantListed(withoutB, "True", "left out: b")
			}
			c.reports("b", proxyIs(fitness.Works))
			c.wantListed(allThree, "True", "")
		},
		"all proxies fail": func(c *cluster) {
			for _, node := range []string{"a", "b", "c"} {
				c.reports(node, proxyIs(fitness.Failed))
			}
			c.wantListed(allThree, "True", "")
			c.replacePod()
			c.wantListed(allThree, "True", "") // their health ports may have moved
			c.reports("a", func(r *report.Node) {
				r.Signs.Proxy = fitness.Failed
				r.Signs.ProxyStalled = fitness.Both(true)
			})
			c.wantListed(allThree, "False", "a: kube-proxy cannot write its rules, and the Service has changed since")
		},
		"a node without the API server": func(c *cluster) {
			c.reports("a", func(r *report.Node) { r.WithoutAPI = []lb.NodeName{"b"} })
			c.wantListed(allThree, "True", "")
			c.replacePod()
			c.wantListed(withoutB, "True", "left out: b (it has lost the API server")
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, _ := newNodeCluster(t, clustertest.Service("web", 0), podOn("a"))
				c.allWork()
				defer c.lead()()
				time.Sleep(time.Minute)
				c.wantListed(allThree, "True", "")
				run(c)
			})
		})
	}
}

func TestAnnouncedSaysWhetherClientsFail(t *testing.T) {
	const address = "198.51.100.1"
	unforwarded := func(a string) func(*report.Node) {
		return func(r *report.Node) {
			r.Links = &report.Links{Networks: []lb.Network{{Link: "eth0", Addr: netip.MustParsePrefix("198.51.100.0/24")}}}
			r.Unforwarded = []report.Unforwarded{{Address: netip.MustParseAddr(a), Message: "rp_filter is 1"}}
		}
	}
	for name, run := range map[string]func(c *cluster){
		"the node of the only pod dies": func(c *cluster) {
			c.dead.Store(&map[lb.NodeName]bool{"a": true})
			c.controller.Refresh()
			time.Sleep(conditionsPause / 2)
			if !meta.IsStatusConditionFalse(c.Service("web").Status.Conditions, kube.Announced) {
				c.T.Error("the condition waits")
			}
			c.wantListed(address, "False", "all connections fail: a: it does not answer the other nodes")
			if events := c.NewEvents(); !slices.ContainsFunc(events, func(e string) bool { return strings.Contains(e, string(lb.NodeDead)) }) {
				c.T.Errorf("events %q", events)
			}
			c.dead.Store(nil)
			c.controller.Refresh()
			c.wantListed(address, "True", "layer 2: b")
		},
		"another node dies": func(c *cluster) {
			c.dead.Store(&map[lb.NodeName]bool{"c": true})
			c.controller.Refresh()
			c.wantListed(address, "True", "layer 2: b")
		},
		"the proxy of the owner fails": func(c *cluster) {
			c.reports("b", proxyIs(fitness.Failed))
			c.wantListed(address, "True", "layer 2: b")
			c.replacePod()
			c.wantListed(address, "False", "b: kube-proxy or its replacement has failed")
		},
		"an unfit node over BGP": func(c *cluster) {
			tor := []lb.PeerName{"tor"}
			by := []outlook.Announcer{{Node: "a", Peers: tor}, {Node: "b", Peers: tor}}
			c.reports("b", proxyIs(fitness.Failed))
			c.pause()
			c.replacePod()
			c.pause()
			known := outlook.Cluster{Survey: c.controller.nodes.Survey()}
			service, _ := c.controller.endpoints.of(kube.Service(c.Service("web")))
			got := announcedCondition(known.Judge(service, nil, by))
			if got.Status != "True" || got.Message != "BGP: a to tor; only the last choice: b (kube-proxy or its replacement has failed)" {
				c.T.Errorf("condition %+v", got)
			}
		},
		"a proxy that cannot be checked": func(c *cluster) {
			c.reports("b", proxyIs(fitness.Silent))
			c.pause()
			c.replacePod()
			c.wantListed(address, "True", "layer 2: b")
		},
		"the pod is cut off": func(c *cluster) {
			c.reports("a", func(r *report.Node) { r.Signs.PodNetwork = fitness.Both(fitness.Failed) })
			c.wantListed(address, "False", "all connections fail: a: it has lost the pod network")
		},
		"a setting drops the packets": func(c *cluster) {
			c.reports("b", unforwarded("203.0.113.1"))
			c.wantListed(address, "True", "layer 2: b")
			c.reports("b", unforwarded("198.51.100.9"))
			c.wantListed(address, "False", "b: rp_filter is 1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				web := clustertest.Service("web", 0, clustertest.Holding(address, "blue"))
				c, _ := newNodeCluster(t, clustertest.Pool("blue", "198.51.100.0/24"), web, podOn("a"))
				c.announced["web"] = []outlook.Announcer{{Node: "b"}}
				c.allWork()
				defer c.lead()()
				time.Sleep(time.Minute)
				c.wantListed(address, "True", "layer 2: b")
				run(c)
			})
		})
	}
}
