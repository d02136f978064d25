package ipam_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

// reserves is a step that sets a reuse delay of five minutes.
func reserves(_ *testing.T, c *cluster) { c.allocator.SetReuseDelay(5 * time.Minute) }

// at returns a step that sets the time.
func at(d time.Duration) step {
	return func(_ *testing.T, c *cluster) { c.allocator.SetTime(time.Unix(0, 0).Add(d)) }
}

func TestReleasedAddresses(t *testing.T) {
	blue := pool("blue", "192.0.2.1-192.0.2.3")
	const minute = time.Minute
	run(t, []scenario{
		{"a recreated Service gets its address back, and other Services get different addresses", []step{
			reserves, pools(blue), at(0),
			assign(service("a"), "gets 192.0.2.1 from blue"),
			release("a"),
			at(4 * minute),
			assign(service("b"), "gets 192.0.2.2 from blue"),
			assign(service("a", uid("new")), "gets 192.0.2.1 from blue"),
		}},
		{"a Service gets its address back even if it was recreated and deleted in between without getting an address", []step{
			reserves, pools(blue), at(0),
			assign(service("a"), "gets 192.0.2.1 from blue"),
			release("a"),
			func(_ *testing.T, c *cluster) { c.allocator.Remember(key("a"), nil) },
			assign(service("b"), "gets 192.0.2.2 from blue"),
			assign(service("a", uid("new")), "gets 192.0.2.1 from blue"),
		}},
		{"a Service that is recreated before its deletion is noticed gets its address back, although another Service waits", []step{
			reserves, pools(pool("blue", "192.0.2.1")), at(0),
			assign(service("a"), "gets 192.0.2.1 from blue"),
			assign(service("waits"), `pending: no available IPs in pool "blue" for IPv4`),
			assign(service("a", uid("new")), "gets 192.0.2.1 from blue"),
			nowServed(),
		}},
		{"a recreated Service gets its address back even if another pool now has free addresses", []step{
			reserves, pools(pool("small", "198.51.100.1"), blue), at(0),
			assign(service("first"), "gets 198.51.100.1 from small"),
			assign(service("a"), "gets 192.0.2.1 from blue"),
			release("first"), release("a"), at(4 * minute),
			pools(pool("small", "198.51.100.1-198.51.100.9"), blue),
			assign(service("a", uid("new")), "gets 192.0.2.1 from blue"),
		}},
		{"a recreated Service gets its address back even if the pools have changed", []step{
			reserves, pools(blue), at(0),
			assign(service("a"), "gets 192.0.2.1 from blue"),
			release("a"),
			pools(pool("navy", "192.0.2.1-192.0.2.3")),
			assign(service("b"), "gets 192.0.2.2 from navy"),
			assign(service("a", uid("new")), "gets 192.0.2.1 from navy"),
		}},
		{"after the delay, any Service can get the released address", []step{
			reserves, pools(blue), at(0),
			assign(service("a"), "gets 192.0.2.1 from blue"),
			release("a"),
			assign(service("b"), "gets 192.0.2.2 from blue"),
			at(5 * minute),
			assign(service("c"), "gets 192.0.2.1 from blue"),
			assign(service("a", uid("new")), "gets 192.0.2.3 from blue"),
		}},
		{"if no other address is free, the one that was released first is used", []step{
			reserves, pools(blue), at(0),
			assign(service("a"), "gets 192.0.2.1 from blue"),
			assign(service("b"), "gets 192.0.2.2 from blue"),
			assign(service("c"), "gets 192.0.2.3 from blue"),
			at(1 * minute), release("b"),
			at(2 * minute), release("a"),
			assign(service("d"), "gets 192.0.2.2 from blue"),
			assign(service("e"), "gets 192.0.2.1 from blue"),
			assign(service("a", uid("new")), `pending: no available IPs in pool "blue" for IPv4`),
		}},
		{"a reserved address is used only when all pools with the same priority have no other free address", []step{
			reserves, pools(pool("a", "192.0.2.1"), pool("b", "198.51.100.1")), at(0),
			assign(service("a"), "gets 192.0.2.1 from a"),
			release("a"),
			assign(service("b"), "gets 198.51.100.1 from b"),
			assign(service("c"), "gets 192.0.2.1 from a"),
		}},
		{"a pool with a higher priority comes first, even if only a released address is free there", []step{
			reserves, pools(with(pool("first", "192.0.2.1"), reservedForAll, priority(1)), with(pool("second", "198.51.100.1"), reservedForAll, priority(2))), at(0),
			assign(service("a"), "gets 192.0.2.1 from first"),
			release("a"),
			assign(service("b"), "gets 192.0.2.1 from first"),
		}},
		{"a waiting Service gets a released address immediately", []step{
			reserves, pools(pool("blue", "192.0.2.1")), at(0),
			assign(service("a"), "gets 192.0.2.1 from blue"),
			assign(service("waits"), `pending: no available IPs in pool "blue" for IPv4`),
			release("a"),
			nowServed("waits"),
		}},
		{"a recreated Service shares its former address again, although a lower one is free", []step{
			reserves, pools(blue), at(0),
			assign(service("first"), "gets 192.0.2.1 from blue"),
			assign(service("tcp", shares("dns", "TCP/53")), "gets 192.0.2.2 from blue"),
			assign(service("udp", shares("dns", "UDP/53")), "gets 192.0.2.2 from blue"),
			release("first"), release("udp"),
			at(4 * minute),
			pools(blue),
			assign(service("udp", shares("dns", "UDP/53"), uid("new")), "gets 192.0.2.2 from blue"),
		}},
		{"a requested address takes precedence over the former address", []step{
			reserves, pools(blue), at(0),
			assign(service("a"), "gets 192.0.2.1 from blue"),
			release("a"),
			assign(service("a", uid("new"), requests("192.0.2.3")), "gets 192.0.2.3 from blue"),
		}},
		{"a recreated dual-stack Service gets both addresses back", []step{
			reserves, pools(pool("both", "192.0.2.1-192.0.2.3", "2001:db8::1-2001:db8::3")), at(0),
			assign(service("a", dual(lb.RequireDualStack)), "gets 192.0.2.1,2001:db8::1 from both"),
			release("a"),
			assign(service("b", dual(lb.RequireDualStack)), "gets 192.0.2.2,2001:db8::2 from both"),
			assign(service("a", dual(lb.RequireDualStack), uid("new")), "gets 192.0.2.1,2001:db8::1 from both"),
		}},
		{"a recreated dual-stack Service gets both addresses back even if they are now in two pools", []step{
			reserves, pools(pool("both", "192.0.2.1-192.0.2.3", "2001:db8::1-2001:db8::3")), at(0),
			assign(service("a", dual(lb.PreferDualStack)), "gets 192.0.2.1,2001:db8::1 from both"),
			release("a"),
			pools(pool("four", "192.0.2.1-192.0.2.3"), pool("six", "2001:db8::1-2001:db8::3")),
			assign(service("a", dual(lb.PreferDualStack), uid("new")), "gets 192.0.2.1,2001:db8::1 from four"),
		}},
		{"a dual-stack Service that gets only one address back gets its second address from the same pool", []step{
			reserves, pools(pool("both", "192.0.2.1-192.0.2.3", "2001:db8::1-2001:db8::3")), at(0),
			assign(service("a", dual(lb.PreferDualStack)), "gets 192.0.2.1,2001:db8::1 from both"),
			release("a"),
			assign(service("b", ipv6(), requests("2001:db8::1")), "gets 2001:db8::1 from both"),
			assign(service("a", dual(lb.PreferDualStack), uid("new")), "gets 192.0.2.1,2001:db8::2 from both"),
		}},
		{"a new leader knows the addresses of Services that were deleted before it became leader", []step{
			reserves, at(0),
			func(_ *testing.T, c *cluster) { c.allocator.Remember(key("a"), addrs("192.0.2.1")) },
			pools(blue), restore(),
			assign(service("b"), "gets 192.0.2.2 from blue"),
			assign(service("a"), "gets 192.0.2.1 from blue"),
		}},
		{"a reservation survives a restart, and ends when the delay is over", []step{
			reserves, pools(blue), at(0),
			assign(service("a", dual(lb.PreferDualStack)), "gets 192.0.2.1 from blue"),
			assign(service("b"), "gets 192.0.2.2 from blue"),
			release("a"), at(1 * minute), release("b"),
			restartAll(reserves, at(4*minute)),
			assign(service("c"), "gets 192.0.2.3 from blue"),
			assign(service("a"), "gets 192.0.2.1 from blue"),
			release("a"),
			restartAll(reserves, at(6*minute)),
			assign(service("d"), "gets 192.0.2.2 from blue"),
			assign(service("a"), "gets 192.0.2.1 from blue"),
		}},
		{"Services that shared an address share it again after a restart", []step{
			reserves, pools(blue), at(0),
			assign(service("tcp", shares("dns", "TCP/53")), "gets 192.0.2.1 from blue"),
			assign(service("udp", shares("dns", "UDP/53")), "gets 192.0.2.1 from blue"),
			release("tcp"), at(1 * minute), release("udp"),
			restartAll(reserves, at(4*minute)),
			assign(service("other"), "gets 192.0.2.2 from blue"),
			assign(service("tcp", shares("dns", "TCP/53")), "gets 192.0.2.1 from blue"),
			assign(service("udp", shares("dns", "UDP/53")), "gets 192.0.2.1 from blue"),
		}},
		{"a Service that had several addresses gets the last one back after a restart", []step{
			reserves, pools(blue), at(0),
			assign(service("a"), "gets 192.0.2.1 from blue"),
			assign(service("a", requests("192.0.2.2")), "gets 192.0.2.2 from blue; lost its addresses: the Service requests 192.0.2.2"),
			at(1 * minute), release("a"),
			restartAll(reserves, at(2*minute)),
			assign(service("a"), "gets 192.0.2.2 from blue"),
		}},
		{"the Allocator's own reservations take precedence over those that another process has recorded", []step{
			reserves, pools(blue), at(0),
			assign(service("a"), "gets 192.0.2.1 from blue"),
			release("a"), at(1 * minute),
			func(_ *testing.T, c *cluster) {
				c.allocator.RestoreReservations([]lb.Reservation{
					{Services: []lb.ServiceKey{key("a")}, Address: addrs("192.0.2.3")[0], Until: time.Unix(0, 0).Add(2 * minute)},
					{Services: []lb.ServiceKey{key("b")}, Address: addrs("192.0.2.1")[0], Until: time.Unix(0, 0).Add(2 * minute)},
				})
			},
			pools(blue), restore(),
			assign(service("b"), "gets 192.0.2.2 from blue"),
			assign(service("a"), "gets 192.0.2.1 from blue"),
		}},
	})
}

