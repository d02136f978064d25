package diagnosis

import (
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// remedyFor returns a remedy that fits the message better than the default remedy for the reason. It returns "" if there is none.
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
