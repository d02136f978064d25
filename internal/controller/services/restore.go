package services

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// lostInRestore reports whether a Service has gone back to an earlier version without addresses.
func lostInRestore(before, now *corev1.Service) bool {
	order, err := resourceversion.CompareResourceVersion(now.ResourceVersion, before.ResourceVersion)
	return err == nil && order < 0 && len(kube.Held(now)) == 0
}

// rememberCached reserves the addresses that the cache shows for Services which have none in the API
// server, or are gone. After a restore of etcd, a new leader may read the API server while its cache
// still shows the addresses that clients use.
func (s *Writer) rememberCached(ctx context.Context, stored []lb.Service) error {
	var cached corev1.ServiceList
	if err := s.client.List(ctx, &cached, client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	holds := make(map[lb.ServiceKey]bool, len(stored))
	for _, svc := range stored {
		holds[svc.Key] = svc.Holds()
	}
	for i := range cached.Items {
		svc := &cached.Items[i]
		if kube.Handled(svc, s.class) && !holds[kube.Key(svc)] {
			s.allocator.Change(func(a *ipam.Allocator) { a.Remember(kube.Key(svc), kube.Held(svc)) })
		}
	}
	return nil
}
