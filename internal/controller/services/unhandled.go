package services

import (
	"context"
	"time"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// noteUnhandled queues a listed Service that Herald does not handle, if it matters to others or may
// need cleaning. Its type, or Herald's class, may have changed while there was no leader.
func (s *Writer) noteUnhandled(svc *corev1.Service, isFirstList bool) {
	hasConditions := meta.FindStatusCondition(svc.Status.Conditions, kube.AddressAssigned) != nil
	if hasConditions && isFirstList {
		s.inherited.Store(kube.Key(svc), true)
	}
	if hasConditions || hasAddresses(svc) {
		s.expect(svc)
		s.Enqueue(kube.Key(svc))
	}
}

// abandon removes Herald's addresses and conditions from a Service that Herald no longer handles.
// If the type is still LoadBalancer, another load balancer may own the status. Then the addresses
// stay, and the conditions are removed only once: if they come back, another Herald writes them.
func (s *Writer) abandon(ctx context.Context, svc *corev1.Service) (time.Duration, error) {
	key := kube.Key(svc)
	want := kube.CopyStatus(svc)
	isLoadBalancer := svc.Spec.Type == corev1.ServiceTypeLoadBalancer
	if !isLoadBalancer {
		kube.SetAddresses(want, nil, "")
		kube.Forget(want)
	}
	_, isInherited := s.inherited.Load(key)
	wasAssigned := len(s.allocator.Addresses(key)) > 0 || kube.Service(svc).OnNodes
	if !isLoadBalancer || isInherited || wasAssigned {
		kube.RemoveConditions(want)
	}
	stored, again, err := s.writer.Write(ctx, svc, want)
	if stored == nil {
		return again, err
	}
	s.remove(kube.Unhandled(want))
	return 0, nil
}

// remove frees the addresses of a Service that is gone, or no longer handled.
func (s *Writer) remove(svc lb.Service) {
	key := svc.Key
	held := s.allocator.Remove(svc)
	if len(held) > 0 {
		level.Info(s.logger).Log("msg", "addresses released", "service", key, "addresses", lb.JoinAddresses(held))
	}
	s.inherited.Delete(key)
	s.written.Forget(types.NamespacedName(key))
	s.writer.Forget(&corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}})
	s.reports.remove(key)
	s.endpoints.forget(key)
}
