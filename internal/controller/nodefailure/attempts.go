package nodefailure

import (
	"errors"
	"slices"
	"time"
)

const (
	// actionRetry is the pause after a failed attempt, and actionTimeout limits one attempt.
	actionRetry   = 250 * time.Millisecond
	actionTimeout = 5 * time.Second
	// maxAttempts limits the attempts for one verdict. An admission webhook may refuse the writes for good.
	maxAttempts = 12
	// leaderFirst is how long the other replicas leave the Services of a dead node to the leader.
	leaderFirst = 400 * time.Millisecond
)

// errLater asks for another attempt. It does not count as a failure.
var errLater = errors.New("another replica is at work")

// soonest returns the shortest pause that is not 0, or 0.
func soonest(pauses ...time.Duration) (shortest time.Duration) {
	for _, pause := range pauses {
		if shortest == 0 || (pause > 0 && pause < shortest) {
			shortest = pause
		}
	}
	return shortest
}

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
	err := action()
	if errors.Is(err, errLater) {
		return actionRetry
	}
	a.count++
	if err != nil && a.count < maxAttempts {
		return actionRetry
	}
	a.over = true
	if err != nil {
		giveUp(err)
	}
	return 0
}

// standbyTurn follows an action that should succeed once whenever something new is dead, after the leader has had its chance.
type standbyTurn[T comparable] struct {
	// dead is from the last verdict. The action begins at the time "due".
	dead     []T
	due      time.Time
	attempts attempts
}

// take runs the action if it is due, as [attempts.try] does.
func (s *standbyTurn[T]) take(dead []T, now time.Time, action func() error, giveUp func(error)) time.Duration {
	isNew := func(item T) bool { return !slices.Contains(s.dead, item) }
	if slices.ContainsFunc(dead, isNew) {
		s.due = now.Add(leaderFirst)
		s.attempts = attempts{}
	}
	s.dead = dead
	switch {
	case len(dead) == 0:
		return 0
	case now.Before(s.due):
		return s.due.Sub(now)
	}
	return s.attempts.try(action, giveUp)
}
