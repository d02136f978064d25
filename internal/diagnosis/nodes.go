package diagnosis

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/report"
)

// Health rates a state for display: good, bad or unknown.
type Health string

// If a state cannot be read, its Health is Unknown, never Good.
const (
	Good    Health = "good"
	Bad     Health = "bad"
	Unknown Health = "unknown"
)

// NodeSummary holds the state of a node, and what its speaker reports.
type NodeSummary struct {
	Node   lb.NodeName `json:"node"`
	State  string      `json:"state"`
	Health Health      `json:"-"`
	// Version is the version of the speaker.
	Version string `json:"version,omitempty"`
	// OtherSpeakers says whether the speaker reaches all other speakers.
	OtherSpeakers string `json:"otherSpeakers"`
	// PauseTolerance is how long the other nodes wait for this node while it is silent.
	// PauseToleranceOrigin says where that time comes from. Both are empty if the speaker does not
	// report them.
	PauseTolerance       string `json:"pauseTolerance,omitempty"`
	PauseToleranceOrigin string `json:"pauseToleranceOrigin,omitempty"`
	// Networks lists the networks in which the node can announce addresses. It is nil if the
	// speaker does not report them.
	Networks []lb.Network `json:"networks"`
}

// nodeSummaries returns all nodes, sorted by name.
func (d *Diagnosis) nodeSummaries() []NodeSummary {
	versions := map[lb.NodeName]string{}
	withoutGossip := map[lb.NodeName]bool{}
	for _, pod := range d.PodsOf(Speaker) {
		withoutGossip[lb.NodeName(pod.Spec.NodeName)] = lacksGossip(pod)
		versions[lb.NodeName(pod.Spec.NodeName)] = versionOf(pod, Speaker)
	}
	someCannotGossip := len(d.withoutGossipAddress()) > 0
	silent := d.silentNodes()
	out := make([]NodeSummary, len(d.View.Nodes))
	for i, n := range d.View.Nodes {
		out[i] = NodeSummary{Node: n.Name, Version: versions[n.Name], OtherSpeakers: "unknown"}
		out[i].State, out[i].Health = d.nodeState(n)
		if len(silent[n.Name]) > 0 {
			out[i].State, out[i].Health = "silent", Bad
		}
		if out[i].Health == Bad || d.Survey.WithoutAPI[n.Name] {
			continue // the last report of the speaker is stale
		}
		r := d.States[n.Name]
		if r.Links != nil {
			out[i].Networks = r.Links.Networks
		}
		if t := r.PauseTolerance; t != nil {
			out[i].PauseTolerance = t.Duration.String()
			out[i].PauseToleranceOrigin = t.Origin
		}
		switch {
		case withoutGossip[n.Name]:
			out[i].OtherSpeakers = "gossip is off"
		case len(r.Problems[lb.SpeakersUnreachable]) > 0, someCannotGossip, len(silent) > 0:
			out[i].OtherSpeakers = "some not reached"
		case r.Links != nil:
			out[i].OtherSpeakers = "all reached"
		}
	}
	return out
}

func (d *Diagnosis) nodeState(n lb.Node) (string, Health) {
	findings := d.Survey.Known.Findings(n.Name)
	switch {
	case d.Survey.CutOff[n.Name]:
		return "cut off", Bad
	case d.Survey.Dead[n.Name]:
		return "does not answer", Bad
	case !d.Ready[n.Name]:
		return "NotReady", Bad
	case !d.View.HasSpeaker(n.Name) && d.DoesWithoutSpeakers():
		return "Ready, needs no speaker", Good
	case d.View.Excludes(n):
		return "excluded by its label", Unknown
	case !d.View.HasSpeaker(n.Name):
		return "no ready speaker", Bad
	case d.Survey.Known.Unrouted(n.Name) != "":
		return "no route to its pods", Unknown
	case len(findings) > 0 && findings[0].Reason == lb.PodNetworkFailed && !d.someHavePodNetwork():
		return "pod network unknown", Unknown
	case len(findings) > 0:
		return findingStates[findings[0].Reason], Unknown
	case d.View.Speakers == nil:
		return "Ready, speaker unknown", Unknown
	}
	return "Ready", Good
}

var findingStates = map[lb.Reason]string{
	lb.NodeNetworkUnavailable: "NetworkUnavailable",
	lb.ProxyFailed:            "no kube-proxy",
	lb.APIServerLost:          "no API server",
	lb.PodNetworkFailed:       "no pod network",
}

