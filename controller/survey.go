package main

import (
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// survey knows which speakers can probe an address, and which conflicts they report. The zero value is ready for use.
type survey struct{ latest atomic.Pointer[findings] }

// findings is what one snapshot says about probes and conflicts. It is immutable.
type findings struct {
	*snapshot
	// probers are the ready nodes whose speakers can probe addresses. "conflicts" holds what they report about addresses in use.
	probers   map[lb.NodeName]bool
	conflicts map[netip.Addr]lb.Conflict
	// poolsSeen holds the time at which each pool appeared, or found its first network. It is zero for the pools of the first snapshot.
	poolsSeen map[lb.PoolName]time.Time
}

// Observe takes a snapshot before that is published, so that no address of a new pool is handed out without a probe.
func (s *survey) Observe(next *snapshot) {
	f := &findings{snapshot: next}
	if before := s.latest.Load(); before != nil {
		f.addPoolsSeen(before)
	}
	if next.complete {
		f.addConflicts()
	}
	s.latest.Store(f)
}

func (s *survey) current() *findings {
	if f := s.latest.Load(); f != nil {
		return f
	}
	return &findings{snapshot: &snapshot{}}
}

// CanProbe reports whether a Service should wait for the probe of an address.
func (s *survey) CanProbe(a netip.Addr) bool {
	f := s.current()
	return f.awaitsAdvertisement(a) || len(f.speakersFor(a, 1)) > 0
}

// Conflicts returns the addresses in use for which another machine answers. The caller must not change the map.
func (s *survey) Conflicts() map[netip.Addr]lb.Conflict { return s.current().conflicts }

func (s *findings) addPoolsSeen(before *findings) {
	s.poolsSeen = map[lb.PoolName]time.Time{}
	for _, pool := range s.config.Pools {
		old := before.config.Pool(pool.Name)
		hasNewRanges := old == nil || hasUnstoredNetwork(pool) && !hasUnstoredNetwork(*old)
		if hasNewRanges {
			s.poolsSeen[pool.Name] = time.Now()
		} else {
			s.poolsSeen[pool.Name] = before.poolsSeen[pool.Name]
		}
	}
}

// hasUnstoredNetwork reports whether a pool follows a network that its status does not show yet, so that the speakers do not know its ranges.
func hasUnstoredNetwork(p lb.Pool) bool {
	return slices.ContainsFunc(p.Followed, func(f lb.Followed) bool { return f.Network.IsValid() && !f.Stored })
}

// addConflicts adds the speakers that can probe, and the conflicts that they report. It skips a node whose own speaker would tell the cause.
func (s *findings) addConflicts() {
	s.probers = map[lb.NodeName]bool{}
	s.conflicts = map[netip.Addr]lb.Conflict{}
	for _, node := range slices.Sorted(maps.Keys(s.states)) {
		if !s.ready[node] || s.states[node].Probe == nil {
			continue
		}
		s.probers[node] = true
		for _, c := range s.states[node].Conflicts {
			if !s.speakers[c.Node] {
				s.conflicts[c.Address] = c
			}
		}
	}
}

// awaitsAdvertisement reports whether an address is in a new pool that no advertisement selects yet, or whose ranges the speakers do not know yet.
func (s *findings) awaitsAdvertisement(a netip.Addr) bool {
	pool := s.view.PoolOf(lb.Service{}, a)
	if len(s.probers) == 0 || time.Since(s.poolsSeen[pool]) >= newPoolWait {
		return false
	}
	isAdvertised := s.usesLayer2(pool) || s.usesBGP(pool)
	return hasUnstoredNetwork(*s.config.Pool(pool)) || !isAdvertised
}

func (s *findings) usesBGP(pool lb.PoolName) bool {
	return slices.ContainsFunc(s.config.BGPAdvertisements, func(ad lb.BGPAdvertisement) bool { return slices.Contains(ad.Pools, pool) })
}

func (s *findings) usesLayer2(pool lb.PoolName) bool {
	return slices.ContainsFunc(s.config.L2Advertisements, func(ad lb.L2Advertisement) bool { return slices.Contains(ad.Pools, pool) })
}

// speakersFor returns up to "limit" speakers that can probe an address, sorted by name.
func (s *findings) speakersFor(a netip.Addr, limit int) (nodes []lb.NodeName) {
	if len(s.probers) == 0 {
		return nil
	}
	for node := range s.planner.Probers(a) {
		if !s.probers[node] {
			continue
		}
		nodes = append(nodes, node)
		if len(nodes) == limit {
			break
		}
	}
	return nodes
}
