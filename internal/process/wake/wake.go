// Package wake provides the signal that one goroutine sends to another to say
// "something changed, look again", and a pause that ends with its context.
package wake

import (
	"context"
	"time"
)

// Signal wakes one receiver. A Signal carries no data: the receiver reads the current state itself.
// Several notifications are merged into one if the receiver has not read the signal in between.
type Signal chan struct{}

// New returns a Signal. Receive from it as from any channel: case <-signal.
func New() Signal { return make(Signal, 1) }

// Notify wakes the receiver. It never blocks, and may be called from any goroutine.
func (s Signal) Notify() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// Pause waits for the duration d. It returns false if ctx ends first.
func Pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}
