package nodefailure

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// scope selects the Services whose dead pods one stage of a removal marks.
type scope func(*corev1.Service) bool

// scopeReader finds out the scope of a stage. The result is usable even after an error.
type scopeReader func(context.Context) (scope, error)

// stagesOf returns the stages of a removal, in their order: Herald's own Services, and then the
// backends of routes and the Services that opt in.
func stagesOf(o Options) []scopeReader {
	isOwn := func(svc *corev1.Service) bool { return kube.Handled(svc, o.Class) }
	stages := []scopeReader{func(context.Context) (scope, error) { return isOwn, nil }}
	if o.Pods.Backends == nil {
		return stages
	}
	return append(stages, func(ctx context.Context) (scope, error) {
		if deadline, ok := ctx.Deadline(); ok { // a list that hangs must leave time for the marks
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
			defer cancel()
		}
		keys, err := o.Pods.Backends(ctx)
		backends := sets.New(keys...)
		return func(svc *corev1.Service) bool {
			optsIn, _, _ := kube.DeadPodsChoice(svc)
			isBackend := backends.Has(lb.ServiceKey{Namespace: svc.Namespace, Name: svc.Name})
			return !isOwn(svc) && (optsIn || isBackend)
		}, err
	})
}

// anyService is the scope of the way back, because a route may have changed since the mark.
func anyService(*corev1.Service) bool { return true }
