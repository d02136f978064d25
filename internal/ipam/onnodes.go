package ipam

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// decideOnNodes is decide for a Service that has its ports on the addresses of nodes. As with other addresses, the Service keeps them until it
// can get what it requests.
func (a *Allocator) decideOnNodes(svc lb.Service, wanted families) (lb.Decision, need) {
	held, why := a.keepPorts(svc, wanted)
	invalid := checkRequest(svc, wanted)
	switch {
	case invalid.Reason != "" && why != "":
		invalid.ClearMessage = releasedPorts(svc, why)
		return invalid, need{}
	case invalid.Reason != "":
		held.Reason, held.Message = invalid.Reason, invalid.Message
		return held, need{}
	case why == "" && a.satisfies(held, svc):
		return held, need{}
	}
	other, missing := a.allocate(svc, wanted)
	switch {
	case why != "":
		other.ClearMessage = releasedPorts(svc, why)
	case !other.Assigned():
		held.Reason, held.Message = other.Reason, other.Message
		return held, missing
	case !other.OnNodes:
		other.ClearMessage = releasedPorts(svc, requestsOther)
	}
	return other, missing
}

const requestsOther = "the Service requests another address"

func releasedPorts(svc lb.Service, why string) string {
	return fmt.Sprintf("released the addresses of the nodes of pool %q: %s", svc.Pool, why)
}

// satisfies reports whether a Service has what it requests. While pools are unknown, the request may refer to one of them.
func (a *Allocator) satisfies(held lb.Decision, svc lb.Service) bool {
	p := a.poolNamed(held.Pool)
	return p == nil || p.Nodes == nil || a.incomplete && a.requestsUnknown(svc.Request) && len(svc.Request.Addresses) == 0 ||
		(svc.Request.Pool == "" || svc.Request.Pool == held.Pool) && slices.Equal(svc.Request.Addresses, held.Only)
}

// keepPorts returns the claim that a Service may keep, or why it loses it. If its pool is gone, it moves to one with the same addresses.
func (f *finder) keepPorts(svc lb.Service, wanted families) (_ lb.Decision, why string) {
	held := lb.Decision{OnNodes: true, Pool: svc.Pool, Only: f.claims[svc.Key].only, Reason: lb.IPKept}
	p := f.poolNamed(svc.Pool)
	if p == nil || p.Nodes == nil {
		unrequested := svc
		unrequested.Request.Pool = ""
		p = f.poolOfListed(unrequested, svc.NodeAddresses)
	}
	switch {
	case p == nil && (f.incomplete || f.inGrace):
		return held, f.whyNotFrozen(svc)
	case p == nil:
		return held, "the pool is gone, or no longer has nodeAddresses"
	case !f.inGrace && !p.ServiceAllocation.Allows(svc.Key.Namespace, svc.Labels):
		return held, p.notForService()
	}
	held.Pool = p.Name
	for _, only := range choices(p, svc, wanted) {
		if held.Only, why = only, f.whyNoPorts(p, need{families: wanted, ports: svc.Ports, only: only, holder: svc.Key}); why == "" {
			return held, ""
		}
	}
	if why == "" {
		why = "the request is invalid, or the pool no longer has the requested address"
	}
	return held, why
}

// whyNotFrozen returns why a Service may not keep its addresses while its pool is unknown, or "". Only the pool could allow a new port.
func (f *finder) whyNotFrozen(svc lb.Service) string {
	if c, known := f.claims[svc.Key]; known && !slices.Equal(c.ports, svc.Ports) {
		return "the ports have changed while the pool is gone or invalid"
	}
	return ""
}

// choices returns the values of claim.only for a Service, best first. A Service that requests other addresses than it lists keeps the
// listed ones, and gets no more of them.
func choices(p *pool, svc lb.Service, wanted families) (out [][]netip.Addr) {
	requested, valid := svc.Request.Addresses, checkRequest(svc, wanted).Reason == ""
	if valid && len(requested) == 0 {
		return [][]netip.Addr{nil}
	}
	missing := func(a netip.Addr) bool { return !p.Nodes.Has(a) || !wanted.contains(a) }
	listed := slices.DeleteFunc(slices.Clone(svc.NodeAddresses), missing)
	if valid && !slices.ContainsFunc(requested, missing) && len(without(listed, requested)) == 0 {
		out = append(out, requested)
	}
	if len(listed) > 0 {
		out = append(out, listed)
	}
	return out
}

// restoreClaims records the claims of Services, which are sorted by age. New pools or nodes can make two claims meet. The Service that the ledger
// knows then keeps its claim, and otherwise the older one.
func (a *Allocator) restoreClaims(byAge []*lb.Service) {
	var known, others []lb.Service
	for _, svc := range byAge {
		switch current := a.withCurrent(*svc); {
		case current.OnNodes && a.IsOnNodes(svc.Key):
			known = append(known, current)
		case current.OnNodes:
			others = append(others, current)
		}
	}
	for _, svc := range known {
		a.dropClaim(svc.Key)
	}
	for _, svc := range slices.Concat(known, others) {
		if wanted, refusal := neededFamilies(svc); refusal.Reason == "" {
			if held, why := a.keepPorts(svc, wanted); why == "" {
				a.recordClaim(svc, held)
			}
		}
	}
	a.portsFreed = false // no Service waits yet
}
