package fitness_test

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// withdrawn returns nodes of which b and c have no IPv4 route to the pods of a.
func withdrawn(kind fitness.RouteKind, check fitness.Evidence) fitness.Nodes {
	nodes := fitness.Nodes{}
	for _, name := range abc {
		var n fitness.Node
		n.PodNetwork = fitness.Both(check)
		n.Routes = fitness.Both(fitness.Routes{Kind: kind})
		if name != "a" {
			n.Routes.IPv4.Missing = fitness.NodeSetOf("a")
		}
		nodes[name] = n
	}
	return nodes
}

func change(nodes fitness.Nodes, name lb.NodeName, edit func(*fitness.Node)) {
	n := nodes[name]
	edit(&n)
	nodes[name] = n
}

func TestGradesAndHarmWithoutTheRouteToOneNode(t *testing.T) {
	unavailable := func(n *fitness.Node) {
		n.NetworkUnavailable = true
		n.NetworkLost = true
	}
	checkFails := func(n *fitness.Node) { n.PodNetwork.IPv4 = fitness.Failed }
	hasRoute := func(n *fitness.Node) { n.Routes.IPv4.Missing = fitness.NodeSet{} }
	hostNetwork := func(n *fitness.Node) { n.Address.IPv4 = pods("a")[0].Target.Address }
	for _, c := range []struct {
		name     string
		kind     fitness.RouteKind
		on       lb.NodeName
		edit     func(*fitness.Node)
		pods     string
		grades   string
		harmedOn string
	}{
		{"pods everywhere", fitness.Direct, "", nil, "abc", "fit doubtful doubtful", "bc"},
		{"the only pod", fitness.Direct, "", nil, "a", "fit doubtful doubtful", "bc"},
		{"pods elsewhere", fitness.Direct, "", nil, "bc", "fit fit fit", ""},
		{"a pod with hostNetwork", fitness.Direct, "a", hostNetwork, "abc", "fit fit fit", ""},
		{"only b lacks it", fitness.Direct, "c", hasRoute, "abc", "fit doubtful fit", "b"},
		{"NetworkUnavailable", fitness.Direct, "a", unavailable, "abc", "fit doubtful doubtful", "bc"},
		{"NetworkUnavailable and the only pod", fitness.Direct, "a", unavailable, "a", "fit unfit unfit", "bc"},
		{"NetworkUnavailable and pods elsewhere", fitness.Direct, "a", unavailable, "bc", "doubtful fit fit", ""},
		{"b pings only a", fitness.Direct, "b", checkFails, "ab", "fit unfit doubtful", "bc"},
		{"b pings only a, and has the pod", fitness.Direct, "b", checkFails, "b", "fit fit fit", ""},
		{"answers need the route", fitness.Tunneled, "", nil, "abc", "doubtful fit fit", "abc"},
		{"a plugin without routes", fitness.NoRoutes, "", nil, "abc", "fit fit fit", ""},
	} {
		for _, check := range []fitness.Evidence{fitness.Works, fitness.HasPodRoutes} {
			nodes := withdrawn(c.kind, check)
			if c.edit != nil {
				change(nodes, c.on, c.edit)
			}
			d := fitness.Demand{Endpoints: pods(c.pods)}
			if got := grades(nodes, d); got != c.grades {
				t.Errorf("%s, %s: the grades are %s, want %s", c.name, check, got, c.grades)
			}
			for _, name := range abc {
				harm := nodes.Harm(name, d, nil)
				if (harm.Node == "a") != strings.Contains(c.harmedOn, string(name)) {
					t.Errorf("%s, %s: the harm on %s is %+v", c.name, check, name, harm)
				}
			}
		}
	}
}

func TestAMissingRouteSparesLocalTrafficAndTheOtherFamily(t *testing.T) {
	nodes := withdrawn(fitness.Direct, fitness.Works)
	for _, d := range []fitness.Demand{
		{Service: lb.Service{LocalTraffic: true}, Endpoints: pods("abc")},
		{Address: netip.MustParseAddr("2001:db8::1"), Endpoints: pods("abc")},
	} {
		got := grades(nodes, d)
		harm := nodes.Harm("b", d, nil)
		if got != "fit fit fit" || harm.Reason != "" {
			t.Errorf("%+v: the grades are %s, and the harm is %+v", d, got, harm)
		}
	}
}

// The speakers notice that one after another.
func TestTheRoutesOfADeadNodeMayGo(t *testing.T) {
	nodes := withdrawn(fitness.Direct, fitness.Works)
	change(nodes, "c", func(n *fitness.Node) { n.Routes.IPv4.Missing = fitness.NodeSet{} })
	delete(nodes, "a")
	got := fitness.Compare(nodes, abc[1:], fitness.Demand{Endpoints: pods("abc")}).Of("b")
	if got.Grade != fitness.Fit || nodes.MayDiffer() || nodes.Findings("a") != nil {
		t.Errorf("the verdict is %+v, and the findings are %v", got, nodes.Findings("a"))
	}
}

func TestTheFindingNamesWhosePluginToCheck(t *testing.T) {
	three := withdrawn(fitness.Direct, fitness.Works)
	two := withdrawn(fitness.Direct, fitness.Works)
	delete(two, "c")
	change(two, "b", func(n *fitness.Node) {
		n.Routes.IPv4.Kind = fitness.NoRoutes
		n.PodNetwork.IPv4 = fitness.Failed
	})
	for want, nodes := range map[string]fitness.Nodes{
		"the route to its pods (IPv4) is missing on b, c; check the network plugin on a":       three,
		"the route to its pods (IPv4) is missing on b; check the network plugin on a and on b": two,
	} {
		got := nodes.Findings("a")
		if len(got) != 1 || got[0].Text != want || nodes.Findings("b") != nil || !nodes.MayDiffer() {
			t.Errorf("the findings are %v and %v, want only %q", got, nodes.Findings("b"), want)
		}
	}
	both := fitness.Compare(two, abc[:2], fitness.Demand{Endpoints: pods("abb")})
	if both.Of("a").Grade != fitness.Fit || both.Of("b").Grade != fitness.Unfit {
		t.Errorf("of two nodes, a is %+v, and b is %+v", both.Of("a"), both.Of("b"))
	}
}
