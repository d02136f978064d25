package main

import (
	"context"
	"maps"
	"reflect"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// serviceStore watches Services and EndpointSlices, and keeps only what decisions need.
type serviceStore struct {
	api   client.WithWatch
	class string
	// added is called for a Service that the store sees for the first time. It must not block.
	added func(*corev1.Service)
	// changed is called for a Service that Herald handles or has handled, if anything has changed that the store keeps. It must not block.
	changed func(lb.ServiceKey)
	// servicesRead is closed when all Services are known.
	servicesRead chan struct{}
	endpoints    *kube.EndpointStore

	mu      sync.Mutex
	handled observed
}

func newServiceStore(api client.WithWatch, class string, added func(*corev1.Service), changed func(lb.ServiceKey)) *serviceStore {
	s := &serviceStore{api: api, class: class, added: added, changed: changed, servicesRead: make(chan struct{}), handled: observed{}}
	s.endpoints = kube.NewEndpointStore(s.endpointsChanged)
	return s
}

// Start watches until ctx ends.
func (s *serviceStore) Start(ctx context.Context) error {
	servicesRead := sync.OnceFunc(func() { close(s.servicesRead) })
	var watching sync.WaitGroup
	watching.Go(func() {
		kube.Mirror[*corev1.Service]{Set: s.setService, Deleted: s.deleteService, Listed: func(exists map[types.NamespacedName]bool) {
			s.retainServices(exists)
			servicesRead()
		}}.Run(ctx, s.api, &corev1.ServiceList{})
	})
	s.endpoints.Run(ctx, s.api)
	watching.Wait()
	return nil
}

// get returns nil unless Herald handles the Service.
func (s *serviceStore) get(key lb.ServiceKey) *plan.ServiceEndpoints {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.handled[key]
}

func (s *serviceStore) all() observed {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.handled)
}

func (s *serviceStore) setService(svc *corev1.Service) {
	if !kube.Handled(svc, s.class) {
		s.deleteService(client.ObjectKeyFromObject(svc))
		return
	}
	now := kube.Service(svc)
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.handled[now.Key]
	if known == nil || known.Service.UID != now.UID {
		s.added(svc)
		s.update(now)
		return
	}
	// Another program may have replaced the whole status. The controller restores it, but backs off while that program goes on.
	if before := known.Service; now.StatusReplaced && len(before.Addresses) > 0 && !before.Foreign {
		now.Addresses, now.Pool, now.Foreign = before.Addresses, before.Pool, false
	}
	if now.Key, now.UID = known.Service.Key, known.Service.UID; !reflect.DeepEqual(known.Service, now) { // all maps share the strings of the first key
		s.update(now)
	}
}

// update stores a Service with its current endpoints. It needs the lock.
func (s *serviceStore) update(svc lb.Service) {
	s.handled[svc.Key] = &plan.ServiceEndpoints{Service: svc, Endpoints: s.endpoints.Of(svc.Key)}
	s.changed(svc.Key)
}

func (s *serviceStore) deleteService(name types.NamespacedName) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if key := lb.ServiceKey(name); s.handled[key] != nil {
		delete(s.handled, key)
		s.changed(key)
	}
}

func (s *serviceStore) retainServices(exists map[types.NamespacedName]bool) {
	for key := range s.all() {
		if !exists[types.NamespacedName(key)] {
			s.deleteService(types.NamespacedName(key))
		}
	}
}

func (s *serviceStore) endpointsChanged(key lb.ServiceKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if known := s.handled[key]; known != nil {
		s.update(known.Service)
	}
}
