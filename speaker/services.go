package main

import (
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// sliceByService indexes EndpointSlices by the name of their Service.
const sliceByService = "service"

// observed holds Services with their endpoints. A value is nil if the Service was deleted or Herald does not handle it. The values are immutable.
type observed map[lb.ServiceKey]*plan.ServiceEndpoints

// services reads Services and their endpoints from the informer cache. The results share their labels with the cache,
// so callers must not change the labels.
type services struct {
	cache client.Reader
	class string
	node  lb.NodeName
	rules *proxyRules
	// known holds all Services as they were last read. Listing them again would take most of the time of a round.
	// The map is nil before the first round, and after an error.
	known observed
}

// read returns the Services of a batch: the changed Services, or all Services if b.all is set. "reread" means that any of them may
// have changed.
func (s *services) read(ctx context.Context, b batch) (out observed, reread bool, err error) {
	if reread = s.known == nil; reread {
		if s.known, err = s.all(ctx); err != nil {
			return nil, false, err
		}
		for _, svc := range s.known { // kube-proxy may not have written its rules yet
			here := func(e lb.Endpoint) bool { return e.Serving && e.Node == s.node }
			if svc.Service.LocalTraffic && slices.ContainsFunc(svc.Endpoints, here) {
				s.rules.add(svc.Service, false)
			}
		}
	}
	if out, err = s.some(ctx, b.services); err != nil {
		return nil, false, err
	}
	if b.all || reread {
		maps.Copy(out, s.known) // the result still includes the deleted Services of the batch
	}
	return out, reread, nil
}

// pools returns the pool names in the annotations of the Services, without duplicates. The pools may no longer exist.
func (s *services) pools() []string {
	pools := map[string]bool{}
	for _, svc := range s.known {
		if svc.Service.Pool != "" {
			pools[string(svc.Service.Pool)] = true
		}
	}
	return slices.Sorted(maps.Keys(pools))
}

// some reads the Services with these keys.
func (s *services) some(ctx context.Context, keys map[lb.ServiceKey]struct{}) (observed, error) {
	out := make(observed, len(keys))
	for key := range keys {
		svc, err := s.one(ctx, key)
		if err != nil {
			return nil, err
		}
		if before := s.known[key]; before != nil && svc != nil && hasNewEndpoint(*before, *svc, s.node) {
			s.rules.add(svc.Service, true)
		}
		if out[key], s.known[key] = svc, svc; svc == nil {
			delete(s.known, key)
		}
	}
	return out, nil
}

func (s *services) one(ctx context.Context, key lb.ServiceKey) (*plan.ServiceEndpoints, error) {
	svc := &corev1.Service{}
	err := s.cache.Get(ctx, types.NamespacedName(key), svc, client.UnsafeDisableDeepCopy)
	switch {
	case apierrors.IsNotFound(err) || err == nil && !kube.Handled(svc, s.class):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read service %s: %w", key, err)
	}
	var list discoveryv1.EndpointSliceList
	err = s.cache.List(ctx, &list, client.UnsafeDisableDeepCopy, client.InNamespace(key.Namespace), client.MatchingFields{sliceByService: key.Name})
	if err != nil {
		return nil, fmt.Errorf("list the EndpointSlices of service %s: %w", key, err)
	}
	return &plan.ServiceEndpoints{Service: s.withLostAddresses(svc), Endpoints: kube.Endpoints(list.Items)}, nil
}

// withLostAddresses converts a Service. If another program has replaced the whole status, the result keeps the last known addresses. The controller
// restores the status, but possibly late: the controller backs off while the other program keeps overwriting the status.
func (s *services) withLostAddresses(svc *corev1.Service) lb.Service {
	now, known := kube.Service(svc), s.known[kube.Key(svc)]
	if known == nil {
		return now
	}
	if before := known.Service; now.StatusReplaced && len(before.Addresses) > 0 && before.UID == now.UID && !before.Foreign {
		now.Addresses, now.Pool, now.Foreign = before.Addresses, before.Pool, false
	}
	return now
}

// all returns every Service.
func (s *services) all(ctx context.Context) (observed, error) {
	var list corev1.ServiceList
	if err := s.cache.List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list Services: %w", err)
	}
	var sliceList discoveryv1.EndpointSliceList
	if err := s.cache.List(ctx, &sliceList, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list EndpointSlices: %w", err)
	}
	endpoints := make(map[lb.ServiceKey][]lb.Endpoint, len(sliceList.Items))
	for i := range sliceList.Items {
		key := serviceOf(&sliceList.Items[i])
		endpoints[key] = append(endpoints[key], kube.Endpoints(sliceList.Items[i:i+1])...)
	}
	out := make(observed, len(list.Items))
	for i := range list.Items {
		if svc := &list.Items[i]; kube.Handled(svc, s.class) {
			out[kube.Key(svc)] = &plan.ServiceEndpoints{Service: kube.Service(svc), Endpoints: endpoints[kube.Key(svc)]}
		}
	}
	return out, nil
}

// serviceReference names a Service in an event.
func serviceReference(s *lb.Service) *corev1.ObjectReference {
	return &corev1.ObjectReference{APIVersion: "v1", Kind: "Service", Namespace: s.Key.Namespace, Name: s.Key.Name, UID: types.UID(s.UID)}
}

// serviceOf returns the Service that an EndpointSlice belongs to.
func serviceOf(slice metav1.Object) lb.ServiceKey {
	return lb.ServiceKey{Namespace: slice.GetNamespace(), Name: slice.GetLabels()[discoveryv1.LabelServiceName]}
}
