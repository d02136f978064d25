package ipam

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// reuse records the addresses that Services have released recently. A recreated Service gets its
// addresses back. Other Services get these addresses only if nothing else is free, because clients
// and DNS records may still point to them.
type reuse struct {
	// delay is how long addresses are remembered; 0 turns reservations off.
	delay time.Duration
	now   time.Time
	// released lists all releases whose delay has not passed yet, the oldest first.
	released []release
	// resting holds the recently released addresses that no Service uses, each with its last release.
	resting map[netip.Addr]release
	// former holds the most recent releases of each Service.
	former map[lb.ServiceKey][]release
}

type release struct {
	service lb.ServiceKey
	address netip.Addr
	at      time.Time
}

// DefaultReuseDelay is the default of the controller's flag --address-reuse-delay.
const DefaultReuseDelay = 5 * time.Minute

// SetReuseDelay sets how long a released address is reserved for a Service of the same name. Other
// Services get the address only if nothing else is free. A delay of 0 turns reservations off. Call
// SetReuseDelay before the first Assign.
func (a *Allocator) SetReuseDelay(d time.Duration) {
	a.ledger.reuse = reuse{delay: d, resting: map[netip.Addr]release{}, former: map[lb.ServiceKey][]release{}}
}

// now returns the time of the last call of setTime.
func (l *ledger) now() time.Time { return l.reuse.now }

// setTime sets the current time, and ends the reservations whose delay has passed.
func (l *ledger) setTime(now time.Time) {
	l.reuse.now = now
	for len(l.reuse.released) > 0 && now.Sub(l.reuse.released[0].at) >= l.reuse.delay {
		l.endRest(l.reuse.released[0])
		l.reuse.released = l.reuse.released[1:]
	}
}

func (l *ledger) endRest(old release) {
	if former := l.reuse.former[old.service]; len(former) > 0 && former[0].at.Equal(old.at) {
		delete(l.reuse.former, old.service)
	}
	if l.reuse.isResting(old) {
		delete(l.reuse.resting, old.address)
		l.makeAvailable(old.address)
	}
	if p := l.pools.poolOf(old.address); p != nil {
		l.reuse.dropUsed(p, old.address.Is4())
	}
}

// dropUsed removes entries from the front of p.resting until it finds an address that is still resting.
func (u *reuse) dropUsed(p *pool, v4 bool) {
	for len(p.resting[v4]) > 0 && !u.isResting(p.resting[v4][0]) {
		p.resting[v4] = p.resting[v4][1:]
	}
}

// makeAvailable returns a free address to its range, so that the range can assign it again.
func (l *ledger) makeAvailable(addr netip.Addr) {
	if r := l.pools.rangeOf(addr); r != nil {
		r.release(addr)
	}
}

// isResting reports whether r is the last release of its address, and no Service has used the
// address after it.
func (u *reuse) isResting(r release) bool {
	last, ok := u.resting[r.address]
	return ok && last.at.Equal(r.at)
}

// Remember records addresses that a Service had until now, as [Allocator.Release] does. The
// Allocator may not know these addresses, for example on a standby replica. Use Remember when a
// Service is deleted, or when another program replaces its status.
func (a *Allocator) Remember(service lb.ServiceKey, addrs []netip.Addr) {
	a.ledger.reserve(service, addrs)
}

func (l *ledger) reserve(service lb.ServiceKey, addrs []netip.Addr) {
	if l.reuse.delay == 0 || len(addrs) == 0 { // an empty list does not erase the former addresses of the Service
		return
	}
	delete(l.reuse.former, service)
	for _, addr := range addrs {
		r := release{service, addr, l.now()}
		l.reuse.released = append(l.reuse.released, r)
		l.reuse.former[service] = append(l.reuse.former[service], r)
		if len(l.users[addr]) == 0 && !l.quarantine.has(addr) {
			l.reuse.resting[addr] = r
			l.addResting(r)
		}
	}
}

// withLostAddresses returns the Service with its former addresses if another program has replaced
// the Service's whole status.
func (l *ledger) withLostAddresses(svc lb.Service) lb.Service {
	if former := l.reuse.addressesOf(svc.Key); len(former) > 0 && svc.StatusReplaced {
		svc.Addresses = former
		svc.Foreign = false
	}
	return svc
}

