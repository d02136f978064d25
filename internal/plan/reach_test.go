package plan_test

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// networks returns networks such as "eth0 10.0.0.7/24".
func networks(texts ...string) []lb.Network {
	out := make([]lb.Network, len(texts))
	for i, t := range texts {
		if err := out[i].UnmarshalText([]byte(t)); err != nil {
			panic(err)
		}
	}
	return out
}

func prefixes(texts ...string) (out []netip.Prefix) {
	for _, text := range texts {
		out = append(out, netip.MustParsePrefix(text))
	}
	return out
}

// report sets what the speaker of a node reports about its networks.
func (c *cluster) report(node lb.NodeName, l plan.Report) {
	if c.view.Reports == nil {
		c.view.Reports = map[lb.NodeName]plan.Report{}
	}
	c.view.Reports[node] = l
}

// The Service has the address 10.0.0.1. For this address, the election prefers node-b, then node-a.
func TestTheElectionPrefersReachableNodes(t *testing.T) {
	lan, other := plan.Report{Networks: networks("eth0 10.0.0.7/24", "eth0 ::/0")}, plan.Report{Networks: networks("eth0 192.168.7.1/24", "eth0 ::/0")}
	all := func(c *cluster, a, b, third plan.Report) {
		c.report("node-a", a)
		c.report("node-b", b)
		c.report("node-c", third)
	}
	withoutProxy := func(a, b, third plan.Report, nodes ...lb.NodeName) func(*cluster) {
		return func(c *cluster) {
			all(c, a, b, third)
			c.suffer(proxyFails, nodes...)
		}
	}
	check(t, []rule{
		{"all nodes in the network are candidates", func(c *cluster) { all(c, lan, lan, lan) }, ownedBy("node-b")},
		{"a node in another network is no candidate", func(c *cluster) { all(c, lan, other, lan) }, ownedBy("node-a")},
		{"one node in the network is enough", func(c *cluster) { all(c, other, other, lan) }, ownedBy("node-c")},
		{"if no node is in the network, all nodes with a link are candidates", func(c *cluster) { all(c, other, other, other) }, ownedBy("node-b")},
		{"a node without a link for the family is no candidate", func(c *cluster) {
			all(c, other, plan.Report{Networks: networks("eth0 ::/0")}, other)
		}, ownedBy("node-a")},
		{"a speaker of MetalLB counts as connected", func(c *cluster) { all(c, other, plan.Report{}, lan) }, ownedBy("node-b")},
		{"a speaker of MetalLB that does not rank first is no candidate", withoutProxy(plan.Report{}, lan, lan, "node-b"), ownedBy("node-c")},
		{
			"a first-ranked node without kube-proxy keeps the address if all other nodes run MetalLB",
			withoutProxy(plan.Report{}, lan, plan.Report{}, "node-b"), ownedBy("node-b"),
		},
		{"the network must be on a permitted link", func(c *cluster) {
			all(c, lan, plan.Report{Networks: networks("eth0 192.168.7.1/24", "eth1 10.0.0.7/24")}, lan)
			c.advertise(lb.L2Advertisement{Links: []string{"eth0"}, Nodes: []lb.NodeName{"node-b"}}, lb.L2Advertisement{Nodes: []lb.NodeName{"node-a", "node-c"}})
		}, ownedBy("node-a")},
		{"with externalTrafficPolicy Local, the node with the endpoint announces a routed pool from another network", func(c *cluster) {
			all(c, lan, lan, other)
			c.view.Config.Pools = []lb.Pool{{Name: c.svc.Pool, Routed: true}}
			c.svc.LocalTraffic = true
		}, ownedBy("node-c")},
		{"preferences rank only the candidates", func(c *cluster) {
			all(c, lan, other, lan)
			c.advertise(lb.L2Advertisement{Preferences: []lb.Preference{{Weight: 9, Nodes: []lb.NodeName{"node-b"}}}})
		}, ownedBy("node-a")},
		{"a node without kube-proxy loses the address", withoutProxy(lan, lan, lan, "node-b"), ownedBy("node-a")},
		{"one node with kube-proxy is enough", withoutProxy(lan, lan, lan, "node-b", "node-c"), ownedBy("node-a")},
		{"if kube-proxy works on no node, all nodes are candidates", withoutProxy(lan, lan, lan, abc...), ownedBy("node-b")},
		{"a node without kube-proxy is better than a node that clients cannot reach", withoutProxy(other, lan, other, "node-b"), ownedBy("node-b")},
	})
}

