package doctor

import (
	"fmt"
	"maps"
	"slices"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// signCheck is a check of "doctor" that rests on one sign of each node.
type signCheck struct {
	name   string
	reason lb.Reason
	sign   func(fitness.Signs) fitness.Evidence
	// silence says what it means if the check has never worked, and remedy what to do about that.
	silence, remedy string
}

var signChecks = []signCheck{
	{
		name: "kube-proxy works on all nodes", reason: lb.ProxyFailed, sign: func(s fitness.Signs) fitness.Evidence { return s.Proxy },
		silence: "nothing answers on port 10256, so a failure of the proxy would go unnoticed",
		remedy:  "Let kube-proxy serve its health check on port 10256 (healthzBindAddress). With Cilium, set its chart value kubeProxyReplacementHealthzBindAddr to 0.0.0.0:10256.",
	},
	{
		name: "Nodes reach the pods of other nodes", reason: lb.PodNetworkFailed,
		sign:    fitness.Signs.AnyPodNetwork,
		silence: "nothing has ever answered through the pod network, so its failure would go unnoticed",
		remedy:  diagnosis.RemedyForTunnel,
	},
	{name: "Nodes reach the API server", reason: lb.APIServerLost, sign: func(s fitness.Signs) fitness.Evidence { return s.API }},
}

// checkSigns passes a check only with current evidence from each node that has a speaker. The hints say how to get evidence that is missing.
func checkSigns(d *diagnosis.Diagnosis, problems, notes []diagnosis.Problem) (checks []Check, hints []diagnosis.Problem) {
	for _, c := range signChecks {
		isAbout := func(p diagnosis.Problem) bool { return p.Reason == string(c.reason) }
		check := Check{Name: c.name}
		if i := slices.IndexFunc(problems, isAbout); i >= 0 {
			check.Problems = []diagnosis.Problem{problems[i]}
		}
		nodes, why := withoutEvidence(d, c)
		switch {
		case len(check.Problems) > 0:
		case d.RunsMetalLB():
			check.Skipped = metalLBRuns
		case d.Lacks("ConfigurationState"):
		case len(d.States) == 0:
			check.Skipped = "not checked: no speaker reports"
		case len(nodes) > 0:
			check.Skipped = fmt.Sprintf("not checked on %s: %s", lb.JoinNames(nodes), why)
			if why == c.silence && !slices.ContainsFunc(notes, isAbout) {
				hints = append(hints, diagnosis.Problem{Message: check.Skipped, Remedy: c.remedy})
			}
		}
		checks = append(checks, needs(d, check, "ConfigurationState"))
	}
	return checks, hints
}

// withoutEvidence returns the nodes on which a check is not known to work, and the cause on the first of them.
func withoutEvidence(d *diagnosis.Diagnosis, c signCheck) (nodes []lb.NodeName, why string) {
	for _, node := range slices.Sorted(maps.Keys(d.States)) {
		r := d.States[node]
		n, isUp := d.Survey.Known[node]
		var cause string
		switch evidence := c.sign(n.Signs); {
		case evidence.IsGood():
			continue
		case !isUp, d.Survey.WithoutAPI[node]:
			cause = "the report is out of date"
		case r.Unread == report.NoFields:
			cause = "the speaker or the CRDs are too old"
		case evidence == fitness.Silent:
			cause = c.silence
		case evidence == fitness.Faltering:
			cause = "the last attempt has failed"
		default:
			cause = "the speaker has no result, or nothing to check with"
		}
		if len(nodes) == 0 {
			why = cause
		}
		nodes = append(nodes, node)
	}
	return nodes, why
}