// DescribeNetworks lists the networks by interface, such as "eth0 (192.0.2.0/24, 2001:db8::/64), eth1".
func (n NodeSummary) DescribeNetworks() string {
	if n.Networks == nil {
		return "unknown"
	}
	prefixes := map[string][]string{}
	for _, network := range n.Networks {
		known := prefixes[network.Link]
		if network.Addr.Bits() > 0 { // otherwise, the interface has no address of this family
			known = append(known, network.Addr.String())
		}
		prefixes[network.Link] = known
	}
	var out []string
	for _, link := range slices.Sorted(maps.Keys(prefixes)) {
		if len(prefixes[link]) > 0 {
			link += " (" + strings.Join(prefixes[link], ", ") + ")"
		}
		out = append(out, link)
	}
	if len(out) == 0 {
		return "none"
	}
	return strings.Join(out, ", ")
}

// ReportedProblems returns one Problem for each given reason that at least one speaker reports. A lost
// address for gossip replaces its effects: speakers that miss each other, and claim the same Services.
func (d *Diagnosis) ReportedProblems(reasons ...lb.Reason) (out []Problem) {
	lost := d.summarizeReports(lb.SpeakersUnreachable, d.withoutGossipAddress())
	for _, reason := range reasons {
		nodes := d.nodesReporting(func(r report.Node) bool { return len(r.Problems[reason]) > 0 })
		problems := d.summarizeReports(reason, nodes)
		switch {
		case reason == lb.PacketLoss: // no speaker can tell alone
			for _, loss := range d.PacketLosses() {
				problems = append(problems, loss.Problem)
			}
		case len(lost) > 0 && reason == lb.SpeakersUnreachable:
			problems = lost
			problems[0].Remedy = "Bring back the link with the node's InternalIP, such as a VPN."
		case len(lost) > 0 && reason == lb.StatusContested:
			continue
		case len(problems) > 0 && reason == lb.StatusContested:
			problems[0].Remedy = "Let the speakers of these nodes reach each other. If the message names a program, stop it."
		}
		out = append(out, problems...)
	}
	return out
}

func (d *Diagnosis) withoutGossipAddress() []lb.NodeName {
	return d.nodesReporting(func(r report.Node) bool { return r.GossipAddressLost })
}

// nodesReporting returns the nodes whose reports match, sorted. It ignores nodes that are NotReady
// or dead, because their reports are stale.
func (d *Diagnosis) nodesReporting(matches func(report.Node) bool) (out []lb.NodeName) {
	for node, r := range d.States {
		ready, known := d.Ready[node]
		isStale := known && !ready || d.Survey.Dead[node]
		if !isStale && matches(r) {
			out = append(out, node)
		}
	}
	return lb.SortedSet(out)
}

// summarizeReports returns one Problem for all messages of some nodes with a reason, or none.
func (d *Diagnosis) summarizeReports(reason lb.Reason, nodes []lb.NodeName) []Problem {
	var messages []string
	for _, node := range nodes {
		for _, message := range d.States[node].Problems[reason] {
			messages = append(messages, fmt.Sprintf("%s: %s", node, message))
		}
	}
	command := GetCommand(d.Namespace, "configurationstates.metallb.io")
	return summarize(messages, NewProblem(string(reason), "", command))
}

// exclusionProblems reports a label that leaves no node to announce addresses.
func exclusionProblems(view plan.View) (out []Problem) {
	const label, command = "the label node.kubernetes.io/exclude-from-external-load-balancers", "kubectl get nodes --show-labels"
	excluded := map[lb.NodeName]bool{}
	for _, n := range view.Nodes {
		if view.Excludes(n) {
			excluded[n.Name] = true
		}
	}
	if len(excluded) > 0 && len(excluded) == len(view.Nodes) {
		return []Problem{NewProblem(string(lb.NodeLabeledExcludeBalancers), "all nodes have "+label, command)}
	}
	for _, ad := range view.Config.L2Advertisements {
		if len(ad.Nodes) > 0 && !slices.ContainsFunc(ad.Nodes, func(n lb.NodeName) bool { return !excluded[n] }) {
			message := fmt.Sprintf("all nodes that L2Advertisement %s selects have %s", ad.Name, label)
			out = append(out, NewProblem(string(lb.NodeLabeledExcludeBalancers), message, command))
		}
	}
	return out
}
