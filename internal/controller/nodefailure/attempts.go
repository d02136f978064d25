package nodefailure

import "time"

const (
	// actionRetry is the pause after a failed attempt, and actionTimeout limits one attempt.
	actionRetry   = 250 * time.Millisecond
	actionTimeout = 5 * time.Second
	// maxAttempts limits the attempts for one verdict. An admission webhook may refuse the writes for good.
	maxAttempts = 12
)

// attempts follows an action that should succeed once.
type attempts struct {
	count int
	over  bool
}

// try runs the action, unless it has succeeded or has failed too often. It passes the last error to giveUp. It returns the pause before the next
// attempt, or 0 if there is none.
func (a *attempts) try(action func() error, giveUp func(error)) time.Duration {
	if a.over {
		return 0
	}
	a.count++
	err := action()
	if err != nil && a.count < maxAttempts {
		return actionRetry
	}
	a.over = true
	if err != nil {
		giveUp(err)
	}
	return 0
}
