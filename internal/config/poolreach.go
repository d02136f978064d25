package config

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"go4.org/netipx"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/lb"
)

// RoutedAnnotation on a pool, with the value "true", says that a router leads to its addresses, so
// they need not be in a network of the nodes.
const RoutedAnnotation = "metallb.io/routed"

func isRouted(pool metav1.Object) bool { return pool.GetAnnotations()[RoutedAnnotation] == "true" }

// networkSurvey says which nodes are in which networks.
type networkSurvey struct {
	// reported holds the networks of the nodes whose speakers have reported.
	reported map[lb.NodeName][]lb.Network
	// members lists the nodes in each network. For a node without a report, its addresses decide.
	members map[netip.Prefix][]lb.NodeName
	// prefixes are the sorted keys of members.
	prefixes []netip.Prefix
	// complete means that no further network is to be expected.
	complete bool
}

func (o Objects) surveyNetworks() networkSurvey {
	s := networkSurvey{reported: o.NodeNetworks, members: map[netip.Prefix][]lb.NodeName{}, complete: len(o.NodeNetworks) > 0}
	for _, node := range slices.Sorted(maps.Keys(s.reported)) {
		for _, n := range s.reported[node] {
			if n.Addr.Bits() > 0 {
				s.members[n.Addr] = append(s.members[n.Addr], node)
			}
		}
	}
	s.prefixes = slices.SortedFunc(maps.Keys(s.members), netip.Prefix.Compare)
	for _, n := range o.Nodes {
		if s.hasReported(n.Name) {
			continue
		}
		placed := false
		for _, p := range s.prefixes {
			if slices.ContainsFunc(n.Addresses, p.Contains) {
				s.members[p] = append(s.members[p], n.Name)
				placed = true
			}
		}
		starting := slices.Contains(o.Voters, n.Name)
		s.complete = s.complete && placed && !starting
	}
	return s
}

func (s networkSurvey) hasReported(node lb.NodeName) bool {
	_, reported := s.reported[node]
	return reported
}

// answers reports whether an advertisement lets a node answer in a network that matches. A node
// without a report may have any network.
func (s networkSurvey) answers(ad *lb.L2Advertisement, node lb.NodeName, matches func(lb.Network) bool) bool {
	selected := lb.InSorted(ad.Nodes, node)
	if !selected || !s.hasReported(node) {
		return selected
	}
	return slices.ContainsFunc(s.reported[node], func(n lb.Network) bool {
		return (ad.Links == nil || slices.Contains(ad.Links, n.Link)) && matches(n)
	})
}

// answersIn reports whether an advertisement lets some node answer in a network.
func (s networkSurvey) answersIn(ad *lb.L2Advertisement, network netip.Prefix) bool {
	return slices.ContainsFunc(s.members[network], func(node lb.NodeName) bool {
		return s.answers(ad, node, func(n lb.Network) bool { return n.Addr == network })
	})
}

// hasLink reports whether an advertisement lets some node answer at all.
func (s networkSurvey) hasLink(ad *lb.L2Advertisement) bool {
	return slices.ContainsFunc(ad.Nodes, func(node lb.NodeName) bool { return s.answers(ad, node, func(lb.Network) bool { return true }) })
}

// namesPlainLink reports whether an advertisement names a link without an address. Such a link can
// lead to any network.
func (s networkSurvey) namesPlainLink(ad *lb.L2Advertisement) bool {
	return slices.ContainsFunc(ad.Nodes, func(node lb.NodeName) bool {
		return slices.ContainsFunc(s.reported[node], func(n lb.Network) bool {
			return slices.Contains(ad.Links, n.Link) && !lb.HasAddress(s.reported[node], n.Link)
		})
	})
}

// describe names the nodes in a network, and their links: "node1, node2 on eth0".
func (s networkSurvey) describe(network netip.Prefix) string {
	var links []string
	for _, node := range s.members[network] {
		for _, n := range s.reported[node] {
			if n.Addr == network {
				links = append(links, n.Link)
			}
		}
	}
	return lb.JoinNames(lb.SortedSet(slices.Clone(s.members[network]))) + " on " + lb.JoinNames(lb.SortedSet(links))
}

