package ipam

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// A Service wishes for the addresses that it requests, remembers or lists in externalIPs, but does
// not have. Other Services get these only if nothing else is free. shown.go has a stronger wish.

// demand says how much other Services want a free address.
type demand int

const (
	unwanted demand = iota
	inMemory
	inExternalIPs
	inRequest
	inStatus
)

// poolWait is how long a restored Service waits for a pool with its remembered address.
const poolWait = 2 * time.Minute

type wishes struct {
	// of holds the wishes of each Service, and "by" the Services that wish for each address.
	of map[lb.ServiceKey][]netip.Addr
	by map[netip.Addr][]wish
}

type wish struct {
	user
	demand demand
	// allPorts holds the ports of the Service, also if it has no sharing key.
	allPorts []lb.Port
}

func newWishes() wishes {
	return wishes{of: map[lb.ServiceKey][]netip.Addr{}, by: map[netip.Addr][]wish{}}
}

// Expect records which addresses a Service requests or remembers, so that Services whose turn comes
// earlier avoid them. The caller must pass the Service to Assign or Release later.
func (a *Allocator) Expect(svc lb.Service) {
	shown := a.ledger.shownBy(svc.Key)
	a.ledger.recordWishes(svc)
	a.shownChanged(svc.Key, shown)
}

// Avoid records what a Service that Herald does not handle shows in its status or lists in
// externalIPs, until Assign or Release. kube-proxy sends the traffic for these addresses to it.
func (a *Allocator) Avoid(svc lb.Service) {
	shown := a.ledger.shownBy(svc.Key)
	a.ledger.dropWishes(svc.Key)
	a.ledger.addWishes(svc, svc.ExternalIPs, inExternalIPs)
	a.ledger.addWishes(svc, svc.Unassigned, inStatus)
	a.shownChanged(svc.Key, shown)
}

func (l *ledger) recordWishes(svc lb.Service) {
	l.dropWishes(svc.Key)
	held := l.assignments[svc.Key].addresses
	svc.Request.Addresses = l.pools.withNetworks(svc)
	requested := without(svc.Request.Addresses, held)
	if l.pools.listsSeveral(svc) {
		requested, _ = l.pools.permitted(svc, held)
	}
	l.addWishes(svc, requested, inRequest)
	l.addWishes(svc, without(svc.ExternalIPs, held), inExternalIPs)
	if _, isOnNodes := l.ports.claims[svc.Key]; !isOnNodes {
		l.addWishes(svc, without(svc.Unassigned, held), inStatus)
	}
	if len(svc.Request.Addresses) == 0 || svc.Request.Count > 1 {
		lasting := l.pools.allowedFor(svc, held)
		hasEnough := func(addr netip.Addr) bool {
			return len(lb.OfFamily(lasting, addr.Is4())) >= svc.Request.CountFor(addr.Is4())
		}
		l.addWishes(svc, slices.DeleteFunc(without(l.pools.rememberedBy(svc), held), hasEnough), inMemory)
	}
}

func (l *ledger) addWishes(svc lb.Service, addrs []netip.Addr, d demand) {
	for _, addr := range addrs {
		l.wishes.of[svc.Key] = append(l.wishes.of[svc.Key], addr)
		l.wishes.by[addr] = append(l.wishes.by[addr], wish{user{svc.Key, sharingOf(svc)}, d, svc.Ports})
	}
}

func (l *ledger) dropWishes(key lb.ServiceKey) {
	for _, addr := range l.wishes.of[key] {
		l.wishes.by[addr] = slices.DeleteFunc(l.wishes.by[addr], func(w wish) bool { return w.key == key })
		if len(l.wishes.by[addr]) == 0 {
			delete(l.wishes.by, addr)
			l.makeAvailable(addr)
		}
	}
	delete(l.wishes.of, key)
}

func (l *ledger) demandFor(addr netip.Addr) (highest demand) {
	for _, w := range l.wishes.by[addr] {
		highest = max(highest, w.demand)
	}
	return highest
}

// isTakenOrWanted reports whether the search for the lowest free address passes over this one.
func (l *ledger) isTakenOrWanted(addr netip.Addr) bool {
	return l.isTaken(addr) || l.demandFor(addr) != unwanted
}

