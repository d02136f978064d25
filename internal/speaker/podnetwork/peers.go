package podnetwork

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// maxPeers limits the nodes that one round looks at.
const maxPeers = 8

// Node is what the check has to know about a node.
type Node struct {
	lb.Node
	Ready bool
	// Pods has addresses of serving endpoints on the node. It need not have all.
	Pods []netip.Addr
}

// peer is another node that can be pinged through the pod network.
type peer struct {
	// inside is the node's own address in the pod network, and ordinary its InternalIP.
	inside, ordinary netip.Addr
	// isGateway means that a route names "inside" as the far end of a tunnel.
	isGateway bool
}

// survey is what the routes of one IP family show.
type survey struct {
	peers []peer
	// doors has the addresses of each peer for a TCP connection: its own in the pod network, which
	// a firewall may close, and that of a pod, which a NetworkPolicy may close. A peer without a
	// route has none, because the default gateway might answer in its place.
	doors map[peer][]netip.Addr
	// anyReady means that the Node of some peer is Ready.
	anyReady bool
	// unrouted means that other nodes have pods, and that only the default route leads there, if any.
	unrouted bool
	// routed means that a route with a gateway leads to the pods of another node. A network that this
	// node is attached to does not show that a plugin sets routes.
	routed bool
	// joined means that this node has an address of its own in the pod network.
	joined bool
}

// surveyor finds the peers in one IP family.
type surveyor struct {
	self   lb.NodeName
	ipv6   bool
	lookUp func(netip.Addr) route
	// tunnelEnds shows the tunnels to nodes of which no pod is known.
	tunnelEnds func(ipv6 bool) map[netip.Addr]netip.Addr
	// Cilium gives the first addresses of a range to any pod.
	runsCilium func() bool
}

// place is what one node has in one IP family. Each field may be invalid.
type place struct {
	podRange  netip.Prefix
	pod       netip.Addr
	tunnelEnd netip.Addr
}

// first and second return the addresses that plugins give to the node itself: flannel gives the
// first one to its tunnel, and the IPAM plugin host-local keeps the second one for the gateway of
// the pods.
func (p place) first() netip.Addr  { return p.podRange.Masked().Addr() }
func (p place) second() netip.Addr { return p.first().Next() }

// isBehind reports whether a route leads into the tunnel to the node.
func (p place) isBehind(r route) bool { return p.tunnelEnd.IsValid() && r.gateway == p.tunnelEnd }

// survey keeps an earlier peer whose route has gone, so that the loss of a tunnel shows.
// Without a tunnel, it expects a peer only at the position that this node has in its own range.
func (s surveyor) survey(nodes []Node, earlier []peer) survey {
	if s.runsCilium() {
		return survey{joined: true}
	}
	out := survey{doors: map[peer][]netip.Addr{}}
	ends := s.tunnelEnds(s.ipv6)
	var hasFirst, hasSecond bool
	for _, n := range nodes {
		if own := s.placeOf(n, ends); n.Name == s.self && own.podRange.IsValid() {
			hasFirst = s.lookUp(own.first()).local
			hasSecond = s.lookUp(own.second()).local
		}
	}
	var anyPod, anyRoute bool
	for _, n := range s.choose(nodes, ends) {
		at := s.placeOf(n, ends)
		r := s.routeTo(at)
		anyPod = anyPod || at.pod.IsValid()
		anyRoute = anyRoute || r.exists()
		out.routed = out.routed || r.gateway.IsValid()
		p := peer{ordinary: n.Addresses[0]}
		tunnel := slices.IndexFunc(earlier, func(e peer) bool { return e.isGateway && e.ordinary == p.ordinary })
		// The gateway of a node's pods exists only while the node has pods.
		hasPodGateway := at.podRange.Contains(at.pod) && !slices.Contains(n.Pods, at.second())
		switch {
		case s.isTunnel(r), at.isBehind(r):
			p.inside = r.gateway
			p.isGateway = true
		case !r.exists() && tunnel >= 0:
			p = earlier[tunnel]
		case hasFirst && at.podRange.IsValid():
			p.inside = at.first()
		case hasPodGateway && hasSecond:
			p.inside = at.second()
		default:
			continue
		}
		out.peers = append(out.peers, p)
		out.anyReady = out.anyReady || n.Ready
		if r.exists() {
			isElsewhere := func(a netip.Addr) bool { return !a.IsValid() || !r.to.Contains(a) && a != r.gateway }
			out.doors[p] = slices.DeleteFunc([]netip.Addr{p.inside, at.pod}, isElsewhere)
		}
	}
	out.unrouted = anyPod && !anyRoute
	out.joined = hasFirst || hasSecond
	return out
}

// isTunnel reports whether the gateway of a route lies behind that same route, or behind a host route
// on the same link. Any other gateway is on this node or beside it, like the router of OVN-Kubernetes.
func (s surveyor) isTunnel(r route) bool {
	if !r.to.Contains(r.gateway) {
		return false
	}
	hostRoute := route{to: netip.PrefixFrom(r.gateway, r.gateway.BitLen()), link: r.link}
	toGateway := s.lookUp(r.gateway)
	return toGateway == r || toGateway == hostRoute
}

// choose prefers nodes that are Ready, and then those with pods. Among equals, each node begins
// with the name after its own, which spreads the pings.
func (s surveyor) choose(nodes []Node, ends map[netip.Addr]netip.Addr) []Node {
	others := slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool {
		return n.Name == s.self || len(n.Addresses) == 0 || s.placeOf(n, ends) == place{}
	})
	slices.SortFunc(others, func(a, b Node) int {
		return cmp.Or(
			trueFirst(a.Ready, b.Ready),
			trueFirst(len(a.Pods) > 0, len(b.Pods) > 0),
			trueFirst(a.Name > s.self, b.Name > s.self),
			cmp.Compare(a.Name, b.Name),
		)
	})
	return others[:min(len(others), maxPeers)]
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// placeOf prefers a pod in the node's range.
func (s surveyor) placeOf(n Node, ends map[netip.Addr]netip.Addr) (p place) {
	for _, outer := range n.Addresses {
		p.tunnelEnd = cmp.Or(p.tunnelEnd, ends[outer])
	}
	for _, r := range n.PodRanges {
		if r.Addr().Is6() == s.ipv6 {
			p.podRange = r
		}
	}
	for _, pod := range n.Pods {
		if s.isInPodNetwork(pod, n) && !p.podRange.Contains(p.pod) {
			p.pod = pod
		}
	}
	return p
}

// isInPodNetwork is false for a pod of the other IP family, and for one in its node's own network.
func (s surveyor) isInPodNetwork(pod netip.Addr, n Node) bool {
	return pod.Is6() == s.ipv6 && !slices.Contains(n.Addresses, pod)
}

// routeTo returns the route to the pods of a node. Some plugins ignore the range of the Node, so a
// route counts for the range only if it is the same.
func (s surveyor) routeTo(at place) route {
	if at.podRange.IsValid() {
		if r := s.lookUp(at.second()); r.to == at.podRange.Masked() {
			return r
		}
	}
	if at.pod.IsValid() {
		return s.lookUp(at.pod)
	}
	// The end of a tunnel lies in a range of the node's pods, but may have a host route.
	for _, beside := range []netip.Addr{at.tunnelEnd.Next(), at.tunnelEnd.Prev()} {
		if r := s.lookUp(beside); at.isBehind(r) {
			return r
		}
	}
	return route{}
}
