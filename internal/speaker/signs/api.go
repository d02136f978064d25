package signs

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// apiPatience covers the change to another API server, and the moments at which the nodes
	// notice an outage.
	apiPatience = 6 * time.Second
	// settleTime is how long a new state has to last. The API server ends each watch after some
	// minutes, and the next one follows at once. A resumed watch needs a moment to deliver what it
	// has missed, or to say that it cannot.
	settleTime = 500 * time.Millisecond
)

// API is a client that notices whether its watches are up to date. It sends no request of its own:
// internal/kube/transport ends a connection whose other end has been silent for two seconds at
// most, and that ends the watches.
type API struct {
	client.WithWatch
	report func(fitness.Evidence)
	// wanted is the number of watches that the user of the client keeps open, and current the
	// number of those that are up to date.
	wanted  int32
	current atomic.Int32
	changed wake.Signal
}

// NewAPI wraps a client for a user that keeps this number of watches open.
func NewAPI(c client.WithWatch, watches int32, report func(fitness.Evidence)) *API {
	return &API{WithWatch: c, report: report, wanted: watches, changed: wake.New()}
}

// Start reports until ctx ends. There is no evidence before the watches are up to date for the
// first time: the speaker announces nothing until then.
func (a *API) Start(ctx context.Context) error {
	for !a.isUpToDate() {
		if !a.awaitChange(ctx, nil) {
			return nil
		}
	}
	sensor := fitness.Sensor{Patience: apiPatience}
	started := time.Now()
	works := true
	for {
		sensor.Record(works, time.Since(started))
		a.report(sensor.Evidence())
		var due <-chan time.Time
		if deadline, exists := sensor.Deadline(); exists {
			due = time.After(deadline - time.Since(started))
		}
		if !a.awaitChange(ctx, due) {
			return nil
		}
		if a.isUpToDate() != works {
			if !wake.Pause(ctx, settleTime) {
				return nil
			}
			works = a.isUpToDate()
		}
	}
}

func (a *API) isUpToDate() bool { return a.current.Load() >= a.wanted }

// awaitChange returns false if ctx has ended.
func (a *API) awaitChange(ctx context.Context, due <-chan time.Time) bool {
	select {
	case <-ctx.Done():
	case <-a.changed:
	case <-due:
	}
	return ctx.Err() == nil
}

func (a *API) count(watches int32) {
	a.current.Add(watches)
	a.changed.Notify()
}

// Watch opens a watch, which counts until it ends.
func (a *API) Watch(ctx context.Context, list client.ObjectList, options ...client.ListOption) (watch.Interface, error) {
	source, err := a.WithWatch.Watch(ctx, list, options...)
	if err != nil {
		return nil, err
	}
	raw := new(client.ListOptions).ApplyOptions(options).Raw
	listsFirst := raw != nil && ptr.Deref(raw.SendInitialEvents, false)
	events := make(chan watch.Event)
	out := watch.NewProxyWatcher(events)
	go func() {
		defer close(events)
		defer source.Stop()
		a.relay(source.ResultChan(), events, out.StopChan(), listsFirst)
	}()
	return out, nil
}

// relay passes on the events of one watch. If the watch lists all objects first, it counts from the
// end of that list.
func (a *API) relay(from <-chan watch.Event, to chan<- watch.Event, stop <-chan struct{}, listsFirst bool) {
	counts := false
	begin := sync.OnceFunc(func() {
		counts = true
		a.count(1)
	})
	defer func() {
		if counts {
			a.count(-1)
		}
	}()
	if !listsFirst {
		begin()
	}
	for {
		select {
		case <-stop:
			return
		case event, open := <-from:
			if !open {
				return
			}
			if endsList(event) {
				begin()
			}
			select {
			case <-stop:
				return
			case to <- event:
			}
		}
	}
}

func endsList(event watch.Event) bool {
	object, isObject := event.Object.(metav1.Object)
	return event.Type == watch.Bookmark && isObject && object.GetAnnotations()[metav1.InitialEventsAnnotationKey] == "true"
}
