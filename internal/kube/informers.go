package kube

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/process/wake"
)

// OnChange calls changed() whenever an object of the given kind is created ("before" is nil), updated,
// or deleted ("after" is nil). It does not wait until the cache has read the objects.
func OnChange(ctx context.Context, informers cache.Informers, kind client.Object, changed func(before, after client.Object)) error {
	informer, err := informers.GetInformer(ctx, kind, cache.BlockUntilSynced(false))
	if err != nil {
		return err
	}
	_, err = informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{
		AddFunc:    func(o any) { changed(nil, o.(client.Object)) },
		UpdateFunc: func(before, after any) { changed(before.(client.Object), after.(client.Object)) },
		DeleteFunc: func(o any) { changed(DeletedObject(o).(client.Object), nil) },
	})
	return err
}

// DeletedObject returns the object that an informer reports as deleted. If the watch missed the deletion, the informer wraps the object.
func DeletedObject(o any) any {
	if missed, ok := o.(toolscache.DeletedFinalStateUnknown); ok {
		return missed.Obj
	}
	return o
}

// crdRetry is the pause between two checks for a missing CRD. A CRD can also seem missing because the API server has just started.
const crdRetry = 5 * time.Second

// OnChangeOnceDefined is like OnChange, but waits while the CRD of the kind is missing or the API server does not list its CRDs. It calls
// missing() each time that it finds the CRD missing. If ctx ends first, it returns the error of ctx.
func OnChangeOnceDefined(ctx context.Context, informers cache.Informers, kind client.Object, changed func(before, after client.Object), missing func(error)) error {
	for {
		switch err := OnChange(ctx, informers, kind, changed); {
		case meta.IsNoMatchError(err):
			missing(err)
		case !errors.As(err, new(*url.Error)) && !errors.As(err, new(apierrors.APIStatus)):
			return err // nil, or an error that no retry can correct
		}
		if !wake.Pause(ctx, crdRetry) {
			return ctx.Err()
		}
	}
}

// OnEach calls look() whenever an object of the given kind is created, updated or deleted. Use it instead of OnChange if the type of change
// does not matter.
func OnEach(ctx context.Context, informers cache.Informers, kind client.Object, look func(client.Object)) error {
	return OnChange(ctx, informers, kind, func(before, after client.Object) { look(cmp.Or(after, before)) })
}

// statusWatch watches one kind of status objects. The CRD and the permission to read the objects may be missing when the process starts:
// older manifests lack both, and an API server that has just started does not list its CRDs yet.
type statusWatch struct {
	logger    log.Logger
	cluster   cluster.Cluster
	namespace string
	kind      client.Object
	started   bool
}

// run waits until the cache has the objects, and then calls write(). The cache calls look() for each change of an object.
func (w *statusWatch) run(ctx context.Context, look func(client.Object), write func()) error {
	err := w.await(ctx, look)
	if ctx.Err() != nil {
		return nil //nolint:nilerr // the end of ctx is not a failure
	}
	if err == nil {
		write()
	}
	return err
}

func (w *statusWatch) await(ctx context.Context, look func(client.Object)) error {
	if !w.started { // the controller calls run() each time it becomes the leader
		name := kindOf(w.kind)
		missing := func() {
			level.Info(w.logger).Log("msg", "status objects are not written yet: the CRD is missing, or RBAC forbids listing the objects", "kind", name)
		}
		if !AwaitReadable(ctx, w.cluster.GetAPIReader(), w.namespace, missing, metadataList(name)) {
			return ctx.Err()
		}
		if err := OnEach(ctx, w.cluster.GetCache(), w.kind, look); err != nil {
			return fmt.Errorf("watch objects of kind %s: %w", name, err)
		}
		w.started = true
	}
	_, err := w.cluster.GetCache().GetInformer(ctx, w.kind) // waits until the informer has read all objects
	return err
}

// metadataList returns a list for the metadata of one of Herald's kinds.
func metadataList(kind string) *metav1.PartialObjectMetadataList {
	var list metav1.PartialObjectMetadataList
	list.SetGroupVersionKind(v1beta1.GroupVersion.WithKind(kind + "List"))
	return &list
}
