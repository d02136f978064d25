package kube_test

import (
	"context"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
)

// informers is a fake of both cache.Informers and cache.Informer. It keeps the last handler that
// was added.
type informers struct {
	cache.Informers
	cache.Informer
	handler toolscache.ResourceEventHandler
}

func (i *informers) GetInformer(context.Context, client.Object, ...cache.InformerGetOption) (cache.Informer, error) {
	return i, nil
}

func (i *informers) AddEventHandler(h toolscache.ResourceEventHandler) (toolscache.ResourceEventHandlerRegistration, error) {
	i.handler = h
	return nil, nil
}

func TestChangesOfObjectsAreReportedWithTheirVersions(t *testing.T) {
	node := func(version string) *corev1.Node {
		return &corev1.Node{ObjectMeta: metav1.ObjectMeta{ResourceVersion: version}}
	}
	version := func(o client.Object) string {
		if o == nil {
			return "none"
		}
		return o.GetResourceVersion()
	}
	var changes, looks []string
	changed, each := &informers{}, &informers{}
	if err := kube.OnChange(t.Context(), changed, &corev1.Node{}, func(before, after client.Object) {
		changes = append(changes, version(before)+" to "+version(after))
	}); err != nil {
		t.Fatal(err)
	}
	if err := kube.OnEach(t.Context(), each, &corev1.Node{}, func(o client.Object) { looks = append(looks, version(o)) }); err != nil {
		t.Fatal(err)
	}
	for _, h := range []toolscache.ResourceEventHandler{changed.handler, each.handler} {
		h.OnAdd(node("1"), false)
		h.OnUpdate(node("1"), node("2"))
		h.OnDelete(node("2"))
		h.OnDelete(toolscache.DeletedFinalStateUnknown{Obj: node("3")})
	}
	if diff := cmp.Diff([]string{"none to 1", "1 to 2", "2 to none", "3 to none"}, changes); diff != "" {
		t.Errorf("changes (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]string{"1", "2", "2", "3"}, looks); diff != "" {
		t.Errorf("objects that OnEach reported (-want +got):\n%s", diff)
	}
}
