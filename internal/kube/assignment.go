package kube

import (
	"net/netip"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/lb"
)

// fromPool is the text between the addresses and the pool name in the message of the condition AddressAssigned.
const fromPool = " from pool "

// AssignmentMessage returns the message of the condition AddressAssigned for a Service that has addresses. The message is also the
// record of these addresses, because other programs may overwrite status.loadBalancer. An annotation would not be safe: users can write it,
// but changing the message requires the permission for services/status.
func AssignmentMessage(addrs []netip.Addr, pool lb.PoolName, note string) string {
	return withNote(lb.JoinAddresses(addrs)+fromPool+strconv.Quote(string(pool)), note)
}

func withNote(message, note string) string {
	if note != "" {
		message += "; " + note
	}
	return message
}

// assignment returns the addresses that Herald assigned last, or nil. The Service must also have the pool annotation: when MetalLB takes an address
// away, it removes this annotation, but keeps the condition AddressAssigned.
func assignment(svc *corev1.Service) []netip.Addr {
	if !meta.IsStatusConditionTrue(svc.Status.Conditions, AddressAssigned) || svc.Annotations[annotationAllocatedFrom] == "" {
		return nil
	}
	record, _, _ := strings.Cut(meta.FindStatusCondition(svc.Status.Conditions, AddressAssigned).Message, fromPool)
	texts := strings.Split(record, ",")
	if addrs := parseable(texts); len(addrs) == len(texts) {
		return addrs
	}
	return nil // an older version of Herald wrote the message
}

// AssignmentLost reports whether another program has replaced the whole status of a Service to which Herald had assigned addresses. The
// controller writes the condition AddressAssigned again with its next decision.
func AssignmentLost(svc *corev1.Service) bool {
	return svc.Annotations[annotationAllocatedFrom] != "" && meta.FindStatusCondition(svc.Status.Conditions, AddressAssigned) == nil && overwritten(svc)
}

// overwritten reports whether the status has no addresses, or another load balancer wrote them. MetalLB does not count as another load
// balancer, because users migrate from MetalLB to Herald and back.
func overwritten(svc *corev1.Service) bool {
	return len(svc.Status.LoadBalancer.Ingress) == 0 || len(foreignIngress(svc.ManagedFields)) > 0
}

// metalLBManager is the field manager of MetalLB's controller.
const metalLBManager = "controller"

// ingressField is the field status.loadBalancer.ingress, as it appears in metadata.managedFields.
const ingressField = `"f:ingress"`

var onlyIngress = metav1.NewFieldsV1("{" + ingressField + ":{}}")

// foreignIngress returns a short form of the managed fields if another load balancer wrote the addresses. Otherwise, it returns nil. The
// caches keep only this short form.
func foreignIngress(fields []metav1.ManagedFieldsEntry) (foreign []metav1.ManagedFieldsEntry) {
	for _, e := range fields {
		if e.FieldsV1 == nil || !strings.Contains(e.FieldsV1.GetRawString(), ingressField) {
			continue
		}
		if e.Manager == status.Manager || e.Manager == metalLBManager {
			return nil
		}
		foreign = []metav1.ManagedFieldsEntry{{Manager: intern(e.Manager), FieldsV1: onlyIngress}}
	}
	return foreign
}
