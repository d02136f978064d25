package fitness_test

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

var (
	abc     = []lb.NodeName{"a", "b", "c"}
	healthy = fitness.Signs{Proxy: fitness.Works, API: fitness.Works, PodNetwork: fitness.Both(fitness.Works)}
)

// pods returns one serving endpoint for each letter, on the node with that name.
func pods(nodes string) (out []lb.Endpoint) {
	for i, node := range nodes {
		target := lb.Target{Address: netip.AddrFrom4([4]byte{10, 0, byte(node), byte(i)})}
		out = append(out, lb.Endpoint{Node: lb.NodeName(node), Serving: true, Target: target})
	}
	return out
}

func grades(nodes fitness.Nodes, d fitness.Demand) string {
	c := fitness.Compare(nodes, abc, d)
	var out []string
	for _, name := range abc {
		out = append(out, c.Of(name).Grade.String())
	}
	return strings.Join(out, " ")
}

func TestGrades(t *testing.T) {
	proxyFails := func(n *fitness.Node) { n.Proxy = fitness.Failed }
	proxySilent := func(n *fitness.Node) { n.Proxy = fitness.Silent }
	apiLost := func(n *fitness.Node) { n.API = fitness.Failed }
	tunnelFails := func(n *fitness.Node) { n.PodNetwork = fitness.Both(fitness.Failed) }
	tunnelSilent := func(n *fitness.Node) { n.PodNetwork = fitness.Both(fitness.Silent) }
	unavailable := func(n *fitness.Node) { n.NetworkUnavailable = true }
	refuted := func(n *fitness.Node) { *n = fitness.Node{Signs: healthy, NetworkUnavailable: true, NetworkLost: true} }
	lost := func(n *fitness.Node) { *n = fitness.Node{NetworkUnavailable: true, NetworkLost: true} }
	frozen := func(n *fitness.Node) { n.Frozen = true }
	for _, c := range []struct {
		name           string
		fault          func(*fitness.Node)
		on, pods       string
		local, changed bool
		want           string
	}{
		{"a failed proxy", proxyFails, "a", "abc", false, false, "doubtful fit fit"},
		{"a failed proxy and a change", proxyFails, "a", "abc", false, true, "unfit fit fit"},
		{"no health port anywhere", proxySilent, "abc", "abc", false, true, "fit fit fit"},
		{"a proxy that has not started", proxySilent, "a", "abc", false, false, "doubtful fit fit"},
		{"a lost API server", apiLost, "ab", "abc", false, false, "doubtful doubtful fit"},
		{"a lost API server and a change", apiLost, "a", "abc", false, true, "unfit fit fit"},
		{"no API server anywhere", apiLost, "abc", "abc", false, true, "fit fit fit"},
		{"a short NetworkUnavailable", unavailable, "a", "abc", false, true, "doubtful fit fit"},
		{"a long NetworkUnavailable", lost, "a", "abc", false, false, "doubtful fit fit"},
		{"a long NetworkUnavailable while the pod network works", refuted, "a", "abc", false, false, "doubtful fit fit"},
		{"NetworkUnavailable everywhere", lost, "abc", "abc", false, false, "fit fit fit"},
		{"a blocked tunnel", tunnelFails, "a", "abc", false, false, "unfit fit fit"},
		{"a blocked tunnel and local traffic", tunnelFails, "a", "abc", true, false, "fit fit fit"},
		{"a blocked tunnel on the node of all pods", tunnelFails, "a", "aa", false, false, "fit unfit unfit"},
		{"a blocked tunnel on the node of half the pods", tunnelFails, "a", "ab", false, false, "doubtful fit fit"},
		{"a blocked tunnel on the node of most pods", tunnelFails, "a", "aab", false, false, "fit fit fit"},
		{"a tunnel that never answered", tunnelSilent, "a", "bc", false, false, "doubtful fit fit"},
		{"a frozen node", frozen, "a", "abc", false, false, "fit fit fit"},
		{"a frozen node and local traffic", frozen, "a", "abc", true, false, "unfit fit fit"},
	} {
		nodes := fitness.Nodes{}
		for _, name := range abc {
			n := fitness.Node{Signs: healthy}
			if strings.Contains(c.on, string(name)) {
				c.fault(&n)
			}
			nodes[name] = n
		}
		d := fitness.Demand{Service: lb.Service{LocalTraffic: c.local}, Endpoints: pods(c.pods)}
		if c.changed {
			d.Changes = d.Changes.After(fitness.Rules{Service: d.Service, Endpoints: pods("ccba")}, fitness.Rules{Service: d.Service, Endpoints: d.Endpoints}, time.Second)
		}
		if got := grades(nodes, d); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestSomeCandidateIsAlwaysFit(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	all := []fitness.Evidence{fitness.Unchecked, fitness.Works, fitness.Faltering, fitness.Failed, fitness.Recovered, fitness.Silent, fitness.HasPodRoutes, fitness.LacksPodRoutes, "from the future"}
	pick := func() fitness.Evidence { return all[r.IntN(len(all))] }
	for range 5000 {
		nodes := fitness.Nodes{}
		for _, name := range abc {
			n := fitness.Node{Signs: fitness.Signs{Proxy: pick(), API: pick(), PodNetwork: fitness.ByFamily[fitness.Evidence]{IPv4: pick(), IPv6: pick()}}, NetworkUnavailable: r.IntN(3) == 0, Frozen: r.IntN(5) == 0}
			n.NetworkLost = n.NetworkUnavailable && r.IntN(2) == 0
			nodes[name] = n
		}
		d := fitness.Demand{Service: lb.Service{LocalTraffic: r.IntN(2) == 0}, Endpoints: pods("aabc"[r.IntN(4):])}
		d.Changes = d.Changes.After(fitness.Rules{}, fitness.Rules{Service: d.Service, Endpoints: d.Endpoints}, time.Duration(r.IntN(2)))
		if got := grades(nodes, d); !slices.Contains(strings.Fields(got), "fit") {
			t.Fatalf("grades are %s for %+v and %+v", got, nodes, d)
		}
	}
}

// The nodes notice the outage up to 4 s apart, and its end up to 8 s apart.
func TestACommonOutageMovesNothing(t *testing.T) {
	sensors := []fitness.Sensor{{Patience: 5 * time.Second}, {Patience: 5 * time.Second}, {Patience: 5 * time.Second}}
	failures := 0
	for now := time.Duration(0); now < time.Minute; now += 100 * time.Millisecond {
		nodes := fitness.Nodes{}
		for i, name := range abc {
			offset := time.Duration(i) * 2 * time.Second
			sensors[i].Record(now < 5*time.Second+offset || now > 30*time.Second+2*offset, now)
			nodes[name] = fitness.Node{Signs: fitness.Signs{API: sensors[i].Evidence()}}
		}
		if nodes["c"].API == fitness.Failed {
			failures++
		}
		if got := grades(nodes, fitness.Demand{Endpoints: pods("abc")}); got != "fit fit fit" {
			t.Fatalf("after %s, the grades are %s for %+v", now, got, nodes)
		}
	}
	if failures == 0 || sensors[2].Evidence() != fitness.Works {
		t.Errorf("the sensor failed %d times, and ends as %q", failures, sensors[2].Evidence())
	}
}

func TestOnlyChangesDuringTheOutageCount(t *testing.T) {
	before := fitness.Rules{Service: lb.Service{UID: "1"}, Endpoints: pods("bc")}
	withPort := before
	withPort.Service.Ports = []lb.Port{{Protocol: "TCP", Number: 443}}
	local := fitness.Rules{Service: lb.Service{LocalTraffic: true}, Endpoints: pods("abc")}
	for _, c := range []struct {
		name          string
		before, after fitness.Rules
		at            time.Duration
		want          fitness.Grade
	}{
		{"a pod is replaced", before, fitness.Rules{Service: before.Service, Endpoints: pods("cc")}, 30 * time.Second, fitness.Unfit},
		{"a pod is replaced while the check falters", before, fitness.Rules{Service: before.Service, Endpoints: pods("cc")}, 11 * time.Second, fitness.Unfit},
		{"a pod was replaced earlier", before, fitness.Rules{Service: before.Service, Endpoints: pods("cc")}, 8 * time.Second, fitness.Doubtful},
		{"a pod is added", before, fitness.Rules{Service: before.Service, Endpoints: pods("bca")}, 30 * time.Second, fitness.Doubtful},
		{"the first pod is added", fitness.Rules{Service: before.Service}, before, 30 * time.Second, fitness.Unfit},
		{"a port is added", before, withPort, 30 * time.Second, fitness.Unfit},
		{"a port is removed", withPort, before, 30 * time.Second, fitness.Doubtful},
		{"the Service is new", fitness.Rules{}, before, 30 * time.Second, fitness.Unfit},
		{"a local Service loses the pod of another node", local, fitness.Rules{Service: local.Service, Endpoints: pods("ab")}, 30 * time.Second, fitness.Doubtful},
		{"a local Service replaces the node's pod", local, fitness.Rules{Service: local.Service, Endpoints: pods("cba")}, 30 * time.Second, fitness.Unfit},
	} {
		var record fitness.Record
		record.Observe(healthy, false, time.Second)
		record.Observe(fitness.Signs{Proxy: fitness.Faltering}, false, 10*time.Second)
		nodes := fitness.Nodes{"a": record.Observe(fitness.Signs{Proxy: fitness.Failed}, false, 20*time.Second), "b": {Signs: healthy}}
		d := fitness.Demand{Service: c.after.Service, Endpoints: c.after.Endpoints, Changes: fitness.Changes{}.After(c.before, c.after, c.at)}
		if got := fitness.Compare(nodes, abc, d).Of("a").Grade; got != c.want {
			t.Errorf("%s: the node is %s, want %s", c.name, got, c.want)
		}
	}
}

func TestNetworkUnavailableHasItsGrace(t *testing.T) {
	var record fitness.Record
	record.Observe(healthy, true, time.Second)
	deadline, exists := record.Deadline(time.Second)
	if !exists || record.Observe(healthy, true, deadline-1).NetworkLost || !record.Observe(healthy, true, deadline).NetworkLost {
		t.Errorf("the grace does not end at the deadline %s", deadline)
	}
	record.Observe(healthy, false, time.Minute)
	if record.Observe(healthy, true, 2*time.Minute).NetworkLost {
		t.Error("the condition gets no grace the second time")
	}
}

func TestASilentCheckIsAFindingOnlyIfItWorksElsewhere(t *testing.T) {
	silent := fitness.Node{Signs: fitness.Signs{Proxy: fitness.Silent}}
	if got := (fitness.Nodes{"a": silent, "b": silent}).Findings("a"); got != nil {
		t.Errorf("without any health port, the findings are %v", got)
	}
	if got := (fitness.Nodes{"a": silent, "b": {Signs: healthy}}).Findings("a"); len(got) != 1 || got[0].Reason != lb.ProxyFailed {
		t.Errorf("beside a node that works, the findings are %v", got)
	}
}

func TestANewAddressOutdatesOnlyItsOwnRules(t *testing.T) {
	first, second := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	before := fitness.Rules{Service: lb.Service{Addresses: []netip.Addr{first}}, Endpoints: pods("bc")}
	after := fitness.Rules{Service: lb.Service{Addresses: []netip.Addr{first, second}}, Endpoints: pods("bc")}
	var record fitness.Record
	record.Observe(healthy, false, time.Second)
	nodes := fitness.Nodes{"a": record.Observe(fitness.Signs{Proxy: fitness.Failed}, false, 20*time.Second), "b": {Signs: healthy}}
	changes := fitness.Changes{}.After(before, after, 30*time.Second)
	for address, want := range map[netip.Addr]fitness.Grade{first: fitness.Doubtful, second: fitness.Unfit} {
		d := fitness.Demand{Service: after.Service, Address: address, Endpoints: after.Endpoints, Changes: changes}
		if got := fitness.Compare(nodes, abc, d).Of("a").Grade; got != want {
			t.Errorf("for %s, the node without kube-proxy is %s, want %s", address, got, want)
		}
	}
}
