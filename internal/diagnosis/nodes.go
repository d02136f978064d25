package diagnosis

import (
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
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
	// PauseTolerance is how long the other nodes wait for this node while it is silent. PauseToleranceOrigin says where that time comes from.
	// Both are empty if the speaker does not report them.
	PauseTolerance       string `json:"pauseTolerance,omitempty"`
	PauseToleranceOrigin string `json:"pauseToleranceOrigin,omitempty"`
	// Networks lists the networks in which the node can announce addresses. It is nil if the speaker does not report them.
	Networks []lb.Network `json:"networks"`
}

// nodeSummaries returns all nodes, sorted by name.
func (d *Diagnosis) nodeSummaries() []NodeSummary {
	versions := map[lb.NodeName]string{}
	for _, pod := range d.podsOf(speaker) {
		versions[lb.NodeName(pod.Spec.NodeName)] = versionOf(pod, speaker)
	}
	out := make([]NodeSummary, len(d.view.Nodes))
	for i, n := range d.view.Nodes {
		out[i] = NodeSummary{Node: n.Name, Version: versions[n.Name], OtherSpeakers: "unknown"}
		out[i].State, out[i].Health = nodeState(n, d.Ready[n.Name], d.view)
		if out[i].Health == Bad {
			continue // the last report of the speaker is stale
		}
		report, reported := d.view.Reports[n.Name]
		out[i].Networks = report.Networks
		if c := findReport(d.States[n.Name], lb.PauseTolerance); c != nil {
			out[i].PauseTolerance, out[i].PauseToleranceOrigin, _ = strings.Cut(c.Message, ": ")
		}
		switch {
		case findReport(d.States[n.Name], lb.SpeakersUnreachable) != nil:
			out[i].OtherSpeakers = "some not reached"
		case reported:
			out[i].OtherSpeakers = "all reached"
		}
	}
	return out
}

func nodeState(n lb.Node, ready bool, view plan.View) (string, Health) {
	obstacle := view.Obstacle(n)
	switch {
	case !ready:
		return "NotReady", Bad
	case obstacle == lb.NodeLabeledExcludeBalancers:
		return "excluded by its label", Unknown
	case obstacle == lb.NodeNetworkUnavailable:
		return "NetworkUnavailable", Unknown
	case obstacle == lb.NoSpeaker:
		return "no ready speaker", Bad
	case view.Speakers == nil:
		return "Ready, speaker unknown", Unknown
	}
	return "Ready", Good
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

// findReport returns the speaker's condition that has the given reason, or nil.
func findReport(state v1beta1.ConfigurationStateStatus, reason lb.Reason) *metav1.Condition {
	i := slices.IndexFunc(state.Conditions, func(c metav1.Condition) bool { return lb.Explain(c.Reason).Reason == reason })
	if i < 0 {
		return nil
	}
	return &state.Conditions[i]
}

// notForwarded matches a speaker's report that its node does not forward packets of one IP family. The submatch is the first affected address.
var notForwarded = regexp.MustCompile(`packets for (\S+) are not forwarded`)

// forwardingFailure returns why a node might not forward packets for an address that it announces. The reason is empty if no failure is reported.
func forwardingFailure(state v1beta1.ConfigurationStateStatus, a netip.Addr) (lb.Reason, string) {
	if c := findReport(state, lb.ProxyFailed); c != nil {
		return lb.ProxyFailed, c.Message
	}
	if c := findReport(state, lb.NodeMisconfigured); c != nil {
		for message := range strings.SplitSeq(c.Message, "\n") {
			found := notForwarded.FindStringSubmatch(message)
			if found == nil {
				continue
			}
			if other, err := netip.ParseAddr(found[1]); err == nil && other.Is4() == a.Is4() {
				return lb.NodeMisconfigured, message
			}
		}
	}
	return "", ""
}

// nodeProblems returns one Problem for each given reason that at least one speaker reports. It ignores NotReady nodes, because their reports
// are stale.
func nodeProblems(c Cluster, reasons ...lb.Reason) []Problem {
	var out []Problem
	for _, reason := range reasons {
		var found []string
		for _, node := range slices.Sorted(maps.Keys(c.States)) {
			ready, known := c.Ready[node]
			if condition := findReport(c.States[node], reason); condition != nil && (ready || !known) {
				for message := range strings.SplitSeq(condition.Message, "\n") {
					found = append(found, fmt.Sprintf("%s: %s", node, message))
				}
			}
		}
		if len(found) > 0 {
			out = append(out, newProblem(string(reason), summary(found[0], len(found)), getCommand(c.Namespace, "configurationstates")))
		}
	}
	return out
}
