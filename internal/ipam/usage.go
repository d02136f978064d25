package ipam

import (
	"math"
	"math/big"
	"net/netip"

	"github.com/herald-lb/herald/internal/lb"
)

// Usage counts the addresses of a pool. An address that several Services share counts once.
type Usage struct {
	Pool                         lb.PoolName
	AssignedIPv4, AssignedIPv6   int64
	AvailableIPv4, AvailableIPv6 int64
	Quarantined                  int64
}

// Usage returns the usage of each pool, in the order of the pools.
func (a *Allocator) Usage() []Usage {
	usage := make([]Usage, len(a.pools.all))
	for i, p := range a.pools.all {
		quarantined := a.quarantine.countIn(p)
		blocked := quarantined
		for addr := range p.ClusterAddresses {
			if p.Withholds(addr) && len(a.ledger.users[addr]) == 0 {
				*blocked.of(addr.Is4())++
			}
		}
		for addr := range a.ledger.wishes.by {
			isOnlyShown := a.ledger.isShown(addr) && !a.ledger.isUsed(addr) && !a.ledger.isUsedByMachine(addr)
			if isOnlyShown && a.pools.poolOf(addr) == p {
				*blocked.of(addr.Is4())++
			}
		}
		usage[i] = Usage{
			Pool:         p.Name,
			AssignedIPv4: p.assigned.v4, AssignedIPv6: p.assigned.v6,
			AvailableIPv4: available(p.capacity.v4, p.assigned.v4+blocked.v4), AvailableIPv6: available(p.capacity.v6, p.assigned.v6+blocked.v6),
			Quarantined: quarantined.v4 + quarantined.v6,
		}
	}
	return usage
}

// ServiceCounts returns, for each pool, the number of Services whose first address is in that pool.
// A Service with several addresses of a family counts in each of its pools. Pools without Services
// are left out.
func (a *Allocator) ServiceCounts() map[lb.PoolName]int {
	counts := map[lb.PoolName]int{}
	for _, assigned := range a.ledger.assignments {
		counted := assigned.addresses
		if !lb.HasSeveral(counted) {
			counted = counted[:1]
		}
		var names []lb.PoolName
		for _, addr := range counted {
			if r := a.pools.rangeOf(addr); r != nil {
				names = append(names, r.pool.Name)
			}
		}
		for _, name := range lb.SortedSet(names) {
			counts[name]++
		}
	}
	for _, c := range a.ledger.ports.claims {
		counts[c.pool]++
	}
	return counts
}

type familyCount struct{ v4, v6 int64 }

func (c *familyCount) of(v4 bool) *int64 {
	if v4 {
		return &c.v4
	}
	return &c.v6
}

// count finds the pool that contains addr, and adds n to that pool's number of assigned addresses.
func (ps *poolSet) count(addr netip.Addr, n int64) {
	if r := ps.rangeOf(addr); r != nil {
		*r.pool.assigned.of(addr.Is4()) += n
	}
}

// available returns the number of free addresses. A capacity of MaxInt64 means too many to count,
// and is returned unchanged.
func available(capacity, assigned int64) int64 {
	if capacity == math.MaxInt64 {
		return capacity
	}
	return max(0, capacity-assigned)
}

// capacity counts the addresses that a pool can assign. Ranges of 2^62 addresses or more count as
// MaxInt64. The addresses of nodes stay available while Services use them.
func capacity(p lb.Pool) familyCount {
	var n familyCount
	if p.Nodes != nil {
		for _, a := range p.Nodes.Addresses {
			*n.of(a.Address.Is4())++
		}
	}
	for _, r := range p.Ranges {
		switch {
		case !r.First.Is4():
			n.v6 = addSaturated(n.v6, size(r))
		case p.AvoidBuggyIPs:
			n.v4 += size(r) - buggyIPs(r)
		default:
			n.v4 += size(r)
		}
	}
	return n
}

func addSaturated(a, b int64) int64 {
	if a > math.MaxInt64-b {
		return math.MaxInt64
	}
	return a + b
}

func size(r lb.Range) int64 {
	n := new(big.Int).SetBytes(r.Last.AsSlice())
	n.Sub(n, new(big.Int).SetBytes(r.First.AsSlice())).Add(n, big.NewInt(1))
	if n.BitLen() > 62 {
		return math.MaxInt64
	}
	return n.Int64()
}

// buggyIPs counts the addresses of an IPv4 range that end in .0 or .255.
func buggyIPs(r lb.Range) int64 {
	n := buggyIPsUpTo(r.Last) - buggyIPsUpTo(r.First)
	if lb.IsBuggyIP(r.First) {
		n++
	}
	return n
}

// buggyIPsUpTo counts the addresses that end in .0 or .255, from 0.0.0.0 up to and including the
// address "a".
func buggyIPsUpTo(a netip.Addr) int64 {
	b := a.As4()
	n := 2*(int64(b[0])<<16|int64(b[1])<<8|int64(b[2])) + 1
	if b[3] == 255 {
		n++
	}
	return n
}
