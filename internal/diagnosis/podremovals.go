package diagnosis

import (
	"cmp"
	"regexp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/lb"
)

// PodRemoval records that the controller took the pods of a dead node out of a Service.
type PodRemoval struct {
	Time    metav1.Time `json:"time"`
	Service string      `json:"service"`
	Node    lb.NodeName `json:"node"`
	// Witnesses names the nodes that reported the dead node, and Pods the pods. Long lists are shortened.
	Witnesses string `json:"witnesses"`
	Pods      string `json:"pods"`
	// After is the time since the last answer of the node.
	After metav1.Duration `json:"after"`
}

// tookOut matches the message of a Service event with the reason lb.PodsTakenOut.
var tookOut = regexp.MustCompile(`^node "([^"]+)" does not answer ([^:]+): took out (.+) after (\S+)$`)

// podRemovalsIn returns the removals that the events show, the newest first.
func podRemovalsIn(events []corev1.Event) (out []PodRemoval) {
	for i := range events {
		e := &events[i]
		parts := tookOut.FindStringSubmatch(e.Message)
		if parts == nil {
			continue
		}
		after, _ := time.ParseDuration(parts[4])
		for _, at := range timesOf(e) {
			service := lb.ServiceKey{Namespace: e.InvolvedObject.Namespace, Name: e.InvolvedObject.Name}.String()
			out = append(out, PodRemoval{at, service, lb.NodeName(parts[1]), parts[2], parts[3], metav1.Duration{Duration: after}})
		}
	}
	slices.SortFunc(out, func(a, b PodRemoval) int {
		return cmp.Or(b.Time.Compare(a.Time.Time), cmp.Compare(a.Service, b.Service))
	})
	return out
}
