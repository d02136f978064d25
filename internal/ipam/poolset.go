package ipam

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// poolSet holds the configured pools, and checks what they allow. It does not know which Service
// has which address.
type poolSet struct {
	// all has the pools in the order in which they are tried.
	all []*pool
	// ranges are the ranges of all pools, sorted by their first address.
	ranges []*addressRange
	// incomplete means that a pool is invalid or not read yet. Any address outside the known pools
	// might belong to that pool.
	incomplete bool
	// invalid means that the cause is an invalid pool, and not just that there is no pool.
	invalid bool
	// inGrace means that Services keep addresses which the pools no longer allow.
	inGrace bool
	// leftovers names the address configuration objects that another load balancer left behind.
	leftovers []string
}

func newPools(configured []lb.Pool) (pools []*pool, ranges []*addressRange) {
	for _, p := range configured {
		np := newPool(p)
		pools, ranges = append(pools, np), append(ranges, np.ranges...)
	}
	slices.SortFunc(ranges, func(x, y *addressRange) int { return x.First.Compare(y.First) })
	return pools, ranges
}

// Removes reports whether any address of the old pools is missing from the new pools. The address
// of a node has to stay in its pool.
func Removes(before, now []lb.Pool) bool {
	var after poolSet
	after.all, after.ranges = newPools(now)
	for _, p := range before {
		if still := after.poolNamed(p.Name); p.Nodes != nil &&
			slices.ContainsFunc(p.Nodes.Addresses, func(n lb.NodeAddress) bool { return still == nil || !still.Nodes.Has(n.Address) }) {
			return true
		}
		for _, r := range p.Ranges {
			for addr := r.First; r.Contains(addr); {
				covering := after.rangeOf(addr)
				if covering == nil {
					return true
				}
				addr = covering.Last.Next()
			}
		}
	}
	return false
}

// SetGrace begins or ends a grace period, in which Services keep their addresses even if the pools
// no longer allow them. This lets users rename, split and merge pools in several steps. Assign all
// Services again afterwards.
func (a *Allocator) SetGrace(active bool) { a.pools.inGrace = active }

// SetLeftovers sets the names of the configuration objects that another load balancer left behind.
// While there is no pool, the message of a decision lists these names.
func (a *Allocator) SetLeftovers(names []string) { a.pools.leftovers = names }

// rangeOf returns the range that contains the address, or nil.
func (ps *poolSet) rangeOf(addr netip.Addr) *addressRange {
	i, exact := slices.BinarySearchFunc(ps.ranges, addr, func(r *addressRange, addr netip.Addr) int { return r.First.Compare(addr) })
	if !exact {
		i--
	}
	if i < 0 || !ps.ranges[i].Contains(addr) {
		return nil
	}
	return ps.ranges[i]
}

// poolOf returns the pool that can assign the address, or nil.
func (ps *poolSet) poolOf(addr netip.Addr) *pool {
	r := ps.rangeOf(addr)
	if r == nil || r.pool.Excludes(addr) {
		return nil
	}
	return r.pool
}

// detectsConflicts reports whether an address is in a pool that has it probed.
func (ps *poolSet) detectsConflicts(addr netip.Addr) bool {
	p := ps.poolOf(addr)
	return p != nil && p.DetectsConflicts(addr)
}

// poolNamed returns the pool with that name, or nil.
func (ps *poolSet) poolNamed(name lb.PoolName) *pool {
	i := slices.IndexFunc(ps.all, func(p *pool) bool { return p.Name == name })
	if i < 0 {
		return nil
	}
	return ps.all[i]
}

// whyNotAllowed returns why the pools do not allow a Service to keep an address, or "". Each
// address is checked separately, so a dual-stack Service keeps both addresses when its pool is split.
func (ps *poolSet) whyNotAllowed(svc lb.Service, addr netip.Addr) string {
	r := ps.rangeOf(addr)
	switch {
	case r == nil && ps.incomplete:
		return ""
	case r == nil:
		return fmt.Sprintf("%s is in no pool", addr)
	case r.pool.Excludes(addr):
		return fmt.Sprintf("pool %q has avoidBuggyIPs, which excludes %s", r.pool.Name, addr)
	case !r.pool.ServiceAllocation.Allows(svc.Key.Namespace, svc.Labels):
		return r.pool.notForService().text
	}
	return ""
}

// whyNotRequested returns how the current addresses differ from the request, or "". While a pool is
// invalid or not read yet, the request may refer to that pool, so the Service keeps its addresses.
func (ps *poolSet) whyNotRequested(svc lb.Service, current []netip.Addr) string {
	if ps.incomplete && ps.requestsUnknown(svc.Request) {
		return ""
	}
	var from []lb.PoolName
	for _, addr := range current {
		if p := ps.poolOf(addr); p != nil {
			from = append(from, p.Name)
		}
	}
	moving := ps.inGrace && len(from) == 0
	if name := svc.Request.Pool; name != "" && !moving && !hadRequestedPool(svc) && !slices.Contains(from, name) {
		return fmt.Sprintf("the Service requests pool %q", name)
	}
	if requested := svc.Request.Addresses; len(without(requested, current)) > 0 {
		return "the Service requests " + lb.JoinAddresses(requested)
	}
	return ""
}

// hadRequestedPool reports whether a Service got its addresses from the pool that it requests. If
// it did, and the addresses are now in another pool, then someone has edited the pools. The Service
// then keeps the addresses, and its annotation still names the requested pool.
func hadRequestedPool(svc lb.Service) bool {
	return svc.Request.Pool != "" && svc.Request.Pool == svc.Pool
}

// requestsUnknown reports whether the request names an unknown pool or an address in no pool.
func (ps *poolSet) requestsUnknown(r lb.Request) bool {
	return r.Pool != "" && ps.poolNamed(r.Pool) == nil ||
		slices.ContainsFunc(r.Addresses, func(addr netip.Addr) bool { return ps.rangeOf(addr) == nil })
}

// secondFamily returns what a dual-stack Service with one address still needs. The second address
// must be from the pool of the first address, so the result is empty while that pool is unknown.
func (ps *poolSet) secondFamily(svc lb.Service, wanted families, current []netip.Addr) need {
	p := ps.poolOf(current[0])
	if !wanted.dual() || len(current) == 2 || p == nil {
		return need{}
	}
	return need{
		service: svc.Key, remembered: ps.rememberedBy(svc),
		pools: [][]*pool{{p}}, families: onlyFamily(current[0].Is6()), sharing: sharingOf(svc),
	}
}

// whyLostLater returns why the Service will lose an address when the grace period ends (unless the
// pools change again), or "".
func (ps *poolSet) whyLostLater(svc lb.Service, kept []netip.Addr) string {
	for _, addr := range kept {
		if why := ps.whyNotAllowed(svc, addr); why != "" {
			return why + "; the Service loses the address when the grace period for pool changes ends"
		}
	}
	return ""
}

// poolName returns the pool of the first address. It returns the recorded pool instead if that
// address is in no known pool, or if the Service got the address from the pool that the Service
// requests.
func (ps *poolSet) poolName(svc lb.Service, addrs []netip.Addr) lb.PoolName {
	if len(addrs) == 0 {
		return ""
	}
	svc = asHolderOf(svc, addrs)
	if p := ps.poolOf(addrs[0]); p != nil && !hadRequestedPool(svc) {
		return p.Name
	}
	return svc.Pool
}
