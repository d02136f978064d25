package ipam

import (
	"net/netip"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
)

func TestFreedAddressIsStoredOnce(t *testing.T) {
	first := netip.MustParseAddr("192.0.2.1")
	p := newPool(lb.Pool{Ranges: []lb.Range{{First: first, Last: netip.MustParseAddr("192.0.2.9")}}})
	r := p.ranges[0]
	none, inUse := func(netip.Addr) bool { return false }, func(a netip.Addr) bool { return a == first }
	if a, ok := r.lowestFree(inUse); !ok || a != first.Next() {
		t.Fatalf("with the first address in use, the lowest free one is %s", a)
	}
	for range 3 {
		r.release(first)
		if a, ok := r.lowestFree(none); !ok || a != first {
			t.Fatalf("after the release of the first address, the lowest free one is %s", a)
		}
	}
	if r.freed.Len() != 1 {
		t.Errorf("an address that was released three times is stored %d times", r.freed.Len())
	}
	if a, ok := r.lowestFree(inUse); !ok || a != first.Next() {
		t.Errorf("with the first address in use again, the lowest free one is %s", a)
	}
}

func TestSharedAddressesAreFullIfEveryAddressUsesThePort(t *testing.T) {
	a, b := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	web := sharing{key: "k", ports: []lb.Port{{Protocol: "TCP", Number: 80}}}
	dns := sharing{key: "k", ports: []lb.Port{{Protocol: "UDP", Number: 53}}}
	s := newSharedAddresses()
	s.add(a, web)
	s.add(a, dns)
	s.add(b, web)
	if !s.full(web) || s.full(dns) {
		t.Errorf("web uses both addresses, dns uses one: full(web) = %t, full(dns) = %t, want true and false", s.full(web), s.full(dns))
	}
	s.remove(b, web, true)
	if !s.full(dns) {
		t.Error("dns uses the only address, but full(dns) is false")
	}
	s.remove(a, dns, false)
	s.remove(a, web, true)
	if len(s.addrs) > 0 || len(s.ports) > 0 {
		t.Errorf("after all Services are removed, the addresses %v and ports %v remain", s.addrs, s.ports)
	}
}

func TestFreedAddressesAreForgotten(t *testing.T) {
	l := NewAllocator()
	svc := lb.Service{Key: lb.ServiceKey{Name: "web"}, ClusterIPs: []netip.Addr{netip.MustParseAddr("10.96.0.1")}}
	l.SetPools([]lb.Pool{{Name: "p", AutoAssign: true, Ranges: []lb.Range{{First: svc.ClusterIPs[0], Last: svc.ClusterIPs[0]}}}}, false)
	l.Assign(svc)
	l.Release(svc.Key)
	if len(l.ledger.freed) > 0 {
		t.Errorf("no Service waits, but %v are still recorded as freed", l.ledger.freed)
	}
}
