package config

import (
	"net/netip"
	"slices"

	"go4.org/netipx"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// poolPrefixes holds the prefixes of a valid pool. These prefixes limit the aggregation length of
// BGPAdvertisements. An invalid pool has no prefixes, and so fits every advertisement.
type poolPrefixes []rangePrefix

type rangePrefix struct {
	// text is the range as the user wrote it.
	text string
	// shortest is the shortest prefix that lies completely within the range.
	shortest netip.Prefix
}

func prefixesOf(raw []v1beta1.IPAddressPool, valid []lb.Pool) map[lb.PoolName]poolPrefixes {
	out := map[lb.PoolName]poolPrefixes{}
	written := map[lb.PoolName][]string{}
	for i := range raw {
		written[lb.PoolName(raw[i].Name)] = raw[i].Spec.Addresses
	}
	for _, p := range valid {
		for j, text := range written[p.Name] { // a valid pool begins with one range for each of them
			out[p.Name] = append(out[p.Name], rangePrefix{text: text, shortest: shortestPrefix(p.Ranges[j])})
		}
		for _, f := range p.Followed { // the prefix lengths are the same in each network
			for _, hosts := range f.Hosts {
				out[p.Name] = append(out[p.Name], rangePrefix{text: hosts.String(), shortest: shortestPrefix(hosts)})
			}
		}
	}
	return out
}

func shortestPrefix(r lb.Range) netip.Prefix {
	prefixes := netipx.IPRangeFrom(r.First, r.Last).Prefixes()
	return slices.MinFunc(prefixes, func(a, b netip.Prefix) int { return a.Bits() - b.Bits() })
}

// usableParts returns an advertisement without the pools for which it has a problem. If it
// conflicts with those in "before" only on some nodes, a further part has that pool and the other
// nodes. So a wrong label on one node withdraws no routes of the others.
func (o Objects) usableParts(
	r *objectReport, ad lb.BGPAdvertisement, prefixes map[lb.PoolName]poolPrefixes, before []lb.BGPAdvertisement,
) []lb.BGPAdvertisement {
	parts := []lb.BGPAdvertisement{ad}
	room := o.roomFor(ad, before)
	parts[0].Pools = slices.DeleteFunc(slices.Clone(ad.Pools), func(pool lb.PoolName) bool {
		if !checkAggregation(r, ad, prefixes[pool]) {
			return true
		}
		free, contradicts := o.checkAttributes(r, ad, pool, prefixes[pool], before)
		fitting := room.check(r, pool, prefixes[pool], free)
		conflicts := contradicts || len(fitting) < len(free)
		if conflicts && len(fitting) > 0 {
			part := ad
			part.Pools = []lb.PoolName{pool}
			part.Nodes = fitting
			parts = append(parts, part)
		}
		return conflicts
	})
	return parts
}

// checkAggregation adds a problem, and returns false, if a route would be wider than its range.
func checkAggregation(r *objectReport, ad lb.BGPAdvertisement, prefixes poolPrefixes) bool {
	for _, p := range prefixes {
		length, field := ad.Prefix(p.shortest.Addr()).Bits(), "spec.aggregationLength"
		if p.shortest.Addr().Is6() {
			field = "spec.aggregationLengthV6"
		}
		if length < p.shortest.Bits() {
			r.add(field, "invalid aggregation length %d: "+
				"prefix %d in this pool is more specific than the aggregation length for addresses %s",
				length, p.shortest.Bits(), p.text)
			return false
		}
	}
	return true
}

// checkAttributes adds a problem if an advertisement contradicts one in "before" about a pool. It
// returns the nodes on which it contradicts none.
func (o Objects) checkAttributes(
	r *objectReport, ad lb.BGPAdvertisement, pool lb.PoolName, prefixes poolPrefixes, before []lb.BGPAdvertisement,
) (free []lb.NodeName, contradicts bool) {
	for _, other := range before {
		field, value, theirs := ad.Attributes.Conflict(other.Attributes)
		if field == "" || !lb.InSorted(other.Pools, pool) || !o.makeSameRoutes(ad, other, prefixes) {
			continue
		}
		if !contradicts {
			r.add("spec."+field,
				"%s %d contradicts %[1]s %[3]d of advertisement %s, which advertises the same prefixes of pool %s",
				field, value, theirs, other.Name, pool)
		}
		contradicts = true
		isTaken := func(node lb.NodeName) bool { return lb.InSorted(other.Nodes, node) }
		ad.Nodes = slices.DeleteFunc(slices.Clone(ad.Nodes), isTaken)
	}
	return ad.Nodes, contradicts
}

// makeSameRoutes reports whether both advertisements would send the same prefixes of a pool from
// the same node to the same peer. Advertisements with serviceSelectors are compared later, for each
// Service.
func (o Objects) makeSameRoutes(a, b lb.BGPAdvertisement, prefixes poolPrefixes) bool {
	samePrefix := func(p rangePrefix) bool { return a.Prefix(p.shortest.Addr()) == b.Prefix(p.shortest.Addr()) }
	samePeer := a.Peers == nil || slices.ContainsFunc(a.Peers, b.SelectsPeer)
	forAllServices := len(a.ServiceSelectors) == 0 && len(b.ServiceSelectors) == 0
	return forAllServices && samePeer && o.shareNode(a.Nodes, b.Nodes) && slices.ContainsFunc(prefixes, samePrefix)
}

// shareNode reports whether the two lists have a node in common. If no nodes are known, it returns
// true.
func (o Objects) shareNode(a, b []lb.NodeName) bool {
	return len(o.Nodes) == 0 || slices.ContainsFunc(a, func(n lb.NodeName) bool { return slices.Contains(b, n) })
}
