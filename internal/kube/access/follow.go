package access

import (
	"context"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// checkPause is the shortest time between two checks that changes cause.
	checkPause = 200 * time.Millisecond
	// longestRest is the longest time without a check.
	longestRest = 6 * time.Hour
)

// Source opens a watch.
type Source func(context.Context) (watch.Interface, error)

// Named is the Source of one object, which need not exist. The list names its kind.
func Named(c client.WithWatch, list client.ObjectList, key client.ObjectKey) Source {
	return func(ctx context.Context) (watch.Interface, error) {
		return c.Watch(ctx, list, client.InNamespace(key.Namespace), client.MatchingFields{metav1.ObjectNameField: key.Name})
	}
}

// Follow calls check at the start, after each change in a source, and after each signal of "changed", which may be nil. Between changes, it
// repeats the call after pauses that double, beginning with "period", so that work that has to wait gets done. While a source cannot be watched, as
// with older RBAC roles, it calls check once per period. Follow returns the first error of check, or nil when ctx ends.
func Follow(ctx context.Context, period time.Duration, changed wake.Signal, check func(context.Context) error, sources ...Source) error {
	if changed == nil {
		changed = wake.New()
	}
	ctx, stop := context.WithCancel(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stop()
	for _, source := range sources {
		watching.Go(func() { source.notify(ctx, period, changed) })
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

// notify signals each change, and each attempt to watch: something may have changed before it.
func (s Source) notify(ctx context.Context, period time.Duration, changed wake.Signal) {
	for retry, next := period, time.Now(); ctx.Err() == nil; wake.Pause(ctx, period) {
		changed.Notify()
		if time.Now().Before(next) {
			continue
		}
		events, err := s(ctx)
		if Denied(err) {
			retry = min(2*retry, longestPause)
			next = time.Now().Add(retry)
		}
		if err == nil {
			changed.Notify()
			stop := context.AfterFunc(ctx, events.Stop)
			for range events.ResultChan() {
				changed.Notify()
			}
			stop()
		}
	}
}
