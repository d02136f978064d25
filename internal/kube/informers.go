package kube

import (
	"cmp"
	"context"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/wake"
)

// OnChange calls changed() whenever an object of a kind is created ("before" is nil), updated,
// or deleted ("after" is nil). It does not wait until the cache has read the objects.
func OnChange(ctx context.Context, informers cache.Informers, kind client.Object, changed func(before, after client.Object)) error {
	informer, err := informers.GetInformer(ctx, kind, cache.BlockUntilSynced(false))
	if err != nil {
		return err
	}
	_, err = informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{
		AddFunc:    func(o any) { changed(nil, o.(client.Object)) },
		UpdateFunc: func(before, after any) { changed(before.(client.Object), after.(client.Object)) },
		DeleteFunc: func(o any) { changed(deletedObject(o).(client.Object), nil) },
	})
	return err
}

// deletedObject returns the object that an informer reports as deleted. If the watch missed the deletion, the informer wraps the object.
func deletedObject(o any) any {
	if missed, ok := o.(toolscache.DeletedFinalStateUnknown); ok {
		return missed.Obj
	}
	return o
}

// crdRetry is the pause between two checks for a missing CRD. A CRD can also seem missing because the API server has just started.
const crdRetry = 5 * time.Second

// OnChangeOnceDefined is like OnChange, but waits while the CRD of the kind is missing, and calls missing() with the error of each
// attempt. If ctx ends first, it returns the error of ctx.
func OnChangeOnceDefined(ctx context.Context, informers cache.Informers, kind client.Object, changed func(before, after client.Object), missing func(error)) error {
	err := OnChange(ctx, informers, kind, changed)
	for meta.IsNoMatchError(err) {
		missing(err)
		if !wake.Pause(ctx, crdRetry) {
			return ctx.Err()
		}
		err = OnChange(ctx, informers, kind, changed)
	}
	return err
}

// OnEach calls look() whenever an object of a kind is created, updated or deleted. Use it instead of OnChange if the type of change does
// not matter.
func OnEach(ctx context.Context, informers cache.Informers, kind client.Object, look func(client.Object)) error {
	return OnChange(ctx, informers, kind, func(before, after client.Object) { look(cmp.Or(after, before)) })
}
