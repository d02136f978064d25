package config

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

const bgpAdvertisementKind = "BGPAdvertisement"

const (
	// maxCommunities is the same limit as in MetalLB. communityroom.go limits the sum of several
	// advertisements.
	maxCommunities = 63
	// maxPrepend limits the length of the AS path, because some routers reject long paths.
	maxPrepend = 10
)

// weightedByEndpoints is the only value of spec.weighted.
const weightedByEndpoints = "endpoints"

// The values of spec.terminatingEndpoints.
const avoidTerminating, useTerminating = "avoid", "use"

func parseBGPAdvertisements(all *report, o Objects, refs references, prefixes map[lb.PoolName]poolPrefixes) []lb.BGPAdvertisement {
	var ads []lb.BGPAdvertisement
	ofPool := map[lb.PoolName][]int{} // indexes into ads
	longest := longestPrepend(o.BGPAdvertisements)
	for _, raw := range byPrecedence(bgpAdvertisementKind, o.BGPAdvertisements, o.history.inUse) {
		r := all.forObject(refTo(bgpAdvertisementKind, raw))
		ad := parseBGPAdvertisement(r, *raw, refs.withFallback(o.history.references[r.object]))
		ad.Nodes = selectNodes(r.selectors("spec.nodeSelectors", raw.Spec.NodeSelectors), o.Nodes)
		ad.LongestPrepend = longest
		if r.invalid {
			continue
		}
		for _, part := range o.usableParts(r, ad, prefixes, selecting(ad.Pools, ads, ofPool)) {
			for _, pool := range part.Pools {
				ofPool[pool] = append(ofPool[pool], len(ads))
			}
			ads = append(ads, part)
		}
	}
	slices.SortStableFunc(ads, func(a, b lb.BGPAdvertisement) int { return cmp.Compare(a.Name, b.Name) })
	return ads
}

// selecting returns the advertisements that select any of some pools. No others can conflict there.
func selecting(pools []lb.PoolName, ads []lb.BGPAdvertisement, ofPool map[lb.PoolName][]int) (out []lb.BGPAdvertisement) {
	indexes := sets.New[int]()
	for _, pool := range pools {
		indexes.Insert(ofPool[pool]...)
	}
	for _, i := range sets.List(indexes) {
		out = append(out, ads[i])
	}
	return out
}

// longestPrepend returns the highest valid asPathPrepend.
func longestPrepend(ads []v1beta1.BGPAdvertisement) int {
	longest := 0
	for i := range ads {
		if prepend := int(ads[i].Spec.ASPathPrepend); prepend <= maxPrepend {
			longest = max(longest, prepend)
		}
	}
	return longest
}

func parseBGPAdvertisement(r *objectReport, raw v1beta1.BGPAdvertisement, refs references) lb.BGPAdvertisement {
	s := raw.Spec
	ad := lb.BGPAdvertisement{
		Name:                raw.Name,
		Pools:               selectPools(r, s.IPAddressPools, s.IPAddressPoolSelectors, refs),
		ServiceSelectors:    r.selectors("spec.serviceSelectors", s.ServiceSelectors),
		AggregationLength:   r.aggregationLength("spec.aggregationLength", s.AggregationLength, 1, 32, "IPv4"),
		AggregationLengthV6: r.aggregationLength("spec.aggregationLengthV6", s.AggregationLengthV6, 0, 128, "IPv6"),
		Attributes:          parseAttributes(r, s, refs),
		WeightedByEndpoints: s.Weighted == weightedByEndpoints,
		UsesTerminating:     s.TerminatingEndpoints == useTerminating,
		RelaysTooBig:        s.RelayPacketTooBig,
	}
	if !slices.Contains([]string{"", avoidTerminating, useTerminating}, s.TerminatingEndpoints) {
		r.add("spec.terminatingEndpoints", "%q is not supported: the values are %s and %s", s.TerminatingEndpoints, avoidTerminating, useTerminating)
	}
	if s.Weighted != "" && !ad.WeightedByEndpoints {
		r.add("spec.weighted", "%q is not supported: the only value is %s", s.Weighted, weightedByEndpoints)
	}
	if len(ad.ServiceSelectors) > 0 && (ad.AggregationLength != 32 || ad.AggregationLengthV6 != 128) {
		r.add("spec.serviceSelectors",
			"serviceSelectors and aggregationLength are mutually exclusive: with serviceSelectors, "+
				"aggregationLength must be 32 and aggregationLengthV6 must be 128")
	}
	r.checkDuplicates("spec.peers", s.Peers)
	for _, name := range s.Peers {
		ad.Peers = append(ad.Peers, lb.PeerName(name))
	}
	ad.Peers = lb.SortedSet(ad.Peers)
	return ad
}

// aggregationLength checks and returns a prefix length. If the field is not set, it returns the
// longest allowed length.
func (r *objectReport) aggregationLength(field string, length *int32, shortest, longest int, family string) int {
	if length == nil {
		return longest
	}
	n := int(*length)
	if n < shortest || n > longest {
		r.add(field, "invalid aggregation length %d for %s: it must be %d to %d", n, family, shortest, longest)
	}
	return n
}

func parseAttributes(r *objectReport, s v1beta1.BGPAdvertisementSpec, refs references) lb.Attributes {
	a := lb.Attributes{LocalPref: s.LocalPref, MED: s.MED, Prepend: int(s.ASPathPrepend)}
	if a.Prepend < 0 || a.Prepend > maxPrepend {
		r.add("spec.asPathPrepend", "%d is not between 0 and %d", a.Prepend, maxPrepend)
	}
	if len(s.Communities) > maxCommunities {
		r.add("spec.communities", "%d communities are too many: the maximum is %d", len(s.Communities), maxCommunities)
	}
	r.checkDuplicates("spec.communities", s.Communities)
	for i, text := range s.Communities {
		c, err := refs.community(text)
		switch {
		case err != nil:
			r.addVerbatim(fmt.Sprintf("spec.communities[%d]", i), fmt.Sprintf("%s\ninvalid community %q in BGP advertisement", err, text))
		case c.large != nil:
			a.LargeCommunities = append(a.LargeCommunities, *c.large)
		default:
			a.Communities = append(a.Communities, c.standard)
		}
	}
	a.Communities = lb.SortedSet(a.Communities)
	slices.SortFunc(a.LargeCommunities, lb.LargeCommunity.Compare)
	a.LargeCommunities = slices.Compact(a.LargeCommunities)
	return a
}
