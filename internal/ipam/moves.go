package ipam

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// A probe can refuse the addresses to which a Service moves. So the Service also holds what it had, until all new addresses are confirmed.
// Each decision in that time starts from what it had.

// origin is what a Service has had before a move. It has no addresses if the Service comes from the nodes: its claim stays in place then.
type origin struct {
	pool       lb.PoolName
	otherPools map[netip.Addr]lb.PoolName
	addresses  []netip.Addr
}

// recordDecision records a decision about a Service. "before" is that Service with the addresses from which the decision has started.
func (a *Allocator) recordDecision(svc, before lb.Service, d lb.Decision) {
	svc.Pool, svc.OtherPools = d.Pool, d.OtherPools
	a.record(svc, d.Addresses)
	a.confirmShown(svc)
	if !before.Holds() || !slices.ContainsFunc(d.Addresses, a.isUnconfirmed) {
		a.recordClaim(svc, d)
		return
	}
	wanted, _ := neededFamilies(before)
	if before.OnNodes {
		a.holdPorts(before, wanted)
		return
	}
	renumbered, _ := a.renumber(before)
	kept, _ := a.keep(renumbered, wanted)
	if len(without(kept, d.Addresses)) > 0 {
		a.beginMove(svc.Key, origin{before.Pool, renumbered.OtherPools, kept})
	}
}

// holdPorts lets a Service that leaves the nodes keep its claim, if it could have stayed.
func (a *Allocator) holdPorts(svc lb.Service, wanted families) {
	held, why := a.keepPorts(svc, wanted, choices)
	if why != "" {
		a.dropClaim(svc.Key)
		return
	}
	a.recordClaim(svc, held)
	a.beginMove(svc.Key, origin{})
}

// finishMoves ends the moves to an address, unless they wait for another address, too.
func (a *Allocator) finishMoves(addr netip.Addr) {
	for _, key := range a.Users(addr) {
		moving := a.assignments[key]
		if moving.origin != nil && !slices.ContainsFunc(moving.addresses, a.isUnconfirmed) {
			a.finishMove(key)
		}
	}
}

func (l *ledger) beginMove(key lb.ServiceKey, from origin) {
	moving := l.assignments[key]
	moving.origin = &from
	l.assignments[key] = moving
	for _, addr := range without(from.addresses, moving.addresses) {
		l.addUser(addr, key, moving.sharing)
	}
}

// finishMove releases what a Service has had before its move.
func (l *ledger) finishMove(key lb.ServiceKey) {
	moved := l.assignments[key]
	left := without(moved.origin.addresses, moved.addresses)
	moved.origin = nil
	l.assignments[key] = moved
	for _, addr := range left {
		l.removeUser(addr, key, moved.sharing)
	}
	l.Remember(key, left)
	l.dropClaim(key)
}

// cancelMove takes a moving Service back to its origin. The new addresses need no rest, because no status has shown them.
func (l *ledger) cancelMove(key lb.ServiceKey) {
	moving := l.assignments[key]
	from := moving.origin
	if from == nil {
		return
	}
	for _, addr := range without(moving.addresses, from.addresses) {
		l.removeUser(addr, key, moving.sharing)
		l.makeAvailable(addr)
	}
	if len(from.addresses) == 0 {
		delete(l.assignments, key)
		return
	}
	l.assignments[key] = assignment{uid: moving.uid, pool: from.pool, otherPools: from.otherPools, addresses: from.addresses, sharing: moving.sharing, ports: moving.ports}
}
