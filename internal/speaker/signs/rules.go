package signs

import (
	"context"
	"iter"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// rulesPatience covers the moments at which the nodes notice a common fault.
const rulesPatience = longestProxyPause + 2*time.Second

// Rules checks whether this node still translates the addresses of Services. After "nft flush
// ruleset" it does not, and kube-proxy stays healthy. A [Proxy] runs the check.
type Rules struct {
	services func() iter.Seq[*plan.ServiceEndpoints]
	report   func(fitness.ByFamily[fitness.Evidence])
	tracer   rulesTracer
	// changed means that the targets have to be chosen again.
	changed    atomic.Bool
	ipv4, ipv6 familyRules
}

// rulesTracer is [kernelTracer], except in tests.
type rulesTracer interface {
	// trace returns the address to which the node sends a new connection, if that shows.
	trace(target netip.AddrPort) (sentTo netip.Addr, err error)
	connects(ctx context.Context, target netip.AddrPort) bool
}

// familyRules is the check of one IP family.
type familyRules struct {
	target netip.AddrPort
	sensor fitness.Sensor
}

// NewRules returns a check that tries one of the Services.
func NewRules(
	services func() iter.Seq[*plan.ServiceEndpoints], report func(fitness.ByFamily[fitness.Evidence]),
) *Rules {
	r := &Rules{services: services, report: report, tracer: newKernelTracer()}
	r.ipv4.reset()
	r.ipv6.reset()
	return r
}

// check reports the evidence, and returns whether it is about to change.
func (r *Rules) check(ctx context.Context, now fitness.Time) (falters bool) {
	if r.changed.Swap(false) {
		r.ipv4.target = oldestTarget(r.services(), false)
		r.ipv6.target = oldestTarget(r.services(), true)
	}
	evidence := fitness.ByFamily[fitness.Evidence]{
		IPv4: r.ipv4.check(ctx, r.tracer, now),
		IPv6: r.ipv6.check(ctx, r.tracer, now),
	}
	if ctx.Err() == nil {
		r.report(evidence)
	}
	return evidence.Has(fitness.Faltering)
}

// check fails only if it sees the packet leave untranslated. A packet that is rejected, or waits for
// ARP, shows nothing against the rules.
func (f *familyRules) check(ctx context.Context, t rulesTracer, now fitness.Time) fitness.Evidence {
	before := f.sensor.Evidence()
	hasWorked := before != fitness.Unchecked && before != fitness.Silent
	sentTo, err := t.trace(f.target)
	untranslated := err == nil && sentTo == f.target.Addr()
	switch {
	case err != nil && !hasWorked:
		f.reset()
	case untranslated && hasWorked && t.connects(ctx, f.target):
		f.reset() // a replacement of kube-proxy translates in the socket, or in the link
	default:
		f.sensor.Record(!untranslated, now)
	}
	return f.sensor.Evidence()
}

func (f *familyRules) reset() { f.sensor = fitness.Sensor{Patience: rulesPatience} }

// oldestTarget returns a port of the oldest Service that has one, or the zero value. A slow
// kube-proxy may lack the rules of the newer ones.
func oldestTarget(services iter.Seq[*plan.ServiceEndpoints], ipv6 bool) (target netip.AddrPort) {
	var oldest *lb.Service
	for s := range services {
		if oldest != nil && lb.CompareAge(&s.Service, oldest) > 0 {
			continue
		}
		if candidate := targetOf(s, ipv6); candidate.IsValid() {
			oldest = &s.Service
			target = candidate
		}
	}
	return target
}

// targetOf returns a TCP port on a cluster IP that kube-proxy has to translate, or the zero value.
func targetOf(s *plan.ServiceEndpoints, ipv6 bool) netip.AddrPort {
	svc := &s.Service
	_, ignored := svc.Labels[lb.ProxyNameLabel]
	address := slices.IndexFunc(svc.ClusterIPs, func(a netip.Addr) bool { return a.Is6() == ipv6 })
	port := slices.IndexFunc(svc.Ports, func(p lb.Port) bool { return p.Protocol == "TCP" })
	serves := func(e lb.Endpoint) bool { return e.Serving && e.IPv6 == ipv6 && !e.Placeholder }
	if ignored || address < 0 || port < 0 || !slices.ContainsFunc(s.Endpoints, serves) {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(svc.ClusterIPs[address], svc.Ports[port].Number)
}
