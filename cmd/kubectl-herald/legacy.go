package main

import (
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/herald-lb/herald/api/v1beta1"
)

const (
	// legacyPoolsKey is the key of the pools in the configuration of MetalLB 0.12 and older.
	legacyPoolsKey = "address-pools"
	legacyAdvice   = "Write an IPAddressPool for the addresses, and an L2Advertisement or a BGPAdvertisement to announce them"
)

// explainLegacy says what replaces an object of MetalLB that Herald does not read. It returns ""
// for all other objects.
func explainLegacy(o *unstructured.Unstructured) string {
	switch o.GroupVersionKind().GroupKind() {
	case schema.GroupKind{Kind: "ConfigMap"}:
		if text, _, _ := unstructured.NestedString(o.Object, "data", "config"); strings.Contains(text, legacyPoolsKey) {
			return "Herald does not read this ConfigMap, the format of MetalLB 0.12 and older. " + legacyAdvice
		}
	case schema.GroupKind{Group: v1beta1.GroupVersion.Group, Kind: "AddressPool"}:
		return "Herald does not read AddressPools, a format of MetalLB 0.14.1 and older. " + legacyAdvice
	case schema.GroupKind{Group: v1beta1.GroupVersion.Group, Kind: "MetalLB"}:
		return "Herald does not read this object of the MetalLB Operator. Set the values of Herald's chart instead"
	}
	return ""
}
