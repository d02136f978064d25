package diagnosis

import (
	"fmt"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/deadpods"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/plan"
)

// survey returns what the reports show now. It has no history, so it knows of no change of a Service. The controller's conditions add that.
func (c Cluster) survey() outlook.Survey {
	in := outlook.Input{Nodes: c.Objects.Nodes, Ready: c.Ready, Reports: c.States, Dead: map[lb.NodeName]bool{}}
	if c.lacks("Node") { // then every report counts
		in.Nodes = nil
		in.Ready = map[lb.NodeName]bool{}
		for node := range c.States {
			in.Nodes = append(in.Nodes, lb.Node{Name: node})
			in.Ready[node] = true
		}
	}
	var ready []lb.NodeName
	for node, isReady := range in.Ready {
		if isReady {
			ready = append(ready, node)
		}
	}
	silences := map[lb.NodeName][]lb.Silence{}
	for node, r := range c.States {
		silences[node] = r.Silences
	}
	for _, loss := range deadpods.Judge(ready, c.Objects.Roster(), silences).Lost {
		in.Dead[loss.Node] = true
	}
	return new(outlook.Observer).Observe(in, time.Second)
}

// findings returns one Problem for each given reason that some node has.
func (d *Diagnosis) findings(reasons ...lb.Reason) (out []Problem) {
	found := map[lb.Reason][]string{}
	for _, node := range d.surveyedNodes() {
		if d.nodes.Dead[node] {
			found[lb.NodeDead] = append(found[lb.NodeDead], fmt.Sprintf("%s: %s", node, fitness.DeadText))
		}
		for _, f := range d.nodes.Known.Findings(node) {
			found[f.Reason] = append(found[f.Reason], fmt.Sprintf("%s: %s", node, f.Text))
		}
	}
	for _, reason := range reasons {
		if texts := found[reason]; len(texts) > 0 {
			out = append(out, newProblem(string(reason), summary(texts[0], len(texts)), d.commandFor(reason)))
		}
	}
	return out
}

func (d *Diagnosis) commandFor(reason lb.Reason) string {
	if reason == lb.NodeNetworkUnavailable {
		return "kubectl describe nodes"
	}
	return getCommand(d.Namespace, "configurationstates -o yaml")
}

// surveyedNodes returns the nodes that have a report or are known to be up, sorted.
func (d *Diagnosis) surveyedNodes() (out []lb.NodeName) {
	for node := range d.States {
		out = append(out, node)
	}
	for node := range d.nodes.Known {
		out = append(out, node)
	}
	for node := range d.nodes.Dead {
		out = append(out, node)
	}
	return lb.SortedSet(out)
}

// nodeFindings returns dead nodes and failed checks as problems. The other findings are notes: if they fail clients, the Service has the problem.
func (d *Diagnosis) nodeFindings() (problems, notes []Problem) {
	failed := map[lb.Reason]bool{lb.NodeDead: true}
	for _, n := range d.nodes.Known {
		for reason, e := range map[lb.Reason]fitness.Evidence{lb.ProxyFailed: n.Proxy, lb.APIServerLost: n.API, lb.PodNetworkFailed: n.AnyPodNetwork()} {
			failed[reason] = failed[reason] || e == fitness.Failed
		}
		if n.Proxy.IsBad() && n.ProxyStalled.Has(true) {
			failed[lb.ProxyFailed] = true
		}
	}
	for _, reason := range []lb.Reason{lb.NodeDead, lb.ProxyFailed, lb.APIServerLost, lb.NodeNetworkUnavailable, lb.PodNetworkFailed} {
		if failed[reason] {
			problems = append(problems, d.findings(reason)...)
		} else {
			notes = append(notes, d.findings(reason)...)
		}
	}
	return problems, notes
}

const openTunnel = "If connections fail, allow the tunnel of the network plugin between all nodes: " +
	"usually UDP port 8472 or 4789 for VXLAN, or IP protocol 4 for IPIP."

// silentPodNetworkNotes returns a note if the check of the pod network gets no answer on any node.
// That is no finding of a node, and no problem: a firewall may drop only the check.
func (d *Diagnosis) silentPodNetworkNotes() []Problem {
	var silent []lb.NodeName
	for node, n := range d.nodes.Known {
		switch evidence := n.AnyPodNetwork(); {
		case evidence == fitness.Silent:
			silent = append(silent, node)
		case evidence != fitness.Unchecked:
			return nil
		}
	}
	if len(silent) == 0 {
		return nil
	}
	return []Problem{{
		Message: "no node is known to reach the pods of another node: the check has never worked on " + lb.JoinNames(lb.SortedSet(silent)),
		Reason:  string(lb.PodNetworkFailed),
		Remedy:  openTunnel,
	}}
}

