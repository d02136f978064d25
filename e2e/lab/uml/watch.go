package uml

import (
	"context"
	"errors"
	"time"
)

// A busy guest answers within probeTime. Together, these times stay below two minutes.
const (
	probePause = 5 * time.Second
	probeTime  = 20 * time.Second
	frozenTime = 80 * time.Second
)

// ErrFrozen is the result of [Watch] for a guest that has stopped answering.
var ErrFrozen = errors.New("the guest has frozen: User-Mode Linux has not answered for " +
	frozenTime.String() + "; see \"Bonds, VLANs and VRFs\" in e2e/README.md")

// LimitCommand returns the context of a command in a guest, which ends with the cause ErrFrozen. A
// single process can freeze while the guest still answers [Watch].
func LimitCommand(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, frozenTime, ErrFrozen)
}

// Watch returns ErrFrozen when a guest has stopped answering, or nil when ctx ends.
func Watch(ctx context.Context, answers func(context.Context) bool) error {
	for answered := time.Now(); time.Since(answered) < frozenTime; {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(probePause):
		}
		probe, cancel := context.WithTimeout(ctx, probeTime)
		if answers(probe) || ctx.Err() != nil {
			answered = time.Now()
		}
		cancel()
	}
	return ErrFrozen
}
