package plan_test

import (
	"math/rand/v2"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

func TestExplainNode(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*cluster)
		want   string
	}{
		"the node can announce":     {func(*cluster) {}, ": "},
		"the node is not selected":  {func(c *cluster) { c.view.Config.L2Advertisements[0].Nodes = abc[1:] }, "noMatchingAdvertisement: no L2Advertisement selects the pool, the Service and this node"},
		"the node is excluded":      {func(c *cluster) { c.node("node-a").Excluded = true }, "nodeLabeledExcludeBalancers: excluded by the label node.kubernetes.io/exclude-from-external-load-balancers"},
		"the node has no speaker":   {func(c *cluster) { c.view.Speakers = abc[1:] }, "noSpeaker: no live speaker"},
		"the node has no endpoint":  {func(c *cluster) { c.svc.LocalTraffic = true }, "noLocalEndpoints: externalTrafficPolicy is Local, and this node has no ready endpoint"},
		"the address is in no pool": {func(c *cluster) { c.svc.Addresses, c.svc.Pool = addrs("192.0.2.1"), "" }, "noMatchingPool: the address of the Service is in no pool"},
		"the Service shares its address, and is selected by its labels": {func(c *cluster) {
			c.svc.Request.HasSharingKey = true
			c.advertise(lb.L2Advertisement{ServiceSelectors: selecting("tier=front")})
		}, string(lb.SharedIPWithServiceSelector) + ": a Service with the annotation allow-shared-ip cannot be announced by an L2Advertisement with serviceSelectors"},
		"the node is in another network": {func(c *cluster) {
			c.report("node-a", plan.Report{Networks: networks("eth0 192.168.7.0/24")})
			c.report("node-b", plan.Report{Networks: networks("eth0 10.0.0.0/24")})
		}, "noUsableLink: this node is not connected to the network of 10.0.0.1"},
		"the node lacks the interface of the L2Advertisement": {func(c *cluster) {
			c.view.Config.L2Advertisements[0].Links = []string{"eth7"}
			for _, n := range abc {
				c.report(n, plan.Report{Networks: networks("eth0 10.0.0.0/24")})
			}
		}, "noUsableLink: this node has no usable interface for IPv4: the L2Advertisement permits only eth7"},
		"kube-proxy has failed on the node": {func(c *cluster) { c.suffer(proxyFails, "node-a") }, "kubeProxyFailed: kube-proxy or its replacement has failed"},
		"the node has no pod network":       {func(c *cluster) { c.suffer(unavailable, "node-a") }, "nodeNetworkUnavailable: the condition NetworkUnavailable is True"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			test.change(c)
			why := plan.New(c.view).ExplainNode("node-a", plan.ServiceEndpoints{Service: c.svc, Endpoints: dualStack(c.endpoints)})
			if got := string(why.Reason) + ": " + why.Message; got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestExplainNodeReturnsNoReasonForAnAnnouncingNode(t *testing.T) {
	announcing := 0
	for seed := range uint64(rounds) {
		c := randomCluster(rand.New(rand.NewPCG(seed, 0)))
		for _, svc := range c.services {
			for _, n := range c.view.Nodes {
				if networks := c.view.Reports[n.Name].Networks; networks != nil {
					c.view.Links = linksOf(networks)
				}
				if !layer2(c.on(n.Name), svc, c.endpoints[svc.Key]).Announces() {
					continue
				}
				announcing++
				if why := c.on("").ExplainNode(n.Name, plan.ServiceEndpoints{Service: svc, Endpoints: dualStack(c.endpoints[svc.Key])}); why.Reason != "" {
					t.Errorf("seed %d: %s announces %s, but: %s", seed, n.Name, svc.Key, why.Message)
				}
			}
		}
	}
	if announcing < 100 {
		t.Errorf("only %d nodes announce a Service", announcing)
	}
}

// linksOf returns the links of a node that reports the given networks.
func linksOf(networks []lb.Network) []lb.Link {
	var out []lb.Link
	for _, n := range networks {
		out = append(out, lb.Link{Name: n.Link, ARP: n.Addr.Addr().Is4(), NDP: n.Addr.Addr().Is6()})
	}
	return out
}
