package chartvalues

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/herald-lb/herald/api/v1beta1"
)

// The webhook denies a pool with a new name and the old range until the old one is deleted. Its
// Services have to stay announced in between.

func (v value) isAdvertisement() bool {
	return v.ref.Kind == "L2Advertisement" || v.ref.Kind == "BGPAdvertisement"
}

// withFormerPools returns an advertisement that also names the pools which its existing version names.
func (p plan) withFormerPools(v value) value {
	var former []string
	for ref, object := range p.existing.All() {
		if ref != v.ref {
			continue
		}
		switch ad := object.(type) {
		case *v1beta1.L2Advertisement:
			former = ad.Spec.IPAddressPools
		case *v1beta1.BGPAdvertisement:
			former = ad.Spec.IPAddressPools
		}
	}
	names, _, _ := unstructured.NestedStringSlice(v.object.Object, "spec", "ipAddressPools") // valuesOf has checked the type
	if len(names) == 0 {
		return v
	}
	v.object = v.object.DeepCopy()
	both := slices.Compact(slices.Sorted(slices.Values(slices.Concat(names, former))))
	_ = unstructured.SetNestedStringSlice(v.object.Object, both, "spec", "ipAddressPools") // the field exists
	return v
}
