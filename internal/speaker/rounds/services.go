package rounds

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/speaker/nodecheck"
	"github.com/herald-lb/herald/internal/speaker/servicestore"
)

// services reads Services and their endpoints for the rounds, and notices new endpoints on this node.
type services struct {
	store *servicestore.Store
	rules *nodecheck.ProxyRules
	// known holds all Services as they were last read. The map is nil before the first round.
	known servicestore.Services
}

// read returns the Services of a batch: the changed Services, or all Services if b.all is set.
// "first" means that all of them are new.
func (s *services) read(b batch) (out servicestore.Services, first bool) {
	first = s.known == nil
	if first {
		s.known = s.store.All()
		for _, svc := range s.known {
			s.rules.ServiceFound(*svc)
		}
	}
	out = make(servicestore.Services, len(b.services))
	for key := range b.services {
		svc := s.store.Get(key)
		if before := s.known[key]; before != nil && svc != nil {
			s.rules.ServiceChanged(*before, *svc)
		}
		out[key] = svc
		if svc == nil {
			delete(s.known, key)
		} else {
			s.known[key] = svc
		}
	}
	if b.all || first {
		maps.Copy(out, s.known) // the result still includes the deleted Services of the batch
	}
	return out, first
}

// pools returns the pool names that the Services record, without duplicates. The pools may no
// longer exist.
func (s *services) pools() []string {
	pools := map[string]bool{}
	for _, svc := range s.known {
		for _, pool := range svc.Service.RecordedPools() {
			pools[string(pool)] = true
		}
	}
	return slices.Sorted(maps.Keys(pools))
}

// orphans returns the addresses that are in no pool, by the pool that their Service records.
func (s *services) orphans(view *plan.View) map[lb.PoolName][]netip.Addr {
	pools := make(map[lb.PoolName]lb.Pool, len(view.Config.Pools))
	for _, pool := range view.Config.Pools {
		pools[pool.Name] = pool
	}
	out := map[lb.PoolName][]netip.Addr{}
	for _, svc := range s.known {
		for _, a := range svc.Service.Addresses {
			name := svc.Service.RecordedPool(a)
			pool := pools[name]
			// Most addresses are in their recorded pool, which saves the search through all pools.
			isInPool := slices.ContainsFunc(pool.Ranges, func(r lb.Range) bool { return r.Contains(a) })
			isOfNode := pool.Nodes != nil
			if name != "" && !isInPool && !isOfNode && view.PoolOf(svc.Service, a) == name {
				out[name] = append(out[name], a)
			}
		}
	}
	return out
}
