package ipam_test

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// model implements the same rules as the Allocator in the simplest way: it tries all possibilities
// in order. It leaves out probes, swaps, disputes, remembered addresses, and several addresses of a
// family.
type model struct {
	pools      []lb.Pool
	incomplete bool
	services   map[lb.ServiceKey]lb.Service
	assigned   map[lb.ServiceKey][]netip.Addr
	// decided marks the Services for which assign was called since the last setPools.
	decided       map[lb.ServiceKey]bool
	newlyAssigned []lb.ServiceKey
}

func newModel() *model {
	return &model{
		services: map[lb.ServiceKey]lb.Service{},
		assigned: map[lb.ServiceKey][]netip.Addr{},
		decided:  map[lb.ServiceKey]bool{},
	}
}

func (m *model) setPools(pools []lb.Pool, incomplete bool) {
	m.pools, m.incomplete = pools, incomplete || len(pools) == 0
	clear(m.decided)
}

func (m *model) restore(services []lb.Service) {
	for _, svc := range slices.SortedFunc(slices.Values(services), older) {
		m.services[svc.Key] = svc
		if m.assigned[svc.Key] == nil && serviceable(svc) {
			m.assigned[svc.Key] = m.mayKeep(svc, svc.Addresses)
		}
	}
}

func (m *model) assign(svc lb.Service) []netip.Addr {
	if m.services[svc.Key].UID != svc.UID && len(svc.Addresses) == 0 {
		m.release(svc.Key)
	}
	current := svc.Addresses
	if own := m.assigned[svc.Key]; len(own) > 0 && m.services[svc.Key].UID == svc.UID {
		current, svc.Pool = own, m.services[svc.Key].Pool // the status is outdated, or another program has changed it
	}
	m.decided[svc.Key] = true
	decision := m.due(svc, current, hasBoth(current) || hasBoth(svc.Addresses))
	m.record(svc, decision)
	m.serve()
	return decision
}

// record stores the addresses of a Service, and their pool. If svc.Pool is already the requested
// pool, record leaves svc.Pool unchanged, even if the addresses now belong to another pool.
func (m *model) record(svc lb.Service, addrs []netip.Addr) {
	if len(addrs) == 0 {
		svc.Pool = ""
	} else if p, known := m.poolOf(addrs[0]); known && (svc.Request.Pool == "" || svc.Request.Pool != svc.Pool) {
		svc.Pool = p.Name
	}
	m.services[svc.Key], m.assigned[svc.Key] = svc, addrs
}

func (m *model) release(key lb.ServiceKey) {
	delete(m.services, key)
	delete(m.assigned, key)
	delete(m.decided, key)
	m.serve()
}

// serve gives addresses to the oldest Service that can get more or better addresses, but to
// requests first. It repeats until no Service can get any.
func (m *model) serve() {
	for {
		svc, addrs, ok := m.next()
		if !ok {
			return
		}
		m.record(svc, addrs)
		m.newlyAssigned = append(m.newlyAssigned, svc.Key)
	}
}

// byAge returns the Services for which assign was called since the last setPools, the oldest first.
func (m *model) byAge() (all []lb.Service) {
	for key := range m.decided {
		all = append(all, m.services[key])
	}
	slices.SortFunc(all, older)
	return all
}

func (m *model) next() (lb.Service, []netip.Addr, bool) {
	var requesting, others []lb.Service
	for _, svc := range m.byAge() {
		if len(svc.Request.Addresses) > 0 && !m.satisfied(svc, m.assigned[svc.Key]) {
			requesting = append(requesting, svc)
		} else {
			others = append(others, svc)
		}
	}
	for _, svc := range slices.Concat(requesting, others) {
		if current := m.assigned[svc.Key]; len(current) == len(svc.ClusterIPs) && m.satisfied(svc, current) {
			continue
		}
		if addrs := m.due(svc, m.assigned[svc.Key], hasBoth(m.assigned[svc.Key])); !slices.Equal(addrs, m.assigned[svc.Key]) {
			return svc, addrs, true
		}
	}
	return lb.Service{}, nil, false
}

// due returns the addresses that a Service should have, given its current addresses, and whether it
// had both families until now.
func (m *model) due(svc lb.Service, current []netip.Addr, hadBoth bool) []netip.Addr {
	if !serviceable(svc) {
		return nil
	}
	kept := m.mayKeep(svc, current)
	satisfied := m.satisfied(svc, kept)
	if invalid(svc) || satisfied && len(kept) == len(svc.ClusterIPs) {
		return kept
	}
	if satisfied && len(kept) == 1 {
		pool, known := m.poolOf(kept[0])
		if !known {
			return kept
		}
		for _, other := range m.ranked(svc, pool, kept[0].Is6()) {
			if m.joinable(svc, other) {
				return ipv4First(kept[0], other)
			}
		}
		if svc.FamilyPolicy == lb.PreferDualStack && !hadBoth {
			return kept
		}
	}
	if required := svc; hadBoth {
		required.FamilyPolicy = lb.RequireDualStack
		both, best := m.fresh(required), m.fresh(svc)
		yields := m.takesRequested(svc, both) && !m.takesRequested(svc, best)
		if len(both) == 2 && !yields {
			return both
		}
	}
	if other := m.fresh(svc); len(kept) == 0 || !satisfied && len(other) > 0 || len(other) > len(kept) {
		return other
	}
	return kept
}

