package diagnosis

import (
	"fmt"
	"maps"
	"net/netip"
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
		r := d.States[n.Name]
		if r.Links != nil {
			out[i].Networks = r.Links.Networks
		}
		if t := r.PauseTolerance; t != nil {
			out[i].PauseTolerance = t.Duration.String()
			out[i].PauseToleranceOrigin = t.Origin
		}
		switch {
		case len(r.Problems[lb.SpeakersUnreachable]) > 0:
			out[i].OtherSpeakers = "some not reached"
		case r.Links != nil:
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

// forwardingFailure returns why a node might not forward packets for an address that it announces. The reason is empty if no failure is reported.
func forwardingFailure(r report.Node, a netip.Addr) (lb.Reason, string) {
	if r.ProxyDown {
		return lb.ProxyFailed, strings.Join(r.Problems[lb.ProxyFailed], "\n")
	}
	for _, u := range r.Unforwarded {
		if u.Address.Is4() == a.Is4() {
			return lb.NodeMisconfigured, u.Message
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
			if ready || !known {
				for _, message := range c.States[node].Problems[reason] {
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
