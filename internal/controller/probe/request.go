package probe

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// sendRequest asks the speaker of a node to probe addresses.
func sendRequest(ctx context.Context, c client.Client, namespace string, node lb.NodeName, r lb.ProbeRequest) error {
	state := &v1beta1.ConfigurationState{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: kube.SpeakerReporter("", node).Name}}
	patch := client.RawPatch(types.MergePatchType, report.RequestPatch(r))
	if err := c.Patch(ctx, state, patch, client.FieldOwner(status.Manager)); err != nil {
		return fmt.Errorf("ask the speaker on %s for a probe: %w", node, err)
	}
	return nil
}
