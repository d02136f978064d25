package plan

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// bgpPlanner decides what one node advertises over BGP.
type bgpPlanner struct {
	view *View
	// byPool holds, for each pool, the advertisements that select this node.
	byPool map[lb.PoolName][]bgpAdvertisement
	// blocked is the verdict for every Service while the node itself must not advertise. If the
	// node may advertise, blocked.Reason is empty.
	blocked lb.BGPVerdict
	// draining means that a blocked node still advertises its routes, with GRACEFUL_SHUTDOWN.
	draining bool
}

// bgpAdvertisement is an advertisement together with its selected peers on this node, listed by IP
// family.
type bgpAdvertisement struct {
	lb.BGPAdvertisement
	ipv4, ipv6 []lb.PeerName
}

func newBGPPlanner(v *View) bgpPlanner {
	b := bgpPlanner{view: v, byPool: map[lb.PoolName][]bgpAdvertisement{}, blocked: blocked(v)}
	b.draining = v.Draining && b.blocked.Reason == lb.NodeLabeledExcludeBalancers
	for _, ad := range v.Config.BGPAdvertisements {
		if !lb.InSorted(ad.Nodes, v.Node) {
			continue
		}
		if b.draining {
			ad.Attributes.Communities = union(ad.Attributes.Communities, []lb.Community{lb.GracefulShutdown}, cmp.Compare)
		}
		here := bgpAdvertisement{ad, selectedPeers(ad, v, netip.IPv4Unspecified()), selectedPeers(ad, v, netip.IPv6Unspecified())}
		for _, pool := range ad.Pools {
			b.byPool[pool] = append(b.byPool[pool], here)
		}
	}
	return b
}

// blocked returns why the node itself must not advertise.
func blocked(v *View) lb.BGPVerdict {
	i := slices.IndexFunc(v.Nodes, func(n lb.Node) bool { return n.Name == v.Node })
	switch {
	case i < 0:
		return lb.BGPVerdict{}
	case v.Excludes(v.Nodes[i]) && v.Draining:
		return notAdvertised(lb.NodeLabeledExcludeBalancers, "the node has the exclude label: its routes are withdrawn after the drain time")
	case v.Excludes(v.Nodes[i]):
		return notAdvertised(lb.NodeLabeledExcludeBalancers, "the node has the exclude label")
	}
	return lb.BGPVerdict{}
}

// selectedPeers returns the advertisement's peers that have a session on this node and carry the IP
// family. The result is sorted.
func selectedPeers(ad lb.BGPAdvertisement, v *View, family netip.Addr) []lb.PeerName {
	var out []lb.PeerName
	for _, p := range v.Config.Peers {
		if ad.SelectsPeer(p.Name) && lb.InSorted(p.Nodes, v.Node) && p.CarriesFamily(family) {
			out = append(out, p.Name)
		}
	}
	slices.Sort(out)
	return out
}

func (a bgpAdvertisement) peersFor(addr netip.Addr) []lb.PeerName {
	if addr.Is4() {
		return a.ipv4
	}
	return a.ipv6
}

// Peers returns the routers that this node has a session with, sorted by name.
func (p *bgpPlanner) Peers() []lb.Peer {
	return lb.Filter(p.view.Config.Peers, func(peer lb.Peer) bool {
		return lb.InSorted(peer.Nodes, p.view.Node)
	})
}

// BGP decides which routes this node advertises for a Service, and to which peers. There is no
// election: every selected node advertises, and the routers spread the traffic. It takes the node
// as fit: see [Planner.GradedBGP].
func (p *bgpPlanner) BGP(svc lb.Service, endpoints []lb.Endpoint) lb.BGPVerdict {
	return p.bgp(svc, endpoints, asFit)
}

func (p *bgpPlanner) bgp(svc lb.Service, endpoints []lb.Endpoint, treat func(netip.Addr) treatment) lb.BGPVerdict {
	if len(svc.Addresses) == 0 {
		return notAdvertised(lb.NoAddress, "the Service has no address")
	}
	selected := func(a netip.Addr) bool { return len(p.byPool[p.view.PoolOf(svc, a)]) > 0 }
	matches := func(a netip.Addr) bool { return len(p.matching(svc, a)) > 0 }
	switch conflict := p.conflict(svc); {
	case !p.view.inPool(svc):
		return notAdvertised(lb.NoPool, fmt.Sprintf("%s is in no pool", svc.Addresses[0]))
	case !slices.ContainsFunc(svc.Addresses, selected):
		return notAdvertised(lb.NotOwner, "no BGPAdvertisement selects the pool and this node")
	case !slices.ContainsFunc(svc.Addresses, matches):
		return notAdvertised(lb.NoMatchingAdvertisement, noAdvertisement)
	case conflict != "":
		return notAdvertised(lb.ConflictingAdvertisements, conflict)
	}
	if p.blocked.Reason != "" && !p.draining {
		return p.blocked
	}
	var skipped []lb.SkippedAddress
	svc.Addresses, skipped = p.served(svc, endpoints, treat)
	if len(svc.Addresses) == 0 {
		return notAdvertised(skipped[0].Reason, skipped[0].Message)
	}
	v := p.advertise(svc, endpoints, treat)
	if svc.LocalTraffic {
		p.weigh(v.Routes, endpoints)
	}
	if svc.PrefersSameNode {
		p.markBackups(v.Routes, endpoints)
	}
	if v.Advertises() {
		v.Skipped = append(skipped, v.Skipped...)
	}
	return v
}

