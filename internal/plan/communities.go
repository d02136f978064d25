package plan

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// withoutCrowdedRoutes removes the peers whose route of an address would have too many communities
// from the advertisements, and describes one such route. Package config refuses advertisements that
// always have too many. This check is for those that select the same Service.
func withoutCrowdedRoutes(ads []bgpAdvertisement, addr netip.Addr) (out []bgpAdvertisement, tooMany string) {
	bytes := 0 // at most: this runs for each Service, and repeated communities count only once
	for _, ad := range ads {
		bytes += ad.Attributes.CommunityBytes()
	}
	if bytes <= lb.MaxCommunityBytes {
		return ads, ""
	}
	for _, ad := range ads {
		peers := slices.DeleteFunc(slices.Clone(ad.peersFor(addr)), func(peer lb.PeerName) bool {
			ofRoute := advertisementsOf(ads, addr, ad.Prefix(addr), peer)
			if lb.CommunitiesFit(ofRoute) {
				return false
			}
			tooMany = lb.TooManyCommunities(ofRoute)
			return true
		})
		if addr.Is4() {
			ad.ipv4 = peers
		} else {
			ad.ipv6 = peers
		}
		out = append(out, ad)
	}
	return out, tooMany
}

// advertisementsOf returns the advertisements that send a prefix for an address to a peer.
func advertisementsOf(ads []bgpAdvertisement, addr netip.Addr, prefix netip.Prefix, peer lb.PeerName) (out []lb.BGPAdvertisement) {
	for _, ad := range ads {
		if ad.SelectsPeer(peer) && ad.Prefix(addr) == prefix {
			out = append(out, ad.BGPAdvertisement)
		}
	}
	return out
}
