package fitness_test

import (
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// podNetworks returns nodes with this evidence for IPv4 on node a, and on the others.
func podNetworks(onA, elsewhere fitness.Evidence) fitness.Nodes {
	with := func(e fitness.Evidence) (n fitness.Node) {
		n.PodNetwork.IPv4 = e
		return n
	}
	return fitness.Nodes{"a": with(onA), "b": with(elsewhere), "c": with(elsewhere)}
}

func TestNetworkUnavailableNeedsASecondSign(t *testing.T) {
	for _, c := range []struct {
		onA, elsewhere fitness.Evidence
		want           fitness.Grade
	}{
		{fitness.Unchecked, fitness.Unchecked, fitness.Doubtful},
		{fitness.Unchecked, fitness.Works, fitness.Doubtful},
		{fitness.HasPodRoutes, fitness.HasPodRoutes, fitness.Doubtful},
		{fitness.Faltering, fitness.Works, fitness.Doubtful},
		{fitness.Silent, fitness.Silent, fitness.Doubtful},
		{fitness.Silent, fitness.Works, fitness.Doubtful},
		{fitness.LacksPodRoutes, fitness.LacksPodRoutes, fitness.Doubtful},
		{fitness.Failed, fitness.Failed, fitness.Doubtful},
		{fitness.Failed, fitness.Works, fitness.Unfit},
		{fitness.LacksPodRoutes, fitness.HasPodRoutes, fitness.Unfit},
	} {
		nodes := podNetworks(c.onA, c.elsewhere)
		nodes["a"] = fitness.Node{Signs: nodes["a"].Signs, NetworkUnavailable: true, NetworkLost: true}
		got := fitness.Compare(nodes, abc, fitness.Demand{Endpoints: pods("abc")}).Of("a")
		if got.Grade != c.want || got.Ends != (c.want == fitness.Unfit) {
			t.Errorf("%q beside %q: got %+v, want %s", c.onA, c.elsewhere, got, c.want)
		}
	}
}

// As when the proxies get a health port, one after the other.
func TestAProxyThatHasNeverAnsweredKeepsItsClients(t *testing.T) {
	silent := fitness.Signs{Proxy: fitness.Silent}
	stalled := fitness.Signs{Proxy: fitness.Silent, ProxyStalled: fitness.Both(true)}
	nodes := fitness.Nodes{"a": {Signs: healthy}, "b": {Signs: silent}, "c": {Signs: stalled}}
	if got := grades(nodes, changedAt(time.Second, false)); got != "fit doubtful unfit" {
		t.Errorf("the grades are %s", got)
	}
}

func TestACheckOfThePodNetworkThatFailsEverywhereProvesNoHarm(t *testing.T) {
	for elsewhere, harms := range map[fitness.Evidence]bool{fitness.Failed: false, fitness.Unchecked: false, fitness.Works: true} {
		nodes := podNetworks(fitness.Failed, elsewhere)
		withIPv6 := nodes["c"]
		withIPv6.PodNetwork.IPv6 = fitness.Works
		nodes["c"] = withIPv6
		for _, name := range abc {
			harm := nodes.Harm(name, fitness.Demand{Endpoints: pods("abc")}, nil)
			if (harm.Reason != "") != harms {
				t.Errorf("beside %q, the harm on %s is %+v", elsewhere, name, harm)
			}
		}
		got := nodes.Findings("a")
		if len(got) != 1 || strings.Contains(got[0].Text, "does not reach") != harms {
			t.Errorf("beside %q, the findings are %v", elsewhere, got)
		}
	}
}

func TestRoutesCountOnlyAgainstANodeWithoutThem(t *testing.T) {
	for _, c := range []struct {
		onA, elsewhere fitness.Evidence
		want           fitness.Grade
	}{
		{fitness.LacksPodRoutes, fitness.HasPodRoutes, fitness.Doubtful},
		{fitness.LacksPodRoutes, fitness.Works, fitness.Doubtful},
		{fitness.LacksPodRoutes, fitness.LacksPodRoutes, fitness.Fit},
		{fitness.LacksPodRoutes, fitness.Unchecked, fitness.Fit},
		{fitness.Unchecked, fitness.HasPodRoutes, fitness.Fit},
		{fitness.Silent, fitness.HasPodRoutes, fitness.Fit},
	} {
		nodes := podNetworks(c.onA, c.elsewhere)
		d := fitness.Demand{Endpoints: pods("abc")}
		got := fitness.Compare(nodes, abc, d).Of("a").Grade
		counts := c.want != fitness.Fit
		isTold := len(nodes.Findings("a")) > 0
		if got != c.want || nodes.MayDiffer() != counts || isTold != counts {
			t.Errorf("%q beside %q: %s with the findings %v, want %s", c.onA, c.elsewhere, got, nodes.Findings("a"), c.want)
		}
		d.Service = lb.Service{LocalTraffic: true}
		if got := grades(nodes, d); got != "fit fit fit" {
			t.Errorf("%q beside %q: the grades for local traffic are %s", c.onA, c.elsewhere, got)
		}
	}
}
