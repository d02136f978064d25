package plan_test

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

func TestWhyANodeLosesAnAddress(t *testing.T) {
	lan := plan.Report{Networks: networks("eth0 10.0.0.7/24")}
	down := plan.Report{Networks: lan.Networks, ProxyDown: true}
	for name, tc := range map[string]struct {
		change func(*cluster)
		want   lb.Reason
	}{
		"the election prefers another node": {func(*cluster) {}, ""},
		"excluded":                          {func(c *cluster) { c.node("node-a").Excluded = true }, lb.NodeLabeledExcludeBalancers},
		"without network":                   {func(c *cluster) { c.node("node-a").NetworkUnavailable = true }, lb.NodeNetworkUnavailable},
		"without a speaker":                 {func(c *cluster) { c.view.Speakers = abc[1:] }, lb.MemberDead},
		"without a Node":                    {func(c *cluster) { c.view.Nodes = c.view.Nodes[1:] }, lb.MemberDead},
		"without a local endpoint":          {func(c *cluster) { c.svc.LocalTraffic = true }, lb.NoLocalEndpoints},
		"with a local endpoint of the other family only": {func(c *cluster) {
			c.svc.LocalTraffic, c.endpoints = true, []lb.Endpoint{{Node: "node-a", Serving: true, IPv6: true}, {Node: "node-b", Serving: true}}
		}, lb.NoLocalEndpoints},
		"excluded, without a local endpoint": {func(c *cluster) {
			c.node("node-a").Excluded, c.svc.LocalTraffic = true, true
		}, lb.NoLocalEndpoints},
		"cut off from the network": {func(c *cluster) { c.report("node-a", plan.Report{Networks: networks("eth1 ::/0")}) }, lb.NoUsableLink},
		"without kube-proxy":       {func(c *cluster) { c.report("node-a", down) }, lb.ProxyFailed},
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
			got := plan.New(c.view).LossReason("node-a", "node-b", plan.ServiceEndpoints{Service: c.svc, Endpoints: c.endpoints}, c.svc.Addresses[0])
			if got != tc.want {
				t.Errorf("reason %q, want %q", got, tc.want)
			}
		})
	}
}

// movingCluster has a speaker on each node, and all speakers have the same view. The election prefers node-b, then node-a, then node-c.
type movingCluster struct {
	*cluster
	now   time.Time
	nodes map[lb.NodeName]*plan.Moves
}

func newMovingCluster() *movingCluster {
	c := &movingCluster{newCluster(), time.Unix(1000, 0), map[lb.NodeName]*plan.Moves{}}
	c.view.DrainTime = time.Minute
	for _, n := range abc {
		c.start(n)
	}
	return c
}

// start starts the speaker of a node. A speaker that joins a running cluster knows the current owners.
func (c *movingCluster) start(node lb.NodeName) {
	owners := map[netip.Addr]lb.NodeName{}
	if len(c.nodes) == len(abc) {
		owners = c.ownersWithout(node)
	}
	c.nodes[node] = plan.NewMoves(node, owners)
}

// restart starts the speaker of a node again. The new speaker does not know what the old speaker announced.
func (c *movingCluster) restart(node lb.NodeName) {
	c.start(node)
	alone := *c.cluster
	alone.view.Speakers, alone.view.IgnoreExcludeLabel = []lb.NodeName{node}, true
	c.nodes[node].Restarted(alone.verdict(node).Announcements, c.now)
}

func (c *movingCluster) ownersWithout(node lb.NodeName) map[netip.Addr]lb.NodeName {
	owners := map[netip.Addr]lb.NodeName{}
	others := *c.cluster
	others.view.Speakers = without(c.view.Speakers, node)
	for _, o := range others.verdict(node).Owners {
		owners[o.Address] = o.Node
	}
	return owners
}

func without(nodes []lb.NodeName, node lb.NodeName) []lb.NodeName {
	return slices.DeleteFunc(slices.Clone(nodes), func(n lb.NodeName) bool { return n == node })
}

