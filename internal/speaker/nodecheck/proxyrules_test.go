package nodecheck

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync/atomic"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

// rulesAt returns ProxyRules that ask kube-proxy at the addresses that a function returns.
func rulesAt(address func(netip.Addr) netip.Addr, changed func(lb.ServiceKey)) *ProxyRules {
	r := NewProxyRules("node1", netip.Addr{}, nil, nil, changed)
	r.address = func(_ context.Context, like netip.Addr) netip.Addr { return address(like) }
	return r
}

// localService returns a Service with externalTrafficPolicy Local and serving endpoints on the
// given nodes.
func localService(nodes ...lb.NodeName) plan.ServiceEndpoints {
	s := plan.ServiceEndpoints{Service: lb.Service{Key: speakertest.Key("web"), Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}, LocalTraffic: true}}
	for _, n := range nodes {
		s.Endpoints = append(s.Endpoints, lb.Endpoint{Node: n, Serving: true})
	}
	return s
}

func TestRulesAreMissingUntilKubeProxyForwards(t *testing.T) {
	var status atomic.Int32
	status.Store(http.StatusServiceUnavailable)
	asked := make(chan struct{}, 100)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(int(status.Load()))
		asked <- struct{}{}
	}))
	defer proxy.Close()
	address := netip.MustParseAddrPort(proxy.Listener.Addr().String())
	changed := make(chan lb.ServiceKey, 1)
	r := rulesAt(func(netip.Addr) netip.Addr { return address.Addr() }, func(k lb.ServiceKey) { changed <- k })
	go func() { _ = r.Start(t.Context()) }()

	web := localService("node1").Service
	web.HealthCheckPort = address.Port()
	r.add(web, false) // the speaker has just started
	if got := <-changed; got != web.Key || !r.IsMissing(web.Key) {
		t.Errorf("the rules of %s count as written although kube-proxy answers 503", got)
	}
	r.add(web, true)
	for range 3 {
		if <-asked; !r.IsMissing(web.Key) {
			t.Fatal("the rules count as written although kube-proxy answers 503")
		}
	}
	status.Store(http.StatusOK)
	if got := <-changed; got != web.Key || r.IsMissing(web.Key) {
		t.Errorf("the rules of %s are missing although kube-proxy forwards", got)
	}
	proxy.Close() // simulates a kube-proxy replacement that has no health check port
	r.add(web, true)
	if <-changed; r.IsMissing(web.Key) {
		t.Error("the rules count as missing although no process listens on the health check port")
	}
}

// kube-proxy writes the rules of each IP family separately. Here, only those of IPv6 are missing.
func TestRulesAreMissingUntilKubeProxyForwardsBothFamilies(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	defer proxy.Close()
	address := netip.MustParseAddrPort(proxy.Listener.Addr().String())
	r := rulesAt(func(like netip.Addr) netip.Addr {
		if like.Is4() {
			return netip.Addr{} // no answer, so the rules do not count as missing
		}
		return address.Addr()
	}, func(lb.ServiceKey) {})
	web := localService("node1")
	web.Service.HealthCheckPort = address.Port()
	web.Service.Addresses = append(web.Service.Addresses, netip.MustParseAddr("2001:db8::1"))

	r.add(servedOn("node1", web), true)
	if r.askAll(t.Context()) {
		t.Error("the speaker waits for IPv6 although the node has no IPv6 endpoint")
	}
	web.Endpoints = append(web.Endpoints, lb.Endpoint{Node: "node1", Serving: true, IPv6: true})
	r.add(servedOn("node1", web), true)
	if !r.askAll(t.Context()) {
		t.Error("the rules count as written although kube-proxy answers 503 for IPv6")
	}
}

func TestAnEndpointIsNewOnlyIfAnotherNodeStillServes(t *testing.T) {
	recreated, cluster := localService("node2"), localService("node1", "node2")
	recreated.Service.UID, cluster.Service.LocalTraffic = "other", false
	withIPv6 := func(nodes ...lb.NodeName) plan.ServiceEndpoints {
		s := localService(append(nodes, "node1", "node2")...)
		for i := range nodes {
			s.Endpoints[i].IPv6 = true
		}
		return s
	}
	firstTerminates := func(nodes ...lb.NodeName) plan.ServiceEndpoints {
		s := localService(nodes...)
		s.Endpoints[0].Terminating = true
		return s
	}
	for name, tc := range map[string]struct {
		before, now plan.ServiceEndpoints
		want        bool
	}{
		"a second node":                        {localService("node2"), localService("node1", "node2"), true},
		"a second node for IPv6":               {withIPv6("node2"), withIPv6("node1", "node2"), true},
		"the first node for IPv6":              {localService("node1", "node2"), withIPv6("node1", "node2"), false},
		"a ready pod after a terminating one":  {firstTerminates("node1", "node2"), firstTerminates("node1", "node1", "node2"), true},
		"the same without another node":        {firstTerminates("node1"), firstTerminates("node1", "node1"), false},
		"a second pod":                         {localService("node1"), localService("node1", "node1"), false},
		"the Service is new":                   {plan.ServiceEndpoints{}, localService("node1"), false},
		"the Service was created again":        {recreated, localService("node1", "node2"), false},
		"no other node serves the Service now": {localService("node2"), localService("node1"), false},
		"externalTrafficPolicy is Cluster":     {localService("node2"), cluster, false},
	} {
		if got := hasNewEndpoint(tc.before, tc.now, "node1"); got != tc.want {
			t.Errorf("%s: the endpoint on node1 is new: %t, want %t", name, got, tc.want)
		}
	}
}
