package status

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// The field managers under which the API server records Herald's writes.
const (
	// ControllerManager and SpeakerManager write ConfigurationStates by server-side apply. MetalLB
	// uses the same names.
	ControllerManager = "poolReconciler"
	SpeakerManager    = "configReconciler"
	// Manager is the name that the API server derives from the User-Agent. Writes of the webhook's
	// certificates use a longer name with this prefix.
	Manager = "herald"
)

// findRival reads an object from the API server, and returns the program that last changed it.
func findRival(ctx context.Context, api client.Reader, o client.Object) string {
	stored := reflect.New(reflect.TypeOf(o).Elem()).Interface().(client.Object)
	if err := api.Get(ctx, client.ObjectKeyFromObject(o), stored); err == nil {
		if name := lastManager(stored.GetManagedFields()); name != "" {
			return fmt.Sprintf("the field manager %q", name)
		}
	}
	return "another program"
}

// lastManager returns the field manager that last changed an object, or "". It ignores Herald's own
// changes, and changes older than contestEnd. A program that only removes fields does not appear in
// the managed fields.
func lastManager(fields []metav1.ManagedFieldsEntry) string {
	others := slices.DeleteFunc(slices.Clone(fields), func(e metav1.ManagedFieldsEntry) bool {
		return isOwn(e.Manager) || e.Time == nil || time.Since(e.Time.Time) > contestEnd
	})
	if len(others) == 0 {
		return ""
	}
	return slices.MaxFunc(others, func(a, b metav1.ManagedFieldsEntry) int {
		return cmp.Or(a.Time.Compare(b.Time.Time), cmp.Compare(a.Subresource, b.Subresource))
	}).Manager
}

func isOwn(manager string) bool {
	return strings.HasPrefix(manager, Manager) || manager == ControllerManager || manager == SpeakerManager
}
