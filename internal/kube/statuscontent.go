package kube

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/lb"
)

// ContentOf returns a JSON text of the fields that Herald writes, without timestamps. Other
// programs may write the other fields of a Service. The text contains the UID, because a recreated
// object needs a new status.
func ContentOf(o client.Object) string {
	part := writable(o).DeepCopyObject().(client.Object)
	part.SetResourceVersion("")
	part.SetUID(o.GetUID())
	conditions := ConditionsOf(part)
	if _, ok := part.(*corev1.Service); ok {
		*conditions = slices.DeleteFunc(*conditions, func(c metav1.Condition) bool { return !strings.HasPrefix(c.Type, prefix) })
	}
	for i := range *conditions {
		(*conditions)[i].LastTransitionTime = metav1.Time{}
		(*conditions)[i].ObservedGeneration = 0
	}
	annotations := part.GetAnnotations()
	maps.DeleteFunc(annotations, func(name, _ string) bool {
		return name != annotationAllocatedFrom && name != lb.LastAddressesAnnotation && name != lb.DisplacedAddressesAnnotation
	})
	part.SetAnnotations(annotations)
	text, err := json.Marshal(part)
	if err != nil {
		return err.Error() // WriteStatus fails with the same error
	}
	return string(text)
}

// AddressContentOf returns the part of the content that [SetAddresses] writes to a Service, and ""
// for other objects.
func AddressContentOf(o client.Object) string {
	svc, ok := o.(*corev1.Service)
	if !ok {
		return ""
	}
	part := writable(svc)
	part.UID = svc.UID
	part.Status.Conditions = nil
	part.Annotations = maps.Clone(svc.Annotations)
	Forget(part)
	return ContentOf(part)
}
