package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

func checkExcludedNodes(view plan.View) Check {
	out := Check{Name: "Nodes are allowed to announce addresses"}
	const label, command = "the label node.kubernetes.io/exclude-from-external-load-balancers", "kubectl get nodes --show-labels"
	excluded := map[lb.NodeName]bool{}
	for _, n := range view.Nodes {
		if view.Excludes(n) {
			excluded[n.Name] = true
		}
	}
	if len(excluded) > 0 && len(excluded) == len(view.Nodes) {
		out.Problems = []Problem{newProblem(string(lb.NodeLabeledExcludeBalancers), "all nodes have "+label, command)}
		return out
	}
	for _, ad := range view.Config.L2Advertisements {
		if len(ad.Nodes) > 0 && !slices.ContainsFunc(ad.Nodes, func(n lb.NodeName) bool { return !excluded[n] }) {
			message := fmt.Sprintf("all nodes that L2Advertisement %s selects have %s", ad.Name, label)
			out.Problems = append(out.Problems, newProblem(string(lb.NodeLabeledExcludeBalancers), message, command))
		}
	}
	return out
}

// maxSkew is the largest accepted difference between the clocks of a node and the API server. The API server records only whole seconds.
const maxSkew = 5 * time.Second

// checkClocks compares the clock of each kubelet with the clock of the API server. A kubelet's Lease (its heartbeat) has timestamps from both clocks.
func checkClocks(heartbeats []coordinationv1.Lease) Check {
	out := Check{Name: "The clocks of the nodes agree"}
	out.Skipped = "could not read the heartbeats of the nodes"
	for _, l := range heartbeats {
		changed := lastChange(l)
		if l.Spec.RenewTime == nil || changed.IsZero() {
			continue
		}
		out.Skipped = ""
		if skew := l.Spec.RenewTime.Sub(changed).Round(time.Second).Abs(); skew > maxSkew {
			out.Problems = append(out.Problems, Problem{
				Message: fmt.Sprintf("the clock of %s differs by %s from the clock of the API server", l.Name, skew),
				Remedy:  "Run a time service such as chrony on all nodes.",
			})
		}
	}
	slices.SortFunc(out.Problems, func(a, b Problem) int { return cmp.Compare(a.Message, b.Message) })
	return out
}

// lastChange returns when the API server last stored a change of a Lease. That change is almost always a heartbeat.
func lastChange(l coordinationv1.Lease) time.Time {
	var last time.Time
	for _, f := range l.ManagedFields {
		if f.Time != nil && f.Time.After(last) {
			last = f.Time.Time
		}
	}
	return last
}
