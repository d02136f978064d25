package diagnosis

import (
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// remedyFor returns a specific remedy for the message, or "" if there is none. A specific remedy replaces the default remedy for the reason.
func remedyFor(reason, message string) string {
	if lb.Explain(reason).Reason != lb.AllocationFailed {
		return ""
	}
	for _, r := range lb.AllocationCauses() {
		if strings.Contains(message, r.Text) {
			return r.Remedy
		}
	}
	return ""
}
