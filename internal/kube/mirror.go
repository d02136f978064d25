package kube

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube/access"
)

// Mirror passes the objects of one kind to functions, and keeps none of them. With thousands of
// objects, that needs far less memory and CPU time than an informer, if the functions store only
// what they need.
type Mirror[O client.Object] struct {
	// Set gets each new version of an object. It may keep parts of it.
	Set func(O)
	// Deleted gets the key of a deleted object.
	Deleted func(types.NamespacedName)
	// Listed is called after Set has got all objects: at the start, and after a gap in the watch.
	// Objects that it does not name are gone.
	Listed func(exists map[types.NamespacedName]bool)
}

// Run watches until ctx ends. The list names the kind.
func (m Mirror[O]) Run(ctx context.Context, c client.WithWatch, kind client.ObjectList, options ...client.ListOption) {
	// After an error, client-go would wait for up to a minute. This waits for up to 8 s, so that
	// all nodes recover from an outage at about the same time.
	retries := toolscache.ReflectorOptions{Backoff: &wait.Backoff{Duration: time.Second, Factor: 2, Jitter: 1, Steps: 3, Cap: 4 * time.Second}}
	toolscache.NewReflectorWithOptions(ListWatch(c, kind, options...), newLike(*new(O)), mirrorStore[O](m), retries).RunWithContext(ctx)
}

// ListWatch returns the source of an informer or a reflector. Its requests wait for an unreachable
// API server.
func ListWatch(c client.WithWatch, kind client.ObjectList, options ...client.ListOption) toolscache.ListerWatcher {
	with := func(o metav1.ListOptions) []client.ListOption {
		return append([]client.ListOption{&client.ListOptions{Raw: &o, Limit: o.Limit, Continue: o.Continue}}, options...)
	}
	return toolscache.ToListWatcherWithWatchListSemantics(&toolscache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
			list := kind.DeepCopyObject().(client.ObjectList)
			return list, c.List(access.WithRetries(ctx), list, with(o)...)
		},
		WatchFuncWithContext: func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
			return c.Watch(access.WithRetries(ctx), kind.DeepCopyObject().(client.ObjectList), with(o)...)
		},
	}, c)
}

// mirrorStore implements [toolscache.TransformingStore].
type mirrorStore[O client.Object] Mirror[O]

func (m mirrorStore[O]) Add(o any) error { return m.Update(o) }
func (m mirrorStore[O]) Resync() error   { return nil }

func (m mirrorStore[O]) Update(o any) error {
	o, err := stripForSpeaker(o)
	m.Set(o.(O))
	return err
}

func (m mirrorStore[O]) Delete(o any) error {
	m.Deleted(client.ObjectKeyFromObject(o.(O)))
	return nil
}

func (m mirrorStore[O]) Replace(all []any, _ string) error {
	exists := make(map[types.NamespacedName]bool, len(all))
	for _, o := range all {
		exists[client.ObjectKeyFromObject(o.(O))] = true
		if err := m.Update(o); err != nil {
			return err
		}
	}
	m.Listed(exists)
	return nil
}

// Transformer shrinks the objects that wait for Replace.
func (m mirrorStore[O]) Transformer() toolscache.TransformFunc { return stripForSpeaker }
