package fitness_test

import (
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// changedAt returns the demand of a Service in one IP family, one of whose pods has been replaced.
func changedAt(at fitness.Time, ipv6 bool) fitness.Demand {
	before, after := fitness.Rules{Endpoints: pods("cba")}, fitness.Rules{Endpoints: pods("abc")}
	for i := range after.Endpoints {
		before.Endpoints[i].IPv6 = ipv6
		after.Endpoints[i].IPv6 = ipv6
	}
	return fitness.Demand{Endpoints: after.Endpoints, Changes: fitness.Changes{}.After(before, after, at)}
}

func TestAFaultOfOneFamilyCostsTheOtherNothing(t *testing.T) {
	tunnel := healthy
	tunnel.PodNetwork.IPv6 = fitness.Failed
	rules := healthy
	rules.Proxy = fitness.Failed
	rules.ProxyStalled.IPv6 = true
	for finding, signs := range map[string]fitness.Signs{
		"it does not reach the pods of other nodes (IPv6)": tunnel,
		"kube-proxy cannot write its rules (IPv6)":         rules,
	} {
		nodes := fitness.Nodes{"a": {Signs: signs}, "b": {Signs: healthy}, "c": {Signs: healthy}}
		for ipv6, want := range map[bool]string{false: "fit fit fit", true: "unfit fit fit"} {
			d := changedAt(time.Second, ipv6)
			if got := grades(nodes, d); got != want {
				t.Errorf("%s: the grades for IPv6=%t are %s, want %s", finding, ipv6, got, want)
			}
			if harm := nodes.Harm("a", d, nil); (harm.Reason != "") != ipv6 {
				t.Errorf("%s: the harm for IPv6=%t is %+v", finding, ipv6, harm)
			}
		}
		if got := nodes.Findings("a"); len(got) != 1 || got[0].Text != finding || !nodes.MayDiffer() {
			t.Errorf("the findings are %v, want %q", got, finding)
		}
	}
}

func TestAFamilyThatFailsEverywhereHidesNoFaultOfTheOther(t *testing.T) {
	onlyIPv4 := healthy
	onlyIPv4.PodNetwork.IPv6 = fitness.Failed
	neither := healthy
	neither.PodNetwork = fitness.Both(fitness.Failed)
	nodes := fitness.Nodes{"a": {Signs: neither}, "b": {Signs: onlyIPv4}, "c": {Signs: onlyIPv4}}
	if got := grades(nodes, fitness.Demand{Endpoints: pods("bc")}); got != "unfit fit fit" {
		t.Errorf("the grades are %s", got)
	}
}

func TestAHealthPortThatIsGoneEverywhereProvesNoHarm(t *testing.T) {
	gone := fitness.Node{Signs: fitness.Signs{Proxy: fitness.Failed}}
	stalled := fitness.Node{Signs: fitness.Signs{Proxy: fitness.Failed, ProxyStalled: fitness.Both(true)}}
	for name, c := range map[string]struct {
		nodes fitness.Nodes
		want  lb.Reason
	}{
		"gone everywhere":    {fitness.Nodes{"a": gone, "b": gone}, ""},
		"gone on one node":   {fitness.Nodes{"a": gone, "b": {Signs: healthy}}, lb.ProxyFailed},
		"stalled everywhere": {fitness.Nodes{"a": stalled, "b": stalled}, lb.ProxyFailed},
	} {
		if got := c.nodes.Harm("a", changedAt(time.Second, false), nil).Reason; got != c.want {
			t.Errorf("%s: the harm is %q, want %q", name, got, c.want)
		}
	}
}

// kube-proxy goes on answering that it is healthy until a change has waited for a minute.
func TestAStalledProxyHasMissedTheChangesOfTheLastMinute(t *testing.T) {
	const noticed = 10 * time.Minute
	var record fitness.Record
	record.Observe(healthy, false, time.Second)
	record.Observe(fitness.Signs{Proxy: fitness.Faltering, ProxyStalled: fitness.Both(true)}, false, noticed)
	afterRestart := record.Observe(fitness.Signs{Proxy: fitness.Failed}, false, noticed+time.Minute)
	nodes := fitness.Nodes{"a": afterRestart, "b": {Signs: healthy}, "c": {Signs: healthy}}
	for age, want := range map[time.Duration]string{70 * time.Second: "unfit fit fit", 2 * time.Minute: "doubtful fit fit"} {
		if got := grades(nodes, changedAt(noticed-age, false)); got != want {
			t.Errorf("a change %s earlier: the grades are %s, want %s", age, got, want)
		}
	}
}

func TestOlderProgramsGetTheWorseFamilyThatHasWorked(t *testing.T) {
	for _, c := range [][3]fitness.Evidence{
		{fitness.Works, fitness.Silent, fitness.Works},
		{fitness.Works, fitness.Failed, fitness.Failed},
		{fitness.Unchecked, fitness.Silent, fitness.Silent},
		{fitness.Unchecked, fitness.Unchecked, fitness.Unchecked},
	} {
		signs := fitness.Signs{PodNetwork: fitness.ByFamily[fitness.Evidence]{IPv4: c[0], IPv6: c[1]}}
		if got := signs.AnyPodNetwork(); got != c[2] {
			t.Errorf("%q and %q: got %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

func TestLostRules(t *testing.T) {
	const works, failed, silent = fitness.Works, fitness.Failed, fitness.Silent
	for name, c := range map[string]struct {
		a, others fitness.Evidence
		want      string
	}{
		"on one node":                 {failed, works, "unfit fit fit"},
		"on all nodes":                {failed, failed, "fit fit fit"},
		"the others notice it later":  {failed, fitness.Faltering, "fit fit fit"},
		"the others recover first":    {failed, fitness.Recovered, "fit fit fit"},
		"one node has another proxy":  {silent, works, "fit fit fit"},
		"the others have another one": {failed, silent, "fit fit fit"},
	} {
		a, others := fitness.Node{Signs: healthy}, fitness.Node{Signs: healthy}
		a.Rules.IPv4 = c.a
		others.Rules.IPv4 = c.others
		nodes := fitness.Nodes{"a": a, "b": others, "c": others}
		d := fitness.Demand{Endpoints: pods("abc")}
		if got := grades(nodes, d); got != c.want {
			t.Errorf("%s: the grades are %s, want %s", name, got, c.want)
		}
		lost := c.a == failed
		if harm := nodes.Harm("a", d, nil); harm.Total != lost {
			t.Errorf("%s: the harm is %+v", name, harm)
		}
		if findings := nodes.Findings("a"); (len(findings) > 0) != lost {
			t.Errorf("%s: the findings are %v", name, findings)
		}
	}
}
