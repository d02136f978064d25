package ipam

import (
	"cmp"
	"container/heap"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// waitingLists holds the Services that need addresses, grouped by equal needs. Only the oldest
// Service of a group is tried: if it cannot get an address, the others in the group cannot either.
// The lists do not know which addresses are free: the caller says which needs can be met.
type waitingLists struct {
	groups   map[string]*waitingGroup
	services map[lb.ServiceKey]*waitingService
	// further holds the Services that wait for further addresses. Such a Service may also be in a
	// group.
	further map[lb.ServiceKey]*furtherWait
}

type waitingGroup struct {
	need     need
	services ageHeap
}

type waitingService struct {
	svc   lb.Service
	group string
	// index is the position in the heap of the group.
	index int
}

// furtherWait is a Service that waits for further addresses, with a need for each family.
type furtherWait struct {
	svc   lb.Service
	needs []need
}

func newWaitingLists() waitingLists {
	return waitingLists{groups: map[string]*waitingGroup{}, services: map[lb.ServiceKey]*waitingService{}, further: map[lb.ServiceKey]*furtherWait{}}
}

// add records what a Service waits for after a decision, if anything.
func (w *waitingLists) add(svc lb.Service, d lb.Decision, n need) {
	svc.Pool, svc.OtherPools = d.Pool, d.OtherPools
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

func (w *waitingLists) remove(key lb.ServiceKey) {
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

// lookUp returns a Service that is in a group, and the addresses that it requests in vain.
func (w *waitingLists) lookUp(key lb.ServiceKey) (svc lb.Service, lacking []netip.Addr, waits bool) {
	s := w.services[key]
	if s == nil {
		return lb.Service{}, nil, false
	}
	return s.svc, w.groups[s.group].need.addresses, true
}

// requested returns the addresses that Services request in vain.
func (w *waitingLists) requested() map[netip.Addr]bool {
	inVain := map[netip.Addr]bool{}
	for _, g := range w.groups {
		for _, addr := range g.need.addresses {
			inVain[addr] = true
		}
	}
	return inVain
}

// groupsWith returns the groups whose need matches. Requests come first, and then the group with
// the oldest Service.
func (w *waitingLists) groupsWith(matches func(need) bool) (groups []*waitingGroup) {
	for _, g := range w.groups {
		if matches(g.need) {
			groups = append(groups, g)
		}
	}
	slices.SortFunc(groups, func(x, y *waitingGroup) int {
		return cmp.Or(cmp.Compare(x.turn(), y.turn()), lb.CompareAge(x.oldest(), y.oldest()))
	})
	return groups
}

func (w *waitingLists) hasFurther() bool { return len(w.further) > 0 }

// oldestForFurther returns the oldest Service with a matching need for a further address, or nil.
func (w *waitingLists) oldestForFurther(matches func(need) bool) (oldest *lb.Service) {
	for _, f := range w.further {
		isOlder := oldest == nil || lb.CompareAge(&f.svc, oldest) < 0
		if isOlder && slices.ContainsFunc(f.needs, matches) {
			oldest = &f.svc
		}
	}
	return oldest
}

func (g *waitingGroup) oldest() *lb.Service { return &g.services[0].svc }

func (g *waitingGroup) keys() (keys []lb.ServiceKey) {
	for _, s := range g.services {
		keys = append(keys, s.svc.Key)
	}
	return keys
}

// turn is lower for the groups that are served first.
func (g *waitingGroup) turn() int {
	if len(g.need.addresses) > 0 {
		return 0
	}
	return 1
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
