package diagnosis

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/report/event"
)

// factsOf returns the facts of an event. They are empty if they cannot be read: see undecodable.
func factsOf(e *corev1.Event) event.Facts {
	facts, _ := event.Decode(e)
	return facts
}

// undecodable tells the user about the first event whose facts cannot be read, if there is one.
func undecodable(events []corev1.Event) []Unreadable {
	for i := range events {
		if _, err := event.Decode(&events[i]); err != nil {
			return []Unreadable{{Kind: "Event " + events[i].Namespace + "/" + events[i].Name, Reason: err.Error()}}
		}
	}
	return nil
}