// decide lets all live speakers decide, and returns their roles, such as "a: previous owner, b: quiet owner".
func (c *movingCluster) decide(after time.Duration) string {
	c.now = c.now.Add(after)
	var roles []string
	for _, node := range c.view.Speakers {
		view := c.view
		view.Node = node
		p, v := plan.New(view), c.verdict(node)
		ownerships := map[netip.Addr]plan.Ownership{c.svc.Addresses[0]: {}}
		for _, o := range v.Owners {
			ownerships[o.Address] = plan.Ownership{Node: o.Node, Services: []plan.ServiceEndpoints{{Service: c.svc, Endpoints: c.endpoints}}}
		}
		c.nodes[node].Update(p, ownerships, c.now)
		for _, an := range c.nodes[node].Announcements(v.Announcements, c.now) {
			role := strings.TrimPrefix(string(node), "node-") + ": " + an.Role.String()
			if an.Absent != "" {
				role += " for " + strings.TrimPrefix(string(an.Absent), "node-")
			}
			roles = append(roles, role)
		}
	}
	return strings.Join(roles, ", ")
}

func TestRolesWhileAnAddressMoves(t *testing.T) {
	type step struct {
		what   string
		after  time.Duration
		change func(*movingCluster)
		want   string
	}
	nothing := func(*movingCluster) {}
	stop := func(n lb.NodeName) func(*movingCluster) {
		return func(c *movingCluster) { c.view.Speakers = without(c.view.Speakers, n) }
	}
	// forwardOnly stops the speaker of a node, while the node still forwards packets. The parameter "works" is false if the speaker hangs.
	forwardOnly := func(n lb.NodeName, works bool) func(*movingCluster) {
		return func(c *movingCluster) {
			stop(n)(c)
			c.view.Forwarding = map[lb.NodeName]bool{n: works}
		}
	}
	start := func(n lb.NodeName) func(*movingCluster) {
		return func(c *movingCluster) {
			c.view.Speakers = append(slices.Clone(c.view.Speakers), n)
			slices.Sort(c.view.Speakers)
			c.restart(n)
		}
	}
	exclude := func(n lb.NodeName, excluded bool) func(*movingCluster) {
		return func(c *movingCluster) { c.node(n).Excluded = excluded }
	}
	local := func(c *movingCluster) {
		c.svc.LocalTraffic = true
		c.endpoints = []lb.Endpoint{{Node: "node-a", Serving: true}, {Node: "node-b", Serving: true}}
	}
	for name, steps := range map[string][]step{
		"a node is drained, and used again": {
			{"at first", 0, nothing, "b: owner"},
			{"excluded", time.Second, exclude("node-b", true), "a: quiet owner, b: previous owner"},
			{"no longer excluded", time.Second, exclude("node-b", false), "a: previous owner, b: quiet owner"},
			{"almost a minute later", 59 * time.Second, nothing, "a: previous owner, b: quiet owner"},
			{"a minute later", time.Second, nothing, "b: owner"},
		},
		"a drained node stops": {
			{"at first", 0, nothing, "b: owner"},
			{"excluded", time.Second, exclude("node-b", true), "a: quiet owner, b: previous owner"},
			{"stopped", time.Second, stop("node-b"), "a: owner"},
		},
		"a node fails and returns": {
			{"at first", 0, nothing, "b: owner"},
			{"failed", time.Second, stop("node-b"), "a: owner"},
			{"back", time.Second, start("node-b"), "a: previous owner, b: quiet owner"},
			{"failed again", time.Second, stop("node-b"), "a: owner"},
		},
		"two nodes return: the previous owner first redirects the clients of node-c to itself": {
			{"at first", 0, stop("node-b"), "a: owner"},
			{"both failed", time.Second, stop("node-a"), "c: owner"},
			{"node-a is back", time.Second, start("node-a"), "a: quiet owner, c: previous owner"},
			{"both are back", time.Second, start("node-b"), "a: owner, b: quiet owner"},
			{"a second later", time.Second, nothing, "a: previous owner, b: quiet owner"},
			{"node-c fails", time.Second, stop("node-c"), "a: previous owner, b: quiet owner"},
		},
		"a node fails, and the next owner is drained: that owner first finishes sending gratuitous frames": {
			{"at first", 0, nothing, "b: owner"},
			{"failed", time.Second, stop("node-b"), "a: owner"},
			{"excluded", time.Second, exclude("node-a", true), "a: owner, c: quiet owner"},
			{"a moment later", 3 * time.Second, nothing, "a: owner, c: quiet owner"},
			{"five seconds after the failure", time.Second, nothing, "a: previous owner, c: quiet owner"},
		},
		"the first pod on a node is ready, but kube-proxy may not forward to the pod yet": {
			{"at first", 0, func(c *movingCluster) {
				local(c)
				c.endpoints = c.endpoints[:1]
			}, "a: owner"},
			{"a pod on the preferred node", time.Second, func(c *movingCluster) {
				c.endpoints = append(c.endpoints, lb.Endpoint{Node: "node-b", Serving: true, New: true})
			}, "a: quiet owner, b: quiet owner"},
			{"almost 15 seconds later", 14 * time.Second, nothing, "a: quiet owner, b: quiet owner"},
			{"15 seconds later", time.Second, nothing, "a: previous owner, b: quiet owner"},
		},
		"a speaker restarts": {
			{"at first", 0, nothing, "b: owner"},
			{"stopped", time.Second, forwardOnly("node-b", true), "a: quiet owner for b"},
			{"back", time.Second, func(c *movingCluster) {
				start("node-b")(c)
				c.view.Forwarding = nil
			}, "a: previous owner, b: quiet owner"},
		},
		"a node is drained, and the speaker of the new owner restarts": {
			{"at first", 0, nothing, "b: owner"},
			{"excluded", time.Second, exclude("node-b", true), "a: quiet owner, b: previous owner"},
			{"stopped", 10 * time.Second, forwardOnly("node-a", true), "b: previous owner, c: quiet owner for a"},
			{"back", time.Second, func(c *movingCluster) {
				c.view.Forwarding = nil
				start("node-a")(c)
			}, "a: quiet owner, b: previous owner, c: previous owner"},
			{"a minute after the drain", 50 * time.Second, nothing, "a: quiet owner, c: previous owner"},
		},
		"a speaker hangs for a moment": {
			{"at first", 0, nothing, "b: owner"},
			{"hangs", time.Second, forwardOnly("node-b", false), "a: quiet owner for b"},
			{"resumes", time.Second, func(c *movingCluster) {
				c.view.Speakers, c.view.Forwarding = abc, nil
				c.nodes["node-b"].Replaced(c.ownersWithout("node-b"))
			}, "a: previous owner, b: quiet owner"},
		},
		"a speaker crashes, and traffic is local": {
			{"at first", 0, local, "b: owner"},
			{"crashed", time.Second, forwardOnly("node-b", true), "a: quiet owner for b"},
		},
		"a speaker restarts, and its node has the only local endpoint: another node answers on its behalf": {
			{"at first", 0, func(c *movingCluster) {
				local(c)
				c.endpoints = c.endpoints[1:]
			}, "b: owner"},
			{"stopped", time.Second, forwardOnly("node-b", true), "a: quiet owner for b"},
			{"back", time.Second, func(c *movingCluster) {
				c.view.Forwarding = nil
				start("node-b")(c)
			}, "b: owner"},
			{"the speaker and its node stop", time.Second, stop("node-b"), ""},
		},
		"a speaker hangs, and traffic is local: the pods of its node may hang, too": {
			{"at first", 0, local, "b: owner"},
			{"hangs", time.Second, forwardOnly("node-b", false), "a: owner"},
		},
		"the speaker of the previous owner restarts": {
			{"at first", 0, nothing, "b: owner"},
			{"excluded", time.Second, exclude("node-b", true), "a: quiet owner, b: previous owner"},
			{"stopped", time.Second, forwardOnly("node-b", true), "a: quiet owner for b"},
			{"back", time.Second, func(c *movingCluster) {
				start("node-b")(c)
				c.view.Forwarding = nil
			}, "a: quiet owner, b: previous owner"},
			{"a minute after the address moved", 58 * time.Second, nothing, "a: owner, b: previous owner"},
			{"a minute after the restart", 2 * time.Second, nothing, "a: owner"},
		},
		"the L2Advertisement selects other nodes": {
			{"at first", 0, func(c *movingCluster) {
				for _, n := range abc {
					c.report(n, plan.Report{Networks: networks("eth0 10.0.0.7/24")})
				}
			}, "b: owner"},
			{"selects another node", time.Second, func(c *movingCluster) { c.advertise(lb.L2Advertisement{Nodes: abc[:1]}) }, "a: quiet owner, b: previous owner"},
			{"selects all nodes again", time.Second, func(c *movingCluster) { c.advertise(lb.L2Advertisement{}) }, "a: previous owner, b: quiet owner"},
		},
		"a speaker stops, and then its node stops": {
			{"at first", 0, nothing, "b: owner"},
			{"stopped", time.Second, forwardOnly("node-b", true), "a: quiet owner for b"},
			{"node down", time.Second, func(c *movingCluster) { c.view.Forwarding = nil }, "a: owner"},
		},
		"the previous owner loses its network": {
			{"at first", 0, nothing, "b: owner"},
			{"excluded", time.Second, exclude("node-b", true), "a: quiet owner, b: previous owner"},
			{"cut off", time.Second, func(c *movingCluster) {
				for _, n := range abc {
					c.report(n, plan.Report{Networks: networks("eth0 10.0.0.7/24")})
				}
				c.report("node-b", plan.Report{Networks: networks("eth1 ::/0")})
			}, "a: owner"},
		},
		"the previous owner loses its endpoint": {
			{"at first", 0, local, "b: owner"},
			{"excluded", time.Second, exclude("node-b", true), "a: quiet owner, b: previous owner"},
			{"without endpoint", time.Second, func(c *movingCluster) { c.endpoints = c.endpoints[:1] }, "a: owner"},
		},
		"the Service loses all endpoints": {
			{"at first", 0, nothing, "b: owner"},
			{"excluded", time.Second, exclude("node-b", true), "a: quiet owner, b: previous owner"},
			{"without endpoints", time.Second, func(c *movingCluster) { c.endpoints = nil }, ""},
		},
		"without drain time": {
			{"at first", 0, func(c *movingCluster) { c.view.DrainTime = 0 }, "b: owner"},
			{"excluded", time.Second, exclude("node-b", true), "a: owner"},
		},
		"without drain time, a speaker restarts: nothing moves": {
			{"at first", 0, func(c *movingCluster) { c.view.DrainTime = 0 }, "b: owner"},
			{"stopped", time.Second, forwardOnly("node-b", true), "a: quiet owner for b"},
			{"back", time.Second, func(c *movingCluster) {
				c.view.Forwarding = nil
				start("node-b")(c)
			}, "b: owner"},
		},
		"the drain time changes to 0 while an address moves": {
			{"at first", 0, nothing, "b: owner"},
			{"excluded", time.Second, exclude("node-b", true), "a: quiet owner, b: previous owner"},
			{"without drain time", time.Second, func(c *movingCluster) { c.advertise(lb.L2Advertisement{DrainTime: new(time.Duration)}) }, "a: owner"},
		},
		"one of two L2Advertisements has the drain time 0": {
			{"at first", 0, func(c *movingCluster) {
				c.advertise(lb.L2Advertisement{}, lb.L2Advertisement{DrainTime: new(time.Duration)})
			}, "b: owner"},
			{"excluded", time.Second, exclude("node-b", true), "a: owner"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newMovingCluster()
			for _, s := range steps {
				s.change(c)
				if diff := cmp.Diff(s.want, c.decide(s.after)); diff != "" {
					t.Fatalf("%s (-want +got):\n%s", s.what, diff)
				}
			}
		})
	}
}

