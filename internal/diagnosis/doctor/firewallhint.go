package doctor

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// firewallHints returns a hint if this machine's packets to a Service pass a router, but the
// replies do not. A stateful firewall drops such connections. Herald cannot tell a firewall from a
// plain router, so this is not a problem. The argument lists the addresses of this machine.
func firewallHints(d *diagnosis.Diagnosis, own []netip.Prefix) []diagnosis.Problem {
	isNode := slices.ContainsFunc(own, func(p netip.Prefix) bool { return d.NodeIPs[p.Addr()] != "" }) // its kube-proxy takes the packets
	advertises := slices.ContainsFunc(d.Sessions, func(s v1beta1.BGPSessionState) bool { return s.Status.PrefixesAdvertised > 0 })
	if isNode || !advertises {
		return nil
	}
	nodes := slices.Collect(maps.Keys(d.NodeIPs))
	for _, network := range own {
		if !slices.ContainsFunc(nodes, network.Contains) {
			continue
		}
		if service, address := routedService(d, network.Addr(), own); address.IsValid() {
			return []diagnosis.Problem{{
				Message: fmt.Sprintf("this machine is in %s with the nodes: "+
					"its packets to %s (%s) pass a router, but the replies do not",
					network.Masked(), address, service),
				Remedy: `If connections hang, the router is probably a stateful firewall: see "Stateful firewalls" in the documentation of routers.`,
			}}
		}
	}
	return nil
}

// routedService returns a Service address of the client's IP family that a BGPAdvertisement covers,
// and that is in none of the client's networks.
func routedService(d *diagnosis.Diagnosis, client netip.Addr, networks []netip.Prefix) (lb.ServiceKey, netip.Addr) {
	for _, s := range d.Services {
		for _, a := range s.Addresses {
			_, bgp := d.AdvertisementsOf(s.RecordedPool(a))
			isOnLink := slices.ContainsFunc(networks, func(n netip.Prefix) bool { return n.Contains(a) })
			if len(bgp) > 0 && a.Is4() == client.Is4() && !isOnLink {
				return s.Key, a
			}
		}
	}
	return lb.ServiceKey{}, netip.Addr{}
}
