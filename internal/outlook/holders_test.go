package outlook_test

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/plan"
)

// The only pod is on c, and a lacks the route to it.
func TestTheClientsOfHoldersCount(t *testing.T) {
	const address = "192.0.2.1"
	const cause = "connections fail: c: the route to its pods (IPv4) is missing on a; " +
		"check the network plugin on c and on a"
	in := healthy()
	r := in.Reports["a"]
	r.Signs.Routes.IPv4 = fitness.Routes{Kind: fitness.Direct, Missing: fitness.NodeSetOf("c")}
	in.Reports["a"] = r
	cluster := outlook.Cluster{Survey: observe(in)}
	pod := lb.Endpoint{Node: "c", Serving: true}
	pod.Target.Address = netip.MustParseAddr("10.244.3.2")
	svc := plan.ServiceEndpoints{Endpoints: []lb.Endpoint{pod}}
	svc.Service.Addresses = []netip.Addr{netip.MustParseAddr(address)}

	for _, tc := range []struct{ owner, holders, at, want string }{
		{"c", "", address, ""},
		{"c", "b", address, ""},
		{"c", "a", "192.0.2.2", ""},
		{"c", "a b", address, "some " + cause + "; a keeps its earlier clients until the drain time ends"},
		{"a", "", address, "all " + cause},
		{"a", "c", address, "some " + cause},
	} {
		status := v1beta1.ServiceL2StatusStatus{Node: tc.owner}
		for node := range strings.FieldsSeq(tc.holders) {
			status.Holders = append(status.Holders, v1beta1.AddressHolder{Address: tc.at, Node: node})
		}
		by := []outlook.Announcer{outlook.Layer2Announcer(status, false)}
		got := cluster.Judge(svc, nil, by).Failure.Message
		if got != tc.want {
			t.Errorf("%+v: got %q", tc, got)
		}
	}
}
