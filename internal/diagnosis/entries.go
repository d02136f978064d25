package diagnosis

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// entries has the nodes between which the clients of an address move, each with the links on which
// their packets arrive. A node without links has not reported them, or they are not known.
type entries map[lb.NodeName][]string

// entriesOverLayer2 returns only the nodes in the network of the address, if there are any.
func (s *Survivals) entriesOverLayer2(ads []lb.L2Advertisement, a netip.Addr) entries {
	onLink, routed := entries{}, entries{}
	for _, ad := range ads {
		for _, node := range ad.Nodes {
			if !s.serving[node] {
				continue
			}
			links := s.d.States[node].Links
			if links == nil {
				onLink[node], routed[node] = nil, nil
				continue
			}
			for _, n := range links.Networks {
				permitted := ad.Links == nil || slices.Contains(ad.Links, n.Link)
				if !permitted || !n.HasFamily(a) {
					continue
				}
				// The clients of a routed pool are probably on a named link, or on one without address.
				var likely []string
				if ad.Links != nil || !lb.HasAddress(links.Networks, n.Link) {
					likely = []string{n.Link}
				}
				routed[node] = append(routed[node], likely...)
				if n.Contains(a) {
					onLink[node] = append(onLink[node], n.Link)
				}
			}
		}
	}
	for _, links := range onLink {
		if links != nil {
			return onLink
		}
	}
	return routed
}

func (s *Survivals) entriesOverBGP(ads []lb.BGPAdvertisement, a netip.Addr) entries {
	out := entries{}
	for _, ad := range ads {
		for _, peer := range s.d.View.Config.Peers {
			if !ad.SelectsPeer(peer.Name) || !peer.CarriesFamily(a) {
				continue
			}
			for _, node := range peer.Nodes {
				if !lb.InSorted(ad.Nodes, node) || !s.serving[node] || s.d.hasLostLinkTo(node, peer) {
					continue
				}
				links := s.d.linksTo(node, peer.Address)
				if peer.Interface != "" {
					links = []string{peer.Interface}
				}
				out[node] = append(out[node], links...)
			}
		}
	}
	return out
}

func (d *Diagnosis) hasLostLinkTo(node lb.NodeName, peer lb.Peer) bool {
	links := d.States[node].Links
	leadsToPeer := func(n lb.Network) bool { return n.Contains(peer.Address) || n.Link == peer.Interface }
	return links != nil && slices.ContainsFunc(links.Lost, leadsToPeer)
}
