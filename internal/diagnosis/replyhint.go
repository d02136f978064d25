package diagnosis

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// replyHints returns a hint for each pool whose clients arrive on a link that no default route
// uses. The replies to clients in other networks leave on another link, and a router that checks
// sources drops them. Herald sees neither that check nor policy routing, so this is not a problem.
func (d *Diagnosis) replyHints() (out []Problem) {
	for _, pool := range d.View.Config.Pools {
		var addresses []netip.Addr
		for _, r := range pool.Ranges {
			addresses = append(addresses, r.First)
		}
		out = append(out, d.replyHint(pool.Name, addresses...)...)
	}
	return out
}

// replyHintsFor is like replyHints, for the addresses of one Service.
func (d *Diagnosis) replyHintsFor(s Service) []Problem {
	for _, a := range s.Addresses {
		if hint := d.replyHint(d.View.PoolOf(s.Service, a), a); hint != nil {
			return hint
		}
	}
	return nil
}

// replyHint returns at most one hint.
func (d *Diagnosis) replyHint(pool lb.PoolName, addresses ...netip.Addr) []Problem {
	var nodes []lb.NodeName
	var links []string
	for _, node := range slices.Sorted(maps.Keys(d.Objects.NodeNetworks)) {
		for _, a := range addresses {
			in, out := d.arrivalLinks(node, pool, a), d.defaultLinks(node, a)
			sameWayBack := slices.ContainsFunc(in, func(link string) bool { return slices.Contains(out, link) })
			if len(in) > 0 && len(out) > 0 && !sameWayBack {
				nodes = append(nodes, node)
				links = append(links, in...)
			}
		}
	}
	if len(nodes) == 0 {
		return nil
	}
	return []Problem{{
		Message: fmt.Sprintf("IPAddressPool %s is announced on %s, which no default route of %s uses: "+
			"replies to clients in other networks may leave on another interface",
			pool, lb.JoinNames(lb.SortedSet(links)), lb.JoinNames(lb.SortedSet(nodes))),
		Remedy: `If only these clients fail, a router or firewall drops the replies: see "Clients behind a router" in the documentation of several networks.`,
	}}
}

// arrivalLinks returns the links on which a node gets the packets for an address of a pool. It
// leaves out those that it cannot name.
func (d *Diagnosis) arrivalLinks(node lb.NodeName, pool lb.PoolName, a netip.Addr) (links []string) {
	for _, ad := range d.advertisements[pool].Layer2 {
		if !slices.Contains(ad.Nodes, node) {
			continue
		}
		onLink := d.linksTo(node, a)
		if len(onLink) == 0 { // a routed pool
			links = append(links, ad.Links...)
		}
		links = append(links, slices.DeleteFunc(onLink, func(link string) bool { return ad.Links != nil && !slices.Contains(ad.Links, link) })...)
	}
	for _, ad := range d.advertisements[pool].BGP {
		if !slices.Contains(ad.Nodes, node) {
			continue
		}
		for _, p := range d.View.Config.Peers {
			getsRoute := ad.SelectsPeer(p.Name) && slices.Contains(p.Nodes, node) && p.CarriesFamily(a)
			if getsRoute && p.VRF == "" { // a VRF has default routes of its own
				links = append(links, d.linksTo(node, p.Address)...)
			}
		}
	}
	return links
}

// defaultLinks returns the links of a node's default routes for the IP family of an address. The
// reports do not name the link of a link-local gateway, so this assumes that of the other gateways.
func (d *Diagnosis) defaultLinks(node lb.NodeName, a netip.Addr) (links []string) {
	gateways := d.States[node].Gateways
	hasLinkLocal := a.Is6() && slices.ContainsFunc(gateways, lb.IsLinkLocalIPv6)
	for _, gateway := range gateways {
		if gateway.Is4() == a.Is4() || hasLinkLocal {
			links = append(links, d.linksTo(node, gateway)...)
		}
	}
	return links
}

// linksTo returns the links of a node whose networks contain an address.
func (d *Diagnosis) linksTo(node lb.NodeName, a netip.Addr) (links []string) {
	for _, n := range d.Objects.NodeNetworks[node] {
		if n.Contains(a) {
			links = append(links, n.Link)
		}
	}
	return links
}
