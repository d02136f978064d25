package plan_test

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

const rounds = 300

// randomized is a random cluster with several Services.
type randomized struct {
	view      plan.View
	services  []lb.Service
	endpoints map[lb.ServiceKey][]lb.Endpoint
}

func randomCluster(r *rand.Rand) randomized {
	c := randomized{endpoints: map[lb.ServiceKey][]lb.Endpoint{}}
	for i := range 1 + r.IntN(6) {
		n := lb.Node{Name: lb.NodeName(fmt.Sprintf("node-%d", i)), Excluded: r.IntN(8) == 0, NetworkUnavailable: r.IntN(8) == 0}
		c.view.Nodes = append(c.view.Nodes, n)
	}
	if r.IntN(4) > 0 {
		c.view.Speakers = randomNodes(r, c.view.Nodes)
	}
	c.view.IgnoreExcludeLabel = r.IntN(4) == 0
	c.view.Links = pick(r, nil, []lb.Link{{Name: "eth0", ARP: true}}, []lb.Link{{Name: "eth0", ARP: true, NDP: true}, {Name: "eth1", NDP: true}})
	c.view.Config = randomConfig(r, c.view.Nodes)
	c.view.Reports = randomReports(r, c.view.Nodes)
	c.view.HasMetalLB = r.IntN(4) == 0
	c.view.Fitness = fitness.Nodes{}
	for _, n := range c.view.Nodes {
		evidence := func() fitness.Evidence {
			return pick(r, fitness.Works, fitness.Works, fitness.Works, fitness.Failed, fitness.Silent)
		}
		signs := fitness.Signs{Proxy: evidence(), API: evidence(), PodNetwork: fitness.Both(evidence())}
		c.view.Fitness[n.Name] = fitness.Node{Signs: signs, NetworkUnavailable: n.NetworkUnavailable}
	}
	for i := range 8 {
		svc := randomService(r, i)
		c.services = append(c.services, svc)
		for range r.IntN(4) {
			e := lb.Endpoint{Node: pick(r, c.view.Nodes...).Name, Serving: r.IntN(3) > 0}
			c.endpoints[svc.Key] = append(c.endpoints[svc.Key], e)
		}
	}
	return c
}

// randomReports returns what speakers report. Either all speakers report their networks, or none
// does. MetalLB's speakers report no networks.
func randomReports(r *rand.Rand, nodes []lb.Node) map[lb.NodeName]plan.Report {
	out, known := map[lb.NodeName]plan.Report{}, r.IntN(3) > 0
	for _, n := range nodes {
		report := plan.Report{}
		if known {
			report.Networks = pick(r, networks(), networks("eth0 0.0.0.0/0"), networks("eth0 10.0.0.9/24"), networks("eth0 ::/0", "eth1 10.0.0.9/22"))
		}
		out[n.Name] = report
	}
	return out
}

func randomConfig(r *rand.Rand, nodes []lb.Node) lb.Config {
	c := lb.Config{PoolsIncomplete: r.IntN(8) == 0}
	for i := range 3 {
		net := fmt.Sprintf("10.0.%d.", i)
		c.Pools = append(c.Pools, lb.Pool{Name: lb.PoolName(fmt.Sprintf("pool-%d", i)), Ranges: []lb.Range{ranged(net+"0", net+"255")}})
	}
	for i := range r.IntN(5) {
		ad := lb.L2Advertisement{
			Name:             fmt.Sprintf("ad-%d", i),
			Pools:            pick(r, []lb.PoolName{"pool-0"}, []lb.PoolName{"pool-0", "pool-1"}, []lb.PoolName{"pool-0", "pool-1", "pool-2"}),
			Nodes:            randomNodes(r, nodes),
			Links:            pick(r, nil, nil, []string{"eth0"}, []string{"eth1"}),
			ServiceSelectors: pick(r, nil, nil, selecting("tier=front"), selecting("tier=back")),
		}
		for range r.IntN(3) {
			ad.Preferences = append(ad.Preferences, lb.Preference{Weight: 1 + r.IntN(3), Nodes: randomNodes(r, nodes)})
		}
		c.L2Advertisements = append(c.L2Advertisements, ad)
	}
	return c
}

