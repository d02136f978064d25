package main

import (
	"slices"
	"sync"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/internal/lb"
)

// reportedProblems holds the most recently reported problems of this node, grouped by reason.
type reportedProblems struct {
	mu       sync.Mutex
	reported map[lb.Reason][]string
}

// replace records the problems for a reason, and returns the new problems.
func (p *reportedProblems) replace(reason lb.Reason, problems []string) (added []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, problem := range problems {
		if !slices.Contains(p.reported[reason], problem) {
			added = append(added, problem)
		}
	}
	if p.reported == nil {
		p.reported = map[lb.Reason][]string{}
	}
	p.reported[reason] = problems
	return added
}

// reportNodeProblems reports all problems of this node that have the given reason. It logs each new problem and records an event on the Node. The
// ConfigurationState lists the problems until they are solved.
func (r *reporter) reportNodeProblems(reason lb.Reason, problems []string) {
	for _, p := range r.reported.replace(reason, problems) {
		level.Error(r.logger).Log("msg", "problem of this node", "reason", reason, "detail", p)
		r.events.Warning(nodeReference(r.node), reason, p)
	}
	r.state.SetNodeProblems(reason, problems)
}

// nodeReference returns a reference to a Node for an event. Like the kubelet, it uses the name as the UID, and does not read the Node.
func nodeReference(node lb.NodeName) *corev1.ObjectReference {
	return &corev1.ObjectReference{Kind: "Node", Name: string(node), UID: types.UID(node)}
}
