package kube

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/lb"
)

// ConditionValid is a condition type of configuration objects. The condition is False while the
// object has a problem.
const ConditionValid = "Valid"

// ConditionAddressesFound is a condition type of pools with nodeAddresses or followNetwork.
const ConditionAddressesFound = "AddressesFound"

// Condition is a desired condition in the status of an object. If Status is empty, SetConditions
// removes the condition.
// https://github.com/kubernetes/community/blob/master/contributors/devel/sig-architecture/api-conventions.md#typical-status-properties
type Condition struct {
	Type    string
	Status  metav1.ConditionStatus
	Reason  lb.Reason
	Message string
}

// SetConditions changes the conditions of a Service or of a configuration object. It does not
// change conditions of other types.
func SetConditions(o client.Object, want ...Condition) {
	all := ConditionsOf(o)
	for _, c := range want {
		if c.Status == "" {
			meta.RemoveStatusCondition(all, c.Type)
			continue
		}
		meta.SetStatusCondition(all, metav1.Condition{
			Type: c.Type, Status: c.Status, Reason: c.Reason.InCamelCase(), Message: c.Message, ObservedGeneration: o.GetGeneration(),
		})
	}
}

// RemoveConditions removes Herald's conditions from a Service, and reports whether it had any.
func RemoveConditions(svc *corev1.Service) bool {
	before := len(svc.Status.Conditions)
	for _, kind := range []string{AddressAssigned, Announced, AddressConflict, NodeAddresses, HomeNodes} {
		SetConditions(svc, Condition{Type: kind})
	}
	return len(svc.Status.Conditions) < before
}

// ConditionsOf returns the conditions of a Service or of a configuration object.
func ConditionsOf(o client.Object) *[]metav1.Condition {
	switch o := o.(type) {
	case *corev1.Service:
		return &o.Status.Conditions
	case *v1beta1.IPAddressPool:
		return &o.Status.Conditions
	case *v1beta1.L2Advertisement:
		return &o.Status.Conditions
	case *v1beta2.BGPPeer:
		return &o.Status.Conditions
	case *v1beta1.BGPAdvertisement:
		return &o.Status.Conditions
	case *v1beta1.BFDProfile:
		return &o.Status.Conditions
	case *v1beta1.Community:
		return &o.Status.Conditions
	}
	panic(fmt.Sprintf("%T has no conditions", o))
}
