package signs

import (
	"context"
	"iter"
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/process/wake"
)

// fakeNode is what a node does with a connection to a cluster IP.
type fakeNode struct{ atomic.Int32 }

const (
	translates int32 = iota
	flushed
	rejects
	replaced
)

func (n *fakeNode) trace(target netip.AddrPort) (netip.Addr, error) {
	switch {
	case !target.IsValid(), n.Load() == rejects:
		return netip.Addr{}, errNotTraced
	case n.Load() == translates:
		return netip.MustParseAddr("10.244.0.1"), nil
	}
	return target.Addr(), nil
}

// connects fails with kube-proxy, because all pods are dead.
func (n *fakeNode) connects(context.Context, netip.AddrPort) bool { return n.Load() == replaced }

func listOf(services ...*plan.ServiceEndpoints) func() iter.Seq[*plan.ServiceEndpoints] {
	return func() iter.Seq[*plan.ServiceEndpoints] { return slices.Values(services) }
}

func noRules() *Rules { return NewRules(listOf(), func(fitness.ByFamily[fitness.Evidence]) {}) }

func service(created int64, clusterIP string) *plan.ServiceEndpoints {
	address := netip.MustParseAddr(clusterIP)
	svc := lb.Service{Created: time.Unix(created, 0), ClusterIPs: []netip.Addr{address}}
	svc.Ports = []lb.Port{{Protocol: "UDP", Number: 53}, {Protocol: "TCP", Number: 80}}
	return &plan.ServiceEndpoints{Service: svc, Endpoints: []lb.Endpoint{{Serving: true, IPv6: address.Is6()}}}
}

func startRules(t *testing.T, node *fakeNode) *history {
	h := &history{}
	report := func(e fitness.ByFamily[fitness.Evidence]) { h.add(e.IPv4) }
	rules := NewRules(listOf(service(1, "10.96.0.9")), report)
	rules.tracer = node
	p := &Proxy{client: &fakeProxy{}, rules: rules, doubt: wake.New()}
	p.report = func(fitness.Evidence, fitness.ByFamily[bool]) {}
	p.ServiceChanged()
	go func() { _ = p.Start(t.Context()) }()
	time.Sleep(shortestProxyPause + time.Millisecond) // the next check is as far away as it can be
	return h
}

func TestLostRulesFailInTimeAndRecover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := &fakeNode{}
		h := startRules(t, node)
		node.Store(flushed)
		// Another node may have noticed the same fault at once. By now, this one is no witness.
		h.after(t, rulesPatience-time.Second, works, faltering)
		h.after(t, 7*time.Second, works, faltering, failed)
		node.Store(translates)
		h.after(t, 5*time.Second, works, faltering, failed, recovered)
		h.after(t, 10*time.Second, works, faltering, failed, recovered, works)
	})
}

func TestOnlyLostRulesFail(t *testing.T) {
	for name, c := range map[string]struct {
		first, then int32
		want        []fitness.Evidence
	}{
		"the pods are dead":      {translates, translates, []fitness.Evidence{works}},
		"the packet is rejected": {translates, rejects, []fitness.Evidence{works}},
		"nothing ever shows":     {rejects, rejects, []fitness.Evidence{fitness.Unchecked}},
		"there is no kube-proxy": {flushed, flushed, []fitness.Evidence{silent}},
		"kube-proxy is replaced": {translates, replaced, []fitness.Evidence{works, fitness.Unchecked, silent}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				node := &fakeNode{}
				node.Store(c.first)
				h := startRules(t, node)
				node.Store(c.then)
				h.after(t, time.Hour, c.want...)
			})
		})
	}
}

// nodeByFamily has separate rules for each IP family, as kube-proxy does.
type nodeByFamily struct{ ipv4, ipv6 fakeNode }

func (n *nodeByFamily) trace(target netip.AddrPort) (netip.Addr, error) {
	if target.Addr().Is6() {
		return n.ipv6.trace(target)
	}
	return n.ipv4.trace(target)
}

func (*nodeByFamily) connects(context.Context, netip.AddrPort) bool { return false }

func TestEachFamilyIsCheckedWithItsOwnTarget(t *testing.T) {
	for _, want := range []fitness.ByFamily[fitness.Evidence]{
		{IPv4: works, IPv6: failed},
		{IPv4: failed, IPv6: works},
	} {
		var got fitness.ByFamily[fitness.Evidence]
		services := listOf(service(1, "10.96.0.9"), service(2, "fd00::9"))
		rules := NewRules(services, func(e fitness.ByFamily[fitness.Evidence]) { got = e })
		node := &nodeByFamily{}
		rules.tracer = node
		rules.changed.Store(true)
		rules.check(t.Context(), 0)

		if want.IPv4 == failed {
			node.ipv4.Store(flushed)
		} else {
			node.ipv6.Store(flushed)
		}
		for now := time.Second; now < time.Minute; now += time.Second {
			rules.check(t.Context(), now)
		}
		if got != want {
			t.Errorf("the evidence is %+v, want %+v", got, want)
		}
	}
}

func TestTheTargetIsTheOldestServiceWithRules(t *testing.T) {
	ignored := service(1, "10.96.0.1")
	ignored.Service.Labels = map[string]string{lb.ProxyNameLabel: ""}
	withoutPods := service(2, "10.96.0.2")
	withoutPods.Endpoints[0].Serving = false
	onlyUDP := service(3, "10.96.0.3")
	onlyUDP.Service.Ports = onlyUDP.Service.Ports[:1]
	all := listOf(service(6, "10.96.0.6"), ignored, withoutPods, onlyUDP,
		service(4, "fd00::4"), service(5, "10.96.0.5"), service(7, "10.96.0.7"))
	for ipv6, want := range map[bool]string{false: "10.96.0.5:80", true: "[fd00::4]:80"} {
		if got := oldestTarget(all(), ipv6); got.String() != want {
			t.Errorf("the target is %v, want %s", got, want)
		}
	}
}
