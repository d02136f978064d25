package ipam

import (
	"net/netip"

	"github.com/herald-lb/herald/internal/lb"
)

// The further addresses that a count asks for come from the pool of the Service's first address of
// that family. They come after everything else: no Service gets one while another Service waits for
// it, has it in reserve, requests it or remembers it. But once it has one, it keeps it.

// addFurther records further addresses for a Service that has these, until it has its count. It
// returns all addresses, what the Service waits for, and why.
func (a *Allocator) addFurther(svc lb.Service, addrs []netip.Addr) (_ []netip.Addr, missing []need, denials []denial) {
	for _, v4 := range []bool{true, false} {
		n, refusal := a.pools.furtherNeed(svc, addrs, v4)
		for !n.empty() && !a.othersComeFirst() {
			found := a.finder.findFurther(n)
			if found == nil {
				break
			}
			a.ledger.extend(svc.Key, found[0])
			addrs = append(addrs, found[0])
			n, refusal = a.pools.furtherNeed(svc, addrs, v4)
		}
		if n.empty() {
			denials = append(denials, refusal)
			continue
		}
		missing = append(missing, n)
		denials = append(denials, a.finder.whyNoFurther(n))
	}
	return addrs, missing, denials
}

// furtherNeed returns the need for the next address of a family. It is empty if the Service has
// enough, or if the pool refuses it another one.
func (ps *poolSet) furtherNeed(svc lb.Service, addrs []netip.Addr, v4 bool) (need, denial) {
	held := lb.OfFamily(addrs, v4)
	listed := lb.OfFamily(svc.Request.Addresses, v4)
	hasEnough := len(without(held, listed)) >= svc.Request.CountFor(v4)-len(listed)
	lacksCore := len(held) == 0 || len(listed) > 0 && len(within(held, listed)) == 0
	if hasEnough || lacksCore {
		return need{}, denial{}
	}
	first := ps.bestOfEachFamily(svc, held)[0]
	p := ps.poolOf(first)
	switch {
	case svc.Request.Pool != "" && ps.poolNamed(svc.Request.Pool) == nil:
		return need{}, ps.withInvalidPool(deny(unknownPool, svc.Request.Pool))
	case p == nil:
		return need{}, ps.withInvalidPool(deny(outsidePools, first))
	case !ps.fitsRequestedPool(svc, first):
		return need{}, deny(inOtherPool, first, p.Name, svc.Request.Pool)
	case !p.ServiceAllocation.Allows(svc.Key.Namespace, svc.Labels):
		return need{}, p.notForService()
	case ps.countBeside(first, held) >= p.AddressLimit():
		return need{}, p.atLimit(v4)
	}
	remembered := without(ps.rememberedBy(svc), addrs)
	return need{service: svc.Key, remembered: remembered, pools: [][]*pool{{p}}, families: onlyFamily(v4), sharing: sharingOf(svc)}, denial{}
}

// findFurther returns an address for a result of furtherNeed, or nil.
func (f *finder) findFurther(n need) []netip.Addr {
	return f.findIn(n.pools[0][0], n.families, n, false)
}

func (f *finder) canAddFurther(n need) bool { return f.findFurther(n) != nil }

func (f *finder) whyNoFurther(n need) denial {
	p := n.pools[0][0]
	if p.Paused {
		return deny(apiAddressUnknown)
	}
	return joinDenials(deny(noFurtherAddress, p.Name, n.families), f.quarantine.whyMany(n.pools[0], n.families))
}

// othersComeFirst reports whether a Service without an address may be about to get one.
func (a *Allocator) othersComeFirst() bool { return a.loading || a.nextGroup() != nil }
