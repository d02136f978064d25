package webhook

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// scope leaves out the pools and advertisements that the change cannot affect. A review of the rest
// may find something that is not true, but finds nothing only if a full review finds nothing.
func (c change) scope(all config.Objects) config.Objects {
	names := sets.New(namedPools(c.object)...)
	if c.object != nil && len(names) == 0 {
		return all
	}
	for ref, object := range all.All() {
		isChanged := ref.Name == c.name && ref.Kind == c.kind.name
		mayAffectAll := (isChanged || ref.Kind == "IPAddressPool") && len(namedPools(object)) == 0
		if mayAffectAll || config.IsMarkedInvalid(object) {
			return all
		}
		if isChanged {
			names.Insert(namedPools(object)...)
		}
	}
	added := rangesOf(c.object)
	slices.SortFunc(added, compareRanges)
	overlaps := func(r lb.Range) bool {
		_, found := slices.BinarySearchFunc(added, r, compareRanges)
		return found
	}
	return all.Filter(func(object config.Object) bool {
		pool, isPool := object.(*v1beta1.IPAddressPool)
		// Without its pool, a Service would seem to lose its address.
		inUse := isPool && pool.Status.AssignedIPv4+pool.Status.AssignedIPv6 > 0
		collides := len(added) > 0 && slices.ContainsFunc(rangesOf(object), overlaps)
		named := namedPools(object)
		return len(named) == 0 || names.HasAny(named...) || inUse || collides
	})
}

// namedPools returns the only pools that an object concerns, or none if it may concern any.
func namedPools(object config.Object) []string {
	switch o := object.(type) {
	case *v1beta1.IPAddressPool:
		if len(o.Spec.FollowNetwork) == 0 && o.Spec.NodeAddresses == nil {
			return []string{o.Name}
		}
	case *v1beta1.L2Advertisement:
		if len(o.Spec.IPAddressPoolSelectors) == 0 {
			return o.Spec.IPAddressPools
		}
	case *v1beta1.BGPAdvertisement:
		if len(o.Spec.IPAddressPoolSelectors) == 0 {
			return o.Spec.IPAddressPools
		}
	}
	return nil
}

func rangesOf(object config.Object) (out []lb.Range) {
	if pool, isPool := object.(*v1beta1.IPAddressPool); isPool {
		for _, text := range pool.Spec.Addresses {
			r, _ := config.ParseRange(text) // the review reports the error
			out = append(out, r)
		}
	}
	return out
}

// compareRanges returns 0 for ranges that overlap.
func compareRanges(a, b lb.Range) int {
	if a.Overlaps(b) {
		return 0
	}
	return a.First.Compare(b.First)
}
