package reporting

import (
	"context"
	"fmt"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
)

// statusWatch watches one kind of status objects. The CRD and the permission to read the objects
// may be missing when the process starts: older manifests lack both, and an API server that has
// just started does not list its CRDs yet.
type statusWatch struct {
	logger    log.Logger
	cluster   cluster.Cluster
	namespace string
	kind      client.Object
	started   bool
}

// run waits until the cache has the objects, and then calls write(). The cache calls look() for
// each change of an object.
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
		name := kube.KindOf(w.kind)
		missing := func() {
			level.Info(w.logger).Log("msg", "status objects are not written yet: the CRD is missing, or RBAC forbids listing the objects", "kind", name)
		}
		if !kube.AwaitReadable(ctx, w.cluster.GetAPIReader(), w.namespace, missing, metadataList(name)) {
			return ctx.Err()
		}
		if err := kube.OnEach(ctx, w.cluster.GetCache(), w.kind, look); err != nil {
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
