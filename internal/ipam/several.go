package ipam

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// A Service can ask for several addresses of a family, with a list, a count, or both. It gets them
// in three steps:
//
//  1. Its core: those addresses of its list that it can have (listed.go). Without such a list, the
//     one address of each family that any Service gets.
//  2. Other addresses that it has, as long as it has fewer than it asks for. They meet its count,
//     or stand in for listed ones that it lacks.
//  3. Further addresses that the Allocator chooses, up to the count (further.go).

// chooseSeveral is like chooseFirst, for a Service that has or asks for several addresses of a
// family. It records the addresses as it goes.
func (a *Allocator) chooseSeveral(svc lb.Service, wanted families, kept []netip.Addr) (d lb.Decision, missing need, why string) {
	a.ledger.record(svc, kept)
	var denials []denial
	spare := kept
	if a.pools.listsSeveral(svc) {
		d, missing, denials = a.chooseListed(svc, kept)
	} else {
		first := a.pools.bestOfEachFamily(svc, kept)
		d, missing, why = a.chooseFirst(asHolderOf(svc, first), wanted, first)
		spare = append(without(kept, first), first...) // if the Service has moved, its user wants to leave these most
	}
	if d.OnNodes {
		return d, missing, why
	}
	lacksCore := d.Reason == lb.AllocationFailed
	d.Addresses = inOrderOf(kept, a.finder.withSpare(svc, d.Addresses, spare, lacksCore || len(denials) > 0))
	a.ledger.record(svc, d.Addresses)
	if !lacksCore {
		var whyNoMore []denial
		d.Addresses, missing.further, whyNoMore = a.addFurther(svc, d.Addresses)
		d = a.finder.withShortfall(svc, d, append(denials, whyNoMore...))
	}
	return a.pools.withPools(svc, d), missing, cmp.Or(why, "the Service no longer asks for that")
}

// asHolderOf returns the Service with the pool that it records for the first of some of its addresses.
func asHolderOf(svc lb.Service, addrs []netip.Addr) lb.Service {
	if len(addrs) > 0 {
		svc.Pool = svc.RecordedPool(addrs[0])
	}
	svc.OtherPools = nil
	return svc
}

// bestOfEachFamily returns one address of each family, in the same order: a requested one, or else
// one of the requested pool, or else the first.
func (ps *poolSet) bestOfEachFamily(svc lb.Service, addrs []netip.Addr) []netip.Addr {
	inPool := slices.DeleteFunc(slices.Clone(addrs), func(addr netip.Addr) bool { return !ps.fitsRequestedPool(svc, addr) })
	best := lb.FirstOfEachFamily(slices.Concat(within(addrs, svc.Request.Addresses), inPool, addrs))
	return within(addrs, best)
}

// fitsRequestedPool reports whether the pool that a Service requests, if any, is no cause to give
// up an address.
func (ps *poolSet) fitsRequestedPool(svc lb.Service, addr netip.Addr) bool {
	one := []netip.Addr{addr}
	svc.Request.Addresses = nil
	return ps.whyNotRequested(asHolderOf(svc, one), one) == ""
}

// withSpare adds to the core of a Service as many of its current addresses as it asks for. Only
// addresses that stand in for missing ones may be outside the requested pool. A Service never goes
// further beyond the limit of a pool than it is.
func (f *finder) withSpare(svc lb.Service, core, current []netip.Addr, standIn bool) []netip.Addr {
	all := slices.Clone(core)
	for _, addr := range without(current, core) {
		isAskedFor := len(lb.OfFamily(all, addr.Is4())) < svc.Request.CountFor(addr.Is4())
		isWithinLimit := f.pools.countBeside(addr, all) < max(f.pools.limitAt(addr), f.pools.countBeside(addr, current))
		isStillOwn := f.whyLost(svc, addr) == "" // a swap may have given it away
		fitsRequest := isAskedFor && (standIn || f.pools.fitsRequestedPool(svc, addr))
		if fitsRequest && isWithinLimit && isStillOwn {
			all = append(all, addr)
		}
	}
	return all
}

