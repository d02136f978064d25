package ipam_test

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

// The model knows one address of each family. With lists and counts, the simulation is checked
// against properties alone.
func TestPropertiesOfSeveralAddresses(t *testing.T) {
	for _, delay := range []time.Duration{0, 10 * time.Second} {
		several, lacking := 0, 0
		simulateWith(t, settings{delay: delay, several: true}, 40, 100, func(s *simulation, _ event) error {
			for _, d := range s.last {
				if lb.HasSeveral(d.Addresses) {
					several++
				}
				if d.Reason == lb.AdditionalAssignFailed && d.Cause != "" {
					lacking++
				}
			}
			return errors.Join(s.unstable, s.checkRecords(), s.checkSharing(), s.checkUsage(), s.checkAmounts(), s.checkRest(), s.checkRestart())
		})
		if !testing.Short() && (several < 1000 || lacking < 1000) {
			t.Errorf("%d Services had several addresses and %d lacked some, want at least 1000 each", several, lacking)
		}
	}
}

// checkChange checks what one decision has done to the addresses of a Service.
func (s *simulation) checkChange(svc lb.Service, before, now []netip.Addr) error {
	stays := func(all, others []netip.Addr) []netip.Addr {
		return slices.DeleteFunc(slices.Clone(all), func(a netip.Addr) bool { return !slices.Contains(others, a) })
	}
	kept := stays(before, now)
	if lb.HasSeveral(now) && !slices.Equal(kept, now[:len(kept)]) {
		return fmt.Errorf("%s had %v, and has %v: the order has changed", svc.Key, before, now)
	}
	for _, p := range s.pools {
		for _, v4 := range []bool{true, false} {
			had, has := len(stays(before, walk(p, v4))), len(stays(now, walk(p, v4)))
			if has > max(had, p.AddressLimit()) {
				return fmt.Errorf("%s had %v, and has %v: that is beyond the limit of pool %s", svc.Key, before, now, p.Name)
			}
		}
	}
	return nil
}

// checkAmounts checks that no Service has more than it asks for, that it says why it has less, and
// that it has each listed address that it can have.
func (s *simulation) checkAmounts() error {
	for key, svc := range s.services {
		own := s.allocator.Addresses(key)
		d := s.allocator.Assign(withDecision(svc, s.last[key]))
		for _, clusterIP := range svc.ClusterIPs {
			has, asked := len(lb.OfFamily(own, clusterIP.Is4())), svc.Request.CountFor(clusterIP.Is4())
			if has > asked && !invalid(svc) {
				return fmt.Errorf("%s asks for %d, and has %v", key, asked, own)
			}
			if has > 0 && has < asked && (d.Reason == lb.IPKept || d.Message == "") && !s.incomplete && len(s.pools) > 0 {
				return fmt.Errorf("%s asks for %d, but its decision is %+v", key, asked, d)
			}
		}
		if !lb.HasSeveral(svc.Request.Addresses) || invalid(svc) || !serviceable(svc) {
			continue
		}
		for _, a := range svc.Request.Addresses {
			if s.isOpenTo(svc, a) && !slices.Contains(own, a) {
				return fmt.Errorf("%s lists %s, which is free, but has %v", key, a, own)
			}
		}
	}
	return nil
}

// isOpenTo reports whether an address is free, and its pool would give the Service all the
// addresses that it lists there.
func (s *simulation) isOpenTo(svc lb.Service, a netip.Addr) bool {
	return len(s.allocator.Users(a)) == 0 && slices.ContainsFunc(s.pools, func(p lb.Pool) bool {
		listed := slices.DeleteFunc(lb.OfFamily(svc.Request.Addresses, a.Is4()), func(b netip.Addr) bool { return !p.Contains(b) })
		fitsRequest := svc.Request.Pool == "" || svc.Request.Pool == p.Name
		return p.Contains(a) && fitsRequest && len(listed) <= p.AddressLimit() && p.ServiceAllocation.Allows(svc.Key.Namespace, svc.Labels)
	})
}

// checkRest checks that no Service has missed an address: another decision changes nothing.
func (s *simulation) checkRest() error {
	for _, svc := range s.inOrder() {
		before := s.last[svc.Key]
		d := s.allocator.Assign(withDecision(svc, before))
		if !slices.Equal(d.Addresses, before.Addresses) || d.Pool != before.Pool || !maps.Equal(d.OtherPools, before.OtherPools) {
			return fmt.Errorf("%s: decided %+v, then %+v", text(svc), before, d)
		}
	}
	if keys := s.allocator.NewlyAssigned(); len(keys) > 0 {
		return fmt.Errorf("another decision gave addresses to %v", keys)
	}
	return nil
}

// checkRestart checks that a new controller leaves all addresses and their order alone. It may add
// some, because it knows no reservations.
func (s *simulation) checkRestart() error {
	var all []lb.Service
	for _, svc := range s.inOrder() {
		all = append(all, withDecision(svc, s.last[svc.Key]))
	}
	for i, d := range ipam.NewAllocator().Load(s.pools, s.incomplete, all) {
		had := all[i].Addresses
		if len(d.Addresses) < len(had) || !slices.Equal(d.Addresses[:len(had)], had) {
			return fmt.Errorf("%s: after a restart, the decision is %+v", text(all[i]), d)
		}
	}
	return nil
}

// askForSeveral replaces the request of a Service by a list, a count, or both.
func (s *simulation) askForSeveral(svc *lb.Service) {
	svc.Request = lb.Request{SharingKey: svc.Request.SharingKey}
	if s.rng.Intn(4) == 0 {
		svc.Request.Pool = lb.PoolName(s.oneOf("p0", "p1", "p2"))
	}
	if s.rng.Intn(2) == 0 {
		candidates := slices.Clone(svc.Addresses[min(len(svc.Addresses), s.rng.Intn(2)):])
		for range 2 + s.rng.Intn(4) {
			candidates = append(candidates, s.randomAddress())
		}
		for _, a := range candidates {
			if len(lb.OfFamily(svc.ClusterIPs, a.Is4())) > 0 && !slices.Contains(svc.Request.Addresses, a) {
				svc.Request.Addresses = append(svc.Request.Addresses, a)
			}
		}
	}
	if len(svc.Request.Addresses) == 0 || s.rng.Intn(4) == 0 {
		svc.Request.Count = max(svc.Request.CountFor(true), svc.Request.CountFor(false)) + s.rng.Intn(3)
	}
}
