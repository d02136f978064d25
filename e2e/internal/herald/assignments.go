package herald

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"

	"github.com/herald-lb/herald/e2e/lab"
)

// AssignmentWatch creates Services and measures how long they wait for their addresses.
type AssignmentWatch struct {
	services typedcorev1.ServiceInterface
	watch    watch.Interface
	ended    chan struct{}
	watches  atomic.Int32 // number of watch requests

	mu       sync.Mutex // guards the fields below
	created  map[string]Assignment
	seen     map[string]time.Time // first event of each Service
	assigned map[string]time.Time // first event with addresses
}

// Assignment records when a Service was created and when it got its addresses.
type Assignment struct {
	Called   time.Time // start of the create request
	Returned time.Time // end of the create request
	Exists   time.Time // end of the create request or first watch event, whichever is earlier
	Assigned time.Time // first watch event with addresses
}

// Took returns the time that the Service waited for its addresses.
func (a Assignment) Took() time.Duration { return a.Assigned.Sub(a.Exists) }

// WatchAssignments watches the Services of a namespace. The caller must call Stop.
func WatchAssignments(ctx context.Context, l *lab.Lab, namespace string) (*AssignmentWatch, error) {
	// The watch uses a separate connection, so that events do not wait for create requests. It uses
	// protobuf, because slow decoding of JSON would distort the measurement.
	config := l.RESTConfig()
	config.ContentType = runtime.ContentTypeProtobuf
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	services := client.CoreV1().Services(namespace)
	list, err := services.List(ctx, metav1.ListOptions{Limit: 1}) // for the resource version to start from
	if err != nil {
		return nil, fmt.Errorf("list Services: %w", err)
	}
	w := &AssignmentWatch{
		services: l.Client().CoreV1().Services(namespace), ended: make(chan struct{}),
		created: map[string]Assignment{}, seen: map[string]time.Time{}, assigned: map[string]time.Time{},
	}
	// The API server ends the watch of a slow client. RetryWatcher resumes the watch after a second.
	w.watch, err = watchtools.NewRetryWatcherWithContext(ctx, list.ResourceVersion, &cache.ListWatch{
		WatchFuncWithContext: func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
			w.watches.Add(1)
			return services.Watch(ctx, o)
		},
	})
	if err != nil {
		return nil, fmt.Errorf("watch Services: %w", err)
	}
	go w.readEvents()
	return w, nil
}

func (w *AssignmentWatch) readEvents() {
	defer close(w.ended)
	for event := range w.watch.ResultChan() {
		svc, ok := event.Object.(*corev1.Service)
		if !ok {
			continue
		}
		w.setOnce(w.seen, svc.Name)
		if len(svc.Status.LoadBalancer.Ingress) > 0 {
			w.setOnce(w.assigned, svc.Name)
		}
	}
}

func (w *AssignmentWatch) setOnce(times map[string]time.Time, name string) {
	now := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, exists := times[name]; !exists {
		times[name] = now
	}
}

// Create creates a Service. It is safe for concurrent use.
func (w *AssignmentWatch) Create(ctx context.Context, svc *corev1.Service) error {
	called := time.Now()
	if _, err := w.services.Create(ctx, svc, metav1.CreateOptions{}); err != nil {
		return fmt.Errorf("create Service %s: %w", svc.Name, err)
	}
	returned := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.created[svc.Name] = Assignment{Called: called, Returned: returned}
	return nil
}

// Await waits until all created Services have addresses.
func (w *AssignmentWatch) Await(ctx context.Context) (all []Assignment, err error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	err = Await(ctx, "addresses of Services", func(context.Context) error {
		all, err = w.assignments()
		return err
	})
	return all, err
}

func (w *AssignmentWatch) assignments() (all []Assignment, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for name, a := range w.created {
		assigned, ok := w.assigned[name]
		if !ok {
			continue
		}
		a.Exists, a.Assigned = a.Returned, assigned
		if w.seen[name].Before(a.Exists) {
			a.Exists = w.seen[name]
		}
		all = append(all, a)
	}
	if missing := len(w.created) - len(all); missing > 0 {
		err = fmt.Errorf("%d of %d Services have no address", missing, len(w.created))
	}
	return all, err
}

// Interruptions returns how often the API server ended the watch. Each time, events can be up to a
// second late.
func (w *AssignmentWatch) Interruptions() int { return max(0, int(w.watches.Load())-1) }

// Stop ends the watch.
func (w *AssignmentWatch) Stop() {
	w.watch.Stop()
	<-w.ended
}

// CreateServices creates a Service every 100 ms. The Services are named NAME-0, NAME-1 and so on,
// and get addresses from the given pool. The returned function stops creating Services, and waits
// until all of them have addresses.
func CreateServices(ctx context.Context, l *lab.Lab, name, pool string) (stop func() ([]Assignment, error), err error) {
	watch, err := WatchAssignments(ctx, l, "default")
	if err != nil {
		return nil, err
	}
	creating, cancel := context.WithCancel(ctx)
	failed := make(chan error, 1)
	go func() {
		for n := 0; ; n++ {
			select {
			case <-creating.Done():
				failed <- nil
				return
			case <-time.After(100 * time.Millisecond):
			}
			svc := &corev1.Service{
				ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("%s-%d", name, n), Annotations: map[string]string{"metallb.io/address-pool": pool}},
				Spec:       corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer, Ports: []corev1.ServicePort{{Port: 80}}},
			}
			if err := watch.Create(ctx, svc); err != nil {
				failed <- err
				return
			}
		}
	}()
	return func() ([]Assignment, error) {
		defer watch.Stop()
		cancel()
		if err := <-failed; err != nil {
			return nil, err
		}
		return watch.Await(ctx)
	}, nil
}
