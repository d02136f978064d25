package ipam

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// A Service keeps its addresses until it gets those that it requests. Services that request each
// other's addresses would wait forever, so they move together. They do so only if nothing can stop
// one of them halfway: each gets confirmed addresses that only the next one has.

// swap serves the Services that wait in a ring with this one. The caller has freed the addresses in
// "kept".
func (a *Allocator) swap(svc lb.Service, kept []netip.Addr) {
	for _, partner := range a.swapPartners(svc, kept) {
		a.serve(partner)
	}
}

// swapPartners returns the Services that wait in a ring with this one. The first of them waits for
// addresses in "kept", which the caller has freed, and each other one for those of the one before
// it. The result is empty if there is no such ring.
func (a *Allocator) swapPartners(svc lb.Service, kept []netip.Addr) (partners []lb.Service) {
	offered := without(kept, svc.Request.Addresses)
	requested := svc.Request.Addresses
	lacking := without(svc.Request.Addresses, kept)
	for len(lacking) > 0 && !slices.ContainsFunc(requested, a.ledger.isBlocked) && !slices.ContainsFunc(requested, a.isUnconfirmed) {
		if len(without(lacking, offered)) == 0 && !slices.ContainsFunc(lacking, a.ledger.isUsed) {
			slices.Reverse(partners)
			return partners
		}
		next, nextLacks, waits := a.waiting.lookUp(a.ledger.onlyUser(lacking))
		if !waits || slices.ContainsFunc(partners, func(p lb.Service) bool { return p.Key == next.Key }) {
			return nil
		}
		requested = a.pools.withNetworks(next)
		if keepsSome := len(without(lacking, requested)) < len(lacking); keepsSome {
			return nil
		}
		partners = append(partners, next)
		lacking = nextLacks
		needsStandIn := len(lacking) < len(without(requested, a.Addresses(next.Key)))
		if needsStandIn || next.Request.Count > 1 { // it may keep what it has
			return nil
		}
	}
	return nil
}

// onlyUser returns the Service that has all these addresses and shares none of them, or noService.
func (l *ledger) onlyUser(addrs []netip.Addr) lb.ServiceKey {
	only := noService
	for _, addr := range addrs {
		all := l.users[addr]
		if len(all) != 1 || only != noService && only != all[0].key {
			return noService
		}
		only = all[0].key
	}
	return only
}