// restartAll simulates a restart of the controller: only the statuses of the Services and of the
// pools survive.
func restartAll(settings ...step) step {
	return func(t *testing.T, c *cluster) {
		var recorded []lb.Reservation
		all, _ := c.allocator.Reservations()
		for _, reserved := range all {
			recorded = append(recorded, reserved...)
		}
		c.allocator = ipam.NewAllocator()
		for _, set := range settings {
			set(t, c)
		}
		c.allocator.RestoreReservations(recorded)
		c.allocator.SetPools(c.pools, c.incomplete)
		c.allocator.Restore(c.inOrder())
	}
}

// restore loads the existing Services.
func restore() step {
	return func(_ *testing.T, c *cluster) { c.allocator.Restore(c.inOrder()) }
}

// The reuse delay changes which address a Service gets, but not whether it gets one.
func TestNoServiceWaitsForAReleasedAddress(t *testing.T) {
	waiting := 0
	simulateReuse(t, 20*time.Second, 60, 150, func(s *simulation, _ event) error {
		for key, svc := range s.services {
			if len(s.allocator.Addresses(key)) > 0 {
				continue
			}
			waiting++
			svc.Key.Name += "-new"
			if d := s.allocator.Assign(svc); len(d.Addresses) > 0 {
				return fmt.Errorf("%s waits, but a new Service with the same needs gets %+v", key, d)
			}
			s.allocator.Release(svc.Key)
		}
		for a := range s.services {
			for b := range s.services {
				if a != b && !mayShare(s.services[a], s.services[b]) && meet(s.allocator.Addresses(a), s.allocator.Addresses(b)) {
					return fmt.Errorf("%s and %s both have one of the addresses %v", a, b, s.allocator.Addresses(a))
				}
			}
		}
		return s.unstable
	})
	if waiting == 0 {
		t.Error("no Service has waited, so nothing was tested")
	}
}

