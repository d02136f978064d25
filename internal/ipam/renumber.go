package ipam

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// When a pool follows another network, each of its Services gets the address with the same host
// part. The status of the pool lists the earlier networks, so that also works after a restart.

// successor returns the address that replaces one from an earlier network of a pool. It returns
// other addresses unchanged.
func (ps *poolSet) successor(name lb.PoolName, addr netip.Addr) netip.Addr {
	if ps.rangeOf(addr) != nil {
		return addr
	}
	if p := ps.poolNamed(name); p != nil {
		for _, f := range p.Followed {
			if next, ok := f.Successor(addr); ok {
				return next
			}
		}
	}
	return addr
}

// renumber returns a Service with its addresses in the current networks of their pools. It leaves
// out an address whose successor the Service cannot have, and says why.
func (f *finder) renumber(svc lb.Service) (_ lb.Service, why string) {
	old := svc
	svc.Addresses = nil
	svc.OtherPools = maps.Clone(old.OtherPools)
	for _, addr := range old.Addresses {
		name := old.RecordedPool(addr)
		next := f.pools.successor(name, addr)
		if name != svc.Pool {
			svc.OtherPools[next] = name
		}
		if next == addr {
			svc.Addresses = append(svc.Addresses, addr)
			continue
		}
		_, taken := f.ledger.users[next].conflict(svc.Key, sharingOf(svc))
		if p := f.pools.poolOf(next); p != nil && p.Name == name && taken == "" && !f.ledger.isBlocked(next) {
			svc.Addresses = append(svc.Addresses, next)
		} else {
			why = fmt.Sprintf("the network has changed, and %s is not available", next)
		}
	}
	return svc, why
}

// renumberRecorded moves the recorded addresses of a Service at once, before another Service can
// take their successors.
func (a *Allocator) renumberRecorded(svc lb.Service, recorded assignment) {
	svc.Addresses, svc.Pool = recorded.addresses, recorded.pool
	svc.OtherPools = recorded.otherPools
	if moved, why := a.finder.renumber(svc); why == "" && recorded.uid == svc.UID && !slices.Equal(moved.Addresses, recorded.addresses) {
		a.ledger.record(moved, moved.Addresses)
	}
}

// withNetworks returns the addresses that a Service requests, with each host part replaced by its
// address. If several pools have the host part, the Service stays where it is, or gets the first
// pool that has all its addresses. In a list with several of a family, each address finds its own
// pool.
func (ps *poolSet) withNetworks(svc lb.Service) (addrs []netip.Addr) {
	requested := svc.Request.Addresses
	switch {
	case !slices.ContainsFunc(requested, lb.IsHostPart):
		return requested
	case !lb.HasSeveral(requested):
		return ps.inOnePool(svc, requested, func(p *pool) bool { return p.Name == svc.Pool })
	}
	for _, host := range requested {
		isCurrent := func(p *pool) bool { return slices.Contains(svc.Addresses, p.withNetwork(host)) }
		addrs = append(addrs, without(ps.inOnePool(svc, []netip.Addr{host}, isCurrent), addrs)...)
	}
	return addrs
}

// inOnePool replaces host parts by their addresses in the current pool, or else in the first pool
// that has all the addresses.
func (ps *poolSet) inOnePool(svc lb.Service, requested []netip.Addr, isCurrent func(*pool) bool) []netip.Addr {
	var first []netip.Addr
	for _, p := range ps.all {
		if svc.Request.Pool != "" && svc.Request.Pool != p.Name || !p.ServiceAllocation.Allows(svc.Key.Namespace, svc.Labels) {
			continue
		}
		addrs := make([]netip.Addr, len(requested))
		for i, addr := range requested {
			addrs[i] = p.withNetwork(addr)
		}
		if !slices.ContainsFunc(addrs, func(addr netip.Addr) bool { return ps.poolOf(addr) != p }) && (first == nil || isCurrent(p)) {
			first = addrs
		}
	}
	if first == nil {
		return requested
	}
	return first
}

// withNetwork returns the address of a host part. It returns other addresses unchanged.
func (p *pool) withNetwork(host netip.Addr) netip.Addr {
	for _, f := range p.Followed {
		if addr, ok := f.AddressOf(host); ok {
			return addr
		}
	}
	return host
}
