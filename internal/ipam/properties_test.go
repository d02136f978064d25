package ipam_test

import (
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"testing"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

func TestAllocatorAgreesWithTheModel(t *testing.T) {
	assigned, waiting := 0, 0
	simulate(t, 120, 150, func(s *simulation, _ event) error {
		for key := range s.services {
			got, want := s.allocator.Addresses(key), s.model.assigned[key]
			if !slices.Equal(got, want) {
				return fmt.Errorf("%s has %v, but %v in the model", key, got, want)
			}
			if len(got) > 0 {
				assigned++
			} else {
				waiting++
			}
		}
		return nil
	})
	// The test is meaningful only if it sees many Services with addresses and many waiting Services.
	if !testing.Short() && (assigned < 20_000 || waiting < 20_000) {
		t.Errorf("%d Services had addresses and %d waited, want at least 20,000 each", assigned, waiting)
	}
}

func TestDecisionsMatchRecordedAddresses(t *testing.T) {
	simulate(t, 20, 150, func(s *simulation, _ event) error { return s.checkRecords() })
}

func (s *simulation) checkRecords() error {
	for key, d := range s.last {
		if !slices.Equal(d.Addresses, s.allocator.Addresses(key)) {
			return fmt.Errorf("%s: decided %v, but recorded %v", key, d.Addresses, s.allocator.Addresses(key))
		}
	}
	return nil
}

func TestServicesShareOnlyByTheRules(t *testing.T) {
	simulate(t, 30, 150, func(s *simulation, _ event) error { return s.checkSharing() })
}

func (s *simulation) checkSharing() error {
	for a := range s.services {
		for b := range s.services {
			if a != b && !mayShare(s.services[a], s.services[b]) && meet(s.allocator.Addresses(a), s.allocator.Addresses(b)) {
				return fmt.Errorf("%s and %s both have one of the addresses %v", a, b, s.allocator.Addresses(a))
			}
		}
	}
	return nil
}

func meet(some, others []netip.Addr) bool {
	return slices.ContainsFunc(some, func(a netip.Addr) bool { return slices.Contains(others, a) })
}

func TestAssignTwiceChangesNothing(t *testing.T) {
	simulate(t, 60, 150, func(s *simulation, _ event) error { return s.unstable })
}

func TestAssignAllAgainChangesNothing(t *testing.T) {
	simulate(t, 25, 100, func(s *simulation, _ event) error {
		for _, svc := range s.shuffled() {
			if d := s.allocator.Assign(svc); !slices.Equal(d.Addresses, s.last[svc.Key].Addresses) {
				return fmt.Errorf("%s: decided %+v, then %+v", svc.Key, s.last[svc.Key], d)
			}
			if keys := s.allocator.NewlyAssigned(); len(keys) > 0 {
				return fmt.Errorf("a second Assign of %s gave addresses to the Services %v", svc.Key, keys)
			}
		}
		return nil
	})
}

// If a new Service with the same needs as a waiting Service gets an address, then the waiting
// Service has missed a free address.
func TestNoServiceWaitsForAFreeAddress(t *testing.T) {
	simulate(t, 30, 100, func(s *simulation, _ event) error {
		for key, svc := range s.services {
			if len(s.allocator.Addresses(key)) > 0 {
				continue
			}
			svc.Key.Name += "-new"
			if d := s.allocator.Assign(svc); len(d.Addresses) > 0 {
				return fmt.Errorf("%s waits, but a new Service with the same needs gets %+v", key, d)
			}
			s.allocator.Release(svc.Key)
		}
		return nil
	})
}

func TestWrittenDecisionIsKeptWithoutAMessage(t *testing.T) {
	simulate(t, 25, 100, func(s *simulation, _ event) error {
		for key, d := range s.last {
			svc := s.services[key]
			svc.Addresses, svc.Pool = d.Addresses, d.Pool
			again := s.allocator.Assign(svc)
			explained := again.Reason == lb.AdditionalAssignFailed || invalid(svc) || !s.model.satisfied(svc, d.Addresses) || len(s.pools) == 0
			silent := again.Reason == lb.IPKept && again.Message == "" || explained
			if len(d.Addresses) > 0 && (!silent || again.ClearMessage != "" || again.Pool != d.Pool) {
				return fmt.Errorf("%s: decided %+v, then %+v", key, d, again)
			}
		}
		return nil
	})
}

func TestAnotherProgramCannotMoveAService(t *testing.T) {
	simulate(t, 30, 100, func(s *simulation, _ event) error {
		for key, svc := range s.services {
			own := s.allocator.Addresses(key)
			if svc.Addresses = []netip.Addr{s.randomAddress()}; len(own) == 0 {
				continue
			}
			if d := s.allocator.Assign(svc); !slices.Equal(d.Addresses, own) {
				return fmt.Errorf("%s had %v; after another program wrote %v, the decision is %+v", key, own, svc.Addresses, d)
			}
		}
		return nil
	})
}

func TestServiceKeepsAddressesAfterImpossibleRequest(t *testing.T) {
	simulate(t, 30, 100, func(s *simulation, _ event) error {
		for key, svc := range s.services {
			own, before := s.allocator.Addresses(key), svc
			svc.Request.Addresses, svc.Request.Pool = nil, "none"
			if s.rng.Intn(2) == 0 {
				svc.Request.Addresses, svc.Request.Pool = addrs("203.0.113.77"), ""
			}
			if d := s.allocator.Assign(svc); !subset(own, d.Addresses) || len(own) > 0 && len(s.pools) > 0 && !s.incomplete && d.Reason == lb.IPKept {
				return fmt.Errorf("%s had %v; after it requested something impossible, the decision is %+v", key, own, d)
			}
			s.allocator.Assign(before)
			if now := s.allocator.Addresses(key); !slices.Equal(now, own) {
				return fmt.Errorf("%s had %v, and has %v after it withdrew its request", key, own, now)
			}
		}
		return nil
	})
}

func TestOneServiceDoesNotAffectOthers(t *testing.T) {
	before := map[lb.ServiceKey][]netip.Addr{}
	simulate(t, 30, 150, func(s *simulation, e event) error {
		defer func() {
			clear(before)
			for key := range s.services {
				before[key] = s.allocator.Addresses(key)
			}
		}()
		for key := range s.services {
			old, now := before[key], s.allocator.Addresses(key)
			waited := !s.model.satisfied(s.services[key], old) || len(now) > len(old)
			if !e.all && key != e.service && !subset(old, now) && (!waited || len(now) == 0) {
				return fmt.Errorf("%s had %v, and has %v after a change of %s", key, old, now, e.service)
			}
		}
		return nil
	})
}

func TestRestartKeepsAllAddresses(t *testing.T) {
	simulate(t, 40, 60, func(s *simulation, _ event) error {
		for key, d := range s.last {
			s.write(s.services[key], d)
		}
		restarted := newCluster()
		restarted.setPools(s.incomplete, s.pools...)
		restarted.restart(s.shuffled())
		for _, svc := range s.shuffled() {
			if d := restarted.assign(svc); !slices.Equal(d.Addresses, svc.Addresses) || d.Pool != svc.Pool {
				return fmt.Errorf("%s had %v from %q, but the decision is %+v", svc.Key, svc.Addresses, svc.Pool, d)
			}
		}
		return nil
	})
}

func TestServicesKeepTheirAddressesWhilePoolsMove(t *testing.T) {
	kept, moved := 0, 0
	simulate(t, 15, 60, func(s *simulation, _ event) error {
		l := ipam.NewAllocator()
		l.SetPools(s.pools, s.incomplete)
		l.Restore(s.shuffled())
		var holders []lb.Service
		for _, svc := range s.inOrder() {
			svc.Addresses = l.Addresses(svc.Key)
			complete := len(svc.Addresses) == len(svc.ClusterIPs) || svc.FamilyPolicy == lb.PreferDualStack
			inRequested := svc.Request.Pool == "" || svc.Request.Pool == svc.Pool
			if len(svc.Addresses) > 0 && complete && inRequested && subset(svc.Request.Addresses, svc.Addresses) {
				holders = append(holders, svc)
			}
		}
		l.SetGrace(true)
		after := newModel()
		for range 3 {
			pools := s.randomPools()
			l.SetPools(pools, false)
			after.setPools(pools, false)
			for _, svc := range holders {
				if d := l.Assign(svc); !subset(svc.Addresses, d.Addresses) {
					return fmt.Errorf("in the grace period, with pools %v: %s had %v, and the decision is %+v", pools, svc.Key, svc.Addresses, d)
				}
			}
		}
		l.SetGrace(false)
		for _, svc := range holders {
			now := l.Addresses(svc.Key) // the Service may have got a second address in the grace period
			if !subset(now, after.mayKeep(svc, now)) || !after.satisfied(svc, svc.Addresses) {
				moved++
				continue
			}
			if d := l.Assign(svc); !subset(svc.Addresses, d.Addresses) {
				return fmt.Errorf("after the grace period, with pools %v: %s had %v, and the decision is %+v", after.pools, svc.Key, svc.Addresses, d)
			}
			kept++
		}
		return nil
	})
	if !testing.Short() && (kept < 300 || moved < 300) {
		t.Errorf("%d Services kept their addresses and %d did not, want at least 300 each", kept, moved)
	}
}

// The order of the Assign calls affects only which new addresses Services get. It does not affect
// which Services keep their addresses.
func TestKeptAddressesDoNotDependOnTheOrder(t *testing.T) {
	simulate(t, 40, 60, func(s *simulation, _ event) error {
		pools := s.randomPools()
		first, second := s.keeping(pools), s.keeping(pools)
		if !reflect.DeepEqual(first, second) {
			return fmt.Errorf("with pools %v, these Services keep their addresses: %v; in another order: %v", pools, first, second)
		}
		return nil
	})
}

// keeping returns the Services that keep their addresses when the pools change.
func (s *simulation) keeping(pools []lb.Pool) map[lb.ServiceKey]bool {
	l := ipam.NewAllocator()
	l.SetPools(s.pools, s.incomplete)
	l.Restore(s.shuffled())
	l.SetPools(pools, false)
	keep, now := map[lb.ServiceKey]bool{}, newModel()
	now.setPools(pools, false)
	for _, svc := range s.shuffled() {
		content := now.satisfied(svc, svc.Addresses) && (len(svc.Addresses) == len(svc.ClusterIPs) || svc.FamilyPolicy == lb.PreferDualStack)
		if d := l.Assign(svc); len(svc.Addresses) > 0 && content && d.ClearMessage == "" {
			keep[svc.Key] = true
		}
	}
	return keep
}

func TestUsageIsCorrect(t *testing.T) {
	simulate(t, 30, 150, func(s *simulation, _ event) error { return s.checkUsage() })
}

func (s *simulation) checkUsage() error {
	for i, got := range s.allocator.Usage() {
		if want := s.recount(s.pools[i]); got != want {
			return fmt.Errorf("usage is %+v, counted %+v", got, want)
		}
	}
	return nil
}

func (s *simulation) recount(p lb.Pool) ipam.Usage {
	inUse := map[netip.Addr]bool{}
	for key := range s.services {
		for _, a := range s.allocator.Addresses(key) {
			inUse[a] = true
		}
	}
	u := ipam.Usage{Pool: p.Name}
	for _, a := range walk(p, true) {
		if inUse[a] {
			u.AssignedIPv4++
		} else {
			u.AvailableIPv4++
		}
	}
	for _, a := range walk(p, false) {
		if inUse[a] {
			u.AssignedIPv6++
		} else {
			u.AvailableIPv6++
		}
	}
	return u
}
