package plan

import (
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Relays returns the nodes to which this node passes the ICMP error "packet too big": one Relay for
// each address of a Service and each BGPAdvertisement that asks for it. A deleted Service is nil,
// and has none.
//
// Sessions and grades do not count. A needless copy does no harm.
func (p *bgpPlanner) Relays(s *ServiceEndpoints) (out []lb.Relay) {
	anyRelays := slices.ContainsFunc(p.view.Config.BGPAdvertisements, func(ad lb.BGPAdvertisement) bool { return ad.RelaysTooBig })
	if s == nil || s.Service.Foreign || !anyRelays {
		return nil
	}
	for _, a := range s.Service.Addresses {
		for _, ad := range p.matching(s.Service, a) {
			if !ad.RelaysTooBig {
				continue
			}
			nodes := ad.Nodes
			if s.Service.LocalTraffic {
				notSelected := func(node lb.NodeName) bool { return !lb.InSorted(ad.Nodes, node) }
				nodes = slices.DeleteFunc(ServingNodes(endpointsFor(a, s.Endpoints)), notSelected)
			}
			out = append(out, lb.Relay{Address: a, Nodes: nodes})
		}
	}
	return out
}
