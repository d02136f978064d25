package access

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/process/wake"
)

// Source opens a watch. It names no resource version, so the first events show the objects that exist.
type Source func(context.Context) (watch.Interface, error)

// Named is the Source of one object, which need not exist. The list names its kind.
func Named(c client.WithWatch, list client.ObjectList, key client.ObjectKey) Source {
	return Selected(c, list, client.InNamespace(key.Namespace), client.MatchingFields{metav1.ObjectNameField: key.Name})
}

// Selected is the Source of the objects that the options select. The list names their kind.
func Selected(c client.WithWatch, list client.ObjectList, options ...client.ListOption) Source {
	return func(ctx context.Context) (watch.Interface, error) { return c.Watch(ctx, list, options...) }
}

// Follower gets what [Follow] sees. Follow calls one function at a time. Only Event is required.
type Follower struct {
	// Event gets each event about an object. If it fails, Follow ends the watch, so that the next
	// watch shows the objects again.
	Event func(watch.Event) error
	// Opened is called before the first event of each watch.
	Opened func()
	// CatchUp is called after each period without a watch, in which changes went unnoticed. If it
	// fails, the next watch waits for another period.
	CatchUp func() error
	// Denied is called when access begins to count as denied, by the same rule as in [Await].
	Denied func()
}

// Follow watches a source until ctx ends, and passes on its events. The API server ends every watch
// after some time. Follow opens the next one after a period, and tries less often while access is
// denied. Unlike an informer, it needs no permission to list.
func Follow(ctx context.Context, source Source, period time.Duration, f Follower) {
	attempts := newAttempts(period, f.Denied)
	var due time.Time
	caughtUp := true
	for {
		if caughtUp && !time.Now().Before(due) {
			err := f.watch(ctx, source)
			if err == nil {
				attempts = newAttempts(period, f.Denied)
			} else {
				due = time.Now().Add(attempts.fail(err))
			}
		}
		if !wake.Pause(ctx, period) {
			return
		}
		if f.CatchUp != nil {
			err := f.CatchUp()
			caughtUp = err == nil
		}
	}
}

// watch passes on the events of one watch. It returns an error only if the watch cannot be opened.
func (f Follower) watch(ctx context.Context, source Source) error {
	events, err := source(WithRetries(ctx))
	if err != nil {
		return err
	}
	defer events.Stop()
	if f.Opened != nil {
		f.Opened()
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case event, open := <-events.ResultChan():
			if !open || event.Type == watch.Error {
				return nil
			}
			if err := f.Event(event); err != nil {
				return nil //nolint:nilerr // the watch was open; the follower knows its own error
			}
		}
	}
}
