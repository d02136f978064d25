package diagnosis

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/deadpods"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
)

// survey returns what the reports show now. It has no history, so it knows of no change of a
// Service. The controller's conditions add that.
func (c Cluster) survey() outlook.Survey {
	in := outlook.Input{Nodes: c.Objects.Nodes, Ready: c.Ready, Reports: c.States, Dead: map[lb.NodeName]bool{}}
	if c.Lacks("Node") { // then every report counts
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

// mayBeOff reports whether a node counts as dead, and does not say itself that it is only cut off.
func (d *Diagnosis) mayBeOff(node lb.NodeName) bool {
	return d.Survey.Dead[node] && !d.Survey.CutOff[node]
}

// findings returns one Problem if some node has a finding with the reason.
func (d *Diagnosis) findings(reason lb.Reason) []Problem {
	var texts []string
	for _, node := range d.surveyedNodes() {
		if reason == lb.NodeDead && d.mayBeOff(node) {
			texts = append(texts, fmt.Sprintf("%s: %s", node, fitness.DeadText))
		}
		for _, f := range d.Survey.Known.Findings(node) {
			if f.Reason == reason {
				texts = append(texts, fmt.Sprintf("%s: %s", node, f.Text))
			}
		}
	}
	command := GetCommand(d.Namespace, "configurationstates.metallb.io -o yaml")
	if reason == lb.NodeNetworkUnavailable {
		command = "kubectl describe nodes"
	}
	return summarize(texts, NewProblem(string(reason), "", command))
}

// surveyedNodes returns the nodes that have a report or are known to be up, sorted.
func (d *Diagnosis) surveyedNodes() []lb.NodeName {
	nodes := slices.Collect(maps.Keys(d.States))
	nodes = slices.AppendSeq(nodes, maps.Keys(d.Survey.Known))
	nodes = slices.AppendSeq(nodes, maps.Keys(d.Survey.Dead))
	return lb.SortedSet(nodes)
}

// nodeFindings returns dead nodes and failed checks as problems. The other findings are notes: if
// they fail clients, the Service has the problem.
func (d *Diagnosis) nodeFindings() (problems, notes []Problem) {
	failed := map[lb.Reason]bool{lb.NodeDead: true, lb.PodNetworkFailed: d.Survey.Known.MissRoutes()}
	for _, n := range d.Survey.Known {
		for reason, e := range map[lb.Reason]fitness.Evidence{lb.ProxyFailed: n.Proxy, lb.APIServerLost: n.API, lb.PodNetworkFailed: n.AnyPodNetwork()} {
			failed[reason] = failed[reason] || e == fitness.Failed
		}
		stalled := n.Proxy.IsBad() && n.ProxyStalled.Has(true)
		if stalled || n.Rules.Has(fitness.Failed) {
			failed[lb.ProxyFailed] = true
		}
	}
	problems = slices.Concat(d.cutOffProblems(), d.silenceProblems())
	for _, reason := range []lb.Reason{lb.NodeDead, lb.ProxyFailed, lb.APIServerLost, lb.NodeNetworkUnavailable, lb.PodNetworkFailed} {
		if failed[reason] {
			problems = append(problems, d.findings(reason)...)
		} else {
			notes = append(notes, d.findings(reason)...)
		}
	}
	return problems, notes
}

// cutOffProblems returns one Problem if nodes say that they reach no other node.
func (d *Diagnosis) cutOffProblems() []Problem {
	var texts []string
	for _, node := range slices.Sorted(maps.Keys(d.Survey.CutOff)) {
		texts = append(texts, fmt.Sprintf("%s: %s", node, fitness.CutOffText))
	}
	p := NewProblem(string(lb.PodNetworkFailed), "", "kubectl get nodes -o wide")
	p.Remedy = "The node runs. Check the link that has its InternalIP: the cable, the switch port or the VPN."
	return summarize(texts, p)
}

// RemedyForTunnel is the remedy for a pod network that may be blocked.
const RemedyForTunnel = "If connections fail, allow the tunnel of the network plugin between all nodes: " +
	"usually UDP port 8472 or 4789 for VXLAN, or IP protocol 4 for IPIP."

// silentPodNetworkNotes returns a note if the check of the pod network gets no answer on any node.
// That is no finding of a node, and no problem: a firewall may drop only the check.
func (d *Diagnosis) silentPodNetworkNotes() []Problem {
	var silent []lb.NodeName
	for node, n := range d.Survey.Known {
		switch evidence := n.AnyPodNetwork(); {
		case n.PodNetwork.Has(fitness.HasPodRoutes): // a node without routes then has a finding
			return nil
		case evidence == fitness.Silent:
			silent = append(silent, node)
		case evidence != fitness.Unchecked:
			return nil
		}
	}
	if len(silent) == 0 || d.Survey.Known.MissRoutes() { // a missing route is a finding
		return nil
	}
	return []Problem{{
		Message: "no node is known to reach the pods of another node: the check has never worked on " + lb.JoinNames(lb.SortedSet(silent)),
		Reason:  string(lb.PodNetworkFailed),
		Remedy:  RemedyForTunnel,
	}}
}

// someHavePodNetwork reports whether any node shows a sign of a pod network. Otherwise, a firewall
// may drop only the check.
func (d *Diagnosis) someHavePodNetwork() bool {
	for _, n := range d.Survey.Known {
		if pods := n.PodNetwork; pods.IPv4.IsGood() || pods.IPv6.IsGood() || pods.Has(fitness.HasPodRoutes) {
			return true
		}
	}
	return false
}

// notesFor returns the findings of the nodes that announce a Service.
func (d *Diagnosis) notesFor(addresses []Address) (out []Problem) {
	var nodes []lb.NodeName
	for _, a := range addresses {
		nodes = slices.Concat(nodes, []lb.NodeName{a.Layer2, a.OwnedBy}, a.BGP)
	}
	for _, node := range lb.SortedSet(nodes) {
		for _, f := range d.Survey.Known.Findings(node) {
			out = append(out, NewProblem(string(f.Reason), fmt.Sprintf("%s: %s", node, f.Text), ""))
		}
	}
	return out
}

// describeFindings returns what may make the routes of a node the last choice, as the end of a
// sentence.
func (d *Diagnosis) describeFindings(node lb.NodeName) (text string) {
	if d.Survey.CutOff[node] {
		return "; " + fitness.CutOffText
	}
	for _, f := range d.Survey.Known.Findings(node) {
		text += "; " + f.Text
	}
	return text
}
