package services

import (
	"context"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// Preview tells the webhook what a change of the pools would do to Services. It works on every replica.
type Preview struct {
	Logger log.Logger
	Cache  client.Reader
	// Class is the loadBalancerClass of Herald's Services, and Grace the grace period of the allocator.
	Class string
	Grace time.Duration
}

// Losing returns the sorted list of Services that would lose an address if the configuration
// "after" replaced "before". It also returns the grace period during which they keep the address.
func (p Preview) Losing(ctx context.Context, before, after lb.Config) (losers []lb.ServiceKey, grace time.Duration) {
	var list corev1.ServiceList
	if err := p.Cache.List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil {
		level.Error(p.Logger).Log("msg", "cannot list Services; the webhook cannot warn about Services that would lose their addresses", "error", err)
		return nil, 0
	}
	var holders []lb.Service
	for i := range list.Items {
		if svc := kube.Service(&list.Items[i]); kube.Handled(&list.Items[i], p.Class) && svc.Holds() {
			holders = append(holders, svc)
		}
	}
	if ipam.Removes(before.Pools, after.Pools) {
		grace = p.Grace
	}
	return ipam.Losers(after.Pools, after.PoolsIncomplete, holders), grace
}
