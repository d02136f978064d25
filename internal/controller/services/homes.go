package services

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// homes returns the homes that a Service should have. They stay as they are while the nodes or the
// endpoints are unknown.
func (s *conditions) homes(ctx context.Context, svc lb.Service) (lb.Homes, error) {
	planner := s.nodes.Planner()
	if !plan.NeedsHomes(svc) || planner == nil {
		return svc.Homes, nil
	}
	services, err := s.withSharers(ctx, svc)
	if err != nil {
		return nil, err
	}
	group := make([]plan.ServiceEndpoints, len(services))
	for i, member := range services {
		var known bool
		group[i], known = s.endpoints.of(member)
		if !known {
			return svc.Homes, nil
		}
	}
	troubles := s.nodes.Troubles()
	isAway := func(node lb.NodeName) bool {
		t := troubles[node]
		return !planner.HasNode(node) || t.Text != "" && !t.Unconfirmed
	}
	return planner.Homes(group, 0, isAway), nil
}

// withSharers returns a Service, followed by all Services that share addresses with it, directly or
// through others.
func (s *conditions) withSharers(ctx context.Context, svc lb.Service) ([]lb.Service, error) {
	group := []lb.Service{svc}
	for i := 0; i < len(group); i++ {
		for _, key := range s.usersOf(group[i]) {
			if slices.ContainsFunc(group, func(member lb.Service) bool { return member.Key == key }) {
				continue
			}
			var stored corev1.Service
			err := s.client.Get(ctx, types.NamespacedName(key), &stored, client.UnsafeDisableDeepCopy)
			if client.IgnoreNotFound(err) != nil {
				return nil, err
			}
			if err == nil {
				group = append(group, kube.Service(&stored))
			}
		}
	}
	return group, nil
}

// usersOf returns the Services that have any address of a Service.
func (s *Writer) usersOf(svc lb.Service) (keys []lb.ServiceKey) {
	s.allocator.Change(func(a *ipam.Allocator) {
		for _, address := range svc.Addresses {
			keys = append(keys, a.Users(address)...)
		}
	})
	return keys
}

// enqueueHomes queues all Services whose homes depend on the nodes and the endpoints.
func (s *Writer) enqueueHomes() {
	for _, key := range s.endpoints.withHomes() {
		s.enqueueConditions(key)
	}
}