// Both nodes have announced the address, and each may have clients. A node must not redirect the clients of the other node.
func TestNodesKeepTheirClientsAfterAPartition(t *testing.T) {
	c := newMovingCluster()
	pair := abc[:2]
	c.view.Speakers = pair
	c.decide(0)
	for _, n := range pair {
		c.view.Speakers = []lb.NodeName{n}
		if got, want := c.decide(time.Second), strings.TrimPrefix(string(n), "node-")+": owner"; got != want {
			t.Errorf("alone: %s, want %s", got, want)
		}
	}
	c.view.Speakers = pair
	for _, n := range pair {
		c.nodes[n].Replaced(c.ownersWithout(n))
	}
	if got, want := c.decide(time.Second), "a: previous owner, b: quiet owner"; got != want {
		t.Errorf("together again: %s, want %s", got, want)
	}
}

// node-a loses contact with both other speakers. It answers on behalf of the owner, node-b, but does not redirect any clients.
// Then node-a sees node-c again, and later node-b.
func TestANodeThatWasAloneDoesNotRedirectTheClientsOfAnAbsentOwner(t *testing.T) {
	c := newMovingCluster()
	c.decide(0)
	c.view.Speakers, c.view.Forwarding = []lb.NodeName{"node-a"}, map[lb.NodeName]bool{"node-b": true}
	c.decide(time.Second)
	c.view.Speakers = without(abc, "node-b")
	c.nodes["node-a"].Replaced(c.ownersWithout("node-a"))
	c.decide(time.Second)
	c.view.Speakers, c.view.Forwarding = abc, nil
	if got, want := c.decide(100*time.Millisecond), "a: previous owner, b: owner"; got != want {
		t.Errorf("together again: %s, want %s", got, want)
	}
}