func randomService(r *rand.Rand, i int) lb.Service {
	svc := lb.Service{
		Key:          lb.ServiceKey{Namespace: "default", Name: fmt.Sprintf("service-%d", i)},
		Labels:       pick(r, nil, map[string]string{"tier": "front"}, map[string]string{"tier": "back"}),
		LocalTraffic: r.IntN(3) == 0,
		Request:      lb.Request{HasSharingKey: r.IntN(5) == 0},
		Pool:         pick[lb.PoolName](r, "", "pool-0", "pool-9"),
	}
	for range r.IntN(3) {
		svc.Addresses = append(svc.Addresses, netip.AddrFrom4([4]byte{10, 0, byte(r.IntN(4)), byte(r.IntN(256))}))
	}
	return svc
}

func randomNodes(r *rand.Rand, nodes []lb.Node) []lb.NodeName {
	out := []lb.NodeName{}
	for _, n := range nodes {
		if r.IntN(3) > 0 {
			out = append(out, n.Name)
		}
	}
	return out
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// on returns the planner of a node.
func (c randomized) on(node lb.NodeName) *plan.Planner {
	v := c.view
	v.Node = node
	return plan.New(v)
}

// verdicts returns what each node decides for a Service.
func (c randomized) verdicts(svc lb.Service) map[lb.NodeName]lb.Layer2Verdict {
	out := map[lb.NodeName]lb.Layer2Verdict{}
	for _, n := range c.view.Nodes {
		out[n.Name] = layer2(c.on(n.Name), svc, c.endpoints[svc.Key])
	}
	return out
}

// owners returns the nodes that consider themselves the owner of an address, even if they have no
// usable link.
func owners(verdicts map[lb.NodeName]lb.Layer2Verdict, a netip.Addr) []lb.NodeName {
	var out []lb.NodeName
	for n, v := range verdicts {
		if v.Owner(a) == n {
			out = append(out, n)
		}
	}
	return out
}

func TestAtMostOneOwnerAndConsistentVerdicts(t *testing.T) {
	for seed := range uint64(rounds) {
		c := randomCluster(rand.New(rand.NewPCG(seed, 0)))
		for _, svc := range c.services {
			verdicts := c.verdicts(svc)
			for _, a := range svc.Addresses {
				who := owners(verdicts, a)
				if len(who) > 1 {
					t.Fatalf("seed %d: %s of %s is announced by %v", seed, a, svc.Key, who)
				}
				for n, v := range verdicts {
					checkVerdict(t, fmt.Sprintf("seed %d: %s of %s on %s", seed, a, svc.Key, n), v, v.Owner(a), who)
				}
			}
		}
	}
}

// checkVerdict checks that a verdict is consistent with itself and with the owners.
func checkVerdict(t *testing.T, at string, v lb.Layer2Verdict, owner lb.NodeName, who []lb.NodeName) {
	t.Helper()
	if v.Announces() != (len(v.Announcements) > 0) || v.Announces() != (v.Message == "") {
		t.Errorf("%s: inconsistent verdict %+v", at, v)
	}
	if owner != "" && !slices.Equal(who, []lb.NodeName{owner}) {
		t.Errorf("%s: the verdict names owner %s, but the owners are %v", at, owner, who)
	}
}

func TestOrderOfInputDoesNotMatter(t *testing.T) {
	for seed := range uint64(rounds) {
		r := rand.New(rand.NewPCG(seed, 1))
		c := randomCluster(r)
		node := pick(r, c.view.Nodes...).Name
		before := c.on(node)
		shuffled := c.shuffled(r)
		after := shuffled.on(node)
		for _, svc := range c.services {
			want, got := layer2(before, svc, c.endpoints[svc.Key]), layer2(after, svc, shuffled.endpoints[svc.Key])
			if !want.Equal(got) {
				t.Errorf("seed %d: %s on %s: %+v, in another order %+v", seed, svc.Key, node, want, got)
			}
		}
	}
}

// shuffled returns the same cluster with all lists in another order.
func (c randomized) shuffled(r *rand.Rand) randomized {
	c.view.Nodes, c.view.Speakers, c.view.Links = shuffle(r, c.view.Nodes), shuffle(r, c.view.Speakers), shuffle(r, c.view.Links)
	c.view.Config.Pools = shuffle(r, c.view.Config.Pools)
	c.view.Config.L2Advertisements = shuffle(r, c.view.Config.L2Advertisements)
	endpoints := map[lb.ServiceKey][]lb.Endpoint{}
	for key, e := range c.endpoints {
		endpoints[key] = shuffle(r, e)
	}
	c.endpoints = endpoints
	return c
}

func shuffle[T any](r *rand.Rand, items []T) []T {
	out := slices.Clone(items)
	r.Shuffle(len(out), func(i, j int) { out[i], out[j] = out[j], out[i] })
	return out
}

func TestLosingANodeMovesOnlyItsServices(t *testing.T) {
	for seed := range uint64(rounds) {
		r := rand.New(rand.NewPCG(seed, 2))
		c := randomCluster(r)
		if c.view.Speakers == nil {
			c.view.Speakers = randomNodes(r, c.view.Nodes)
		}
		lost := pick(r, c.view.Nodes...).Name
		without := c
		without.view.Speakers = slices.DeleteFunc(slices.Clone(c.view.Speakers), func(n lb.NodeName) bool { return n == lost })
		for _, svc := range c.services {
			verdicts, verdictsWithout := c.verdicts(svc), without.verdicts(svc)
			for _, a := range svc.Addresses {
				before, after := owners(verdicts, a), owners(verdictsWithout, a)
				if len(before) > 0 && !slices.Contains(before, lost) && !slices.Equal(before, after) {
					t.Errorf("seed %d: %s went from %v to %v when %s was lost", seed, a, before, after, lost)
				}
				if slices.Contains(after, lost) {
					t.Errorf("seed %d: %s is announced by the lost node %s", seed, a, lost)
				}
			}
		}
	}
}

func TestPlannerDoesNotModifyItsInput(t *testing.T) {
	for seed := range uint64(rounds) {
		c, same := randomCluster(rand.New(rand.NewPCG(seed, 3))), randomCluster(rand.New(rand.NewPCG(seed, 3)))
		for _, svc := range c.services {
			c.verdicts(svc)
		}
		byValue := cmp.Comparer(func(a, b netip.Addr) bool { return a == b })
		if diff := cmp.Diff(same.view.Nodes, c.view.Nodes); diff != "" {
			t.Errorf("seed %d: nodes (-before +after):\n%s", seed, diff)
		}
		if diff := cmp.Diff(same.services, c.services, byValue); diff != "" {
			t.Errorf("seed %d: services (-before +after):\n%s", seed, diff)
		}
		if diff := cmp.Diff(same.endpoints, c.endpoints, byValue); diff != "" || !same.view.Config.Equal(c.view.Config) {
			t.Errorf("seed %d: endpoints (-before +after):\n%s\nconfiguration: %v, before %v", seed, diff, c.view.Config, same.view.Config)
		}
	}
}

func TestAnAddressIsAnnouncedOnlyWithEndpointsOfItsFamily(t *testing.T) {
	announced := map[bool]int{}
	for seed := range uint64(rounds) {
		r := rand.New(rand.NewPCG(seed, 4))
		c := randomCluster(r)
		c.view.Config.Pools[0].Ranges = append(c.view.Config.Pools[0].Ranges, ranged("2001:db8::", "2001:db8::ff"))
		for _, svc := range c.services {
			svc.Addresses = addrs("10.0.0.1", "2001:db8::1")
			var endpoints []lb.Endpoint
			for range r.IntN(4) {
				endpoints = append(endpoints, lb.Endpoint{Node: pick(r, c.view.Nodes...).Name, Serving: r.IntN(3) > 0, IPv6: r.IntN(2) == 0})
			}
			for _, n := range c.view.Nodes {
				for _, a := range c.on(n.Name).Layer2([]plan.ServiceEndpoints{{Service: svc, Endpoints: endpoints}})[0].Announcements {
					announced[a.Address.Is6()]++
					serves := func(e lb.Endpoint) bool {
						return e.Serving && e.IPv6 == a.Address.Is6() && (!svc.LocalTraffic || e.Node == n.Name)
					}
					if !slices.ContainsFunc(endpoints, serves) {
						t.Errorf("seed %d: %s announces %s with the endpoints %v", seed, n.Name, a.Address, endpoints)
					}
				}
			}
		}
	}
	if announced[false] == 0 || announced[true] == 0 {
		t.Errorf("announced: %v", announced)
	}
}
