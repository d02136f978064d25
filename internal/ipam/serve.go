package ipam

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// serveWaiting gives the freed addresses to waiting Services: first to those that request them, and
// then to the oldest. It tries only the groups that can use a freed address, because nothing has
// changed for the other groups. What is left goes to the Services that wait for further addresses.
func (a *Allocator) serveWaiting() {
	for svc := a.nextWaiting(); svc != nil; svc = a.nextWaiting() {
		a.serve(*svc)
	}
	if a.ledger.ports.freed { // the Services that still wait may now wait for another Service, and their messages name it
		for _, group := range a.waiting.groupsWith(a.canUseFreed) {
			a.wake(group.keys()...)
		}
		a.ledger.ports.freed = false
	}
	a.forgetUnused()
}

// nextWaiting returns the first waiting Service that can get something, or nil.
func (a *Allocator) nextWaiting() *lb.Service {
	if group := a.nextGroup(); group != nil {
		return group.oldest()
	}
	if a.loading {
		return nil
	}
	return a.waiting.oldestForFurther(a.finder.canAddFurther)
}

// nextGroup returns the first group that can get a freed address or port, or nil.
func (a *Allocator) nextGroup() *waitingGroup {
	if len(a.ledger.freed) == 0 && !a.ledger.ports.freed {
		return nil
	}
	for _, group := range a.waiting.groupsWith(a.canUseFreed) {
		if a.finder.canSatisfy(group.need) {
			return group
		}
	}
	return nil
}

// canUseFreed reports whether a freed address or port is of use for a need.
func (a *Allocator) canUseFreed(n need) bool {
	if a.ledger.ports.freed && n.usesNodes() {
		return true
	}
	return slices.ContainsFunc(a.ledger.freed, func(addr netip.Addr) bool { return a.finder.canUse(n, addr) })
}

// serve assigns a waiting Service.
func (a *Allocator) serve(svc lb.Service) {
	before := a.Addresses(svc.Key)
	d := a.assign(svc)
	a.handovers.addLost(svc.Key, without(before, d.Addresses), d.ClearMessage)
	a.wake(svc.Key)
}

// SetTime sets the current time. Addresses whose reuse delay has passed become available to all
// Services again, also as further addresses: see [Allocator.NewlyAssigned].
func (a *Allocator) SetTime(now time.Time) {
	resting := len(a.ledger.reuse.resting)
	a.ledger.setTime(now)
	if len(a.ledger.reuse.resting) < resting && a.waiting.hasFurther() {
		a.serveWaiting()
	}
}