// addressesOf returns the addresses that a Service has released most recently.
func (u *reuse) addressesOf(service lb.ServiceKey) (addrs []netip.Addr) {
	for _, r := range u.former[service] {
		addrs = append(addrs, r.address)
	}
	return addrs
}

// addResting adds a resting address to its pool.
func (l *ledger) addResting(r release) {
	if p := l.pools.poolOf(r.address); p != nil && !p.Withholds(r.address) {
		p.resting[r.address.Is4()] = append(p.resting[r.address.Is4()], r)
	}
}

// formerAddresses returns the best of the preferred addresses for each family, IPv4 first. It omits
// those that the Service does not need or may not use.
func (f *finder) formerAddresses(n need) (addrs []netip.Addr) {
	for _, addr := range f.preferred(n) {
		p := f.pools.poolOf(addr)
		hasBetter := slices.ContainsFunc(addrs, onlyFamily(addr.Is4()).contains)
		if p != nil && n.allows(p) && n.families.contains(addr) && !hasBetter {
			addrs = append(addrs, addr)
		}
	}
	slices.SortFunc(addrs, netip.Addr.Compare)
	return addrs
}

// longestResting returns the address in the pool that has been resting for the longest time, and
// that no Service wishes for.
func (f *finder) longestResting(p *pool, v4 bool) (netip.Addr, bool) {
	f.ledger.reuse.dropUsed(p, v4)
	for _, r := range p.resting[v4] {
		if f.ledger.reuse.isResting(r) && f.ledger.demandFor(r.address) == unwanted {
			return r.address, true
		}
	}
	return netip.Addr{}, false
}

// Reservations returns the reserved addresses by pool, the oldest first. It also returns the time
// when the earliest reservation ends.
func (a *Allocator) Reservations() (_ map[lb.PoolName][]lb.Reservation, until time.Time) {
	services := map[netip.Addr][]lb.ServiceKey{}
	for service, former := range a.ledger.reuse.former {
		for _, r := range former {
			services[r.address] = append(services[r.address], service)
		}
	}
	out := map[lb.PoolName][]lb.Reservation{}
	for addr, last := range a.ledger.reuse.resting {
		p := a.pools.poolOf(addr)
		if p == nil {
			continue
		}
		slices.SortFunc(services[addr], lb.ServiceKey.Compare)
		r := lb.Reservation{Address: addr, Services: services[addr], Until: last.at.Add(a.ledger.reuse.delay)}
		out[p.Name] = append(out[p.Name], r)
		if until.IsZero() || r.Until.Before(until) {
			until = r.Until
		}
	}
	for _, reserved := range out {
		slices.SortFunc(reserved, func(x, y lb.Reservation) int {
			return cmp.Or(x.Until.Compare(y.Until), x.Address.Compare(y.Address))
		})
	}
	return out, until
}

// RestoreReservations restores reservations from the statuses of the pools. The Allocator's own
// records take precedence. Call it before the pools are set.
func (a *Allocator) RestoreReservations(recorded []lb.Reservation) {
	a.ledger.restoreReservations(recorded)
}

func (l *ledger) restoreReservations(recorded []lb.Reservation) {
	known := maps.Clone(l.reuse.former)
	for _, reserved := range recorded {
		if l.reuse.delay == 0 || l.isTaken(reserved.Address) || !reserved.Until.After(l.now()) {
			continue
		}
		// Limit the reservation to the delay: the delay may have been reduced, or the previous
		// leader's clock may have been wrong.
		remaining := min(reserved.Until.Sub(l.now()), l.reuse.delay)
		// Compute the time from l.now, which has a monotonic clock reading. Without that reading, a
		// backward jump of the wall clock would delay the end of this reservation, and of all
		// reservations behind it in l.reuse.released.
		r := release{address: reserved.Address, at: l.now().Add(remaining - l.reuse.delay)}
		l.reuse.released = append(l.reuse.released, r)
		for _, r.service = range reserved.Services {
			if len(known[r.service]) == 0 {
				l.reuse.released = append(l.reuse.released, r)
				l.reuse.former[r.service] = append(l.reuse.former[r.service], r)
			}
		}
		l.reuse.resting[r.address] = r
	}
	slices.SortStableFunc(l.reuse.released, func(a, b release) int { return a.at.Compare(b.at) })
}
