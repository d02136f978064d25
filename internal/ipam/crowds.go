package ipam

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// After a conflict, the search for a free address goes on within the budget of frames of a link.
// That takes a while if other machines use many addresses in a row.

const (
	// manyConflicts is MAX_CONFLICTS of RFC 5227. From then on, even the probes for many Services
	// are slow.
	manyConflicts = 10
	// After longSearch conflicts, a Service says why it waits.
	longSearch = 32
	// crowdTime is how long a conflict slows the next probes in its pool.
	crowdTime = 5 * time.Second
	// SlowProbes limits the addresses of a request that is not prompt, because other requests wait
	// for it.
	SlowProbes = 8
)

// crowd is a series of conflicts in a pool, with hardly a free address in between.
type crowd struct {
	conflicts int
	first     lb.Conflict
	ends      time.Time
}

// countCrowds records the result of probes for addresses that were not in quarantine.
func (a *Allocator) countCrowds(probed []netip.Addr, added []lb.Conflict) {
	maps.DeleteFunc(a.probes.crowds, func(_ lb.PoolName, c crowd) bool { return !a.ledger.now().Before(c.ends) })
	free := map[lb.PoolName]int{}
	for _, addr := range probed {
		if p := a.pools.poolOf(addr); p != nil && !a.quarantine.has(addr) {
			free[p.Name]++
		}
	}
	for _, conflict := range added {
		name := a.pools.poolOf(conflict.Address).Name
		c, exists := a.probes.crowds[name]
		if !exists {
			c = crowd{first: conflict}
		}
		c.conflicts++
		c.ends = a.ledger.now().Add(crowdTime)
		a.probes.crowds[name] = c
	}
	for name, count := range free {
		if c, exists := a.probes.crowds[name]; exists && count >= lb.SingleService {
			c.conflicts = 1
			a.probes.crowds[name] = c
		}
	}
}

func (a *Allocator) crowdAt(addr netip.Addr) crowd {
	p := a.pools.poolOf(addr)
	if p == nil || !a.ledger.now().Before(a.probes.crowds[p.Name].ends) {
		return crowd{}
	}
	return a.probes.crowds[p.Name]
}

// Request returns the next request for some of the awaited addresses, which must not be empty.
// Pools without conflicts come first. The longer a series of conflicts is, the more of the
// following addresses are probed together, because machines tend to be next to each other.
func (a *Allocator) Request(awaited []netip.Addr) lb.ProbeRequest {
	var calm []netip.Addr
	afterConflict := false
	for _, addr := range awaited {
		if conflicts := a.crowdAt(addr).conflicts; conflicts < manyConflicts {
			calm = append(calm, addr)
			afterConflict = afterConflict || conflicts > 0
		}
	}
	if len(calm) > lb.SingleService || len(calm) > 0 && !afterConflict {
		return lb.ProbeRequest{Addresses: calm[:min(len(calm), lb.MaxProbes)], Pace: lb.Prompt}
	}
	if calm != nil {
		awaited = calm
	}
	r := lb.ProbeRequest{Pace: lb.Measured}
	r.Addresses = append(r.Addresses, awaited[:min(len(awaited), SlowProbes)]...)
	for _, addr := range awaited[:len(r.Addresses)] {
		ahead := min(a.crowdAt(addr).conflicts, SlowProbes)/len(awaited) - 1
		r.Addresses = append(r.Addresses, a.following(addr, ahead)...)
	}
	slices.SortFunc(r.Addresses, netip.Addr.Compare)
	r.Addresses = slices.Compact(r.Addresses)
	return r
}

// whileProbing returns what a Service shows while it waits for the probes of some addresses of a
// decision. A Service that asks for several does not wait with all of them for a probe that takes
// long, unless it moves.
func (a *Allocator) whileProbing(svc lb.Service, d lb.Decision) lb.Decision {
	why := a.whySlow(svc, d.Addresses)
	confirmed := slices.DeleteFunc(slices.Clone(d.Addresses), a.isUnconfirmed)
	showsPart := svc.Request.AsksForSeveral() && len(confirmed) > 0 && !a.moves.has(svc.Key)
	switch {
	case why.denies() && showsPart:
		return lacking(narrowed(d, confirmed), why)
	case why.denies() && !svc.Holds():
		return failure(svc, why)
	}
	return lb.Decision{Probing: true}
}

// whySlow returns why the probes of these addresses take long, if they do.
func (a *Allocator) whySlow(svc lb.Service, addrs []netip.Addr) denial {
	for _, addr := range addrs {
		if a.probes.unanswered[addr] {
			return deny(noProbeAnswer, addr)
		}
		c := a.crowdAt(addr)
		if c.conflicts >= longSearch && !slices.Contains(svc.Addresses, addr) && len(svc.Request.Addresses) == 0 {
			return deny(slowSearch, a.pools.poolOf(addr).Name, c.first.Machine())
		}
	}
	return denial{}
}
