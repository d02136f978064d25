package herald

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// FindEvent looks for an event that has this type and reason and contains this message. If none
// matches, the error lists all events.
func FindEvent(events []corev1.Event, eventType, reason, message string) error {
	var seen []string
	for _, e := range events {
		if e.Type == eventType && e.Reason == reason && strings.Contains(e.Message, message) {
			return nil
		}
		seen = append(seen, fmt.Sprintf("%s %s: %s", e.Type, e.Reason, e.Message))
	}
	return fmt.Errorf("no matching event among %q", seen)
}
