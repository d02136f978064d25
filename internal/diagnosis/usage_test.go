package diagnosis_test

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

func TestUsageMapShowsUsedFractionOfEachPart(t *testing.T) {
	pool := v1beta1.IPAddressPool{}
	pool.Name, pool.Namespace = "lan", "metallb-system"
	for name, test := range map[string]struct {
		ranges []string
		inUse  []string
		ipv4   bool
		parts  int
		want   map[int]float64
	}{
		"two ranges":           {[]string{"192.0.2.1-192.0.2.2", "198.51.100.0/30"}, []string{"192.0.2.2", "198.51.100.3", "203.0.113.1"}, true, 6, map[int]float64{1: 1, 5: 1}},
		"dual-stack, IPv6 map": {[]string{"192.0.2.1-192.0.2.2", "2001:db8::/127"}, []string{"192.0.2.2", "2001:db8::1"}, false, 2, map[int]float64{1: 1}},
		"many addresses":       {[]string{"10.0.0.0/22"}, []string{"10.0.0.0", "10.0.0.1", "10.0.3.255"}, true, 256, map[int]float64{0: 0.5, 255: 0.25}},
		"IPv4 pool, IPv6 map":  {[]string{"10.0.0.0/22"}, nil, false, 0, nil},
		"a whole IPv6 network": {[]string{"2001:db8::/64"}, []string{"2001:db8::ffff:ffff:ffff:ffff"}, false, 256, map[int]float64{255: 1. / (1 << 56)}},
	} {
		t.Run(name, func(t *testing.T) {
			pool.Spec.Addresses = test.ranges
			c := diagnosis.Cluster{Namespace: pool.Namespace}
			c.Objects.Pools = []v1beta1.IPAddressPool{pool}
			for _, a := range test.inUse {
				c.Services = append(c.Services, diagnosis.Service{Service: lb.Service{Key: lb.ServiceKey{Namespace: "default", Name: a}, Addresses: []netip.Addr{netip.MustParseAddr(a)}}})
			}
			got := diagnosis.New(c).UsageMap("lan", test.ipv4)
			var used map[int]float64
			for i, share := range got.Used {
				if share > 0 {
					if used == nil {
						used = map[int]float64{}
					}
					used[i] = share
				}
			}
			if diff := cmp.Diff(test.want, used); diff != "" || len(got.Used) != test.parts {
				t.Errorf("%d parts, want %d; in use (-want +got):\n%s", len(got.Used), test.parts, diff)
			}
		})
	}
}
