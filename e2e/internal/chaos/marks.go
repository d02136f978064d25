package chaos

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// checkMarks checks that no pod is still marked as not ready by Herald.
func (c *cluster) checkMarks(ctx context.Context) (violations []string, err error) {
	pods, err := c.client.CoreV1().Pods("").List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	for _, p := range pods.Items {
		if slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool { return c.Reason == "HeraldNodeSilent" }) {
			violations = append(violations, fmt.Sprintf("pod %s is still marked as not ready", p.Name))
		}
	}
	return violations, nil
}

// markHistory holds the events about marked pods that have been checked, with their counts. An
// event can arrive a round late.
type markHistory struct {
	checked  map[types.UID]int32
	previous round
}

// unexplainedMarks reports the pods that Herald has marked as not ready, although no fault has
// silenced their node.
func (r *runner) unexplainedMarks(ctx context.Context, current round) (violations []string, err error) {
	events, err := r.client.CoreV1().Events("").List(ctx, metav1.ListOptions{FieldSelector: "reason=podsTakenOut,involvedObject.kind=Pod"})
	if err != nil {
		return nil, err
	}
	before := r.marks
	r.marks = markHistory{map[types.UID]int32{}, current}
	for _, e := range events.Items {
		explains := func(f fault) bool { return f.silences && strings.HasPrefix(e.Message, fmt.Sprintf("node %q", f.node)) }
		r.marks.checked[e.UID] = e.Count
		isNew := e.Count > before.checked[e.UID]
		if isNew && !slices.ContainsFunc(slices.Concat(before.previous.faults, current.faults), explains) {
			violations = append(violations, fmt.Sprintf("pod %s was taken out of its Services without a cause: %s", e.InvolvedObject.Name, e.Message))
		}
	}
	return violations, nil
}
