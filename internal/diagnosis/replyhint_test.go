package diagnosis_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/doctor"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

func TestAPoolOnALinkWithoutADefaultRouteGetsAHint(t *testing.T) {
	for name, c := range map[string]struct {
		address, gateways string
		interfaces        []string
		router            string // for BGP in place of layer 2
		want              bool
	}{
		"in the second network":                 {address: "10.2.0.200", gateways: "10.1.0.1", want: true},
		"in the first network":                  {address: "10.1.0.200", gateways: "10.1.0.1"},
		"both have a default route":             {address: "10.2.0.200", gateways: "10.1.0.1 10.2.0.1"},
		"no default route":                      {address: "10.2.0.200"},
		"the other family uses the link":        {address: "10.2.0.200", gateways: "10.1.0.1 fd00:2::1", want: true},
		"IPv6":                                  {address: "fd00:2::200", gateways: "fd00:1::1", want: true},
		"a link-local gateway":                  {address: "fd00:2::200", gateways: "10.1.0.1 fe80::1", want: true},
		"a link-local gateway on unknown links": {address: "fd00:2::200", gateways: "fe80::1"},
		"routed":                                {address: "203.0.113.1", gateways: "10.1.0.1"},
		"routed to the second link":             {address: "203.0.113.1", gateways: "10.1.0.1", interfaces: []string{"eth1"}, want: true},
		"a BGP router in the second network":    {address: "203.0.113.1", gateways: "10.1.0.1", router: "10.2.0.1", want: true},
		"a BGP router in the first network":     {address: "10.2.0.200", gateways: "10.1.0.1", router: "10.1.0.2"},
	} {
		t.Run(name, func(t *testing.T) {
			address, meta := netip.MustParseAddr(c.address), metav1.ObjectMeta{Name: "dmz"}
			cluster := nodeInTwoNetworks(c.gateways)
			o := &cluster.Objects
			o.Pools = []v1beta1.IPAddressPool{{ObjectMeta: meta, Spec: v1beta1.IPAddressPoolSpec{Addresses: []string{c.address + "-" + c.address}}}}
			if c.router == "" {
				o.L2Advertisements = []v1beta1.L2Advertisement{{ObjectMeta: meta, Spec: v1beta1.L2AdvertisementSpec{Interfaces: c.interfaces}}}
			} else {
				o.BGPAdvertisements = []v1beta1.BGPAdvertisement{{ObjectMeta: meta}}
				o.Peers = []v1beta2.BGPPeer{{ObjectMeta: meta, Spec: v1beta2.BGPPeerSpec{MyASN: 64512, PeerASN: 64513, PeerAddress: c.router}}}
			}
			d := diagnosis.New(cluster)
			isHint := func(p diagnosis.Problem) bool {
				return strings.HasPrefix(p.Message, "IPAddressPool dmz is announced on eth1, which no default route of node1 uses")
			}
			if hints := doctor.Examine(d, doctor.Surroundings{}).Hints; slices.ContainsFunc(hints, isHint) != c.want {
				t.Errorf("doctor has the hints %+v", hints)
			}
			service := diagnosis.Service{Service: lb.Service{Pool: "dmz", Addresses: []netip.Addr{address}}}
			if notes := d.Why(service).Notes; slices.ContainsFunc(notes, isHint) != c.want {
				t.Errorf("why has the notes %+v", notes)
			}
		})
	}
}

func nodeInTwoNetworks(gateways string) (c diagnosis.Cluster) {
	var r report.Node
	for gateway := range strings.FieldsSeq(gateways) {
		r.Gateways = append(r.Gateways, netip.MustParseAddr(gateway))
	}
	c.States = map[lb.NodeName]report.Node{"node1": r}
	c.Objects.Nodes = []lb.Node{{Name: "node1"}}
	c.Objects.NodeNetworks = map[lb.NodeName][]lb.Network{"node1": {
		{Link: "eth0", Addr: netip.MustParsePrefix("10.1.0.0/24")},
		{Link: "eth0", Addr: netip.MustParsePrefix("fd00:1::/64")},
		{Link: "eth1", Addr: netip.MustParsePrefix("10.2.0.0/24")},
		{Link: "eth1", Addr: netip.MustParsePrefix("fd00:2::/64")},
	}}
	return c
}
