package ipam

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// A wrong edit of a pool gives its Services other addresses, and may be noticed days later.
// Meanwhile no pool has the old addresses, so no status of a pool can reserve them. Each Service
// therefore remembers them itself, and prefers them when it needs an address again.

// maxDisplaced is enough for a Service with the most addresses of both families, and fits into the
// annotation.
const maxDisplaced = 40

// Displaced returns what [lb.Service.Displaced] lists once the Service has the addresses "now". If
// the Service has got one of the list back, it forgets the addresses of that family that it had in
// between.
func (a *Allocator) Displaced(svc lb.Service, now []netip.Addr) []netip.Addr {
	lost := without(a.pools.inCurrentNetworks(svc, svc.Remembered), now)
	lost = without(lost, a.pools.allowedFor(svc, lost))
	all := slices.Concat(lost, without(svc.Displaced, lost))
	var displaced []netip.Addr
	for i, addr := range all {
		isUndone := len(within(lb.OfFamily(all[i:], addr.Is4()), now)) > 0
		if !isUndone && len(displaced) < maxDisplaced {
			displaced = append(displaced, addr)
		}
	}
	return displaced
}

// allowedFor returns those of the addresses that the pools let a Service keep.
func (ps *poolSet) allowedFor(svc lb.Service, addrs []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(addrs), func(addr netip.Addr) bool { return ps.whyNotAllowed(svc, addr) != "" })
}

// Regained returns the displaced addresses that the pools let a Service have again.
func (a *Allocator) Regained(svc lb.Service) []netip.Addr {
	return a.pools.allowedFor(svc, svc.Displaced)
}
