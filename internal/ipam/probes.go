package ipam

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// A Service gets an address in the ledger at once, but shows it only after a probe has found no
// other machine with that address. If there is one, the address goes into quarantine, and the
// Service is decided again. An address that some status shows never needs a probe.

// probes tracks the addresses that Services may not show yet.
type probes struct {
	// possible reports whether a speaker can probe an address. It may be nil.
	possible func(netip.Addr) bool
	// confirmed holds the addresses in use that need no probe.
	confirmed map[netip.Addr]bool
	// awaited holds the Services that wait for the probe of an address.
	awaited map[netip.Addr][]lb.ServiceKey
	// requested holds the awaited addresses that a Service requests. onNode holds those that it has
	// got although a node answers for them.
	requested map[netip.Addr]bool
	onNode    map[netip.Addr]lb.NodeName
	crowds    map[lb.PoolName]crowd
	// unanswered holds the awaited addresses that speakers were asked for in vain.
	unanswered map[netip.Addr]bool
}

func newProbes() probes {
	return probes{
		confirmed: map[netip.Addr]bool{}, awaited: map[netip.Addr][]lb.ServiceKey{},
		requested: map[netip.Addr]bool{}, onNode: map[netip.Addr]lb.NodeName{}, crowds: map[lb.PoolName]crowd{},
		unanswered: map[netip.Addr]bool{},
	}
}

// SetProbing sets the function that reports whether a speaker can probe an address. Without it, no
// Service waits for a probe.
func (a *Allocator) SetProbing(possible func(netip.Addr) bool) { a.probes.possible = possible }

// SetQuarantineTime sets how long another machine must be silent before its address is assigned.
func (a *Allocator) SetQuarantineTime(d time.Duration) { a.quarantine.length = d }

// RestoreQuarantine restores the quarantine from the statuses of the pools. Call it before the
// first pools are set.
func (a *Allocator) RestoreQuarantine(all []lb.Quarantined) {
	a.quarantine.restore(all, a.ledger.now())
}

// Quarantine returns the quarantined addresses by pool, sorted.
func (a *Allocator) Quarantine() map[lb.PoolName][]lb.Quarantined { return a.quarantine.byPool() }

// awaitProbes confirms the addresses that need no probe, and reports whether the Service has to
// wait for others. If so, [Allocator.NewlyAssigned] returns it later.
func (a *Allocator) awaitProbes(svc lb.Service, addrs []netip.Addr) (waits bool) {
	for _, addr := range addrs {
		if !a.probes.confirmed[addr] && slices.Contains(a.pools.withNetworks(svc), addr) {
			a.probes.requested[addr] = true
		}
		switch {
		case a.probes.confirmed[addr]:
		case !a.canProbe(addr):
			a.confirm(addr)
		case slices.Contains(a.probes.awaited[addr], svc.Key):
			waits = true
		default:
			waits = true
			a.probes.awaited[addr] = append(a.probes.awaited[addr], svc.Key)
		}
	}
	return waits
}

func (a *Allocator) canProbe(addr netip.Addr) bool {
	return a.pools.detectsConflicts(addr) && a.probes.possible != nil && a.probes.possible(addr)
}

// isUnconfirmed reports whether a probe has refused an address, or may still refuse it.
func (a *Allocator) isUnconfirmed(addr netip.Addr) bool {
	return !a.probes.confirmed[addr] && (a.quarantine.has(addr) || a.canProbe(addr))
}

// confirm lets the Services with these addresses show them.
func (a *Allocator) confirm(addrs ...netip.Addr) {
	for _, addr := range addrs {
		if len(a.ledger.users[addr]) > 0 && !a.quarantine.has(addr) {
			a.probes.confirmed[addr] = true
			a.endWait(addr)
			a.finishMoves(addr)
		}
	}
}

// confirmShown confirms the addresses that a Service has and shows. They leave the quarantine,
// which may come from an older status of the pool.
func (a *Allocator) confirmShown(svc lb.Service) {
	for _, addr := range a.ledger.assignments[svc.Key].addresses {
		if !slices.Contains(svc.Addresses, addr) {
			continue
		}
		if a.quarantine.has(addr) {
			a.endQuarantine(addr)
		}
		a.confirm(addr)
	}
}

func (a *Allocator) endQuarantine(addr netip.Addr) {
	a.quarantine.remove(addr)
	a.ledger.makeAvailable(addr)
	a.ledger.freed = append(a.ledger.freed, addr)
}

func (a *Allocator) endWait(addr netip.Addr) {
	a.wake(a.probes.awaited[addr]...)
	delete(a.probes.awaited, addr)
	delete(a.probes.unanswered, addr)
}

