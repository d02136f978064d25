package reporting

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// OnProbeRequest sets the function that gets each new request. Call it before Start. A request from before the start is out of date.
func (s *ConfigurationState) OnProbeRequest(handle func(lb.ProbeRequest)) {
	var inbox report.Inbox
	s.look = func(o client.Object) {
		state, ok := o.(*v1beta1.ConfigurationState)
		if !ok {
			return
		}
		for _, r := range inbox.Take(state) {
			handle(r)
		}
		if report.HasLegacyRequest(state) {
			s.annotated.Notify()
		}
	}
}

// removeLegacyRequest removes the annotation with a request, after the speaker has seen it. If it removes a newer request, the watch still delivers that one.
func (s *ConfigurationState) removeLegacyRequest(ctx context.Context) (time.Duration, error) {
	state := &v1beta1.ConfigurationState{}
	err := s.client.Get(ctx, types.NamespacedName{Namespace: s.namespace, Name: s.Name}, state)
	if err == nil && report.HasLegacyRequest(state) {
		err = s.client.Patch(ctx, state, client.RawPatch(types.MergePatchType, report.LegacyRemovalPatch()), client.FieldOwner(status.Manager))
	}
	return 0, client.IgnoreNotFound(err)
}