const noAdvertisement = "no BGPAdvertisement selects the pool, the Service and this node"

// matching returns the BGPAdvertisements that select a Service, the pool of one of its addresses,
// and this node. The caller must not change the result.
func (p *bgpPlanner) matching(svc lb.Service, a netip.Addr) []bgpAdvertisement {
	ads := p.byPool[p.view.PoolOf(svc, a)]
	excludes := func(ad bgpAdvertisement) bool { return !ad.ServiceSelectors.EmptyOrMatch(svc.Labels) }
	if !slices.ContainsFunc(ads, excludes) {
		return ads
	}
	return slices.DeleteFunc(slices.Clone(ads), excludes)
}

// served splits the addresses of a Service. It returns the addresses whose traffic this node can
// forward to an endpoint, and skips the others.
func (p *bgpPlanner) served(svc lb.Service, endpoints []lb.Endpoint, treat func(netip.Addr) treatment) (addrs []netip.Addr, skipped []lb.SkippedAddress) {
	for _, a := range svc.Addresses {
		family, kind := endpointsFor(a, endpoints), "ready"
		if len(svc.Addresses) > 1 {
			kind += " " + lb.FamilyOf(a)
		}
		withheld := treat(a).withheld
		if conflict := p.conflictAt(svc, a); conflict != "" {
			withheld = Unannounced{lb.ConflictingAdvertisements, conflict}
		}
		switch {
		case svc.LocalTraffic && !lb.InSorted(ServingNodes(family), p.view.Node):
			skipped = append(skipped, lb.SkippedAddress{
				Address: a, Reason: lb.NoLocalEndpoints,
				Message: "externalTrafficPolicy is Local, and this node has no " + kind + " endpoint",
			})
		case !anyServing(family):
			skipped = append(skipped, lb.SkippedAddress{Address: a, Reason: lb.NoEndpoints, Message: "the Service has no " + kind + " endpoint"})
		case withheld.Reason != "":
			skipped = append(skipped, lb.SkippedAddress{Address: a, Reason: withheld.Reason, Message: withheld.Message})
		default:
			addrs = append(addrs, a)
		}
	}
	return addrs, skipped
}

func notAdvertised(reason lb.Reason, message string) lb.BGPVerdict {
	return lb.BGPVerdict{Reason: reason, Message: message}
}

// conflict describes a conflict that keeps this node from advertising any address of a Service, or
// returns "". Several addresses of one family count separately.
func (p *bgpPlanner) conflict(svc lb.Service) (first string) {
	for _, addr := range svc.Addresses {
		conflict := p.conflictAt(svc, addr)
		if conflict == "" && svc.HasSeveral() && len(p.matching(svc, addr)) > 0 {
			return ""
		}
		first = cmp.Or(first, conflict)
	}
	return first
}

// conflictAt describes two advertisements that send the same route to the same peer with different
// attributes, such as localPref. Package config rejects advertisements that always conflict. This
// check finds the conflicts that arise only if two advertisements select the same Service.
func (p *bgpPlanner) conflictAt(svc lb.Service, addr netip.Addr) string {
	ads := p.matching(svc, addr)
	for i, a := range ads {
		for _, b := range ads[i+1:] {
			if field, _, _ := a.Attributes.Conflict(b.Attributes); field != "" && sharePeer(a, b) && a.Prefix(addr) == b.Prefix(addr) {
				return fmt.Sprintf("BGPAdvertisements %s and %s give %s different %s values", a.Name, b.Name, a.Prefix(addr), field)
			}
		}
	}
	return ""
}

func sharePeer(a, b bgpAdvertisement) bool {
	return a.Peers == nil || slices.ContainsFunc(a.Peers, b.SelectsPeer)
}

// weigh sets the weight of each weighted route to the number of endpoints on this node.
func (p *bgpPlanner) weigh(routes []lb.AdvertisedRoute, endpoints []lb.Endpoint) {
	for i, r := range routes {
		if r.Weight > 0 {
			routes[i].Weight = p.localEndpoints(endpointsFor(r.Prefix.Addr(), endpoints))
		}
	}
}

