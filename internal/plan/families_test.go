package plan_test

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// A node, the endpoints or the routers have only one IP family. The address of this family must
// stay on its node. The address of the other family must not be announced where it cannot work.
func TestOneFamilyIsMissing(t *testing.T) {
	both := networks("eth0 10.0.0.7/24", "eth0 2001:db8::7/64")
	elsewhere := networks("eth1 10.0.0.7/24", "eth1 2001:db8::7/64")
	for _, tc := range []struct {
		where string
		// remove removes one family. The parameter "left" is the family that remains: 0 is IPv4,
		// and 1 is IPv6.
		remove func(c *cluster, left int)
		// owner is the node that should announce the address of the missing family over layer 2, or
		// empty. The field "route" is true if this address should be advertised over BGP.
		owner lb.NodeName
		route bool
	}{
		{"nowhere", func(*cluster, int) {}, "node-b", true},
		{"on the owner", func(c *cluster, left int) { c.report("node-b", plan.Report{Networks: both[left : left+1]}) }, "node-a", true},
		{"on the permitted interface of the owner", func(c *cluster, left int) {
			c.advertise(lb.L2Advertisement{Links: []string{"eth0"}})
			c.report("node-b", plan.Report{Networks: []lb.Network{both[left], elsewhere[1-left]}})
		}, "node-a", true},
		{"on all nodes", func(c *cluster, left int) {
			for _, n := range abc {
				c.report(n, plan.Report{Networks: both[left : left+1]})
			}
		}, "", true},
		{"on all endpoints", func(c *cluster, left int) { c.endpoints = c.endpoints[left : left+1] }, "", false},
		{"in the advertised pool", func(c *cluster, left int) {
			pools := slices.Repeat(c.view.Config.Pools, 2) // as after a pool was split
			pools[left].Ranges, pools[1-left].Ranges = pools[0].Ranges[left:left+1], pools[0].Ranges[1-left:2-left]
			pools[1-left].Name = "green"
			c.view.Config.Pools = pools
		}, "", false},
		{"on all routers", func(c *cluster, left int) { c.view.Config.Peers = c.view.Config.Peers[1-left : 2-left] }, "node-b", false},
	} {
		for left, family := range []string{"IPv4", "IPv6"} {
			t.Run(tc.where+", only "+family+" is left", func(t *testing.T) {
				c := newBGPCluster()
				c.svc.Addresses = addrs("10.0.0.1", "2001:db8::1")
				c.endpoints = []lb.Endpoint{{Node: "node-c", Serving: true}, {Node: "node-c", Serving: true, IPv6: true}}
				for _, n := range abc {
					c.report(n, plan.Report{Networks: both})
				}
				tc.remove(c, left)
				kept, other := c.svc.Addresses[left], c.svc.Addresses[1-left]
				want := map[netip.Addr]lb.NodeName{kept: "node-b"}
				if tc.owner != "" {
					want[other] = tc.owner
				}
				owners, skipped := c.owners()
				if diff := cmp.Diff(want, owners, cmp.Comparer(func(a, b netip.Addr) bool { return a == b })); diff != "" {
					t.Errorf("owners (-want +got):\n%s", diff)
				}
				bgp := plan.New(c.view).BGP(c.svc, c.endpoints)
				wantSkipped(t, "layer 2", skipped, other, tc.owner == "")
				wantSkipped(t, "BGP", bgp.Skipped, other, !tc.route)
				routes := bgp.Routes
				advertised := func(a netip.Addr) bool {
					return slices.ContainsFunc(routes, func(r lb.AdvertisedRoute) bool { return r.Prefix.Addr() == a })
				}
				if !advertised(kept) || advertised(other) != tc.route {
					t.Errorf("routes are %v, want a route for %s; %s should have a route too: %t", routes, kept, other, tc.route)
				}
			})
		}
	}
}

// wantSkipped checks what the Service's Announced condition reports: the address that no node
// announces, and why.
func wantSkipped(t *testing.T, protocol string, got []lb.SkippedAddress, missing netip.Addr, isMissing bool) {
	t.Helper()
	right := len(got) == 0
	if isMissing {
		right = len(got) == 1 && got[0].Address == missing && got[0].Reason != "" && got[0].Message != ""
	}
	if !right {
		t.Errorf("over %s, the unannounced addresses are %+v; %s should be among them: %t", protocol, got, missing, isMissing)
	}
}

// owners returns which node announces each address of the Service, and the addresses that these
// nodes report as unannounced.
func (c *cluster) owners() (owners map[netip.Addr]lb.NodeName, skipped []lb.SkippedAddress) {
	owners = map[netip.Addr]lb.NodeName{}
	for _, n := range abc {
		v := c.view
		v.Node = n
		verdict := plan.New(v).Layer2([]plan.ServiceEndpoints{{Service: c.svc, Endpoints: c.endpoints}})[0]
		for _, a := range verdict.Announcements {
			owners[a.Address] += n
		}
		skipped = append(skipped, verdict.Skipped...)
	}
	return owners, skipped
}
