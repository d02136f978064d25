package main

import (
	"context"
	"time"

	"github.com/go-kit/log/level"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/leader"
	"github.com/herald-lb/herald/internal/wake"
)

const (
	// retirementTimeout is shorter than the part of the pod's grace period that is left after the preStop hook.
	retirementTimeout = 5 * time.Second
	// retirementRetry is the pause before a retry. An attempt can fail because Services change while it runs.
	retirementRetry = 50 * time.Millisecond
)

// retire runs after this replica has stopped. If MetalLB's controller has replaced Herald, retire removes Herald's conditions from all
// Services, because the conditions would become stale. If another Herald replica still runs, it restores them, and removes them when it stops.
func retire(c client.Client, logger logger, o options) {
	ctx, cancel := context.WithTimeout(context.Background(), retirementTimeout)
	defer cancel()
	successor, err := leader.LegacyController(ctx, c, o.Namespace, o.PodName)
	if err != nil || successor == "" {
		return
	}
	level.Info(logger).Log("msg", "removing the conditions from Services, because a MetalLB controller replaces this controller", "pod", successor)
	for err := kube.RemoveAllConditions(ctx, c, o.LoadBalancerClass); err != nil; err = kube.RemoveAllConditions(ctx, c, o.LoadBalancerClass) {
		if !wake.Pause(ctx, retirementRetry) {
			level.Error(logger).Log("msg", "cannot remove Herald's conditions from all Services; the remaining ones will become stale", "error", err)
			return
		}
	}
}