// countBeside counts the addresses that have the same family and pool as addr.
func (ps *poolSet) countBeside(addr netip.Addr, addrs []netip.Addr) (n int) {
	for _, other := range addrs {
		if other.Is4() == addr.Is4() && ps.poolOf(other) == ps.poolOf(addr) {
			n++
		}
	}
	return n
}

// limitAt returns the limit of the pool of an address, or 0 if it is in no pool.
func (ps *poolSet) limitAt(addr netip.Addr) int {
	if p := ps.poolOf(addr); p != nil {
		return p.AddressLimit()
	}
	return 0
}

// inOrderOf sorts addresses like "before". New addresses come last.
func inOrderOf(before, addrs []netip.Addr) []netip.Addr {
	return append(within(before, addrs), without(addrs, before)...)
}

// within returns the addresses in addrs that are also in others.
func within(addrs, others []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(addrs), func(a netip.Addr) bool { return !slices.Contains(others, a) })
}

// withShortfall adds to a decision why the Service lacks some of its addresses, if it does.
func (f *finder) withShortfall(svc lb.Service, d lb.Decision, denials []denial) lb.Decision {
	why := summarize(denials)
	switch {
	case why.denies() && d.Reason == lb.AdditionalAssignFailed: // it also lacks its second family
		why.text = d.Message + "; " + why.text
		return lacking(d, why)
	case why.denies():
		return lacking(d, why)
	case d.Reason == lb.IPKept:
		d.Message = f.whyAtRisk(svc, d.Addresses)
	}
	return d
}

// lacking returns the decision for a Service that has only some of the addresses that it asks for.
func lacking(d lb.Decision, why denial) lb.Decision {
	d.Reason = lb.AdditionalAssignFailed
	d.Cause = why.cause
	d.Message = lackingPrefix + why.text
	return d
}

// summarize is like joinDenials, but keeps only the first few texts.
func summarize(denials []denial) denial {
	const limit = 3
	denials = slices.Compact(slices.DeleteFunc(denials, func(d denial) bool { return !d.denies() }))
	why := joinDenials(denials[:min(limit, len(denials))]...)
	if len(denials) > limit {
		why.text += fmt.Sprintf("; and %d more", len(denials)-limit)
	}
	return why
}

// withPools sets the pool of each address of a decision. The Service has the addresses from which
// the decision has started.
func (ps *poolSet) withPools(svc lb.Service, d lb.Decision) lb.Decision {
	return withAddresses(d, d.Addresses, func(addr netip.Addr) lb.PoolName {
		switch {
		case slices.Contains(svc.Addresses, addr):
			return ps.poolName(svc, []netip.Addr{addr})
		case slices.Contains(svc.RecordedPools(), svc.Request.Pool): // see hadRequestedPool
			return svc.Request.Pool
		}
		return ps.poolOf(addr).Name
	})
}

// narrowed returns a decision with only some of its addresses.
func narrowed(d lb.Decision, addrs []netip.Addr) lb.Decision {
	return withAddresses(d, addrs, lb.Service{Pool: d.Pool, OtherPools: d.OtherPools}.RecordedPool)
}

func withAddresses(d lb.Decision, addrs []netip.Addr, poolOf func(netip.Addr) lb.PoolName) lb.Decision {
	d.Addresses = addrs
	d.Pool = ""
	d.OtherPools = nil
	if len(addrs) > 0 {
		d.Pool = poolOf(addrs[0])
	}
	for _, addr := range addrs {
		name := poolOf(addr)
		if name == d.Pool || name == "" || !lb.HasSeveral(addrs) {
			continue
		}
		if d.OtherPools == nil {
			d.OtherPools = map[netip.Addr]lb.PoolName{}
		}
		d.OtherPools[addr] = name
	}
	return d
}