// markBackups marks the routes whose traffic this node would forward to other nodes. A node that
// drains marks all its routes: routers would otherwise prefer them to the backups, unless they
// honor GRACEFUL_SHUTDOWN.
func (p *bgpPlanner) markBackups(routes []lb.AdvertisedRoute, endpoints []lb.Endpoint) {
	for i, r := range routes {
		routes[i].Backup = r.Backup || p.draining || !readyOn(p.view.Node, endpointsFor(r.Prefix.Addr(), endpoints))
	}
}

// localEndpoints returns the number of endpoints on this node that get new connections. kube-proxy
// uses terminating endpoints only if no endpoint is ready.
func (p *bgpPlanner) localEndpoints(endpoints []lb.Endpoint) int {
	ready, terminating := 0, 0
	for _, e := range endpoints {
		switch {
		case e.Node != p.view.Node || !e.Serving:
		case e.Terminating:
			terminating++
		default:
			ready++
		}
	}
	return cmp.Or(ready, terminating)
}

// advertise returns the verdict of a node that can advertise the Service. It gives each weighted
// route the weight 1.
func (p *bgpPlanner) advertise(svc lb.Service, endpoints []lb.Endpoint, treat func(netip.Addr) treatment) lb.BGPVerdict {
	v := lb.BGPVerdict{Reason: lb.Announced}
	if p.draining {
		v = p.blocked
	}
	none := notAdvertised(lb.NoMatchingPeer, noPeerFor(svc.Addresses[0], " on this node"))
	for _, addr := range svc.Addresses {
		ads, tooMany := withoutCrowdedRoutes(p.matching(svc, addr), addr)
		advertised := false
		replaced := svc.LocalTraffic && p.readyOnlyElsewhere(endpointsFor(addr, endpoints))
		notFit := treat(addr).lastChoice
		for _, ad := range ads {
			peers := ad.peersFor(addr)
			if len(peers) == 0 {
				continue
			}
			route := lb.Route{Prefix: ad.Prefix(addr), Attributes: ad.Attributes}
			if ad.WeightedByEndpoints {
				route.Weight = 1
			}
			if notFit || replaced && !ad.UsesTerminating {
				route = lastChoice(route, ad.LongestPrepend)
			}
			v.Routes = append(v.Routes, lb.AdvertisedRoute{Peers: peers, Route: route})
			advertised = true
		}
		if advertised && notFit {
			v.LastChoice = append(v.LastChoice, addr)
		}
		switch {
		case len(ads) == 0:
			v.Skipped = append(v.Skipped, lb.SkippedAddress{Address: addr, Reason: lb.NoMatchingAdvertisement, Message: noAdvertisement})
		case !advertised && tooMany != "":
			none = notAdvertised(lb.ConflictingAdvertisements, tooMany)
			v.Skipped = append(v.Skipped, lb.SkippedAddress{Address: addr, Reason: none.Reason, Message: tooMany})
		case !advertised:
			v.Skipped = append(v.Skipped, lb.SkippedAddress{Address: addr, Reason: lb.NoMatchingPeer, Message: noPeerFor(addr, "")})
		}
	}
	if len(v.Routes) == 0 {
		return none
	}
	slices.SortStableFunc(v.Routes, func(x, y lb.AdvertisedRoute) int { return x.Prefix.Compare(y.Prefix) })
	return v
}

// readyOnlyElsewhere reports whether another node has a ready endpoint, and this node has none.
func (p *bgpPlanner) readyOnlyElsewhere(endpoints []lb.Endpoint) bool {
	readyOnANode := func(e lb.Endpoint) bool { return e.Serving && !e.Terminating && e.Node != "" }
	return !readyOn(p.view.Node, endpoints) && slices.ContainsFunc(endpoints, readyOnANode)
}

// lastChoice marks the route of a node that is not fit, or whose endpoints terminate. Kubernetes
// reports that an endpoint has stopped serving only after its pod has exited, so a withdrawal at
// that time is too late. An earlier withdrawal is unsafe: only the router knows whether it has
// another route.
//
// The route must lose at each step of the router's decision (RFC 4271, section 9.1.2).
// GRACEFUL_SHUTDOWN lowers the preference. If an external router ignores that community, the path
// is longer than that of any other node. The ORIGIN would not suffice: backups have the same.
func lastChoice(r lb.Route, longestPrepend int) lb.Route {
	r.Terminating, r.Backup = true, true
	r.Prepend = max(r.Prepend, longestPrepend) + 1
	return r
}

func noPeerFor(addr netip.Addr, where string) string {
	return fmt.Sprintf("no selected BGPPeer%s carries %s", where, lb.FamilyOf(addr))
}