// advertisements checks that clients find the addresses. A pool without any advertisement may just
// have been created, and is left alone.
func (c *poolCheck) advertisements(all lb.Config, addresses *netipx.IPSet, s networkSurvey) {
	layer2, overBGP := c.ads.Layer2, len(c.ads.BGP) > 0
	switch {
	case len(addresses.Ranges()) == 0:
	case len(layer2) == 0 && overBGP && !c.pool.Routed:
		c.onlyBGP(addresses, s)
	case len(layer2) == 0 || !s.complete:
	case !slices.ContainsFunc(layer2, s.hasLink):
		c.withoutLink(layer2[0], s)
	case c.pool.Routed || slices.ContainsFunc(layer2, s.namesPlainLink):
	default:
		c.leftOutNetworks(layer2, addresses, s)
		if !overBGP {
			c.outsideNetworks(addresses, s, len(all.Peers) > 0)
		}
	}
}

func (c *poolCheck) onlyBGP(addresses *netipx.IPSet, s networkSurvey) {
	for _, network := range s.prefixes {
		if addresses.OverlapsPrefix(network) {
			c.add(PoolWarning{
				Ranges: rangesOf(common(addresses, setOfPrefixes(network))),
				Message: fmt.Sprintf("is in the nodes' network %s, but has only a BGPAdvertisement: "+
					"clients in that network ask with ARP or NDP, and get no answer", network),
				Remedy: "Choose a range outside of that network, or add an L2Advertisement for the pool.",
			})
		}
	}
}

func (c *poolCheck) withoutLink(ad *lb.L2Advertisement, s networkSurvey) {
	w := PoolWarning{Ranges: c.pool.Ranges}
	switch {
	case len(ad.Nodes) == 0:
		w.Message = fmt.Sprintf("has no node for layer 2: the nodeSelectors of L2Advertisement %s match no node", ad.Name)
		w.Remedy = "Correct spec.nodeSelectors, or label the nodes."
	case ad.Links != nil:
		var links []string
		for _, node := range ad.Nodes {
			for _, n := range s.reported[node] {
				links = append(links, n.Link)
			}
		}
		w.Message = fmt.Sprintf("has no node for layer 2: no node of L2Advertisement %s can use the interface %s; they have %s",
			ad.Name, lb.JoinNames(ad.Links), lb.JoinNames(lb.SortedSet(links)))
		w.Remedy = "Correct spec.interfaces, or remove it."
	default: // the speakers report nodes without a usable link themselves
		return
	}
	c.add(w)
}

// leftOutNetworks warns about networks of the pool in which no advertisement lets a node answer.
func (c *poolCheck) leftOutNetworks(ads []*lb.L2Advertisement, addresses *netipx.IPSet, s networkSurvey) {
	var served, leftOut []netip.Prefix
	for _, network := range s.prefixes {
		switch {
		case !addresses.OverlapsPrefix(network):
		case slices.ContainsFunc(ads, func(ad *lb.L2Advertisement) bool { return s.answersIn(ad, network) }):
			served = append(served, network)
		default:
			leftOut = append(leftOut, network)
		}
	}
	for _, network := range leftOut {
		ranges := rangesOf(without(common(addresses, setOfPrefixes(network)), setOfPrefixes(served...)))
		if len(ranges) == 0 { // some nodes have the network with another prefix length
			continue
		}
		field := "spec.nodeSelectors"
		if slices.ContainsFunc(s.members[network], func(node lb.NodeName) bool { return slices.Contains(ads[0].Nodes, node) }) {
			field = "spec.interfaces"
		}
		c.add(PoolWarning{
			Ranges:  ranges,
			Message: fmt.Sprintf("is in the network %s, but %s of L2Advertisement %s leaves no node in it; it has %s", network, field, ads[0].Name, s.describe(network)),
			Remedy:  fmt.Sprintf("Correct %s, or remove it.", field),
		})
	}
}

func (c *poolCheck) outsideNetworks(addresses *netipx.IPSet, s networkSurvey, hasPeers bool) {
	outside := rangesOf(without(addresses, setOfPrefixes(s.prefixes...)))
	if len(outside) == 0 {
		return
	}
	networks := "the nodes have only single addresses"
	if len(s.prefixes) > 0 {
		networks = "the nodes are in " + lb.JoinNames(s.prefixes)
	}
	remedy := "Choose addresses in a network of the nodes: " + seeInit +
		" With BGP, select the pool in a BGPAdvertisement."
	if hasPeers {
		remedy = "Select the pool in a BGPAdvertisement, or choose addresses in a network of the nodes."
	}
	c.add(PoolWarning{
		Ranges:  outside,
		Message: fmt.Sprintf("has addresses in no node's network, so clients need a route to them: %s; %s", describeRanges(outside), networks),
		Remedy:  remedy + " If a static route leads to them, annotate the pool with " + RoutedAnnotation + "=true.",
	})
}
