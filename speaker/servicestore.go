package main

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// serviceStore watches Services and EndpointSlices, and keeps only what decisions need.
type serviceStore struct {
	api       client.WithWatch
	class     string
	durations *durations
	// changed is called for a Service that Herald handles or has handled, if anything has changed that the store keeps. It must not block.
	changed func(lb.ServiceKey)
	// servicesRead and slicesRead are closed when all objects of the kind are known.
	servicesRead, slicesRead chan struct{}

	mu      sync.Mutex
	handled observed
	// slices holds the EndpointSlices by their Service, even if Herald does not handle it: its type may change.
	slices map[lb.ServiceKey][]endpointSlice
	// serviceOf holds the name of the Service of each EndpointSlice.
	serviceOf map[types.NamespacedName]string
}

type endpointSlice struct {
	name      string
	endpoints []lb.Endpoint
}

func newServiceStore(api client.WithWatch, class string, d *durations, changed func(lb.ServiceKey)) *serviceStore {
	return &serviceStore{
		api: api, class: class, durations: d, changed: changed, servicesRead: make(chan struct{}), slicesRead: make(chan struct{}),
		handled: observed{}, slices: map[lb.ServiceKey][]endpointSlice{}, serviceOf: map[types.NamespacedName]string{},
	}
}

// Start watches until ctx ends.
func (s *serviceStore) Start(ctx context.Context) error {
	servicesRead, slicesRead := sync.OnceFunc(func() { close(s.servicesRead) }), sync.OnceFunc(func() { close(s.slicesRead) })
	var watching sync.WaitGroup
	watching.Go(func() {
		kube.Mirror[*corev1.Service]{Set: s.setService, Deleted: s.deleteService, Listed: func(exists map[types.NamespacedName]bool) {
			s.retainServices(exists)
			servicesRead()
		}}.Run(ctx, s.api, &corev1.ServiceList{})
	})
	notHeadless, _ := labels.Parse("!" + corev1.IsHeadlessService) // the text is valid
	kube.Mirror[*discoveryv1.EndpointSlice]{Set: s.setSlice, Deleted: s.deleteSlice, Listed: func(exists map[types.NamespacedName]bool) {
		s.retainSlices(exists)
		slicesRead()
	}}.Run(ctx, s.api, &discoveryv1.EndpointSliceList{}, client.MatchingLabelsSelector{Selector: notHeadless})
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
		s.durations.serviceAdded(svc, time.Now())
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
	now := &plan.ServiceEndpoints{Service: svc}
	for i, slice := range s.slices[svc.Key] {
		if i == 0 {
			now.Endpoints = slices.Clip(slice.endpoints)
		} else {
			now.Endpoints = append(now.Endpoints, slice.endpoints...)
		}
	}
	s.handled[svc.Key] = now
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

func (s *serviceStore) setSlice(slice *discoveryv1.EndpointSlice) {
	name, service := client.ObjectKeyFromObject(slice), slice.Labels[discoveryv1.LabelServiceName]
	endpoints := kube.Endpoints([]discoveryv1.EndpointSlice{*slice})
	s.mu.Lock()
	defer s.mu.Unlock()
	if before, known := s.serviceOf[name]; known && before != service {
		s.setEndpoints(name, before, nil)
	}
	s.serviceOf[name] = service
	s.setEndpoints(name, service, endpoints)
}

func (s *serviceStore) deleteSlice(name types.NamespacedName) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setEndpoints(name, s.serviceOf[name], nil)
	delete(s.serviceOf, name)
}

func (s *serviceStore) retainSlices(exists map[types.NamespacedName]bool) {
	s.mu.Lock()
	known := slices.Collect(maps.Keys(s.serviceOf))
	s.mu.Unlock()
	for _, name := range known {
		if !exists[name] {
			s.deleteSlice(name)
		}
	}
}

// setEndpoints replaces what one EndpointSlice adds to a Service. It needs the lock.
func (s *serviceStore) setEndpoints(slice types.NamespacedName, service string, endpoints []lb.Endpoint) {
	key := lb.ServiceKey{Namespace: slice.Namespace, Name: service}
	all := s.slices[key]
	switch i := slices.IndexFunc(all, func(o endpointSlice) bool { return o.name == slice.Name }); {
	case i < 0 && len(endpoints) == 0, i >= 0 && slices.Equal(all[i].endpoints, endpoints):
		return
	case i < 0:
		all = append(all, endpointSlice{slice.Name, endpoints})
	case len(endpoints) == 0:
		all = slices.Delete(all, i, i+1)
	default:
		all[i].endpoints = endpoints
	}
	if s.slices[key] = all; len(all) == 0 {
		delete(s.slices, key)
	}
	if known := s.handled[key]; known != nil {
		s.update(known.Service)
	}
}
