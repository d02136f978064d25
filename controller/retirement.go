package main

import (
	"context"
	"time"

	"github.com/go-kit/log/level"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/controller/leader"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// retirementTimeout is short, so that the preStop hook and the function retire together fit into the pod's termination grace period.
	retirementTimeout = 5 * time.Second
	// retirementRetry is the pause before a retry. An attempt can fail because Services change while it runs.
	retirementRetry = 50 * time.Millisecond
)

// retire runs after this replica has stopped. If MetalLB's controller has replaced Herald, retire removes Herald's conditions from all
// Services, because the conditions would become stale. If another Herald replica still runs, that replica restores the conditions.
// It removes them again when it stops.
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
			level.Error(logger).Log("msg", "some Services still have Herald's conditions; these conditions will become stale", "error", err)
			return
		}
	}
}
