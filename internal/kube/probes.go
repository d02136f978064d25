package kube

import (
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// RequestProbe asks the speaker of a node to probe addresses. Its last report tells in which form it reads requests.
func RequestProbe(ctx context.Context, c client.Client, namespace string, node lb.NodeName, last report.Node, r lb.ProbeRequest) error {
	state := &v1beta1.ConfigurationState{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: SpeakerReporter("", node).Name}}
	send := func(patch []byte) error {
		if err := c.Patch(ctx, state, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(status.Manager)); err != nil {
			return fmt.Errorf("ask the speaker on %s for a probe: %w", node, err)
		}
		return nil
	}
	if last.Typed {
		err := send(report.RequestPatch(r))
		if err != nil || report.HasRequest(state) {
			return err
		}
	}
	return send(report.LegacyRequestPatch(r))
}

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