// A node, link or endpoint that lacks one family does not affect the other family.
func TestFamiliesAreIndependent(t *testing.T) {
	both := networks("eth0 10.0.0.7/24", "eth0 2001:db8::7/64")
	ready4, ready6 := lb.Endpoint{Node: "node-c", Serving: true}, lb.Endpoint{Node: "node-c", Serving: true, IPv6: true}
	for _, tc := range []struct {
		name      string
		change    func(*cluster)
		endpoints []lb.Endpoint
		want      []string
	}{
		{"one node announces both addresses", func(*cluster) {}, []lb.Endpoint{ready4, ready6}, []string{
			"node-a notOwner: node node-b announces the Service",
			"node-b announces 10.0.0.1 on all links and 2001:db8::1 on all links",
			"node-c notOwner: node node-b announces the Service",
		}},
		{"the owner has no IPv6 network", func(c *cluster) {
			c.report("node-b", plan.Report{Networks: networks("eth0 10.0.0.7/24")})
		}, []lb.Endpoint{ready4, ready6}, []string{
			"node-a announces 2001:db8::1 on all links",
			"node-b announces 10.0.0.1 on all links",
			"node-c notOwner: nodes node-b, node-a announce the Service",
		}},
		{"the permitted link of the owner has no IPv6", func(c *cluster) {
			c.advertise(lb.L2Advertisement{Links: []string{"eth0"}})
			c.report("node-b", plan.Report{Networks: networks("eth0 10.0.0.7/24", "eth1 2001:db8::7/64")})
		}, []lb.Endpoint{ready4, ready6}, []string{
			"node-a announces 2001:db8::1 on eth0",
			"node-b announces 10.0.0.1 on eth0",
			"node-c notOwner: nodes node-b, node-a announce the Service",
		}},
		{"no node has IPv6", func(c *cluster) {
			for _, n := range abc {
				c.report(n, plan.Report{Networks: networks("eth0 10.0.0.7/24")})
			}
		}, []lb.Endpoint{ready4, ready6}, []string{
			"node-a notOwner: node node-b announces the Service",
			"node-b announces 10.0.0.1 on all links, skips 2001:db8::1: no node that can announce the Service has a usable interface for IPv6",
			"node-c notOwner: node node-b announces the Service",
		}},
		{"the Service has no IPv6 endpoint", func(*cluster) {}, []lb.Endpoint{ready4}, []string{
			"node-a notOwner: node node-b announces the Service",
			"node-b announces 10.0.0.1 on all links, skips 2001:db8::1: the Service has no ready IPv6 endpoint",
			"node-c notOwner: node node-b announces the Service",
		}},
		{"the endpoints of the families are on different nodes", func(c *cluster) { c.svc.LocalTraffic = true }, []lb.Endpoint{
			ready4, {Node: "node-a", Serving: true, IPv6: true},
		}, []string{
			"node-a announces 2001:db8::1 on all links",
			"node-b notOwner: nodes node-c, node-a announce the Service",
			"node-c announces 10.0.0.1 on all links",
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCluster()
			c.svc.Addresses = addrs("10.0.0.1", "2001:db8::1")
			for _, n := range abc {
				c.report(n, plan.Report{Networks: both})
			}
			tc.change(c)
			var got []string
			for _, n := range abc {
				v := c.view
				v.Node = n
				verdict := plan.New(v).Layer2([]plan.ServiceEndpoints{{Service: c.svc, Endpoints: tc.endpoints}})[0]
				got = append(got, string(n)+" "+describe(verdict))
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("verdicts (-want +got):\n%s", diff)
			}
		})
	}
}

func TestNetworksOfANode(t *testing.T) {
	links := []lb.Link{
		{Name: "eth0", ARP: true, NDP: true, Addrs: prefixes("192.168.7.1/24", "192.168.7.2/24", "192.168.8.1/32", "2001:db8::1/64", "fe80::1/64")},
		{Name: "eth1", ARP: true, Addrs: prefixes("10.0.0.1/8", "2001:db8:1::1/64")},
		{Name: "eth2", UnusableReason: "no carrier", Addrs: prefixes("172.16.0.1/16")},
		{Name: "eth3", ARP: true, NDP: true, Addrs: prefixes("fe80::1/64")},
	}
	want := networks("eth0 192.168.7.1/24", "eth0 2001:db8::1/64", "eth1 10.0.0.1/8", "eth3 0.0.0.0/0", "eth3 ::/0")
	if got := plan.Networks(links); !slices.Equal(got, want) {
		t.Errorf("networks %v, want %v", got, want)
	}
}
