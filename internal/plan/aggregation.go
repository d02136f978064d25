package plan

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// ExplainAggregation warns if an aggregated route attracts the Service's traffic to nodes without
// an endpoint, which drop the traffic. Otherwise, it returns "". A node advertises an aggregated
// route if the node has an endpoint for any address that the route covers. Host routes from the
// nodes with endpoints avoid the problem, because routers prefer the longer prefix.
func (p *Planner) ExplainAggregation(svc lb.Service) string {
	if !svc.LocalTraffic {
		return ""
	}
	for _, a := range svc.Addresses {
		pool := p.view.PoolOf(svc, a)
		ads := slices.DeleteFunc(slices.Clone(p.view.Config.BGPAdvertisements), func(ad lb.BGPAdvertisement) bool {
			return !slices.Contains(ad.Pools, pool) || !ad.ServiceSelectors.EmptyOrMatch(svc.Labels)
		})
		for _, ad := range ads {
			if !ad.Prefix(a).IsSingleIP() && len(ad.Nodes) > 1 && !p.hasHostRoutes(a, ad, ads) {
				return fmt.Sprintf("externalTrafficPolicy is Local, "+
					"but BGPAdvertisement %s only advertises %s: "+
					"nodes without a ready Pod of the Service may get its traffic and drop it",
					ad.Name, ad.Prefix(a))
			}
		}
	}
	return ""
}

// hasHostRoutes reports whether each node that sends the aggregated route to a router also sends
// the host route to that router, provided that the node has an endpoint.
func (p *Planner) hasHostRoutes(a netip.Addr, aggregated lb.BGPAdvertisement, ads []lb.BGPAdvertisement) bool {
	for _, peer := range p.view.Config.Peers {
		if !aggregated.SelectsPeer(peer.Name) || !peer.CarriesFamily(a) {
			continue
		}
		for _, node := range aggregated.Nodes {
			isHostRoute := func(ad lb.BGPAdvertisement) bool {
				return ad.Prefix(a).IsSingleIP() && ad.SelectsPeer(peer.Name) && lb.InSorted(ad.Nodes, node)
			}
			if lb.InSorted(peer.Nodes, node) && !slices.ContainsFunc(ads, isHostRoute) {
				return false
			}
		}
	}
	return true
}
