package plan_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// cluster has three nodes and one Service.
type cluster struct {
	view      plan.View
	svc       lb.Service
	endpoints []lb.Endpoint
}

// For 10.0.0.1, the election prefers these nodes in the order b, a, c; for 10.0.0.2, in the order
// b, c, a.
var abc = []lb.NodeName{"node-a", "node-b", "node-c"}

// newCluster returns a cluster with one pool, one L2Advertisement, and a Service with the address
// 10.0.0.1 and an endpoint on node-c. Each node has two usable links.
func newCluster() *cluster {
	c := &cluster{
		view: plan.View{
			Config: lb.Config{
				Pools:            []lb.Pool{{Name: "blue", Ranges: []lb.Range{ranged("10.0.0.0", "10.0.0.255"), ranged("2001:db8::", "2001:db8::ff")}}},
				L2Advertisements: []lb.L2Advertisement{{Name: "lan", Pools: []lb.PoolName{"blue"}, Nodes: abc}},
			},
			Roster: lb.Roster{Speakers: abc},
			Links:  []lb.Link{{Name: "eth0", ARP: true, NDP: true}, {Name: "eth1", ARP: true}, {Name: "eth2", UnusableReason: "no carrier"}},
		},
		svc: lb.Service{
			Key:       lb.ServiceKey{Namespace: "default", Name: "web"},
			Addresses: addrs("10.0.0.1"), Pool: "blue",
			Labels: map[string]string{"tier": "front"},
		},
		endpoints: []lb.Endpoint{{Node: "node-c", Serving: true}},
	}
	for _, n := range abc {
		c.view.Nodes = append(c.view.Nodes, lb.Node{Name: n})
	}
	return c
}

// verdict returns what the node decides.
func (c *cluster) verdict(node lb.NodeName) lb.Layer2Verdict {
	v := c.view
	v.Node = node
	return layer2(plan.New(v), c.svc, c.endpoints)
}

// layer2 returns the verdict for a Service that shares no address. The Service gets endpoints of
// both families.
func layer2(p *plan.Planner, svc lb.Service, endpoints []lb.Endpoint) lb.Layer2Verdict {
	return p.Layer2([]plan.ServiceEndpoints{{Service: svc, Endpoints: dualStack(endpoints)}})[0]
}

// dualStack adds an IPv6 endpoint for each IPv4 endpoint.
func dualStack(endpoints []lb.Endpoint) []lb.Endpoint {
	out := slices.Clone(endpoints)
	for _, e := range endpoints {
		e.IPv6 = true
		out = append(out, e)
	}
	return out
}

// verdicts returns what each node decides.
func (c *cluster) verdicts() []string {
	var out []string
	for _, n := range abc {
		out = append(out, string(n)+" "+describe(c.verdict(n)))
	}
	return out
}

func describe(v lb.Layer2Verdict) string {
	if !v.Announces() {
		return fmt.Sprintf("%s: %s", v.Reason, v.Message)
	}
	var texts []string
	for _, a := range v.Announcements {
		texts = append(texts, a.String())
	}
	text := "announces " + strings.Join(texts, " and ")
	for _, s := range v.Skipped {
		text += fmt.Sprintf(", skips %s: %s", s.Address, s.Message)
	}
	return text
}

// advertise replaces the L2Advertisements.
func (c *cluster) advertise(ads ...lb.L2Advertisement) {
	for i := range ads {
		ads[i].Name = fmt.Sprintf("ad-%d", i)
		ads[i].Pools = []lb.PoolName{"blue"}
		if ads[i].Nodes == nil {
			ads[i].Nodes = abc
		}
	}
	c.view.Config.L2Advertisements = ads
}

func (c *cluster) node(name lb.NodeName) *lb.Node {
	i := slices.IndexFunc(c.view.Nodes, func(n lb.Node) bool { return n.Name == name })
	return &c.view.Nodes[i]
}

func addrs(texts ...string) []netip.Addr {
	var out []netip.Addr
	for _, t := range texts {
		out = append(out, netip.MustParseAddr(t))
	}
	return out
}

func ranged(first, last string) lb.Range {
	return lb.Range{First: netip.MustParseAddr(first), Last: netip.MustParseAddr(last)}
}

// selecting returns selectors such as "tier=front".
func selecting(texts ...string) lb.Selectors {
	var out lb.Selectors
	for _, t := range texts {
		s, err := labels.Parse(t)
		if err != nil {
			panic(err)
		}
		out = append(out, lb.NewSelector(s))
	}
	return out
}
