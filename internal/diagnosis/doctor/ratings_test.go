package doctor_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/doctor"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// Node a is healthy. What b shows is either a problem or a hint, in doctor as in status.
func TestOnlyEvidenceIsAProblem(t *testing.T) {
	stalled := fitness.Signs{Proxy: fitness.Silent, ProxyStalled: fitness.Both(true)}
	contest := map[lb.Reason][]string{lb.StatusContested: {"a announces the same Services"}}
	for name, test := range map[string]struct {
		unavailable bool
		signs       fitness.Signs
		problems    map[lb.Reason][]string
		text        string
		isProblem   bool
	}{
		"NetworkUnavailable alone": {unavailable: true, text: "b: the condition NetworkUnavailable"},
		"a silent kube-proxy": {
			signs: fitness.Signs{Proxy: fitness.Silent}, text: "b: kube-proxy has never answered",
		},
		"a silent pod network": {
			signs: fitness.Signs{PodNetwork: fitness.Both(fitness.Silent)}, text: "b: no other node",
		},
		"a stalled kube-proxy": {signs: stalled, text: "b: kube-proxy cannot write", isProblem: true},
		"two announcing nodes": {
			problems: contest, text: "Services. Let the speakers of these nodes reach", isProblem: true,
		},
	} {
		working := fitness.Signs{Proxy: fitness.Works, PodNetwork: fitness.Both(fitness.Works)}
		c := diagnosis.Cluster{
			Ready: map[lb.NodeName]bool{"a": true, "b": true},
			States: map[lb.NodeName]report.Node{
				"a": {Signs: working},
				"b": {Signs: test.signs, Problems: test.problems},
			},
		}
		c.Objects.Nodes = []lb.Node{{Name: "a"}, {Name: "b", NetworkUnavailable: test.unavailable}}
		d := diagnosis.New(c)
		says := func(p diagnosis.Problem) bool { return strings.Contains(p.Message+". "+p.Remedy, test.text) }
		wantRating := func(command string, problems, hints []diagnosis.Problem) {
			isProblem, isHint := slices.ContainsFunc(problems, says), slices.ContainsFunc(hints, says)
			if isProblem != test.isProblem || isHint == test.isProblem {
				t.Errorf("%s: %s has the problems %v and the hints %v", name, command, problems, hints)
			}
		}

		checkup := doctor.Examine(d, doctor.Surroundings{})
		var problems []diagnosis.Problem
		for _, check := range checkup.Checks {
			problems = append(problems, check.Problems...)
		}
		wantRating("doctor", problems, checkup.Hints)
		overview := d.Overview()
		wantRating("status", overview.Problems, overview.Notes)
	}
}

func TestAnOlderSpeakerDoesNotPassForStrictARP(t *testing.T) {
	older := report.Node{
		Host:     &lb.Host{IPVS: true},
		Problems: map[lb.Reason][]string{lb.NodeMisconfigured: {"any words"}},
	}
	d := diagnosis.New(diagnosis.Cluster{States: map[lb.NodeName]report.Node{"a": older}})
	checks := doctor.Examine(d, doctor.Surroundings{}).Checks
	i := slices.IndexFunc(checks, func(c doctor.Check) bool { return c.Name == "kube-proxy leaves ARP to Herald" })
	compare(t, checks[i], nil, true)
}
