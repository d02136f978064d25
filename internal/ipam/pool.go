package ipam

import (
	"container/heap"
	"fmt"
	"net/netip"

	"github.com/herald-lb/herald/internal/lb"
)

// pool is a configured pool with its free addresses.
type pool struct {
	lb.Pool
	ranges []*addressRange
	// capacity counts the addresses that the pool can assign. assigned counts the addresses in use.
	capacity, assigned familyCount
	// resting lists the recently released addresses by family (true is IPv4), the oldest release first. Some of these addresses may be in use again.
	resting map[bool][]release
}

func newPool(p lb.Pool) *pool {
	np := &pool{Pool: p, capacity: capacity(p), resting: map[bool][]release{}}
	for i, r := range p.Ranges {
		np.ranges = append(np.ranges, &addressRange{Range: r, pool: np, order: i, next: r.First, isFreed: map[netip.Addr]struct{}{}})
	}
	return np
}

// excludes reports whether the pool never assigns the address, although it is in a range.
func (p *pool) excludes(a netip.Addr) bool { return p.AvoidBuggyIPs && lb.IsBuggyIP(a) }

// priority returns the priority from serviceAllocation, or 0 if the pool has none.
func (p *pool) priority() int {
	if p.ServiceAllocation == nil {
		return 0
	}
	return p.ServiceAllocation.Priority
}

func (p *pool) notForService() string {
	return fmt.Sprintf("pool %s not compatible for ip assignment: its serviceAllocation does not select the service", p.Name)
}

// addressRange finds the lowest free address of one range in O(log n), even if the range is nearly full. The search continues at the
// address "next". The heap "freed" holds the free addresses below "next".
type addressRange struct {
	lb.Range
	pool *pool
	// order is the position of the range in its pool.
	order int
	next  netip.Addr
	freed addrHeap
	// isFreed is the set of addresses in the heap "freed". It prevents duplicates.
	isFreed map[netip.Addr]struct{}
}

// lowestFree returns the lowest address that is not taken.
func (r *addressRange) lowestFree(isTaken func(netip.Addr) bool) (netip.Addr, bool) {
	unavailable := func(a netip.Addr) bool { return isTaken(a) || r.pool.excludes(a) }
	for len(r.freed) > 0 && unavailable(r.freed[0]) {
		delete(r.isFreed, heap.Pop(&r.freed).(netip.Addr))
	}
	if len(r.freed) > 0 {
		return r.freed[0], true
	}
	for r.Contains(r.next) && unavailable(r.next) {
		r.next = r.next.Next()
	}
	return r.next, r.Contains(r.next)
}

func (r *addressRange) release(a netip.Addr) {
	if r.Contains(r.next) && a.Compare(r.next) >= 0 {
		return
	}
	if _, ok := r.isFreed[a]; !ok {
		r.isFreed[a] = struct{}{}
		heap.Push(&r.freed, a)
	}
}

// addrHeap is a container/heap with the lowest address first.
type addrHeap []netip.Addr

func (h addrHeap) Len() int           { return len(h) }
func (h addrHeap) Less(i, j int) bool { return h[i].Less(h[j]) }
func (h addrHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *addrHeap) Push(x any)        { *h = append(*h, x.(netip.Addr)) }
func (h *addrHeap) Pop() any {
	old := *h
	last := old[len(old)-1]
	*h = old[:len(old)-1]
	return last
}
