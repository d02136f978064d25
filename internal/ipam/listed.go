package ipam

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// A request for one address of each family is met as a whole or not at all. In a list with several
// addresses of a family, each address stands for itself, and follows the rules of its own pool.

// listsSeveral reports whether a Service has such a list. A list of the addresses of nodes is none:
// it is a claim to ports.
func (ps *poolSet) listsSeveral(svc lb.Service) bool {
	return lb.HasSeveral(svc.Request.Addresses) && len(ps.nodePoolsFor(svc, svc.Request.Addresses)) == 0
}

// permitted returns the addresses in the list of a Service that it does not hold, and that their
// pools would give it. It also says why they refuse the others.
func (ps *poolSet) permitted(svc lb.Service, held []netip.Addr) (addrs []netip.Addr, refusals []denial) {
	held = within(held, svc.Request.Addresses)
	for _, addr := range without(svc.Request.Addresses, held) {
		p, why := ps.poolForRequest(svc, addr)
		switch {
		case len(ps.all) == 0:
			refusals = append(refusals, ps.withInvalidPool(ps.whyNoPools()))
		case why.denies():
			refusals = append(refusals, ps.withInvalidPool(why))
		case ps.countBeside(addr, slices.Concat(held, addrs)) >= p.AddressLimit():
			refusals = append(refusals, p.atLimit(addr.Is4()))
		default:
			addrs = append(addrs, addr)
		}
	}
	return addrs, refusals
}

// listedNeed returns which listed addresses a Service needs beside those that it holds, and why the
// pools refuse the others.
func (l *ledger) listedNeed(svc lb.Service, held []netip.Addr) (need, []denial) {
	addrs, refusals := l.pools.permitted(svc, held)
	return need{addresses: addrs, oneByOne: true, sharing: sharingOf(svc), regained: l.regainedBy(svc.Key)}, refusals
}

// chooseListed returns the listed addresses that a Service has or can get, what it still needs, and
// why it lacks the others.
func (a *Allocator) chooseListed(svc lb.Service, kept []netip.Addr) (lb.Decision, need, []denial) {
	n, refusals := a.ledger.listedNeed(svc, kept)
	gained := a.finder.available(n)
	hasStandIns := len(without(kept, svc.Request.Addresses)) > 0
	if hasStandIns && len(refusals) == 0 && len(gained) < len(n.addresses) {
		a.ledger.free(svc.Key)
		a.swap(svc, slices.Concat(kept, gained))
		gained = a.finder.available(n)
	}
	n.addresses = without(n.addresses, gained)
	denials := append(refusals, a.finder.whyUnavailable(n)...)
	listed := append(within(kept, svc.Request.Addresses), gained...)
	if len(listed) == 0 {
		return failure(svc, summarize(denials)), n, denials
	}
	return lb.Decision{Addresses: listed, Reason: lb.IPKept}, n, denials
}

// whyUnavailable returns a denial for each requested address of a need that the Service cannot get now.
func (f *finder) whyUnavailable(n need) (denials []denial) {
	for _, addr := range without(n.addresses, f.available(n)) {
		n.addresses = []netip.Addr{addr}
		denials = append(denials, f.whyNotFound(n))
	}
	return denials
}
