package kube

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/process/wake"
)

// WriteStatus writes the status and the annotations of "want" in one request, and returns the
// stored object. It fails with a conflict if the stored object is newer than the argument "before".
// If RBAC denies the patch, as MetalLB's roles do, WriteStatus sends an update instead.
func WriteStatus[O client.Object](ctx context.Context, c client.Client, before, want O) (O, error) {
	patch, err := client.MergeFromWithOptions(writable(before), client.MergeFromWithOptimisticLock{}).Data(writable(want))
	if err != nil {
		return want, err
	}
	if patch, err = withWholeStatus(patch, want); err != nil {
		return want, err
	}
	stored := newLike(before)
	stored.SetNamespace(before.GetNamespace())
	stored.SetName(before.GetName())
	err = c.Status().Patch(ctx, stored, client.RawPatch(types.MergePatchType, patch), managerFor(want))
	if access.Denied(err) {
		stored = want.DeepCopyObject().(O)
		err = c.Status().Update(ctx, stored, managerFor(want))
	}
	if err != nil {
		err = fmt.Errorf("write status of %s %s: %w", KindOf(before), client.ObjectKeyFromObject(before), err)
	}
	return stored, err
}

// withWholeStatus adds the unchanged fields of the status to a merge patch. Without these fields,
// the first patch of a status would omit counters that are 0, and the CRD requires all counters.
func withWholeStatus[O client.Object](patch []byte, want O) ([]byte, error) {
	whole, err := json.Marshal(writable(want))
	if err != nil {
		return nil, err
	}
	var changes, object struct {
		Metadata json.RawMessage            `json:"metadata"`
		Status   map[string]json.RawMessage `json:"status"`
	}
	if err := errors.Join(json.Unmarshal(patch, &changes), json.Unmarshal(whole, &object)); err != nil {
		return nil, err
	}
	if object.Status == nil {
		return patch, nil
	}
	maps.Copy(object.Status, changes.Status) // keep the changes: they may contain null, which deletes a field
	changes.Status = object.Status
	return json.Marshal(changes)
}

// writable returns the part of an object that WriteStatus changes. Computing the patch from whole
// Services would take several times as long.
func writable[O client.Object](o O) O {
	part := newLike(o)
	part.SetResourceVersion(o.GetResourceVersion())
	part.SetAnnotations(o.GetAnnotations())
	reflect.ValueOf(part).Elem().FieldByName("Status").Set(reflect.ValueOf(o).Elem().FieldByName("Status"))
	return part
}

// SameStatus reports whether two versions of an object agree in all that [WriteStatus] writes.
func SameStatus(a, b client.Object) bool {
	status := func(o client.Object) any { return reflect.ValueOf(o).Elem().FieldByName("Status").Addr().Interface() }
	return maps.Equal(a.GetAnnotations(), b.GetAnnotations()) && equality.Semantic.DeepEqual(status(a), status(b))
}

// CopyStatus returns a Service whose status and annotations may be changed. It shares everything
// else with svc.
func CopyStatus(svc *corev1.Service) *corev1.Service {
	out := *svc
	out.Annotations = maps.Clone(svc.Annotations)
	out.Status = *svc.Status.DeepCopy()
	return &out
}

// KindOf returns the kind of a typed object.
func KindOf(o client.Object) string { return reflect.TypeOf(o).Elem().Name() }

func newLike[O client.Object](o O) O {
	return reflect.New(reflect.TypeOf(o).Elem()).Interface().(O)
}

// Queue holds the keys of objects to reconcile. It contains each key once, and only one worker at a
// time handles a key.
type Queue[K comparable] struct {
	workqueue.TypedRateLimitingInterface[K]
	// expected reports whether an error is normal. Run does not log such errors.
	expected func(error) bool
}

// NewQueue returns a Queue that retries after 5 ms, then after twice as long each time, up to 15 s.
// client-go's default goes up to 1000 s, which would leave a status wrong for a quarter of an hour
// after the API server is back. The Queue does not log errors that come from a stale version: see
// [IsOutdated].
func NewQueue[K comparable]() Queue[K] { return newQueue[K](5*time.Millisecond, IsOutdated) }

