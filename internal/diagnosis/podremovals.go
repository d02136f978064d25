package diagnosis

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/lb"
)

// PodRemoval records that the controller took the pods of a dead node out of a Service.
type PodRemoval struct {
	Time    metav1.Time `json:"time"`
	Service string      `json:"service"`
	Node    lb.NodeName `json:"node"`
	// Witnesses names the nodes that reported the dead node, and Pods the pods. Long lists are
	// shortened.
	Witnesses string `json:"witnesses"`
	Pods      string `json:"pods"`
	// After is the time since the last answer of the node, without the time for which the reports
	// were under way.
	After metav1.Duration `json:"after"`
}

// podRemovalsIn returns the removals that the events show, the newest first.
func podRemovalsIn(events []corev1.Event) (out []PodRemoval) {
	for i := range events {
		e := &events[i]
		r := factsOf(e).PodRemoval
		if r == nil {
			continue
		}
		service := lb.ServiceKey{Namespace: e.InvolvedObject.Namespace, Name: e.InvolvedObject.Name}.String()
		for _, at := range timesOf(e) {
			out = append(out, PodRemoval{Time: at, Service: service, Node: r.Node, Witnesses: r.Witnesses.String(), Pods: r.Pods.String(), After: r.After})
		}
	}
	slices.SortFunc(out, func(a, b PodRemoval) int {
		return cmp.Or(b.Time.Compare(a.Time.Time), cmp.Compare(a.Service, b.Service))
	})
	return out
}
