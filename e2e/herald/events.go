package herald

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// FindEvent looks for an event with this type and reason whose message contains the text. If none matches, the error lists all events.
func FindEvent(events []corev1.Event, eventType, reason, message string) error {
	var seen []string
	for _, e := range events {
		if e.Type == eventType && e.Reason == reason && strings.Contains(e.Message, message) {
			return nil
		}
		seen = append(seen, fmt.Sprintf("%s %s: %s", e.Type, e.Reason, e.Message))
	}
	return fmt.Errorf("its events are %q", seen)
}