func TestARecreatedServiceGetsItsAddressesBack(t *testing.T) {
	returned := 0
	simulateReuse(t, 20*time.Second, 10, 100, func(s *simulation, _ event) error {
		now := newCluster()
		now.allocator.SetReuseDelay(time.Minute)
		now.setPools(s.incomplete, s.pools...)
		now.allocator.Restore(s.shuffled())
		for _, svc := range s.shuffled() {
			had := now.allocator.Addresses(svc.Key)
			if len(had) == 0 || invalid(svc) || !s.wouldGet(svc, had) {
				continue // the Service would not get its current address again, for example because it requests a different address
			}
			now.release(svc.Key)
			other := svc
			other.Key.Name, other.Addresses = svc.Key.Name+"-new", nil
			reserved, inUse := now.reserved(), now.inUse()
			d := now.assign(other)
			var requested []netip.Addr // these come after the reserved addresses
			for _, existing := range s.services {
				requested = append(requested, existing.Request.Addresses...)
			}
			if meet(d.Addresses, reserved) {
				if free := s.model.sameChoice(other, d.Addresses, slices.Concat(inUse, reserved, requested)); free != nil {
					return fmt.Errorf("%s gets %v, which is reserved, although %v is free", other.Key, d.Addresses, free)
				}
			}
			taken := slices.ContainsFunc(now.allocator.Services(), func(key lb.ServiceKey) bool { return meet(now.allocator.Addresses(key), had) })
			svc.UID, svc.Addresses, svc.Pool = "new", nil, ""
			if d := now.assign(svc); !taken && !subset(had, d.Addresses) {
				return fmt.Errorf("%s had %v; after it was created again, the decision is %+v", svc.Key, had, d)
			}
			now.release(other.Key)
			if !taken { // the other Service takes a reserved address only if nothing else is free
				returned++
			}
		}
		return nil
	})
	if !testing.Short() && returned < 300 {
		t.Errorf("%d Services were created again, want at least 300", returned)
	}
}

