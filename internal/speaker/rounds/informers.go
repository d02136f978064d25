package rounds

import (
	"context"
	"reflect"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/kube"
)

// Watch registers handlers for the Nodes and the configuration. If the CRD of a kind is not
// installed yet, awaitCRDs registers the handler later.
func (in *Inputs) Watch(ctx context.Context, c cache.Cache) error {
	for kind, changed := range map[client.Object]func(before, after client.Object){
		&corev1.Node{}:              in.nodeChanged,
		&v1beta1.IPAddressPool{}:    in.configChanged,
		&v1beta1.L2Advertisement{}:  in.configChanged,
		&v1beta2.BGPPeer{}:          in.configChanged,
		&v1beta1.BGPAdvertisement{}: in.configChanged,
		&v1beta1.BFDProfile{}:       in.configChanged,
		&v1beta1.Community{}:        in.configChanged,
	} {
		err := kube.OnChange(ctx, c, kind, changed)
		if meta.IsNoMatchError(err) {
			in.undefined = append(in.undefined, func(ctx context.Context) error {
				if err := kube.OnChangeOnceDefined(ctx, c, kind, changed, in.reportMissingCRD); err != nil {
					return err
				}
				_, err := c.GetInformer(ctx, kind) // waits until the informer has read all objects
				return err
			})
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (in *Inputs) reportMissingCRD(err error) {
	level.Error(in.logger).Log("msg", "nothing is announced: a CRD is missing", "error", err)
}

// awaitCRDs returns when all kinds are watched. The speaker needs all kinds to make a decision.
func (in *Inputs) awaitCRDs(ctx context.Context) error {
	for _, watch := range in.undefined {
		if err := watch(ctx); err != nil {
			return err
		}
	}
	return nil
}

// nodeChanged ignores heartbeats.
func (in *Inputs) nodeChanged(before, after client.Object) {
	if before != nil && after != nil && reflect.DeepEqual(kube.Node(before.(*corev1.Node)), kube.Node(after.(*corev1.Node))) {
		return
	}
	in.changes.AddAll()
}

// configChanged ignores changes of the status, except for those that the configuration depends on.
func (in *Inputs) configChanged(before, after client.Object) {
	if config.Changed(before, after, ptr.Deref(in.lastValid.Load(), nil)) {
		in.changes.AddAll()
	}
}