// forgetUnused makes the freed addresses need a probe again, unless another Service has taken them
// at once.
func (a *Allocator) forgetUnused() {
	for _, addr := range a.ledger.freed {
		if len(a.ledger.users[addr]) == 0 {
			delete(a.probes.confirmed, addr)
			delete(a.probes.awaited, addr)
			delete(a.probes.requested, addr)
			delete(a.probes.onNode, addr)
			delete(a.probes.unanswered, addr)
		}
	}
	a.ledger.freed = a.ledger.freed[:0]
}

// Awaited returns the addresses for whose probe Services wait, sorted. Unanswered ones come last,
// so that they hold up no other network.
func (a *Allocator) Awaited() []netip.Addr {
	var first, last []netip.Addr
	for _, addr := range slices.SortedFunc(maps.Keys(a.probes.awaited), netip.Addr.Compare) {
		if a.probes.unanswered[addr] {
			last = append(last, addr)
		} else {
			first = append(first, addr)
		}
	}
	return append(first, last...)
}

// following returns up to n free addresses that follow an address in its range. The next Services
// will probably get them.
func (a *Allocator) following(addr netip.Addr, n int) (out []netip.Addr) {
	r := a.pools.rangeOf(addr)
	for steps := 0; r != nil && len(out) < n && steps < maxQuarantine; steps++ {
		addr = addr.Next()
		if !r.Contains(addr) {
			break
		}
		if !a.ledger.isTaken(addr) && !r.pool.Excludes(addr) && r.pool.DetectsConflicts(addr) {
			out = append(out, addr)
		}
	}
	return out
}

// Recheck returns the quarantined addresses that need a probe, the most urgent first, and the time
// at which the next one does. That time is zero if the quarantine is empty.
func (a *Allocator) Recheck() (due []netip.Addr, next time.Time) {
	return a.quarantine.due(a.ledger.now(), a.waiting.requested())
}

// NodeWith returns the node that answered for an address when a Service got it, or "".
func (a *Allocator) NodeWith(addr netip.Addr) lb.NodeName { return a.probes.onNode[addr] }

// Unprobed records that the network of these addresses has no speaker that probes. Services get
// theirs, as they would without probes. But a machine that is known to use an address has not been
// silent, so the quarantine goes on.
func (a *Allocator) Unprobed(addrs []netip.Addr) {
	a.quarantine.postpone(addrs, a.ledger.now())
	a.confirm(addrs...)
	a.serveWaiting()
}

// Unanswered records that speakers were asked to probe these addresses, and have not answered.
// Services go on waiting, and say why: these speakers would not announce them either. Unanswered
// reports whether that is new for a Service.
func (a *Allocator) Unanswered(addrs []netip.Addr) (isNew bool) {
	a.quarantine.postpone(addrs, a.ledger.now())
	for _, addr := range addrs {
		if waiting := a.probes.awaited[addr]; len(waiting) > 0 && !a.probes.unanswered[addr] {
			isNew = true
			a.probes.unanswered[addr] = true
			a.wake(waiting...)
		}
	}
	return isNew
}

// Probed records the result of a probe. A Service gets a requested address that only a node answers
// for: its user moves the address from that node to Herald, and kube-proxy forwards its packets on
// every node. Answers can also arrive late, so "used" may have addresses that were probed earlier.
// Probed returns those that are new in the quarantine.
func (a *Allocator) Probed(addrs []netip.Addr, used []lb.Conflict) (added []lb.Conflict) {
	inVain := a.waiting.requested()
	var onNodes []lb.Conflict
	for _, c := range used {
		if !a.pools.detectsConflicts(c.Address) || a.probes.confirmed[c.Address] {
			continue
		}
		if c.Node != "" && (a.probes.requested[c.Address] || inVain[c.Address]) {
			onNodes = append(onNodes, c)
			if a.quarantine.has(c.Address) {
				a.endQuarantine(c.Address)
			}
			continue
		}
		if !a.quarantine.has(c.Address) {
			added = append(added, c)
			delete(a.ledger.reuse.resting, c.Address)
		}
		a.quarantine.add(c, a.ledger.now())
		a.wake(a.Users(c.Address)...) // they need other addresses: see withCurrent
		delete(a.probes.awaited, c.Address)
	}
	a.countCrowds(addrs, added)
	for _, addr := range addrs {
		if mayEnd := a.quarantine.recordProbe(addr, a.ledger.now(), inVain[addr]); mayEnd {
			a.endQuarantine(addr)
		}
	}
	a.serveWaiting()
	for _, c := range onNodes {
		if len(a.ledger.users[c.Address]) > 0 {
			a.probes.onNode[c.Address] = c.Node
		}
	}
	a.confirm(addrs...)
	a.serveWaiting() // moves may have ended
	return added
}
