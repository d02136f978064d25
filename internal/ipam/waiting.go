package ipam

import (
	"cmp"
	"container/heap"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// waitingServices holds the Services that need addresses, grouped by equal needs. Only the oldest Service of a group is tried: if it cannot
// get an address, the others in the group cannot either.
type waitingServices struct {
	groups   map[string]*waitingGroup
	services map[lb.ServiceKey]*waitingService
	// further holds the Services that wait for further addresses. Such a Service may also be in a group.
	further map[lb.ServiceKey]*furtherWait
}

type waitingGroup struct {
	need
	services ageHeap
}

type waitingService struct {
	svc   lb.Service
	group string
	// index is the position in the heap of the group.
	index int
}

func newWaitingServices() waitingServices {
	return waitingServices{groups: map[string]*waitingGroup{}, services: map[lb.ServiceKey]*waitingService{}, further: map[lb.ServiceKey]*furtherWait{}}
}

// add records what a Service waits for, if anything.
func (w *waitingServices) add(svc lb.Service, n need) {
	svc.Addresses, svc.OnNodes = nil, false // the addresses come from the status and may become stale; serveWaiting uses the addresses in the ledger
	if len(n.further) > 0 {
		w.further[svc.Key] = &furtherWait{svc, n.further}
	}
	if n.empty() {
		return
	}
	s := &waitingService{svc: svc, group: n.String()}
	if w.groups[s.group] == nil {
		n.remembered = nil // the group outlasts this Service
		w.groups[s.group] = &waitingGroup{need: n}
	}
	heap.Push(&w.groups[s.group].services, s)
	w.services[svc.Key] = s
}

func (w *waitingServices) remove(key lb.ServiceKey) {
	delete(w.further, key)
	s := w.services[key]
	if s == nil {
		return
	}
	delete(w.services, key)
	group := w.groups[s.group]
	heap.Remove(&group.services, s.index)
	if len(group.services) == 0 {
		delete(w.groups, s.group)
	}
}

// serveWaiting gives the freed addresses to waiting Services: first to those that request them, and then to the oldest. It tries only the groups that can use a freed address,
// because nothing has changed for the other groups. What is left goes to the Services that wait for further addresses.
func (a *Allocator) serveWaiting() {
	for served := true; served; {
		served = a.serveNext()
	}
	if a.portsFreed { // the Services that still wait may now wait for another Service, and their messages name it
		for _, group := range a.interestedGroups() {
			for _, s := range group.services {
				a.newlyAssigned = append(a.newlyAssigned, s.svc.Key)
			}
		}
		a.portsFreed = false
	}
	a.forgetUnused()
}

// serveNext serves one waiting Service, and reports whether there was one that could get something.
func (a *Allocator) serveNext() bool {
	group := a.nextGroup()
	if group == nil {
		return a.serveFurther()
	}
	a.serve(group.services[0].svc)
	return true
}

// nextGroup returns the first group that can get a freed address or port, or nil.
func (a *Allocator) nextGroup() *waitingGroup {
	if len(a.freed) == 0 && !a.portsFreed {
		return nil
	}
	for _, group := range a.interestedGroups() {
		if a.canSatisfy(group.need) {
			return group
		}
	}
	return nil
}

// serve assigns a waiting Service.
func (a *Allocator) serve(svc lb.Service) {
	before := a.Addresses(svc.Key)
	d := a.assign(svc)
	a.addLost(svc.Key, without(before, d.Addresses), d.ClearMessage)
	a.newlyAssigned = append(a.newlyAssigned, svc.Key)
}

// interestedGroups returns the groups that can use a freed address or port. Requests come first, and then the group with the oldest Service.
func (a *Allocator) interestedGroups() []*waitingGroup {
	var groups []*waitingGroup
	for _, g := range a.waiting.groups {
		if a.portsFreed && g.usesNodes() || slices.ContainsFunc(a.freed, func(addr netip.Addr) bool { return a.canUse(g.need, addr) }) {
			groups = append(groups, g)
		}
	}
	slices.SortFunc(groups, func(x, y *waitingGroup) int {
		return cmp.Or(cmp.Compare(x.turn(), y.turn()), lb.CompareAge(&x.services[0].svc, &y.services[0].svc))
	})
	return groups
}

// turn is lower for the groups that are served first.
func (g *waitingGroup) turn() int {
	if len(g.addresses) > 0 {
		return 0
	}
	return 1
}

// canUse reports whether the address could satisfy n, fully or in part.
func (f *finder) canUse(n need, addr netip.Addr) bool {
	if !f.accepts(addr, n) {
		return false
	}
	if len(n.addresses) > 0 {
		return slices.Contains(n.addresses, addr)
	}
	return n.families.contains(addr) && n.allows(f.poolOf(addr)) || n.alternative != nil && f.canUse(*n.alternative, addr)
}

// ageHeap is a container/heap with the oldest Service first.
type ageHeap []*waitingService

func (h ageHeap) Len() int           { return len(h) }
func (h ageHeap) Less(i, j int) bool { return lb.CompareAge(&h[i].svc, &h[j].svc) < 0 }
func (h ageHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

func (h *ageHeap) Push(x any) {
	s := x.(*waitingService)
	s.index = len(*h)
	*h = append(*h, s)
}

func (h *ageHeap) Pop() any {
	old := *h
	last := old[len(old)-1]
	old[len(old)-1] = nil
	*h = old[:len(old)-1]
	return last
}
