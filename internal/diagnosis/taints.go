package diagnosis

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

const tolerateTaint = "Add a toleration to the chart value speaker.tolerations or to the DaemonSet, or remove the taint."

// taintedNode is a node on which no new speaker can start.
type taintedNode struct {
	name       lb.NodeName
	taint      string
	hasSpeaker bool
}

// taintedNodes takes the tolerations of the DaemonSet from its newest pod, which more users may read.
func (c Cluster) taintedNodes() []taintedNode {
	pods := c.PodsOf(Speaker)
	if len(pods) == 0 {
		return nil
	}
	newest := slices.MaxFunc(pods, func(a, b *corev1.Pod) int {
		return a.CreationTimestamp.Compare(b.CreationTimestamp.Time)
	})
	return c.nodesTaintedFor(newest.Spec.Tolerations)
}

func (c Cluster) nodesTaintedFor(tolerations []corev1.Toleration) (out []taintedNode) {
	pods := c.PodsOf(Speaker)
	for _, node := range slices.Sorted(maps.Keys(c.Taints)) {
		for _, taint := range c.Taints[node] {
			if keepsAway(taint, tolerations) {
				isHere := func(p *corev1.Pod) bool { return p.Spec.NodeName == string(node) }
				out = append(out, taintedNode{node, taint.ToString(), slices.ContainsFunc(pods, isHere)})
				break
			}
		}
	}
	return out
}

// keepsAway ignores Kubernetes' own taints, which come and go with the state of a node.
func keepsAway(taint corev1.Taint, tolerations []corev1.Toleration) bool {
	if taint.Effect == corev1.TaintEffectPreferNoSchedule || strings.HasPrefix(taint.Key, "node.kubernetes.io/") {
		return false
	}
	return !slices.ContainsFunc(tolerations, func(t corev1.Toleration) bool {
		return t.ToleratesTaint(logr.Discard(), &taint, true)
	})
}

// taintNotes names the nodes whose speakers an update would remove, and not replace.
func (c Cluster) taintNotes() (out []Problem) {
	nodes := slices.DeleteFunc(c.taintedNodes(), func(n taintedNode) bool { return !n.hasSpeaker })
	for _, text := range describeTaints(nodes) {
		message := "an update would remove speakers for good, because they do not tolerate " + text
		out = append(out, Problem{Message: message, Remedy: tolerateTaint})
	}
	return out
}

// taintRemedy names the taints that keep speakers from nodes that a Service could use, or returns "".
func (d *Diagnosis) taintRemedy(s Service) string {
	withPods := plan.ServingNodes(d.Endpoints[s.Key])
	knowsNodes := s.LocalTraffic && len(withPods) > 0
	nodes := slices.DeleteFunc(d.taintedNodes(), func(n taintedNode) bool {
		return n.hasSpeaker || knowsNodes && !slices.Contains(withPods, n.name)
	})
	if len(nodes) == 0 {
		return ""
	}
	cause := "The speakers do not tolerate " + lb.JoinNames(describeTaints(nodes)) + ". "
	if knowsNodes {
		return cause + tolerateTaint
	}
	return cause + "If the Service needs such a node, set speaker.tolerations. Otherwise, check the speaker pods."
}

func describeTaints(nodes []taintedNode) (out []string) {
	for _, same := range groupBy(nodes, func(n taintedNode) string { return n.taint }) {
		var names []lb.NodeName
		for _, n := range same {
			names = append(names, n.name)
		}
		out = append(out, fmt.Sprintf("the taint %s of %s", same[0].taint, lb.JoinNames(names)))
	}
	return out
}

// speakerlessNotes returns the Services that may be dark because of a taint. No check finds them:
// all remaining speakers are Ready.
func (d *Diagnosis) speakerlessNotes() []Problem {
	var faults []fault
	for _, s := range d.Services {
		lacksSpeaker := s.Announced != nil && lb.Explain(s.Announced.Reason).Reason == lb.NoSpeaker
		if !lacksSpeaker || d.taintRemedy(s) == "" {
			continue
		}
		if f := d.faultOf(s); f != nil {
			faults = append(faults, *f)
		}
	}
	return serviceProblems(faults)
}