// node-c loses contact first with the owner, node-b, and then with node-a. So node-c assumes that it takes the address over from node-a.
// In fact, the clients have used node-b all the time.
func TestAnIsolatedNodeDoesNotRedirectClientsAfterItsReturn(t *testing.T) {
	only := func(nodes ...lb.NodeName) []lb.NodeName { return nodes }
	for name, tc := range map[string]struct {
		speakers   [][]lb.NodeName
		forwarding map[lb.NodeName]bool
	}{
		"both nodes return together": {speakers: [][]lb.NodeName{abc}},
		"the owner returns first":    {speakers: [][]lb.NodeName{only("node-b", "node-c"), abc}},
		"only gossip was interrupted": {
			speakers: [][]lb.NodeName{only("node-b", "node-c")}, forwarding: map[lb.NodeName]bool{"node-a": true, "node-b": true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newMovingCluster()
			c.decide(0)
			c.view.Forwarding = tc.forwarding
			var roles string
			for _, c.view.Speakers = range slices.Concat([][]lb.NodeName{only("node-a", "node-c"), only("node-c")}, tc.speakers) {
				roles = c.decide(10 * time.Millisecond)
			}
			if !strings.HasSuffix(roles, "c: previous owner") {
				t.Errorf("%s, want c: previous owner", roles)
			}
		})
	}
}

// After any sequence of changes, the owner redirects all clients to itself, or the previous owner still serves them. No other node answers.
func TestEveryClientIsServedWhileAddressesMove(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 300 {
		c := newMovingCluster()
		c.decide(0)
		for range 20 {
			n := abc[random.IntN(len(abc))]
			switch excluded := &c.node(n).Excluded; {
			case random.IntN(2) == 0:
				*excluded = !*excluded
			case slices.Contains(c.view.Speakers, n):
				c.view.Speakers = without(c.view.Speakers, n)
			default:
				c.view.Speakers = append(slices.Clone(c.view.Speakers), n)
				slices.Sort(c.view.Speakers)
				c.start(n)
			}
			c.decide(time.Second)
			roles := c.decide(5 * time.Second) // after a recall
			quiet, last := strings.Count(roles, "quiet owner"), strings.Count(roles, "previous owner")
			if owners := strings.Count(roles, "owner") - last; quiet != last || owners > 1 {
				t.Fatalf("%s, excluded: %v", roles, fmt.Sprint(c.view.Nodes))
			}
		}
	}
}
