package ipam

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
)

// finder looks for addresses that a Service can have now. It records nothing.
type finder struct {
	pools      *poolSet
	quarantine *quarantine
	ledger     *ledger
}

// find returns a pool that can satisfy n now, or nil. It also returns the addresses, unless the
// pool offers those of nodes.
func (f *finder) find(n need) (*pool, []netip.Addr) {
	if len(n.addresses) > 0 {
		addrs := f.available(n)
		if len(addrs) == 0 || len(addrs) < len(n.addresses) && !n.oneByOne {
			return nil, nil
		}
		return f.pools.poolOf(addrs[0]), addrs
	}
	for _, tolerated := range []demand{unwanted, inMemory, inRequest} {
		n.tolerated = tolerated
		if p, addrs := f.search(n); p != nil {
			return p, addrs
		}
		if len(f.ledger.wishes.by) == 0 {
			break
		}
	}
	if n.alternative != nil {
		return f.find(*n.alternative)
	}
	return nil, nil
}

// available returns the requested addresses of a need that the Service can get now.
func (f *finder) available(n need) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(n.addresses), func(addr netip.Addr) bool { return !f.ledger.accepts(addr, n) || f.isPaused(addr) })
}

// search is like find, for a need without requested addresses. It ignores the alternative.
func (f *finder) search(n need) (*pool, []netip.Addr) {
	var formerPool [][]*pool // the Service's former pool is tried first, even if other pools now have free addresses
	if former := f.formerAddresses(n); len(former) > 0 {
		if n.families.oneIsEnough && n.families.match(former) { // the former addresses may now be in two pools; the search below looks in one at a time
			return f.pools.poolOf(former[0]), former
		}
		formerPool = [][]*pool{{f.pools.poolOf(former[0])}}
	}
	lists := slices.Concat(formerPool, n.pools)
	if n.families.hadBoth {
		for _, pools := range lists {
			if p, addrs := f.findInFirst(pools, n.families, n); p != nil {
				return p, addrs
			}
		}
	}
	for _, pools := range lists {
		for _, wanted := range n.families.alternatives() {
			if p, addrs := f.findInFirst(pools, wanted, n); p != nil {
				return p, addrs
			}
		}
	}
	return nil, nil
}

// isPaused reports whether the pool of an address assigns nothing at present.
func (f *finder) isPaused(addr netip.Addr) bool {
	p := f.pools.poolOf(addr)
	return p != nil && p.Paused
}

// canSatisfy reports whether find finds a pool.
func (f *finder) canSatisfy(n need) bool {
	p, _ := f.find(n)
	return p != nil
}

// canUse reports whether the address could satisfy n, fully or in part.
func (f *finder) canUse(n need, addr netip.Addr) bool {
	if !f.ledger.accepts(addr, n) {
		return false
	}
	if len(n.addresses) > 0 {
		return slices.Contains(n.addresses, addr)
	}
	return n.families.contains(addr) && n.allows(f.pools.poolOf(addr)) || n.alternative != nil && f.canUse(*n.alternative, addr)
}

// whyNotFound returns why find returned nil.
func (f *finder) whyNotFound(n need) denial {
	pausedRange := func(p *pool) bool { return p.Paused && p.Nodes == nil }
	if slices.ContainsFunc(n.addresses, f.isPaused) || slices.ContainsFunc(slices.Concat(n.pools...), pausedRange) {
		return deny(apiAddressUnknown)
	}
	for _, addr := range n.addresses {
		if f.ledger.isBlockedFor(addr, n) {
			return f.ledger.whyBlocked(addr, noService, n.sharing)
		}
		if other, why := f.ledger.users[addr].conflict(noService, n.sharing); why != "" {
			return deny(notShareable, addr, other, why)
		}
	}
	var denials []denial
	var ranges []*pool
	for _, p := range slices.Concat(n.pools...) {
		if p.Nodes == nil {
			ranges = append(ranges, p)
			continue
		}
		why := cmp.Or(f.ledger.whyNoPorts(p, n), deny(noNodeAddress, n.families))
		why.text = fmt.Sprintf("pool %q: %s", p.Name, why.text)
		denials = append(denials, why)
	}
	if len(ranges) > 0 {
		denials = append(denials, f.whyFull(ranges, n))
	}
	return joinDenials(denials...)
}

