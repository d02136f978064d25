package config_test

import (
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// A restarted controller reads the reservations that the previous controller wrote. The status
// lists only the newest reservations.
func TestThePoolListsTheLastReservations(t *testing.T) {
	var reserved []lb.Reservation
	addr := netip.MustParseAddr("10.0.0.0")
	for i := range 1000 {
		reserved = append(reserved, lb.Reservation{Address: addr, Until: time.Unix(int64(i), 0), Services: []lb.ServiceKey{{Namespace: "default", Name: "tcp"}, {Namespace: "default", Name: "udp"}}})
		addr = addr.Next()
	}
	reserved[999].Address = netip.MustParseAddr("2001:db8::1")
	var pool v1beta1.IPAddressPool
	config.SetReservations(&pool, reserved)
	if pool.Status.ReservedIPv4 != 999 || pool.Status.ReservedIPv6 != 1 {
		t.Errorf("wrong counts: %d, %d", pool.Status.ReservedIPv4, pool.Status.ReservedIPv6)
	}
	pool.Status.Reserved = append(pool.Status.Reserved, v1beta1.ReservedAddress{Address: "nonsense", Services: []string{"default/web"}})
	restored := config.Reservations([]v1beta1.IPAddressPool{{}, pool})
	if diff := cmp.Diff(reserved[1000-256:], restored, cmpopts.EquateComparable(netip.Addr{})); diff != "" {
		t.Errorf("restored (-want +got):\n%s", diff)
	}
}