// whyFailing returns why clients of an announced Service fail, or nil. It does not wait for the controller, which may be on the dead node.
func (d *Diagnosis) whyFailing(s Service) *fault {
	if d.nodes.IsCalm() {
		return nil
	}
	service := plan.ServiceEndpoints{Service: s.Service, Endpoints: d.Endpoints[s.Key]}
	var entrances []outlook.Entrance
	for _, a := range d.addressesOf(s, d.down) {
		nodes := append([]lb.NodeName{a.Layer2, a.OwnedBy}, a.BGP...)
		nodes = slices.DeleteFunc(nodes, func(node lb.NodeName) bool { return node == "" || d.nodes.Dead[node] })
		e := outlook.Entrance{Address: a.Address, Nodes: nodes}
		unfit := d.nodes.Unfit(service, e)
		e.Nodes = slices.DeleteFunc(nodes, func(node lb.NodeName) bool { return unfit[node] != "" })
		entrances = append(entrances, e)
	}
	f := d.nodes.Failure(service, entrances)
	if f.Reason == "" {
		return nil
	}
	return &fault{effect: failing, reason: string(f.Reason), message: f.Message}
}

// notesFor returns the findings of the nodes that announce a Service.
func (d *Diagnosis) notesFor(addresses []Address) (out []Problem) {
	var nodes []lb.NodeName
	for _, a := range addresses {
		nodes = slices.Concat(nodes, []lb.NodeName{a.Layer2, a.OwnedBy}, a.BGP)
	}
	for _, node := range lb.SortedSet(nodes) {
		for _, f := range d.nodes.Known.Findings(node) {
			out = append(out, newProblem(string(f.Reason), fmt.Sprintf("%s: %s", node, f.Text), ""))
		}
	}
	return out
}

// describeFindings returns what may make the routes of a node the last choice, as the end of a sentence.
func (d *Diagnosis) describeFindings(node lb.NodeName) (text string) {
	for _, f := range d.nodes.Known.Findings(node) {
		text += "; " + f.Text
	}
	return text
}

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
		remedy:  openTunnel,
	},
	{name: "Nodes reach the API server", reason: lb.APIServerLost, sign: func(s fitness.Signs) fitness.Evidence { return s.API }},
}

// checkSigns passes a check only with current evidence from each node that has a speaker. The hints say how to get evidence that is missing.
func (d *Diagnosis) checkSigns() (checks []Check, hints []Problem) {
	problems, notes := d.nodeFindings()
	notes = append(notes, d.silentPodNetworkNotes()...)
	for _, c := range signChecks {
		isAbout := func(p Problem) bool { return p.Reason == string(c.reason) }
		check := Check{Name: c.name}
		if i := slices.IndexFunc(problems, isAbout); i >= 0 {
			check.Problems = []Problem{problems[i]}
		}
		nodes, why := d.withoutEvidence(c)
		switch {
		case len(check.Problems) > 0:
		case runsMetalLB(d.Cluster):
			check.Skipped = metalLBRuns
		case d.lacks("ConfigurationState"):
		case len(d.States) == 0:
			check.Skipped = "not checked: no speaker reports"
		case len(nodes) > 0:
			check.Skipped = fmt.Sprintf("not checked on %s: %s", lb.JoinNames(nodes), why)
			if why == c.silence && !slices.ContainsFunc(notes, isAbout) {
				hints = append(hints, Problem{Message: check.Skipped, Remedy: c.remedy})
			}
		}
		checks = append(checks, d.needs(check, "ConfigurationState"))
	}
	return checks, hints
}

// withoutEvidence returns the nodes on which a check is not known to work, and the cause on the first of them.
func (d *Diagnosis) withoutEvidence(c signCheck) (nodes []lb.NodeName, why string) {
	for _, node := range d.surveyedNodes() {
		r, hasSpeaker := d.States[node]
		n, isUp := d.nodes.Known[node]
		var cause string
		switch evidence := c.sign(n.Signs); {
		case !hasSpeaker, evidence.IsGood():
			continue
		case !isUp, d.nodes.WithoutAPI[node]:
			cause = "the report is out of date"
		case !r.Typed:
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
