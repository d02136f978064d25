package ipam

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Allocator records which Service has which addresses. It is not safe for concurrent use.
//
// It makes the decisions, and is the only one to connect its parts. Each part has its own state,
// and uses only parts that stand above it here.
type Allocator struct {
	pools      *poolSet
	quarantine *quarantine
	ledger     *ledger
	finder     finder
	moves      moves
	waiting    waitingLists
	handovers  handovers
	probes     probes

	// newlyAssigned is the next result of NewlyAssigned.
	newlyAssigned []lb.ServiceKey
	// loading means that Load has not given each Service its turn yet, so that none gets further
	// addresses.
	loading bool
}

// NewAllocator returns an Allocator without pools and assignments.
func NewAllocator() *Allocator {
	pools := new(poolSet)
	q := newQuarantine(pools)
	l := newLedger(pools, q)
	return &Allocator{
		pools: pools, quarantine: q, ledger: l, finder: finder{pools, q, l},
		moves: newMoves(l), waiting: newWaitingLists(), handovers: newHandovers(), probes: newProbes(),
	}
}

// Reset removes pools and assignments. It keeps the settings, and the record of recently released
// addresses.
func (a *Allocator) Reset() {
	before := *a
	*a = *NewAllocator()
	a.ledger.reuse = before.ledger.reuse
	a.quarantine.length = before.quarantine.length
	a.ledger.disputes.patience = before.ledger.disputes.patience
	a.probes.possible = before.probes.possible
}

// Load replaces the pools, and assigns all Services: first those with addresses, then those that
// request addresses, then those that remember some, and then the rest. Within each group, older
// Services come first. Further addresses for a count are assigned last. No Service takes an address
// from another Service. Load sorts the given Services in this order, and returns the decisions in
// the same order.
func (a *Allocator) Load(pools []lb.Pool, incomplete bool, services []lb.Service) []lb.Decision {
	slices.SortFunc(services, func(x, y lb.Service) int {
		return cmp.Or(cmp.Compare(turn(x), turn(y)), lb.CompareAge(&x, &y))
	})
	a.SetPools(pools, incomplete)
	a.Restore(services)
	decisions := make([]lb.Decision, len(services))
	shown := make([][]netip.Addr, len(services))
	a.loading = true
	for i, svc := range services {
		// Treat the addresses in the ledger as if they were in the Service's status, because a
		// pending write may still put them there.
		had := a.Addresses(svc.Key)
		shown[i] = append(without(svc.Addresses, had), had...)
		decisions[i] = a.assignShown(svc, shown[i])
	}
	a.loading = false
	a.serveWaiting()
	for i, svc := range services {
		if svc.Request.Count > 1 && len(decisions[i].Addresses) > 0 {
			decisions[i] = a.assignShown(svc, shown[i])
		}
	}
	return decisions
}

// turn is lower for the Services that Load assigns first.
func turn(svc lb.Service) int {
	switch {
	case svc.Holds():
		return 0
	case len(svc.Request.Addresses) > 0:
		return 1
	case len(svc.Remembered) > 0:
		return 2
	}
	return 3
}

// Losers returns a sorted list of the Services that would lose an address with these pools. If
// there is no pool at all, Services keep their addresses until a pool is created, but still count
// as losers. Addresses of another load balancer are ignored. So are requests for other addresses or
// pools: such a Service keeps what it has until it can move, and then moves because its user wants
// that. Losers changes the slice "holders".
func Losers(pools []lb.Pool, incomplete bool, holders []lb.Service) (losers []lb.ServiceKey) {
	for i := range holders {
		svc := &holders[i]
		if svc.Foreign { // without its request, it would count as a Service of these pools
			continue
		}
		if len(without(svc.Request.Addresses, svc.Addresses)) > 0 {
			svc.Request.Addresses = nil
		}
		if svc.Request.Pool != svc.Pool {
			svc.Request.Pool = ""
		}
		v4, v6 := countFamilies(svc.Addresses)
		svc.Request.Count = max(v4, v6)
	}
	for i, d := range NewAllocator().Load(pools, incomplete, holders) {
		svc := holders[i]
		lost := len(without(svc.Addresses, d.Addresses)) > 0 || svc.OnNodes
		lost = lost && (!d.OnNodes || !svc.OnNodes && !svc.Foreign) // such a Service stays on the addresses of nodes
		if !d.KeepStatus && (lost || len(pools) == 0 && !incomplete) {
			losers = append(losers, holders[i].Key)
		}
	}
	slices.SortFunc(losers, lb.ServiceKey.Compare)
	return losers
}

// SetPools replaces the pools. They are tried in the given order, and their ranges must not
// overlap. Pass incomplete=true while a pool is invalid: Services then keep addresses that are in
// no pool. Services also keep their addresses if there is no pool at all, because the pools may not
// have been created yet.
//
// Existing assignments stay until the caller assigns each Service again, in the order of
// [Allocator.Load]. SetPools also empties the list of waiting Services. Otherwise, a waiting
// Service could take a free address that another Service needs to replace a lost address.
func (a *Allocator) SetPools(pools []lb.Pool, incomplete bool) {
	a.pools.incomplete = incomplete || len(pools) == 0
	a.pools.invalid = incomplete
	a.pools.all, a.pools.ranges = newPools(pools)
	a.waiting = newWaitingLists()
	a.forgetUnused()
	a.quarantine.countAgain()
	a.ledger.countAgain()
}

