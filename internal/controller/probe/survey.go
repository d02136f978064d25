package probe

import (
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/lb"
)

// Survey knows which speakers can probe an address, and which conflicts they report. The zero value
// is ready for use.
type Survey struct{ latest atomic.Pointer[findings] }

// findings is what one snapshot says about probes and conflicts. It is immutable.
type findings struct {
	*snapshot.Snapshot
	advertisements map[lb.PoolName]lb.Advertisements
	// probers are the ready nodes whose speakers can probe addresses. "conflicts" holds what they
	// report about addresses in use.
	probers   map[lb.NodeName]bool
	conflicts map[netip.Addr]lb.Conflict
	// poolsSeen holds the time at which each pool appeared, or found its first network. It is zero
	// for the pools of the first snapshot.
	poolsSeen map[lb.PoolName]time.Time
}

// Observe takes a snapshot before that is published, so that no address of a new pool is handed out
// without a probe.
func (s *Survey) Observe(next *snapshot.Snapshot) {
	f := &findings{Snapshot: next, advertisements: next.Config.AdvertisementsByPool()}
	f.addPoolsSeen(s.current())
	if next.Complete {
		f.addConflicts()
	}
	s.latest.Store(f)
}

func (s *Survey) current() *findings {
	if f := s.latest.Load(); f != nil {
		return f
	}
	return &findings{Snapshot: &snapshot.Snapshot{}}
}

// CanProbe reports whether a Service should wait for the probe of an address.
func (s *Survey) CanProbe(a netip.Addr) bool {
	f := s.current()
	return f.awaitsAdvertisement(a) || len(f.speakersFor(a, 1)) > 0
}

// Conflicts returns the addresses in use for which another machine answers. The caller must not
// change the map.
func (s *Survey) Conflicts() map[netip.Addr]lb.Conflict { return s.current().conflicts }

func (s *findings) addPoolsSeen(before *findings) {
	isFirst := before.poolsSeen == nil
	s.poolsSeen = map[lb.PoolName]time.Time{}
	for _, pool := range s.Config.Pools {
		seen, isOld := before.poolsSeen[pool.Name]
		hasNewRanges := !isOld || hasUnstoredNetwork(pool) && !hasUnstoredNetwork(*before.Config.Pool(pool.Name))
		if hasNewRanges && !isFirst {
			seen = time.Now()
		}
		s.poolsSeen[pool.Name] = seen
	}
}

// hasUnstoredNetwork reports whether a pool follows a network that its status does not show yet, so
// that the speakers do not know its ranges.
func hasUnstoredNetwork(p lb.Pool) bool {
	return slices.ContainsFunc(p.Followed, func(f lb.Followed) bool { return f.Network.IsValid() && !f.Stored })
}

// addConflicts adds the speakers that can probe, and the conflicts that they report. It skips a
// node whose own speaker would tell the cause.
func (s *findings) addConflicts() {
	s.probers = map[lb.NodeName]bool{}
	s.conflicts = map[netip.Addr]lb.Conflict{}
	for _, node := range slices.Sorted(maps.Keys(s.States)) {
		if !s.Ready[node] || s.States[node].Probe == nil {
			continue
		}
		s.probers[node] = true
		for _, c := range s.States[node].Conflicts {
			if !s.Speakers[c.Node] {
				s.conflicts[c.Address] = c
			}
		}
	}
}

// awaitsAdvertisement reports whether an address is in a new pool that no advertisement selects
// yet, or whose ranges the speakers do not know yet.
func (s *findings) awaitsAdvertisement(a netip.Addr) bool {
	pool := s.View.PoolOf(lb.Service{}, a)
	if len(s.probers) == 0 || time.Since(s.poolsSeen[pool]) >= newPoolWait {
		return false
	}
	return hasUnstoredNetwork(*s.Config.Pool(pool)) || !s.advertisements[pool].Any()
}

// speakersFor returns up to "limit" speakers that can probe an address, sorted by name.
func (s *findings) speakersFor(a netip.Addr, limit int) (nodes []lb.NodeName) {
	if len(s.probers) == 0 {
		return nil
	}
	for node := range s.Planner.Probers(a) {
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
