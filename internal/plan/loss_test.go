package plan_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

func TestWhyANodeCannotServeItsClients(t *testing.T) {
	lan := plan.Report{Networks: networks("eth0 10.0.0.7/24")}
	for name, tc := range map[string]struct {
		change func(*cluster)
		want   lb.Reason
	}{
		"the election prefers another node": {func(*cluster) {}, ""},
		"excluded":                          {func(c *cluster) { c.node("node-a").Excluded = true }, ""},
		"without network":                   {func(c *cluster) { c.suffer(networkLost, "node-a") }, lb.NodeNetworkUnavailable},
		"without a speaker":                 {func(c *cluster) { c.view.Speakers = abc[1:] }, ""},
		"without a Node":                    {func(c *cluster) { c.view.Nodes = c.view.Nodes[1:] }, lb.MemberDead},
		"without a local endpoint":          {func(c *cluster) { c.svc.LocalTraffic = true }, lb.NoLocalEndpoints},
		"with a local endpoint of the other family only": {func(c *cluster) {
			c.svc.LocalTraffic, c.endpoints = true, []lb.Endpoint{{Node: "node-a", Serving: true, IPv6: true}, {Node: "node-b", Serving: true}}
		}, lb.NoLocalEndpoints},
		"excluded, without a local endpoint": {func(c *cluster) {
			c.node("node-a").Excluded, c.svc.LocalTraffic = true, true
		}, lb.NoLocalEndpoints},
		"cut off from the network": {func(c *cluster) { c.report("node-a", plan.Report{Networks: networks("eth1 ::/0")}) }, lb.NoUsableLink},
		"without kube-proxy":       {func(c *cluster) { c.suffer(proxyFails, "node-a") }, ""},
		"no longer selected":       {func(c *cluster) { c.advertise(lb.L2Advertisement{Nodes: abc[1:]}) }, ""},
		"no longer selected, and cut off from the network": {func(c *cluster) {
			c.advertise(lb.L2Advertisement{Nodes: abc[1:]})
			c.report("node-a", plan.Report{Networks: networks("eth1 ::/0")})
		}, lb.NoUsableLink},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			for _, n := range abc {
				c.report(n, lan)
			}
			tc.change(c)
			c.view.Node = "node-b"
			got := plan.New(c.view).Failure("node-a", c.view.Reports["node-a"], "node-b", plan.ServiceEndpoints{Service: c.svc, Endpoints: c.endpoints}, c.svc.Addresses[0])
			if got != tc.want {
				t.Errorf("reason %q, want %q", got, tc.want)
			}
		})
	}
}

func TestANodeWhosePodsTerminateRanksLast(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*cluster)
		want   lb.NodeName
	}{
		"another node has a ready pod":  {func(*cluster) {}, "node-a"},
		"that node is cordoned":         {func(c *cluster) { c.node("node-a").Cordoned = true }, "node-a"},
		"all pods terminate":            {func(c *cluster) { c.endpoints[1].Terminating = true }, "node-b"},
		"the node has a ready pod, too": {func(c *cluster) { c.endpoints = append(c.endpoints, lb.Endpoint{Node: "node-b", Serving: true}) }, "node-b"},
		"the policy is Cluster":         {func(c *cluster) { c.svc.LocalTraffic = false }, "node-b"},
		"some speaker is old":           {func(c *cluster) { c.view.HasMetalLB = true }, "node-b"},
	} {
		c := newCluster()
		c.svc.LocalTraffic, c.endpoints = true, []lb.Endpoint{{Node: "node-b", Serving: true, Terminating: true}, {Node: "node-a", Serving: true}}
		if tc.change(c); c.verdict("node-a").Owner(c.svc.Addresses[0]) != tc.want {
			t.Errorf("%s: %+v, want the owner %s", name, c.verdict("node-a"), tc.want)
		}
	}
}

// node-b ranks first for the address 10.0.0.1.
func TestAnAddressThatNoClientCanReachIsNotAnnounced(t *testing.T) {
	management, plain, lan := networks("eth0 192.0.2.7/24"), networks("eth1 0.0.0.0/0"), networks("eth1 10.0.0.7/24")
	lostPlain, lostLAN := plan.Report{Networks: management, Lost: plain}, plan.Report{Networks: management, Lost: lan}
	forwardsNot := plan.Report{Networks: slices.Concat(management, lan), NotForwarding: []string{"net.ipv4.conf.eth1.forwarding"}}
	for name, tc := range map[string]struct {
		first, others plan.Report
		owner         lb.NodeName
		message       string
	}{
		"one node has lost a link without an address": {lostPlain, plan.Report{Networks: slices.Concat(management, plain)}, "node-a", ""},
		"all nodes have lost it":                      {lostPlain, lostPlain, "node-b", "node node-b has lost its connection on the interface eth1"},
		"all nodes have lost the address's network":   {lostLAN, lostLAN, "node-b", "has lost its connection on the interface eth1"},
		"a spare link is lost":                        {plan.Report{Networks: lan, Lost: networks("eth2 0.0.0.0/0")}, plan.Report{Networks: lan}, "node-b", ""},
		"the owner does not forward":                  {forwardsNot, forwardsNot, "node-b", "net.ipv4.conf.eth1.forwarding is 0 on node node-b"},
	} {
		c := newCluster()
		c.report("node-a", tc.others)
		c.report("node-b", tc.first)
		c.report("node-c", tc.others)
		v := c.verdict(tc.owner)
		if v.Announces() != (tc.message == "") || !strings.Contains(v.Message, tc.message) || len(v.Announcements)+len(v.Unreachable) != 1 {
			t.Errorf("%s: %s has the verdict %+v, want the message %q", name, tc.owner, v, tc.message)
		}
		if why := plan.New(c.view).ExplainUnannounced(c.svc, c.endpoints); !strings.Contains(why.Message, tc.message) {
			t.Errorf("%s: the controller says %q, want %q", name, why.Message, tc.message)
		}
	}
}
