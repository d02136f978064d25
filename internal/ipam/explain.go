package ipam

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Preview returns what Assign would decide for a Service without addresses. It records nothing.
func (a *Allocator) Preview(svc lb.Service) lb.Decision {
	d, _ := a.decide(svc)
	return d
}

// CauseFor returns why a Service cannot get the addresses that it needs or requests. It returns ""
// if the pools and the assignments show no cause. Unlike Assign, it records nothing.
func (a *Allocator) CauseFor(svc lb.Service) lb.Cause {
	wanted, refusal := neededFamilies(svc)
	if refusal.Reason != "" {
		return ""
	}
	svc.Request.Addresses = a.pools.withNetworks(svc)
	if invalid := checkRequest(svc, wanted); invalid.Reason != "" {
		return invalid.Cause
	}
	if why, _ := a.ledger.awaitPool(svc); why.denies() {
		return why.cause
	}
	if why := a.whyNotAll(svc); why.denies() {
		return why.cause
	}
	n, why := a.pools.needOf(svc, wanted)
	if why.denies() {
		return why.cause
	}
	n.holder = svc.Key
	n.addresses = without(n.addresses, a.Addresses(svc.Key)) // the Service is not in its own way
	if n.empty() || a.finder.canSatisfy(n) {
		return ""
	}
	return a.finder.whyNotFound(n).cause
}

// whyNotAll returns why a Service cannot get all addresses of its list, or the further addresses
// for its count.
func (a *Allocator) whyNotAll(svc lb.Service) denial {
	held := a.Addresses(svc.Key)
	var denials []denial
	if a.pools.listsSeveral(svc) {
		n, refusals := a.ledger.listedNeed(svc, held)
		denials = slices.Concat(refusals, a.finder.whyUnavailable(n))
	}
	for _, v4 := range []bool{true, false} {
		n, why := a.pools.furtherNeed(svc, held, v4)
		if !n.empty() && !a.finder.canAddFurther(n) {
			why = a.finder.whyNoFurther(n)
		}
		denials = append(denials, why)
	}
	return summarize(denials)
}

// WhyLosing returns why the pools do not let a Service keep an address in its status, or "". It
// ignores addresses that follow their network.
func (a *Allocator) WhyLosing(svc lb.Service) string {
	for _, addr := range svc.Addresses {
		why := a.pools.whyNotAllowed(svc, addr)
		if why != "" && !svc.Foreign && a.pools.successor(svc.RecordedPool(addr), addr) == addr {
			return why
		}
	}
	return ""
}

// ExplainPools returns a verdict for each pool, in the order in which pools are tried.
func (a *Allocator) ExplainPools(svc lb.Service) []lb.PoolVerdict {
	wanted, refusal := neededFamilies(svc)
	refusal.Message = cmp.Or(refusal.Message, checkRequest(svc, wanted).Message)
	svc.Request.Addresses = a.pools.withNetworks(svc)
	out := make([]lb.PoolVerdict, len(a.pools.all))
	for i, p := range a.pools.all {
		out[i] = lb.PoolVerdict{Pool: p.Name, WhyNot: cmp.Or(refusal.Message, a.finder.whyNotFrom(p, svc, wanted))}
	}
	return out
}

// whyNotFrom returns why a Service gets no address from a pool, or "".
func (f *finder) whyNotFrom(p *pool, svc lb.Service, wanted families) string {
	n := need{service: svc.Key, families: wanted, sharing: sharingOf(svc), addresses: svc.Request.Addresses, ports: svc.Ports, holder: svc.Key}
	elsewhere := func(addr netip.Addr) bool { return f.pools.poolOf(addr) != p && !p.Nodes.Has(addr) }
	if f.pools.listsSeveral(svc) && slices.ContainsFunc(n.addresses, p.Contains) {
		n.addresses = slices.DeleteFunc(slices.Clone(n.addresses), elsewhere)
		n.oneByOne = true
	}
	switch {
	case !p.ServiceAllocation.Allows(svc.Key.Namespace, svc.Labels):
		return p.notForService().text
	case svc.Request.Pool != "" && svc.Request.Pool != p.Name:
		return fmt.Sprintf("the Service requests pool %q", svc.Request.Pool)
	case slices.ContainsFunc(n.addresses, elsewhere):
		return fmt.Sprintf("the Service requests %s", lb.JoinAddresses(n.addresses))
	case len(n.addresses) == 0 && svc.Request.Pool == "" && !p.AutoAssign:
		return "autoAssign is false, and the Service does not request this pool"
	case len(n.addresses) == 0 || p.Nodes != nil:
		n.pools = [][]*pool{{p}}
		n.only = n.addresses
		n.addresses = nil
	}
	if !f.canSatisfy(n) {
		return f.whyNotFound(n).text
	}
	return ""
}
