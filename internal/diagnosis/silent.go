package diagnosis

import (
	"fmt"
	"maps"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// silentNodes returns the Ready nodes that do not answer, but do not count as dead, each with its
// witnesses. Herald needs more evidence to act than to tell people.
func (d *Diagnosis) silentNodes() map[lb.NodeName][]lb.NodeName {
	out := map[lb.NodeName][]lb.NodeName{}
	for _, witness := range d.nodesReporting(func(r report.Node) bool { return !r.CutOff }) {
		for _, node := range unansweredIn(d.States[witness]) {
			isExplained := !d.Ready[node] || d.Survey.Dead[node] || d.Survey.CutOff[node]
			if !isExplained {
				out[node] = append(out[node], witness)
			}
		}
	}
	return out
}

func unansweredIn(r report.Node) []lb.NodeName {
	nodes := slices.Clone(r.Unanswered)
	for _, s := range r.Silences {
		if !s.Over {
			nodes = append(nodes, s.Node)
		}
	}
	return nodes
}

// silenceProblems returns one Problem if there are silent nodes.
func (d *Diagnosis) silenceProblems() []Problem {
	silent := d.silentNodes()
	if len(silent) == 0 {
		return nil
	}
	nodes := slices.Sorted(maps.Keys(silent))
	witnesses := lb.SortedSet(slices.Concat(slices.Collect(maps.Values(silent))...))
	const format = "no answer from %s to the pings of %s; the fault may be in the network, so Herald marks no pods there"
	message := fmt.Sprintf(format, lb.JoinNames(nodes), lb.JoinNames(witnesses))
	p := NewProblem(string(lb.SilentNodes), message, "kubectl get nodes -o wide")
	p.Remedy = "Check the switches and uplinks between these nodes, and their power."
	return []Problem{p}
}
