package chartvalues

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/config"
)

// disown removes the owner references to the Secret, also from the copies that users have made.
// Kubernetes would delete these objects with the Secret.
func (j *Job) disown(ctx context.Context, existing config.Objects) error {
	isSecret := func(owner metav1.OwnerReference) bool { return owner.Kind == "Secret" && owner.Name == j.Secret.Name }
	for ref, object := range existing.All() {
		if !slices.ContainsFunc(object.GetOwnerReferences(), isSecret) {
			continue
		}
		changed := object.DeepCopyObject().(client.Object)
		changed.SetOwnerReferences(slices.DeleteFunc(changed.GetOwnerReferences(), isSecret))
		err := j.Client.Patch(ctx, changed, client.MergeFromWithOptions(object, client.MergeFromWithOptimisticLock{}))
		if err != nil {
			return fmt.Errorf("remove the owner of %s: %w", ref, err)
		}
	}
	return nil
}
