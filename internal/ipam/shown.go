package ipam

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// The status of a Service may show an address that Herald has not assigned to it: another program
// wrote it there, or Herald no longer handles the Service. kube-proxy sends the traffic for that
// address to that Service, so no other Service gets it, unless the two may share it. A Service
// that has the address already keeps it. The ledger records such an address as the strongest wish.

// isShown reports whether a Service shows an address without having it.
func (l *ledger) isShown(addr netip.Addr) bool { return l.demandFor(addr) == inStatus }

// shownBy returns the addresses that a Service shows without having them.
func (l *ledger) shownBy(key lb.ServiceKey) []netip.Addr {
	showsIt := func(w wish) bool { return w.key == key && w.demand == inStatus }
	return lb.Filter(l.wishes.of[key], func(addr netip.Addr) bool {
		return slices.ContainsFunc(l.wishes.by[addr], showsIt)
	})
}

// whyShown names a Service that shows an address and may not share it with this one, if any.
func (l *ledger) whyShown(addr netip.Addr, key lb.ServiceKey, s sharing) denial {
	var showing users
	for _, w := range l.wishes.by[addr] {
		if w.demand == inStatus {
			showing = append(showing, w.user)
		}
	}
	other, why := showing.conflict(key, s)
	if why == "" {
		return denial{}
	}
	return deny(shownByOther, addr, other)
}

// whyPortShown names a Service that shows an address of a claim, and has one of these ports.
func (l *ledger) whyPortShown(wanted claim, ports []lb.Port) denial {
	if len(ports) == 0 || len(l.wishes.by) == 0 {
		return denial{}
	}
	claimed := l.pools.claimed(wanted)
	for _, port := range ports {
		var others []lb.ServiceKey
		for addr := range claimed {
			for _, w := range l.wishes.by[addr] {
				if w.demand == inStatus && slices.Contains(w.allPorts, port) {
					others = append(others, w.key)
				}
			}
		}
		if len(others) > 0 {
			return deny(portInUse, port, slices.MinFunc(others, lb.ServiceKey.Compare))
		}
	}
	return denial{}
}

// shownChanged follows a change of the wishes of a Service, which showed the addresses in "before"
// until then. The caller serves the waiting Services afterwards.
func (a *Allocator) shownChanged(key lb.ServiceKey, before []netip.Addr) {
	now := a.ledger.shownBy(key)
	gone := without(before, now)
	a.ledger.freed = append(a.ledger.freed, gone...)
	if len(gone) > 0 {
		a.ledger.ports.freed = true
	}
	for _, addr := range slices.Concat(gone, without(now, before)) {
		wantsIt := func(n need) bool { return slices.Contains(n.addresses, addr) || n.allows(a.pools.poolOf(addr)) }
		for _, group := range a.waiting.groupsWith(wantsIt) {
			a.wake(group.keys()...) // their messages may name this Service
		}
		for _, other := range a.Users(addr) {
			if other != key {
				a.wake(other) // its conflict begins or ends
			}
		}
	}
}

// whyShownIn explains the lowest address of some pools that a Service could have if no other
// Service showed it, if any.
func (l *ledger) whyShownIn(pools []*pool, n need) denial {
	var lowest netip.Addr
	for addr := range l.wishes.by {
		fits := n.families.contains(addr) && slices.Contains(pools, l.pools.poolOf(addr))
		isLower := !lowest.IsValid() || addr.Less(lowest)
		if fits && isLower && l.isShown(addr) && !l.isUsed(addr) {
			lowest = addr
		}
	}
	return l.whyShown(lowest, noService, n.sharing)
}