// sameChoice returns an alternative to the addresses in "got", or nil. The alternative has the same
// families, and is from the same kind of pool: either both pools have a ServiceAllocation, or
// neither has one. sameChoice skips the addresses in "without".
func (m *model) sameChoice(svc lb.Service, got, without []netip.Addr) []netip.Addr {
	isReserved := func(addrs []netip.Addr) bool {
		p, _ := m.poolOf(addrs[0])
		return p.ServiceAllocation != nil
	}
	for _, choice := range m.choices(svc) {
		if m.onePool(svc, choice) && slices.Equal(familiesOf(choice), familiesOf(got)) && isReserved(choice) == isReserved(got) && !meet(choice, without) {
			return choice
		}
	}
	return nil
}

// wouldGet reports whether a Service without addresses could get the given addresses. With
// PreferDualStack, one address is enough, so the two addresses may be in different pools.
func (s *simulation) wouldGet(svc lb.Service, addrs []netip.Addr) bool {
	possible := func(wanted []netip.Addr) bool {
		return slices.ContainsFunc(s.model.choices(svc), func(c []netip.Addr) bool { return slices.Equal(c, wanted) && s.model.onePool(svc, c) })
	}
	eachAlone := svc.FamilyPolicy == lb.PreferDualStack && !slices.ContainsFunc(addrs, func(a netip.Addr) bool { return !possible([]netip.Addr{a}) })
	return possible(addrs) || eachAlone
}

func TestReservedAddressesAreListed(t *testing.T) {
	const minute = time.Minute
	reserved := func(count int, until time.Duration) step {
		return func(t *testing.T, c *cluster) {
			t.Helper()
			got, end := c.allocator.Reservations()
			if len(got["blue"]) != count || count > 0 && !end.Equal(time.Unix(0, 0).Add(until)) {
				t.Errorf("got %+v until %s, want %d until %s", got, end.Sub(time.Unix(0, 0)), count, until)
			}
		}
	}
	run(t, []scenario{{"an address is listed until another Service gets it, or until five minutes have passed", []step{
		reserves, pools(pool("blue", "192.0.2.1-192.0.2.2")), at(0),
		assign(service("a"), "gets 192.0.2.1 from blue"),
		assign(service("b"), "gets 192.0.2.2 from blue"),
		reserved(0, 0),
		at(1 * minute), release("a"), at(2 * minute), release("b"),
		reserved(2, 6*minute),
		assign(service("c"), "gets 192.0.2.1 from blue"),
		reserved(1, 7*minute),
		at(7 * minute),
		reserved(0, 0),
	}}})
}

func TestARestoredReservationEndsByTheMonotonicClock(t *testing.T) {
	now, c := time.Now(), &cluster{allocator: ipam.NewAllocator()}
	c.allocator.SetReuseDelay(5 * time.Minute)
	c.allocator.SetTime(now)
	recorded := now.Add(time.Minute).Round(0) // times from the API server have no monotonic reading
	c.allocator.RestoreReservations([]lb.Reservation{{Address: addrs("192.0.2.1")[0], Until: recorded}})
	pools(pool("blue", "192.0.2.1-192.0.2.3"))(t, c)
	if _, until := c.allocator.Reservations(); !until.Equal(recorded) || !strings.Contains(until.String(), " m=") {
		t.Errorf("the reservation ends at %s, want %s with a monotonic reading", until, recorded)
	}
}
