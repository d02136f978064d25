package config

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// A network on another link is no successor, so the status of a pool says on which link each node
// has had the followed network.

// maxOtherLinks limits the nodes for which the status names a link of their own.
const maxOtherLinks = 256

func storedLinks(s v1beta1.FollowedNetwork) lb.NodeLinks {
	out := lb.NodeLinks{Usual: s.FoundOn}
	for node, link := range s.FoundOnByNode {
		out.Set(lb.NodeName(node), link)
	}
	return out
}

func storeLinks(s *v1beta1.FollowedNetwork, links lb.NodeLinks) {
	s.FoundOn = links.Usual
	for node, link := range links.Others {
		if s.FoundOnByNode == nil {
			s.FoundOnByNode = map[string]string{}
		}
		s.FoundOnByNode[string(node)] = link
	}
}

// linksWith returns the links on which the nodes have a network. A node that lacks the network
// keeps its former link.
func (o Objects) linksWith(network netip.Prefix, former lb.NodeLinks) lb.NodeLinks {
	nodes := slices.Clone(o.Voters)
	for _, n := range o.Nodes {
		nodes = append(nodes, n.Name)
	}
	nodes = lb.SortedSet(nodes)
	links, counts := map[lb.NodeName]string{}, map[string]int{}
	for _, node := range nodes {
		if link := linkWith(o.Hosts[node], network, former.Of(node)); link != "" {
			links[node] = link
			counts[link]++
		}
	}
	if len(links) == 0 {
		return former
	}
	usual := slices.MinFunc(slices.Collect(maps.Keys(counts)), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) })
	out := lb.NodeLinks{Usual: usual}
	for _, node := range nodes {
		if link := links[node]; link != "" && len(out.Others) < maxOtherLinks {
			out.Set(node, link)
		}
	}
	return out
}

// linkWith prefers the former link if several have the network.
func linkWith(host lb.Host, network netip.Prefix, former string) string {
	first := slices.IndexFunc(host.Networks, func(n lb.Network) bool { return n.Addr == network })
	if first < 0 || slices.Contains(host.Networks, lb.Network{Link: former, Addr: network}) {
		return former
	}
	return host.Networks[first].Link
}

// mainLinks returns the links whose networks contain an address of their node, or a default gateway.
func (o Objects) mainLinks() map[lb.NodeName][]string {
	own := map[lb.NodeName][]netip.Addr{}
	for _, n := range o.Nodes {
		own[n.Name] = slices.Concat(n.Addresses, n.ExternalAddresses)
	}
	out := map[lb.NodeName][]string{}
	for _, node := range o.Voters {
		for _, n := range o.Hosts[node].Networks {
			if slices.ContainsFunc(own[node], n.Contains) || slices.ContainsFunc(o.Gateways, n.Contains) {
				out[node] = append(out[node], n.Link)
			}
		}
	}
	return out
}

// lacksLink reports whether all speakers have reported, and none has a network on the link.
func (o Objects) lacksLink(link string) bool {
	mayHaveLink := func(node lb.NodeName) bool {
		host, reported := o.Hosts[node]
		return !reported || slices.ContainsFunc(host.Networks, func(n lb.Network) bool { return n.Link == link })
	}
	return link != "" && !slices.ContainsFunc(o.Voters, mayHaveLink)
}

// linksAndNetworks returns what the nodes have, such as "eth0 192.0.2.0/24".
func (o Objects) linksAndNetworks() (out []string) {
	for _, node := range o.Voters {
		for _, n := range o.Hosts[node].Networks {
			if !n.Addr.Addr().IsLinkLocalUnicast() {
				out = append(out, n.String())
			}
		}
	}
	return lb.SortedSet(out)
}
