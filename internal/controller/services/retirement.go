package services

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/controller/leader"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// retirementTimeout is short, so that the preStop hook and the function Retire together fit
	// into the pod's termination grace period.
	retirementTimeout = 5 * time.Second
	// retirementRetry is the pause before a retry. An attempt can fail because Services change
	// while it runs.
	retirementRetry = 50 * time.Millisecond
)

// Retire runs after this replica has stopped in the given pod. If MetalLB's controller has replaced
// Herald, it removes Herald's conditions from all Services, because the conditions would become
// stale. If another Herald replica still runs, that replica restores the conditions. It removes
// them again when it stops.
func Retire(c client.Client, logger log.Logger, pod types.NamespacedName, class string) {
	ctx, cancel := context.WithTimeout(context.Background(), retirementTimeout)
	defer cancel()
	successor, err := leader.LegacyController(ctx, c, pod.Namespace, pod.Name)
	if err != nil || successor == "" {
		return
	}
	level.Info(logger).Log("msg", "removing the conditions from Services, because a MetalLB controller replaces this controller", "pod", successor)
	for {
		err := removeAllConditions(ctx, c, class)
		if err == nil {
			return
		}
		if !wake.Pause(ctx, retirementRetry) {
			level.Error(logger).Log("msg", "some Services still have Herald's conditions; these conditions will become stale", "error", err)
			return
		}
	}
}

// removeAllConditions removes Herald's conditions and the remembered addresses from all Services of
// a load balancer class. It uses Update requests, because MetalLB's roles do not permit patches.
func removeAllConditions(ctx context.Context, c client.Client, class string) error {
	var list corev1.ServiceList
	if err := c.List(ctx, &list); err != nil {
		return fmt.Errorf("list Services: %w", err)
	}
	failed := make([]error, len(list.Items))
	workqueue.ParallelizeUntil(ctx, 20, len(list.Items), func(i int) {
		if svc := &list.Items[i]; kube.Handled(svc, class) && kube.RemoveConditions(svc) {
			kube.Forget(svc)
			failed[i] = client.IgnoreNotFound(c.Status().Update(ctx, svc))
		}
	})
	return errors.Join(append(failed, ctx.Err())...)
}
