package clusterreader

import (
	"context"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/process/wake"
)

// watchable is a list that the Reader has read, with the resource version at which a watch starts.
type watchable struct {
	kind    client.ObjectList // an empty list of the same type
	options []client.ListOption
	version string
}

// unwatchedPause is the polling interval for a list that the user may read, but not watch.
const unwatchedPause = 10 * time.Second

// AwaitChange returns true when something that the Reader has read may have changed, or false when
// ctx ends.
func (r *Reader) AwaitChange(ctx context.Context) bool {
	watching, stop := context.WithCancel(ctx)
	defer stop()
	if r.Cluster.HeartbeatAges != nil { // the time left for a dead node's routes runs without any event
		defer time.AfterFunc(unwatchedPause, stop).Stop()
	}
	for _, w := range r.watchables {
		go func() {
			w.awaitChange(watching, r.WithWatch)
			stop()
		}()
	}
	<-watching.Done()
	return ctx.Err() == nil
}

// awaitChange returns when an object of the list changes, when the API server ends the watch, or
// when ctx ends.
func (w watchable) awaitChange(ctx context.Context, c client.WithWatch) {
	from := &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: w.version}}
	watch, err := c.Watch(ctx, w.kind, slices.Concat(w.options, []client.ListOption{from})...)
	if err != nil {
		wake.Pause(ctx, unwatchedPause)
		return
	}
	defer watch.Stop()
	select {
	case <-ctx.Done():
	case <-watch.ResultChan():
	}
}