// fresh chooses addresses for a Service that has none.
func (m *model) fresh(svc lb.Service) []netip.Addr {
	choices := m.choices(svc)
	for _, tolerated := range []bool{false, true} {
		for _, choice := range choices {
			free := !slices.ContainsFunc(choice, func(a netip.Addr) bool { return !m.joinable(svc, a) })
			isPossible := free && m.onePool(svc, choice) && !m.couldHaveMore(svc, choice)
			if isPossible && (tolerated || !m.takesRequested(svc, choice)) {
				return choice
			}
		}
	}
	return nil
}

func (m *model) takesRequested(svc lb.Service, choice []netip.Addr) bool {
	return slices.ContainsFunc(choice, func(a netip.Addr) bool { return m.isRequestedByOther(svc, a) })
}

// couldHaveMore reports whether the pool of a single address also has one of the other family that
// the Service needs.
func (m *model) couldHaveMore(svc lb.Service, choice []netip.Addr) bool {
	p, _ := m.poolOf(choice[0])
	return len(choice) < len(svc.ClusterIPs) && slices.ContainsFunc(walk(p, choice[0].Is6()), func(a netip.Addr) bool { return m.joinable(svc, a) })
}

// isRequestedByOther reports whether no Service has an address, but another Service requests it.
func (m *model) isRequestedByOther(svc lb.Service, a netip.Addr) bool {
	requested := false
	for key, other := range m.services {
		requested = requested || slices.Contains(other.Request.Addresses, a) && key != svc.Key
	}
	return requested && m.joinable(lb.Service{Key: svc.Key}, a)
}

// ranked is like walk, but puts the addresses last that other Services request.
func (m *model) ranked(svc lb.Service, p lb.Pool, v4 bool) []netip.Addr {
	var first, last []netip.Addr
	for _, a := range walk(p, v4) {
		if m.isRequestedByOther(svc, a) {
			last = append(last, a)
		} else {
			first = append(first, a)
		}
	}
	return append(first, last...)
}

// choices returns all suitable addresses, free or not, best first.
func (m *model) choices(svc lb.Service) [][]netip.Addr {
	if requested := svc.Request.Addresses; len(requested) > 0 {
		return [][]netip.Addr{requested}
	}
	var all [][]netip.Addr
	for _, reserved := range []bool{true, false} {
		for _, families := range alternatives(svc) {
			for _, p := range m.pools {
				if svc.Request.Pool == "" && p.AutoAssign && (p.ServiceAllocation != nil) == reserved || svc.Request.Pool == p.Name && reserved {
					all = append(all, m.product(svc, p, families)...)
				}
			}
		}
	}
	return all
}

// alternatives returns the acceptable combinations of families (true is IPv4), best first. A
// combination lists IPv4 first, as the status does.
func alternatives(svc lb.Service) [][]bool {
	if len(svc.ClusterIPs) == 1 {
		return [][]bool{{svc.ClusterIPs[0].Is4()}}
	}
	both := []bool{true, false}
	if svc.FamilyPolicy != lb.PreferDualStack {
		return [][]bool{both}
	}
	return [][]bool{both, {svc.ClusterIPs[0].Is4()}, {svc.ClusterIPs[1].Is4()}}
}

// product returns all combinations of one address of each family from the pool.
func (m *model) product(svc lb.Service, p lb.Pool, families []bool) [][]netip.Addr {
	ways := [][]netip.Addr{nil}
	for _, v4 := range families {
		var longer [][]netip.Addr
		ranked := m.ranked(svc, p, v4)
		for _, way := range ways {
			for _, a := range ranked {
				longer = append(longer, append(slices.Clone(way), a))
			}
		}
		ways = longer
	}
	return ways
}

// walk returns the addresses of one family in the pool, in the order in which they are tried.
func walk(p lb.Pool, v4 bool) []netip.Addr {
	var all []netip.Addr
	for _, r := range p.Ranges {
		for a := r.First; r.Contains(a); a = a.Next() {
			if a.Is4() == v4 && p.Contains(a) {
				all = append(all, a)
			}
		}
	}
	return all
}

// mayKeep returns the addresses that the Service may keep. It ignores the Service's request.
func (m *model) mayKeep(svc lb.Service, current []netip.Addr) (kept []netip.Addr) {
	current = slices.DeleteFunc(slices.Clone(current), func(a netip.Addr) bool {
		return !slices.ContainsFunc(svc.ClusterIPs, func(c netip.Addr) bool { return c.Is4() == a.Is4() })
	})
	for _, a := range current {
		if unknown := m.incomplete && !m.inRange(a); m.joinable(svc, a) && (unknown || m.mayUse(svc, a)) {
			kept = append(kept, a)
		}
	}
	return kept
}