func newQueue[K comparable](firstRetry time.Duration, expected func(error) bool) Queue[K] {
	return Queue[K]{workqueue.NewTypedRateLimitingQueue(workqueue.NewTypedItemExponentialFailureRateLimiter[K](firstRetry, 15*time.Second)), expected}
}

// Run handles keys until ctx ends. It queues a key again if handle() fails or returns a delay.
func (q Queue[K]) Run(ctx context.Context, workers int, handle func(context.Context, K) (time.Duration, error), l log.Logger) {
	var running sync.WaitGroup
	for range workers {
		running.Go(func() {
			for {
				key, ended := q.Get()
				if ended {
					return
				}
				after, err := handle(ctx, key)
				if err != nil && ctx.Err() == nil {
					if !q.expected(err) {
						level.Error(l).Log("msg", "status not written", "name", key, "error", err)
					}
					q.AddRateLimited(key)
				} else {
					q.Forget(key)
				}
				if after > 0 {
					q.AddAfter(key, after)
				}
				q.Done(key)
			}
		})
	}
	<-ctx.Done()
	q.ShutDown()
	running.Wait()
}

// KeepWritten runs a [Queue] whose only key is the given name. It calls write() at the start and
// after each signal, until ctx ends. It logs all errors. The first retry comes one second after an
// error.
func KeepWritten(ctx context.Context, name string, changed wake.Signal, write func(context.Context) (time.Duration, error), l log.Logger) {
	q := newQueue[string](time.Second, func(error) bool { return false })
	var signals sync.WaitGroup
	defer signals.Wait()
	signals.Go(func() {
		for ctx.Err() == nil {
			q.Add(name)
			select {
			case <-ctx.Done():
			case <-changed:
			}
		}
	})
	q.Run(ctx, 1, func(ctx context.Context, _ string) (time.Duration, error) { return write(ctx) }, l)
}

// IsOutdated reports whether a write failed because the cache did not show the latest version of
// the object, or because this replica is not the leader (leader.ErrNotLeading is a conflict, too).
func IsOutdated(err error) bool {
	return apierrors.IsConflict(err) || apierrors.IsNotFound(err) || apierrors.IsAlreadyExists(err)
}

// MaxLag is how long a cache may take to show a write of this process. After that, the cached
// object counts as current even if its version is older, because restoring etcd from a backup
// lowers the versions.
const MaxLag = 30 * time.Second

// OwnWrites tracks the writes of this process that the cache does not show yet. The zero value is
// empty.
type OwnWrites struct {
	mu      sync.Mutex
	written map[types.NamespacedName]ownWrite
}

type ownWrite struct {
	uid     types.UID
	version string
	at      time.Time
}

// Add records an object as the API server stored it.
func (w *OwnWrites) Add(stored client.Object) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.written == nil {
		w.written = map[types.NamespacedName]ownWrite{}
	}
	w.written[client.ObjectKeyFromObject(stored)] = ownWrite{stored.GetUID(), stored.GetResourceVersion(), time.Now()}
}

// Forget drops the recorded write of a deleted object.
func (w *OwnWrites) Forget(key types.NamespacedName) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.written, key)
}

// Pending reports whether the cache shows a version that is older than this process's last write.
// The informer normally reports the newer version. After a restore of etcd, that version never
// arrives, so the caller has to check again after [MaxLag].
func (w *OwnWrites) Pending(cached client.Object) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	own, known := w.written[client.ObjectKeyFromObject(cached)]
	return known && own.isNewerThan(cached)
}

// Observe takes an object from the cache, and drops the recorded write unless it is still pending.
func (w *OwnWrites) Observe(cached client.Object) {
	w.mu.Lock()
	defer w.mu.Unlock()
	key := client.ObjectKeyFromObject(cached)
	if own, known := w.written[key]; known && !own.isNewerThan(cached) {
		delete(w.written, key)
	}
}

// isNewerThan reports whether the cached object is an earlier version of the written one. After
// [MaxLag], it never is.
func (w ownWrite) isNewerThan(cached client.Object) bool {
	if w.uid != cached.GetUID() || time.Since(w.at) >= MaxLag {
		return false
	}
	order, err := resourceversion.CompareResourceVersion(cached.GetResourceVersion(), w.version)
	return err == nil && order < 0
}
