package ipam

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// assign decides about one Service, and brings all parts up to date. The caller serves the waiting
// Services afterwards.
func (a *Allocator) assign(svc lb.Service) lb.Decision {
	// Take back what the last decision has left open. A Service that moves starts again from what
	// it had.
	a.waiting.remove(svc.Key)
	a.moves.cancel(svc.Key)
	shown := a.ledger.shownBy(svc.Key)
	a.ledger.dropWishes(svc.Key)

	a.ledger.updateDispute(svc) // in a dispute, it may keep its address
	recorded := a.ledger.assignments[svc.Key]
	d, missing := a.decideAndRecord(svc)

	// Record what this decision leaves open.
	a.ledger.recordWishes(svc)
	a.shownChanged(svc.Key, shown)
	a.ledger.updateDispute(svc)
	a.waiting.add(svc, d, missing)

	a.wake(a.ledger.affectedDisputants(svc.Key, recorded)...)
	return a.ledger.withDispute(svc, d)
}

func (a *Allocator) decideAndRecord(svc lb.Service) (lb.Decision, need) {
	before, decide := a.ledger.withCurrent(svc), a.decide
	if a.ledger.isForeign(svc) {
		before, decide = lb.Service{}, a.decideForeign
	}
	d, missing := decide(svc)
	a.recordDecision(svc, before, d)
	return d, missing
}

// recordDecision records a decision about a Service. "before" is that Service with the addresses
// from which the decision has started. If a probe may still refuse a new address, a move begins.
func (a *Allocator) recordDecision(svc, before lb.Service, d lb.Decision) {
	svc.Pool, svc.OtherPools = d.Pool, d.OtherPools
	a.ledger.record(svc, d.Addresses)
	a.confirmShown(svc)
	if !before.Holds() || !slices.ContainsFunc(d.Addresses, a.isUnconfirmed) {
		a.ledger.ports.recordClaim(svc, d)
		return
	}
	wanted, _ := neededFamilies(before)
	if before.OnNodes {
		a.holdPorts(before, wanted)
		return
	}
	renumbered, _ := a.finder.renumber(before)
	kept, _ := a.finder.keep(renumbered, wanted)
	if len(without(kept, d.Addresses)) > 0 {
		a.moves.begin(svc.Key, origin{before.Pool, renumbered.OtherPools, kept})
	}
}

// holdPorts lets a Service that leaves the nodes keep its claim, if it could have stayed.
func (a *Allocator) holdPorts(svc lb.Service, wanted families) {
	held, why := a.finder.keepPorts(svc, wanted, choices)
	if why != "" {
		a.ledger.ports.dropClaim(svc.Key)
		return
	}
	a.ledger.ports.recordClaim(svc, held)
	a.moves.begin(svc.Key, origin{})
}

// finishMoves ends the moves to an address, unless they wait for another address, too.
func (a *Allocator) finishMoves(addr netip.Addr) {
	for _, key := range a.Users(addr) {
		if a.moves.has(key) && !slices.ContainsFunc(a.ledger.assignments[key].addresses, a.isUnconfirmed) {
			a.moves.finish(key)
		}
	}
}

// remove takes a Service out of all parts, except its wishes. The caller replaces those.
func (a *Allocator) remove(key lb.ServiceKey) {
	a.waiting.remove(key)
	a.wake(a.handovers.setLost(key, nil, "")...)
	recorded := a.ledger.assignments[key]
	a.moves.cancel(key)
	a.ledger.forget(key)
	a.wake(a.ledger.affectedDisputants(key, recorded)...)
}