// satisfied reports whether these addresses satisfy the request of the Service.
func (m *model) satisfied(svc lb.Service, current []netip.Addr) bool {
	if m.incomplete && m.requestsUnknown(svc) {
		return true
	}
	fromRequested := slices.ContainsFunc(current, func(a netip.Addr) bool {
		p, known := m.poolOf(a)
		return known && p.Name == svc.Request.Pool
	})
	return (svc.Request.Pool == "" || svc.Request.Pool == svc.Pool || fromRequested) && subset(svc.Request.Addresses, current)
}

// onePool reports whether all addresses are in one pool that the Service may use. If the Service
// requests a pool, they must be in that pool.
func (m *model) onePool(svc lb.Service, choice []netip.Addr) bool {
	return !slices.ContainsFunc(choice, func(a netip.Addr) bool {
		p, _ := m.poolOf(a)
		return !m.mayUse(svc, a) || svc.Request.Pool != "" && svc.Request.Pool != p.Name
	}) && m.inOnePool(choice)
}

func (m *model) mayUse(svc lb.Service, a netip.Addr) bool {
	p, known := m.poolOf(a)
	return known && p.ServiceAllocation.Allows(svc.Key.Namespace, svc.Labels)
}

// inOnePool reports whether the addresses are in the same pool. It ignores addresses that are in no
// pool.
func (m *model) inOnePool(addrs []netip.Addr) bool {
	names := map[lb.PoolName]bool{}
	for _, a := range addrs {
		if p, known := m.poolOf(a); known {
			names[p.Name] = true
		}
	}
	return len(names) <= 1
}

func (m *model) requestsUnknown(svc lb.Service) bool {
	knowsPool := slices.ContainsFunc(m.pools, func(p lb.Pool) bool { return p.Name == svc.Request.Pool })
	unknownAddress := slices.ContainsFunc(svc.Request.Addresses, func(a netip.Addr) bool { return !m.inRange(a) })
	return svc.Request.Pool != "" && !knowsPool || unknownAddress
}

// joinable reports whether the address is free or can be shared.
func (m *model) joinable(svc lb.Service, a netip.Addr) bool {
	for key, current := range m.assigned {
		if key != svc.Key && slices.Contains(current, a) && !mayShare(svc, m.services[key]) {
			return false
		}
	}
	return true
}

func (m *model) poolOf(a netip.Addr) (lb.Pool, bool) {
	for _, p := range m.pools {
		if p.Contains(a) {
			return p, true
		}
	}
	return lb.Pool{}, false
}

func (m *model) inRange(a netip.Addr) bool {
	return slices.ContainsFunc(m.pools, func(p lb.Pool) bool {
		return slices.ContainsFunc(p.Ranges, func(r lb.Range) bool { return r.Contains(a) })
	})
}

// mayShare reports whether two Services can have the same address.
func mayShare(a, b lb.Service) bool {
	backends := func(s lb.Service) string {
		if s.LocalTraffic {
			return s.PodSelector
		}
		return ""
	}
	overlap := slices.ContainsFunc(a.Ports, func(p lb.Port) bool { return slices.Contains(b.Ports, p) })
	return a.Request.SharingKey != "" && a.Request.SharingKey == b.Request.SharingKey && backends(a) == backends(b) && !overlap
}

// serviceable reports whether the Service has enough cluster IPs to get an address.
func serviceable(svc lb.Service) bool {
	needs := 1
	if svc.FamilyPolicy == lb.RequireDualStack {
		needs = 2
	}
	return len(svc.ClusterIPs) >= needs
}

// invalid reports whether the request can never be satisfied.
func invalid(svc lb.Service) bool {
	requested := svc.Request.Addresses
	if svc.Request.InvalidReason != "" || len(requested) == 0 {
		return svc.Request.InvalidReason != ""
	}
	return !slices.Equal(slices.Compact(familiesOf(requested)), familiesOf(svc.ClusterIPs))
}

func hasBoth(addrs []netip.Addr) bool { return slices.Equal(familiesOf(addrs), []int{32, 128}) }

func subset(some, others []netip.Addr) bool {
	return !slices.ContainsFunc(some, func(a netip.Addr) bool { return !slices.Contains(others, a) })
}

func ipv4First(a, b netip.Addr) []netip.Addr {
	if a.Is4() {
		return []netip.Addr{a, b}
	}
	return []netip.Addr{b, a}
}

func familiesOf(addrs []netip.Addr) []int {
	var bits []int
	for _, a := range addrs {
		bits = append(bits, a.BitLen())
	}
	slices.Sort(bits)
	return bits
}
