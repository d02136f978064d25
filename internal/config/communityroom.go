package config

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// communityRoom checks that the communities of an advertisement fit into each of its routes, beside
// those of the advertisements with precedence. Package plan checks advertisements with
// serviceSelectors, for each Service.
type communityRoom struct {
	ad lb.BGPAdvertisement
	// others may add communities to the same routes. It is empty if all of them fit together.
	others []lb.BGPAdvertisement
	// peers are those that an advertisement names, and "" for all others.
	peers []lb.PeerName
	// fits holds the results by the names of the advertisements. Most pools and nodes have the same.
	fits map[string]bool
}

func (o Objects) roomFor(ad lb.BGPAdvertisement, before []lb.BGPAdvertisement) communityRoom {
	if !alwaysAddsCommunities(ad) {
		return communityRoom{}
	}
	room := communityRoom{ad: ad, peers: ad.Peers, fits: map[string]bool{}}
	peers := []lb.PeerName{""}
	for _, other := range before {
		if alwaysAddsCommunities(other) && o.shareNode(ad.Nodes, other.Nodes) {
			room.others = append(room.others, other)
			peers = append(peers, other.Peers...)
		}
	}
	if lb.CommunitiesFit(append(slices.Clone(room.others), ad)) {
		return communityRoom{}
	}
	if ad.Peers == nil {
		room.peers = lb.SortedSet(peers)
	}
	return room
}

func alwaysAddsCommunities(ad lb.BGPAdvertisement) bool {
	return ad.Attributes.CommunityBytes() > 0 && len(ad.ServiceSelectors) == 0
}

// check adds a problem if a route of a pool has no room. It returns the nodes whose routes all have.
func (c communityRoom) check(
	r *objectReport, pool lb.PoolName, prefixes poolPrefixes, nodes []lb.NodeName,
) (fitting []lb.NodeName) {
	ofPool := lb.Filter(c.others, func(ad lb.BGPAdvertisement) bool { return lb.InSorted(ad.Pools, pool) })
	if c.fitsBeside(ofPool) {
		return nodes
	}
	var crowded []lb.BGPAdvertisement
	for _, node := range nodes {
		onNode := lb.Filter(ofPool, func(ad lb.BGPAdvertisement) bool { return lb.InSorted(ad.Nodes, node) })
		if found := c.crowdedRoute(onNode, prefixes); found != nil {
			crowded = found
		} else {
			fitting = append(fitting, node)
		}
	}
	if crowded != nil {
		r.add("spec.communities", "in pool %s, %s", pool, lb.TooManyCommunities(append(crowded, c.ad)))
	}
	return fitting
}

// crowdedRoute returns the other advertisements of a route that has no room, or nil.
func (c communityRoom) crowdedRoute(others []lb.BGPAdvertisement, prefixes poolPrefixes) []lb.BGPAdvertisement {
	for _, family := range []netip.Addr{netip.IPv4Unspecified(), netip.IPv6Unspecified()} {
		isOfFamily := func(p rangePrefix) bool { return p.shortest.Addr().Is4() == family.Is4() }
		if !slices.ContainsFunc(prefixes, isOfFamily) {
			continue
		}
		for _, peer := range c.peers {
			ofRoute := lb.Filter(others, func(ad lb.BGPAdvertisement) bool {
				return ad.SelectsPeer(peer) && ad.Prefix(family) == c.ad.Prefix(family)
			})
			if !c.fitsBeside(ofRoute) {
				return ofRoute
			}
		}
	}
	return nil
}

func (c communityRoom) fitsBeside(others []lb.BGPAdvertisement) bool {
	if len(others) == 0 {
		return true
	}
	names := ""
	for _, ad := range others {
		names += ad.Name + " "
	}
	if _, known := c.fits[names]; !known {
		c.fits[names] = lb.CommunitiesFit(append(slices.Clone(others), c.ad))
	}
	return c.fits[names]
}
