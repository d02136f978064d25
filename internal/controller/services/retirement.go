package services

import (
	"context"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/controller/leader"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// retirementTimeout is short, so that the preStop hook and the function Retire together fit into the pod's termination grace period.
	retirementTimeout = 5 * time.Second
	// retirementRetry is the pause before a retry. An attempt can fail because Services change while it runs.
	retirementRetry = 50 * time.Millisecond
)

// Retire runs after this replica has stopped in the given pod. If MetalLB's controller has replaced Herald, it removes Herald's conditions from all
// Services, because the conditions would become stale. If another Herald replica still runs, that replica restores the conditions.
// It removes them again when it stops.
func Retire(c client.Client, logger log.Logger, pod types.NamespacedName, class string) {
	ctx, cancel := context.WithTimeout(context.Background(), retirementTimeout)
	defer cancel()
	successor, err := leader.LegacyController(ctx, c, pod.Namespace, pod.Name)
	if err != nil || successor == "" {
		return
	}
	level.Info(logger).Log("msg", "removing the conditions from Services, because a MetalLB controller replaces this controller", "pod", successor)
	for {
		err := kube.RemoveAllConditions(ctx, c, class)
		if err == nil {
			return
		}
		if !wake.Pause(ctx, retirementRetry) {
			level.Error(logger).Log("msg", "some Services still have Herald's conditions; these conditions will become stale", "error", err)
			return
		}
	}
}
