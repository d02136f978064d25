package main

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

func TestANodeRestsAfterAFailure(t *testing.T) {
	var health nodeHealth
	start := time.Now()
	for _, step := range []struct {
		second, witnesses int
		ready             corev1.ConditionStatus
		want              ipam.Trouble
		again             time.Duration
	}{
		{0, 0, "True", ipam.Trouble{}, 0},
		{1, 1, "True", ipam.Trouble{}, 0},
		{2, 2, "True", silent, firstRest},
		{3, 1, "True", silent, firstRest}, // a witness has dropped out
		{4, 0, "True", resting, firstRest},
		{9, 0, "True", ipam.Trouble{}, 0},
		{10, 2, "True", silent, firstRest},
		{60, 2, "Unknown", ipam.Trouble{Text: "not ready"}, 0},
		{100, 0, "True", resting, 2 * firstRest},
		{110, 0, "True", ipam.Trouble{}, 0},
		{800, 2, "True", silent, firstRest},
		{801, 0, "True", resting, firstRest}, // it has been calm
		{900, 2, "True", silent, firstRest},
		{960, 0, "True", resting, lastRest}, // the reports have ended, and Kubernetes has noticed nothing
	} {
		s := &snapshot{states: map[lb.NodeName]v1beta1.ConfigurationStateStatus{}, ready: map[lb.NodeName]bool{}}
		var nodes []corev1.Node
		for i, name := range []lb.NodeName{"a", "b", "c"} {
			node := corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: string(name)}}
			node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: "True"}}
			if name == "c" {
				node.Status.Conditions[0].Status = step.ready
			}
			if s.states[name] = (v1beta1.ConfigurationStateStatus{}); i < step.witnesses {
				s.states[name] = v1beta1.ConfigurationStateStatus{Conditions: []metav1.Condition{{Type: string(lb.SilentNodes), Message: lb.JoinSilences([]lb.Silence{{Node: "c"}})}}}
			}
			nodes, s.objects.Nodes, s.ready[name] = append(nodes, node), append(s.objects.Nodes, kube.Node(&node)), kube.Ready(&node)
		}
		if got, again := health.troubles(nodes, s, start.Add(time.Duration(step.second)*time.Second)); got["c"] != step.want || again != step.again {
			t.Errorf("second %d: got %v and %s, want %v and %s", step.second, got, again, step.want, step.again)
		}
	}
}