// rememberedBy returns the last addresses of a Service, then those that changes of pools have
// taken from it, and then its externalIPs.
func (ps *poolSet) rememberedBy(svc lb.Service) []netip.Addr {
	return ps.inCurrentNetworks(svc, slices.Concat(svc.Remembered, svc.Displaced, svc.ExternalIPs))
}

// inCurrentNetworks returns former addresses of a Service in the current networks of the pools. It
// omits families that the Service lacks.
func (ps *poolSet) inCurrentNetworks(svc lb.Service, former []netip.Addr) (addrs []netip.Addr) {
	wanted, _ := neededFamilies(svc)
	for _, addr := range former {
		for _, p := range ps.all {
			if len(p.Followed) > 0 {
				addr = ps.successor(p.Name, addr)
			}
		}
		if wanted.contains(addr) {
			addrs = append(addrs, addr)
		}
	}
	return addrs
}

// preferred returns the addresses that a Service gets back if its pools allow them: first those
// that it has released recently, and then those that it remembers. A remembered address yields to
// the reservation and to the request of another Service.
func (f *finder) preferred(n need) []netip.Addr {
	addrs := f.ledger.reuse.addressesOf(n.service)
	for _, addr := range n.remembered {
		isRequested := slices.ContainsFunc(f.ledger.wishes.by[addr], func(w wish) bool { return w.demand == inRequest && w.conflict(n.sharing) != "" })
		isPromised := f.ledger.isReservedForOther(addr, n.service) || isRequested && !f.ledger.isUsed(addr)
		if !isPromised {
			addrs = append(addrs, addr)
		}
	}
	return slices.DeleteFunc(addrs, func(addr netip.Addr) bool { return f.isPaused(addr) || !f.ledger.accepts(addr, n) })
}

// isReservedForOther reports whether another Service has released an address recently, and has none
// in its place.
func (l *ledger) isReservedForOther(addr netip.Addr, service lb.ServiceKey) bool {
	last, isResting := l.reuse.resting[addr]
	_, hasOther := l.assignments[last.service]
	return isResting && last.service != service && last.service != noService && !hasOther
}

// leastWanted returns the free address of a pool that other Services wish for least, unless the
// demand for it is above n.tolerated.
func (f *finder) leastWanted(p *pool, v4 bool, n need) (netip.Addr, bool) {
	if n.tolerated == unwanted || f.quarantine.isFull(p, v4) {
		return netip.Addr{}, false
	}
	var free []position
	for addr := range f.ledger.wishes.by {
		isFree := addr.Is4() == v4 && !f.ledger.isUsed(addr) && f.pools.poolOf(addr) == p && !f.ledger.isBlocked(addr)
		if isFree && f.ledger.demandFor(addr) <= n.tolerated {
			free = append(free, position{f.pools.rangeOf(addr).order, addr})
		}
	}
	if len(free) == 0 {
		return netip.Addr{}, false
	}
	best := slices.MinFunc(free, func(x, y position) int {
		return cmp.Or(cmp.Compare(f.ledger.demandFor(x.addr), f.ledger.demandFor(y.addr)), x.compare(y))
	})
	return best.addr, true
}

// awaitPool returns why a Service without an address waits for the pool of an address that it
// remembers, if it does. A restore may create that pool after the Service, and after other pools.
// The duration is 0 if the wait ends with the grace period.
func (l *ledger) awaitPool(svc lb.Service) (denial, time.Duration) {
	knowsItsPool := l.pools.poolNamed(svc.Pool) != nil || svc.Request.Pool != ""
	if svc.Holds() || knowsItsPool || len(svc.Request.Addresses) > 0 || len(l.pools.all) == 0 {
		return denial{}, 0
	}
	homeless := slices.DeleteFunc(l.pools.inCurrentNetworks(svc, svc.Remembered), func(addr netip.Addr) bool { return l.pools.rangeOf(addr) != nil })
	if len(homeless) == 0 {
		return denial{}, 0
	}
	why := deny(rememberedOutside, lb.JoinAddresses(homeless))
	age := l.now().Sub(svc.Created)
	switch {
	case age.Abs() < poolWait: // the clock of the API server may be ahead
		return why, poolWait - age
	case l.pools.inGrace:
		return why, 0
	}
	return denial{}, 0
}
