package snapshot

import (
	"context"
	"errors"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube/access"
)

// permittedReader returns an empty list for kinds that this process may not watch, or that the
// cluster does not know. For example, an installation of MetalLB lacks BGPSessionStates.
type permittedReader struct{ client.Reader }

// List lists the objects of a kind.
func (r permittedReader) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	err := r.Reader.List(ctx, list, opts...)
	if notCached := (*cache.ErrResourceNotCached)(nil); errors.As(err, &notCached) || access.Denied(err) {
		return nil
	}
	return err
}

// leftovers returns the names of configuration objects of old MetalLB versions: the ConfigMap that
// 0.12 and older use, and AddressPools, which 0.13 still accepts. Herald does not use these
// objects. leftovers ignores errors: usually the CRD is missing.
func leftovers(ctx context.Context, r client.Reader, namespace string) (names []string) {
	var old corev1.ConfigMap
	err := r.Get(ctx, types.NamespacedName{Namespace: namespace, Name: "config"}, &old)
	if err == nil && strings.Contains(old.Data["config"], "address-pools") {
		names = append(names, "ConfigMap config")
	}
	var pools unstructured.UnstructuredList
	pools.SetGroupVersionKind(v1beta1.GroupVersion.WithKind("AddressPoolList"))
	_ = r.List(ctx, &pools, client.InNamespace(namespace))
	for i := range pools.Items {
		names = append(names, "AddressPool "+pools.Items[i].GetName())
	}
	return names
}
