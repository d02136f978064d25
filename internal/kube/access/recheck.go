package access

import (
	"context"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/watch"

	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// checkPause is the shortest time between two checks that changes cause.
	checkPause = 200 * time.Millisecond
	// longestRest is the longest time without a check.
	longestRest = 6 * time.Hour
)

// Recheck calls check at the start, after each change in a source, and after each signal of
// "changed", which may be nil. Between changes, it repeats the call after pauses that double,
// beginning with "period", so that work that has to wait gets done. While a source cannot be
// watched, as with older RBAC roles, it calls check once per period. Recheck returns the first
// error of check, or nil when ctx ends.
func Recheck(ctx context.Context, period time.Duration, changed wake.Signal, check func(context.Context) error, sources ...Source) error {
	if changed == nil {
		changed = wake.New()
	}
	ctx, stop := context.WithCancel(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stop()
	follower := Follower{
		Opened: changed.Notify,
		Event: func(watch.Event) error {
			changed.Notify()
			return nil
		},
		CatchUp: func() error {
			changed.Notify()
			return nil
		},
	}
	for _, source := range sources {
		watching.Go(func() { Follow(ctx, source, period, follower) })
	}
	for rest := period; ctx.Err() == nil; {
		if err := check(ctx); err != nil && ctx.Err() == nil {
			return err
		}
		next := time.After(rest)
		wake.Pause(ctx, checkPause)
		select {
		case <-ctx.Done():
		case <-changed:
			rest = period
		case <-next:
			rest = min(2*rest, longestRest)
		}
	}
	return nil
}
