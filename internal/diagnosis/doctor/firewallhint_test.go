package doctor_test

import (
	"net/netip"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/doctor"
	"github.com/herald-lb/herald/internal/lb"
)

func TestOnlyClientsBesideTheNodesGetTheFirewallHint(t *testing.T) {
	unchanged := func(*diagnosis.Cluster) {}
	addPrivateAddress := func(c *diagnosis.Cluster) {
		s := &c.Services[0]
		public := s.Addresses[0]
		s.Addresses = []netip.Addr{netip.MustParseAddr("192.0.2.100"), public}
		s.Pool = "private"
		c.Objects.BGPAdvertisements[0].Spec.IPAddressPools = []string{"routed"}
		s.OtherPools = map[netip.Addr]lb.PoolName{public: "routed"}
	}
	for name, test := range map[string]struct {
		own    string
		change func(*diagnosis.Cluster)
		hints  int
	}{
		"a client in the network of the nodes": {"192.0.2.5/24", unchanged, 1},
		"a client in another network":          {"203.0.113.5/24", unchanged, 0},
		"a client of the other IP family":      {"2001:db8::5/64", unchanged, 0},
		"a node":                               {"192.0.2.11/24", unchanged, 0},
		"no session has routes":                {"192.0.2.5/24", func(c *diagnosis.Cluster) { c.Sessions[0].Status.PrefixesAdvertised = 0 }, 0},
		"the pool has no BGPAdvertisement":     {"192.0.2.5/24", func(c *diagnosis.Cluster) { c.Objects.BGPAdvertisements = nil }, 0},
		"the Service is in the same network":   {"192.0.2.5/24", func(c *diagnosis.Cluster) { c.Services[0].Addresses[0] = netip.MustParseAddr("192.0.2.200") }, 0},
		"only the second address is routed":    {"192.0.2.5/24", addPrivateAddress, 1},
	} {
		t.Run(name, func(t *testing.T) {
			routed := metav1.ObjectMeta{Name: "routed"}
			c := diagnosis.Cluster{
				Objects: config.Objects{
					Pools:             []v1beta1.IPAddressPool{{ObjectMeta: routed, Spec: v1beta1.IPAddressPoolSpec{Addresses: []string{"198.51.100.0/24", "192.0.2.200/32"}}}},
					BGPAdvertisements: []v1beta1.BGPAdvertisement{{ObjectMeta: routed}},
				},
				NodeIPs:  map[netip.Addr]lb.NodeName{netip.MustParseAddr("192.0.2.11"): "node1", netip.MustParseAddr("2001:db8::11"): "node1"},
				Sessions: []v1beta1.BGPSessionState{{Status: v1beta1.BGPSessionStateStatus{PrefixesAdvertised: 1}}},
				Services: []diagnosis.Service{{Service: lb.Service{Pool: "routed", Addresses: []netip.Addr{netip.MustParseAddr("198.51.100.1")}}}},
			}
			test.change(&c)
			d := diagnosis.New(c)
			got := doctor.Examine(d, doctor.Surroundings{Addresses: []netip.Prefix{netip.MustParsePrefix(test.own)}})
			if len(got.Hints) != test.hints {
				t.Errorf("hints %+v, want %d", got.Hints, test.hints)
			}
			if want := doctor.Examine(d, doctor.Surroundings{}).Verdict; got.Verdict != want {
				t.Errorf("verdict %q, want %q", got.Verdict, want)
			}
		})
	}
}
