package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/leader"
	"github.com/herald-lb/herald/internal/wake"
)

const (
	// retirementTimeout is shorter than the part of the pod's grace period that is left after the preStop hook.
	retirementTimeout = 5 * time.Second
	// retirementRetry is the pause before another attempt. Services may have changed during the last attempt.
	retirementRetry = 50 * time.Millisecond
)

// retire runs when this replica has stopped. If MetalLB's controller has taken its place, nobody updates Herald's conditions on Services any more, so
// retire removes them. If another replica of Herald is still running, that replica restores the conditions, and removes them when it stops.
func retire(c client.Client, logger logger, o options) {
	ctx, cancel := context.WithTimeout(context.Background(), retirementTimeout)
	defer cancel()
	successor, err := leader.LegacyController(ctx, c, o.Namespace, o.PodName)
	if err != nil || successor == "" {
		return
	}
	level.Info(logger).Log("msg", "removing the conditions from Services, because a MetalLB controller replaces this controller", "pod", successor)
	for err := removeConditions(ctx, c, o.LoadBalancerClass); err != nil; err = removeConditions(ctx, c, o.LoadBalancerClass) {
		if !wake.Pause(ctx, retirementRetry) {
			level.Error(logger).Log("msg", "some Services keep conditions that nobody updates", "error", err)
			return
		}
	}
}

// removeConditions removes Herald's conditions from all Services of a class. MetalLB's roles permit updates of a status, but not patches.
func removeConditions(ctx context.Context, c client.Client, class string) error {
	var list corev1.ServiceList
	if err := c.List(ctx, &list); err != nil {
		return fmt.Errorf("list Services: %w", err)
	}
	failed := make([]error, len(list.Items))
	workqueue.ParallelizeUntil(ctx, 20, len(list.Items), func(i int) {
		svc := &list.Items[i]
		before := len(svc.Status.Conditions)
		kube.SetConditions(svc, noConditions...)
		if kube.Handled(svc, class) && len(svc.Status.Conditions) < before {
			failed[i] = client.IgnoreNotFound(c.Status().Update(ctx, svc))
		}
	})
	return errors.Join(append(failed, ctx.Err())...)
}