// findInFirst returns addresses from the first pool that can provide them. It uses a resting
// (recently released) address only if no pool of the same priority has any other free address.
// However, a Service gets back an address that it has released itself.
func (f *finder) findInFirst(pools []*pool, wanted families, n need) (*pool, []netip.Addr) {
	for len(pools) > 0 {
		next := slices.IndexFunc(pools, func(p *pool) bool { return p.priority() != pools[0].priority() })
		if next < 0 {
			next = len(pools)
		}
		for _, resting := range []bool{false, true} {
			for _, p := range pools[:next] {
				if n.families.dual() && !wanted.dual() && f.hasBothFamilies(p, n) {
					continue // the Service would go on to take the address that another Service wishes for
				}
				addrs := f.findIn(p, wanted, n, resting)
				fitsOnNodes := p.hasNodesFor(wanted) && !f.ledger.whyNoPorts(p, n).denies()
				if addrs != nil || fitsOnNodes {
					return p, addrs
				}
			}
		}
		pools = pools[next:]
	}
	return nil, nil
}

// hasBothFamilies reports whether a pool has addresses of both families for a Service, if the
// wishes of others do not count.
func (f *finder) hasBothFamilies(p *pool, n need) bool {
	n.tolerated = inRequest
	return f.findIn(p, n.families, n, true) != nil
}

// findIn returns one address of each wanted family from the pool (IPv4 first), or nil. The argument
// "resting" allows recently released addresses, and after these the addresses that other Services
// wish for.
func (f *finder) findIn(p *pool, wanted families, n need, resting bool) []netip.Addr {
	if p.Paused {
		return nil
	}
	var addrs []netip.Addr
	for _, v4 := range []bool{true, false} {
		if v4 && !wanted.v4 || !v4 && !wanted.v6 {
			continue
		}
		addr, ok := f.findAddress(p, v4, n)
		if !ok && resting {
			addr, ok = f.longestResting(p, v4)
		}
		if !ok && resting {
			addr, ok = f.leastWanted(p, v4, n)
		}
		if !ok {
			return nil
		}
		addrs = append(addrs, addr)
	}
	return addrs
}

// findAddress returns an address that the Service has had, if it is available. Otherwise, it
// returns one that is neither resting nor wished for.
func (f *finder) findAddress(p *pool, v4 bool, n need) (netip.Addr, bool) {
	for _, addr := range f.preferred(n) {
		if addr.Is4() == v4 && f.pools.poolOf(addr) == p {
			return addr, true
		}
	}
	return f.lowest(p, v4, n)
}

// lowest returns the first address in the pool that is free or can be shared.
func (f *finder) lowest(p *pool, v4 bool, n need) (netip.Addr, bool) {
	best, found := f.lowestShared(p, v4, n)
	if f.quarantine.isFull(p, v4) {
		return best.addr, found
	}
	for _, r := range p.ranges {
		if r.First.Is4() != v4 {
			continue
		}
		if found && best.order < r.order {
			break
		}
		if addr, ok := r.lowestFree(f.ledger.isTakenOrWanted); ok {
			if free := (position{r.order, addr}); !found || free.compare(best) < 0 {
				best, found = free, true
			}
			break
		}
	}
	return best.addr, found
}

// lowestShared returns the first address in the pool that a Service can share. It considers only
// addresses that are in use with its sharing key.
func (f *finder) lowestShared(p *pool, v4 bool, n need) (position, bool) {
	var best position
	found := false
	shared := f.ledger.shared[n.sharing.key]
	if shared == nil || shared.full(n.sharing) {
		return best, false
	}
	for addr := range shared.addrs {
		r := f.pools.rangeOf(addr)
		inPool := r != nil && r.pool == p && !p.Excludes(addr)
		if addr.Is4() != v4 || !inPool || !f.ledger.accepts(addr, n) {
			continue
		}
		if at := (position{r.order, addr}); !found || at.compare(best) < 0 {
			best, found = at, true
		}
	}
	return best, found
}

// position orders the addresses of a pool: by range, then by address.
type position struct {
	order int
	addr  netip.Addr
}

func (p position) compare(o position) int {
	return cmp.Or(cmp.Compare(p.order, o.order), p.addr.Compare(o.addr))
}