// Restore records the addresses in the status of each Service, unless the Allocator already knows
// that Service. After a restart, call Restore with all Services before the first Assign. Otherwise,
// a Service could get the address of another Service. If two Services have an address that they may
// not share, the older Service keeps it.
func (a *Allocator) Restore(services []lb.Service) {
	byAge := make([]*lb.Service, len(services))
	for i := range services {
		a.moves.cancel(services[i].Key)
		byAge[i] = new(a.ledger.withLostAddresses(services[i]))
	}
	slices.SortFunc(byAge, lb.CompareAge)
	a.restoreClaims(byAge)
	for _, svc := range byAge {
		if known, ok := a.ledger.assignments[svc.Key]; ok {
			a.renumberRecorded(*svc, known)
			continue
		}
		if a.ledger.isForeign(*svc) || a.ledger.withCurrent(*svc).OnNodes {
			continue
		}
		if need, refusal := neededFamilies(*svc); refusal.Reason == "" {
			moved, _ := a.finder.renumber(*svc)
			kept, _ := a.finder.keep(moved, need)
			a.ledger.record(moved, kept)
			a.confirmShown(*svc)
		}
	}
	for _, svc := range byAge {
		a.ledger.recordWishes(*svc)
	}
}

// Assign decides which addresses the Service has from now on, and records them. A second call with
// the same Service changes nothing. Assign never takes an address from another Service. However, it
// may give freed addresses to waiting Services: see [Allocator.NewlyAssigned].
func (a *Allocator) Assign(svc lb.Service) lb.Decision { return a.assignShown(svc, svc.Addresses) }

// assignShown is like Assign. The argument "shown" lists the addresses that are in the Service's
// status, or that a pending write may put there.
func (a *Allocator) assignShown(svc lb.Service, shown []netip.Addr) lb.Decision {
	if a.isRecreated(svc) {
		a.remove(svc.Key)
		if a.ledger.reuse.delay == 0 {
			a.serveWaiting()
		}
	}
	d := a.assign(svc)
	a.wake(a.handovers.setLost(svc.Key, without(shown, d.Addresses), d.ClearMessage)...)
	if !svc.OnNodes { // the addresses of nodes need no handover
		d.ClearMessage = a.handovers.whyLost(svc.Key)
	}
	a.serveWaiting()
	return d
}

// isRecreated reports whether the Service replaces a deleted Service of the same name. With a reuse
// delay, the new Service gets the addresses of the deleted Service. Without a reuse delay, waiting
// Services get these addresses first.
func (a *Allocator) isRecreated(svc lb.Service) bool {
	if c, ok := a.ledger.ports.claims[svc.Key]; ok {
		return c.uid != svc.UID
	}
	former, ok := a.ledger.assignments[svc.Key]
	return ok && former.uid != svc.UID && len(svc.Addresses) == 0
}

// Showable returns the part of a decision that the status of the Service may show now. If that is
// not the whole decision, [Allocator.NewlyAssigned] returns the Service as soon as it may show more.
func (a *Allocator) Showable(svc lb.Service, d lb.Decision) lb.Decision {
	waits := a.awaitProbes(svc, d.Addresses)
	a.serveWaiting() // a move may have ended
	if waits {
		d = a.whileProbing(svc, d)
	}
	if hidden := a.ledger.hidden(svc, d.Addresses); len(hidden) > 0 {
		d = a.ledger.whileHiding(svc, d, hidden)
	}
	return a.handovers.released(svc, d)
}

// Users returns the Services that have an address.
func (a *Allocator) Users(addr netip.Addr) (keys []lb.ServiceKey) {
	for _, u := range a.ledger.users[addr] {
		keys = append(keys, u.key)
	}
	return keys
}

// SetShown records which addresses the status of a Service shows after a write.
func (a *Allocator) SetShown(key lb.ServiceKey, addrs []netip.Addr) {
	a.wake(a.handovers.setLost(key, without(addrs, a.ledger.assignments[key].addresses), "")...)
}

// Release frees the addresses of a Service that is deleted.
func (a *Allocator) Release(key lb.ServiceKey) { a.Abandon(lb.Service{Key: key}) }

// Abandon frees the addresses of a Service that Herald does not handle, except those that the
// Service still shows. See [Allocator.Avoid].
func (a *Allocator) Abandon(svc lb.Service) {
	a.remove(svc.Key)
	a.Avoid(svc)
	a.serveWaiting()
}

// NewlyAssigned returns the Services that got addresses while waiting. It also returns the Services
// that can now show an address in their status: Showable had omitted the address because another
// Service still showed it, or because it needed a probe. It covers the changes since the last call,
// oldest first. To get the decision, the caller must call Assign for each of these Services.
func (a *Allocator) NewlyAssigned() []lb.ServiceKey {
	keys := a.newlyAssigned
	a.newlyAssigned = nil
	return keys
}

// wake adds Services to the next result of NewlyAssigned.
func (a *Allocator) wake(keys ...lb.ServiceKey) { a.newlyAssigned = append(a.newlyAssigned, keys...) }
