package lb

import (
	"time"
)

// Silence is one speaker's report that another node has stopped answering, or answers again.
type Silence struct {
	Node NodeName
	// For is how long the node had been silent when the speaker reported it.
	For time.Duration
	// Over means that the node answers again, and has not rebooted.
	Over bool
}
