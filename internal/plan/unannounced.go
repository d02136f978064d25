package plan

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// Unannounced holds the reason why no node announces a Service.
type Unannounced struct {
	// Reason is empty if nothing prevents an announcement.
	Reason  lb.Reason
	Message string
}

// ExplainUnannounceable returns why no node can announce a Service, whatever its endpoints are. The
// Service must have an address. Like [Planner.ExplainUnannounced], it considers all nodes;
// View.Node and View.Links do not matter.
func (p *Planner) ExplainUnannounceable(svc lb.Service) Unannounced {
	if !p.view.inPool(svc) {
		return noPool
	}
	layer2, bgp := p.overLayer2(svc), p.overBGP(svc)
	if layer2.Reason == "" || bgp.Reason == "" || p.IsAnnouncedExternally(svc, svc.Addresses...) {
		return Unannounced{}
	}
	return combine(layer2, bgp)
}

// ExplainUnannounced returns why no node announces a Service. Call it only for a Service that has
// an address and is not announced.
func (p *Planner) ExplainUnannounced(svc lb.Service, endpoints []lb.Endpoint) Unannounced {
	if !p.view.inPool(svc) {
		return noPool
	}
	svc = WithEndpoints(svc, endpoints).Service
	reached := lb.Filter(endpoints, func(e lb.Endpoint) bool {
		return slices.ContainsFunc(svc.Addresses, func(a netip.Addr) bool { return a.Is6() == e.IPv6 })
	})
	return combine(p.withEndpoints(p.overLayer2(svc), svc, reached), p.withEndpoints(p.overBGP(svc), svc, reached))
}

// IsAnnouncedExternally reports whether Herald leaves all these addresses of a Service to another
// program. It is false without an address.
func (p *Planner) IsAnnouncedExternally(svc lb.Service, addresses ...netip.Addr) bool {
	isOwn := func(a netip.Addr) bool { return !p.view.Config.IsAnnouncedExternally(p.view.PoolOf(svc, a)) }
	return len(addresses) > 0 && !slices.ContainsFunc(addresses, isOwn)
}

// explained returns the address and the pool to name in messages about a protocol: the first ones
// that it advertises, or else the first ones.
func (p *Planner) explained(svc lb.Service, advertises func(lb.PoolName) bool) (netip.Addr, lb.PoolName) {
	i := slices.IndexFunc(svc.Addresses, func(a netip.Addr) bool { return advertises(p.view.PoolOf(svc, a)) })
	a := svc.Addresses[max(0, i)]
	return a, p.view.PoolOf(svc, a)
}

func (p *Planner) hasL2Advertisement(pool lb.PoolName) bool {
	return len(p.layer2Planner.byPool[pool]) > 0
}

func (p *Planner) hasBGPAdvertisement(pool lb.PoolName) bool {
	return slices.ContainsFunc(p.view.Config.BGPAdvertisements, func(ad lb.BGPAdvertisement) bool { return slices.Contains(ad.Pools, pool) })
}

// noPool does not name the address: another load balancer may keep changing the address, and each
// new message would cause a status update.
var noPool = Unannounced{lb.NoPool, "the address of the Service is in no pool"}

// explanation holds the reason why no node announces a Service over one protocol.
type explanation struct {
	Unannounced
	// configured is true if an advertisement of this protocol selects the pool.
	configured bool
	// nodes lists the nodes that can announce the Service if they have endpoints, sorted. The list
	// is empty if Reason is set.
	nodes []lb.NodeName
	// selected also lists the nodes of the advertisements that cannot.
	selected []lb.NodeName
	// failure returns the message to use if the given nodes could announce the Service, but do not.
	failure func([]lb.NodeName, []lb.Endpoint) string
}

// notConfigured explains that no advertisement of a kind is in use for a pool.
func (p *Planner) notConfigured(kind string, pool lb.PoolName) explanation {
	for _, ad := range p.view.Config.UnusedAdvertisements {
		if ad.Problem.Object.Kind == kind && slices.Contains(ad.Pools, pool) {
			return because(lb.ConfigurationError, "%s", ad)
		}
	}
	return explanation{Unannounced: Unannounced{lb.NoMatchingAdvertisement, fmt.Sprintf("no L2Advertisement or BGPAdvertisement selects pool %q", pool)}}
}

func because(reason lb.Reason, format string, args ...any) explanation {
	return explanation{configured: true, Unannounced: Unannounced{reason, fmt.Sprintf(format, args...)}}
}

// combine returns the explanation of the configured protocol. If both protocols are configured, it
// joins their explanations.
func combine(layer2, bgp explanation) Unannounced {
	switch {
	case !bgp.configured || layer2.Unannounced == bgp.Unannounced:
		return layer2.Unannounced
	case !layer2.configured:
		return bgp.Unannounced
	}
	return Unannounced{layer2.Reason, "layer 2: " + layer2.Message + "; BGP: " + bgp.Message}
}

func (p *Planner) withEndpoints(e explanation, svc lb.Service, endpoints []lb.Endpoint) explanation {
	if e.Reason != "" {
		return e
	}
	if !anyServing(endpoints) {
		return because(lb.NoEndpoints, "the Service has no ready endpoint")
	}
	nodes := e.nodes
	if svc.LocalTraffic {
		serving := ServingNodes(endpoints)
		nodes = slices.DeleteFunc(slices.Clone(nodes), func(n lb.NodeName) bool { return !lb.InSorted(serving, n) })
	}
	if len(nodes) == 0 {
		return p.whyNotFromPods(e, ServingNodes(endpoints))
	}
	return because(lb.AnnounceFailed, "%s", e.failure(nodes, endpoints))
}

// whyNotFromPods returns why none of the nodes with ready pods can announce a Service with local
// traffic.
func (p *Planner) whyNotFromPods(e explanation, serving []lb.NodeName) explanation {
	const prefix = "externalTrafficPolicy is Local, and "
	if len(serving) == 0 { // the endpoints name no node
		return because(lb.NoLocalEndpoints, prefix+"there is no ready endpoint on %s", lb.JoinNames(e.nodes))
	}
	byObstacle := map[lb.Reason][]lb.NodeName{}
	for _, node := range serving {
		obstacle := lb.NoLocalEndpoints
		switch {
		case !lb.InSorted(e.selected, node):
		case !lb.InSorted(p.eligible, node):
			obstacle = p.blockerOf(node)
		default:
			obstacle = lb.NoMatchingPeer
		}
		byObstacle[obstacle] = append(byObstacle[obstacle], node)
	}
	var first lb.Reason
	var texts []string
	for _, o := range podObstacles {
		if nodes := byObstacle[o.Reason]; len(nodes) > 0 {
			first = cmp.Or(first, o.Reason)
			texts = append(texts, fmt.Sprintf("on %s (%s)", lb.JoinNames(nodes), o.Message))
		}
	}
	return because(first, prefix+"ready pods are only %s", strings.Join(texts, " and "))
}

// podObstacles lists why the node of a pod does not announce, in the order in which the message
// names them.
var podObstacles = append(slices.Clone(nodeBlockers),
	Unannounced{lb.NoMatchingPeer, "no selected BGPPeer carries the route from there"},
	Unannounced{lb.NoLocalEndpoints, "not selected by an advertisement"},
)

func (p *Planner) overLayer2(svc lb.Service) explanation {
	a, pool := p.explained(svc, p.hasL2Advertisement)
	if !p.hasL2Advertisement(pool) {
		return p.notConfigured("L2Advertisement", pool)
	}
	ads := p.selecting(svc, svc.Addresses...)
	if len(ads) == 0 {
		return because(lb.NoMatchingAdvertisement, "no L2Advertisement for pool %q selects the Service by its labels", pool)
	}
	if p.refusesSharing(svc, ads) {
		return because(lb.SharedIPWithServiceSelector, sharedWithSelector)
	}
	selected := nodesOf(ads, func(ad l2Advertisement) []lb.NodeName { return ad.Nodes })
	nodes, problem := p.ableNodes(selected)
	if problem.Reason != "" {
		return problem
	}
	if !p.anyLink(svc, ads, nodes) {
		if why := p.whyUnreachable(svc, ads, nodes[0], a); why != "" {
			return because(lb.AnnounceFailed, "%s", why)
		}
		message := "no selected node has a usable interface"
		if names := permittedLinks(ads); names != nil {
			message += ": the L2Advertisement permits only " + strings.Join(names, ", ")
		}
		return because(lb.AnnounceFailed, "%s", message)
	}
	return explanation{configured: true, nodes: nodes, selected: selected, failure: func(nodes []lb.NodeName, endpoints []lb.Endpoint) string {
		permitted := make([]candidate, len(nodes))
		for i, n := range nodes {
			permitted[i] = candidate{n, score(ads, n)}
		}
		best := p.withBestReach(p.withoutMetalLB(permitted, svc), ads, a)
		p.penalizeGrades(best.nodes, ServiceEndpoints{Service: svc, Endpoints: endpoints}, a)
		owner := firstRanked(svc.Addresses[0], best.nodes)
		if home, serves := find(best.nodes, svc.Homes.Of(a)); serves && p.view.spreads(svc) {
			owner = home.node
		}
		if why := p.whyUnreachable(svc, ads, owner, a); why != "" {
			return why
		}
		interfaces := "its interfaces"
		if names := permittedLinks(onNode(ads, owner)); names != nil {
			interfaces = "the interfaces " + strings.Join(names, ", ")
		}
		return fmt.Sprintf("node %s should announce the Service but does not: check its speaker and %s", owner, interfaces)
	}}
}

// anyLink reports whether any of these nodes has a link for any address of the Service. A node with
// unknown links counts as having a link.
func (p *Planner) anyLink(svc lb.Service, ads []l2Advertisement, nodes []lb.NodeName) bool {
	return slices.ContainsFunc(nodes, func(n lb.NodeName) bool {
		return slices.ContainsFunc(svc.Addresses, func(a netip.Addr) bool { return p.reach(ads, n, a).hasLink() })
	})
}

func (p *Planner) overBGP(svc lb.Service) explanation {
	_, pool := p.explained(svc, p.hasBGPAdvertisement)
	ads := lb.Filter(p.view.Config.BGPAdvertisements, func(ad lb.BGPAdvertisement) bool {
		return slices.ContainsFunc(svc.Addresses, func(a netip.Addr) bool { return slices.Contains(ad.Pools, p.view.PoolOf(svc, a)) })
	})
	if len(ads) == 0 {
		return p.notConfigured("BGPAdvertisement", pool)
	}
	ads = slices.DeleteFunc(ads, func(ad lb.BGPAdvertisement) bool { return !ad.ServiceSelectors.EmptyOrMatch(svc.Labels) })
	if len(ads) == 0 {
		return because(lb.NoMatchingAdvertisement, "no BGPAdvertisement for pool %q selects the Service by its labels", pool)
	}
	selected := nodesOf(ads, func(ad lb.BGPAdvertisement) []lb.NodeName { return ad.Nodes })
	nodes, problem := p.ableNodes(selected)
	if problem.Reason != "" {
		return problem
	}
	e := p.overSessions(svc, ads, nodes)
	e.selected = selected
	return e
}

// whyNoPeer returns why some nodes have no peer for an address. "where" names these nodes.
func (p *Planner) whyNoPeer(a netip.Addr, ads []lb.BGPAdvertisement, nodes []lb.NodeName, where string) Unannounced {
	isSelected := func(name lb.PeerName) bool {
		return slices.ContainsFunc(ads, func(ad lb.BGPAdvertisement) bool { return ad.SelectsPeer(name) })
	}
	for _, peer := range p.view.Config.UnusedPeers {
		if isSelected(lb.PeerName(peer.Problem.Object.Name)) {
			return Unannounced{lb.ConfigurationError, peer.String()}
		}
	}
	var elsewhere []lb.PeerName
	for _, peer := range p.view.Config.Peers {
		if !isSelected(peer.Name) {
			continue
		}
		if slices.ContainsFunc(nodes, func(n lb.NodeName) bool { return lb.InSorted(peer.Nodes, n) }) {
			return Unannounced{lb.NoMatchingPeer, noPeerFor(a, " on "+where)}
		}
		elsewhere = append(elsewhere, peer.Name)
	}
	switch {
	case len(elsewhere) > 0:
		return Unannounced{lb.NoMatchingPeer, fmt.Sprintf("BGPPeer %s has no session on %s", lb.JoinNames(elsewhere), where)}
	case len(ads[0].Peers) > 0:
		return Unannounced{lb.NoMatchingPeer, fmt.Sprintf("BGPAdvertisement %s names the missing BGPPeer %s", ads[0].Name, lb.JoinNames(ads[0].Peers))}
	}
	return Unannounced{lb.NoMatchingPeer, "there is no BGPPeer"}
}

// ExplainNodeOverBGP is like [Planner.ObservedBGP], but also says that View.Node has no speaker, or
// why it has no peer.
func (p *Planner) ExplainNodeOverBGP(s ServiceEndpoints, sharing ...ServiceEndpoints) (v lb.BGPVerdict, isUnfit bool) {
	v, isUnfit = p.ObservedBGP(s, sharing...)
	switch {
	case v.Advertises() && !p.view.HasSpeaker(p.view.Node):
		return notAdvertised(lb.NoSpeaker, noSpeaker), false
	case v.Reason != lb.NoMatchingPeer:
		return v, isUnfit
	}
	var ads []lb.BGPAdvertisement
	for _, a := range s.Service.Addresses {
		for _, ad := range p.matching(s.Service, a) {
			ads = append(ads, ad.BGPAdvertisement)
		}
	}
	why := p.whyNoPeer(s.Service.Addresses[0], ads, []lb.NodeName{p.view.Node}, "this node")
	return notAdvertised(why.Reason, why.Message), false
}

// overSessions is the second part of overBGP: it checks the peers of each node.
func (p *Planner) overSessions(svc lb.Service, ads []lb.BGPAdvertisement, nodes []lb.NodeName) explanation {
	var advertising []lb.NodeName
	problem := explanation{configured: true, Unannounced: p.whyNoPeer(svc.Addresses[0], ads, nodes, lb.JoinNames(nodes))}
	for _, node := range nodes {
		view := *p.view
		view.Node, view.Config.BGPAdvertisements = node, ads
		b := newBGPPlanner(&view)
		if conflict := b.conflict(svc); conflict != "" {
			problem = because(lb.ConflictingAdvertisements, "%s", conflict)
			continue
		}
		v := b.advertise(svc, nil, asFit)
		switch {
		case v.Advertises():
			advertising = append(advertising, node)
		case v.Reason == lb.ConflictingAdvertisements:
			problem = because(v.Reason, "%s", v.Message)
		}
	}
	if len(advertising) == 0 {
		return problem
	}
	return explanation{configured: true, nodes: advertising, failure: func(nodes []lb.NodeName, _ []lb.Endpoint) string {
		return fmt.Sprintf("no route is advertised: check the speaker on %s", lb.JoinNames(nodes))
	}}
}

// nodesOf returns the nodes of all advertisements, sorted.
func nodesOf[A any](ads []A, of func(A) []lb.NodeName) []lb.NodeName {
	var out []lb.NodeName
	for _, ad := range ads {
		out = append(out, of(ad)...)
	}
	return lb.SortedSet(out)
}

// ableNodes returns the nodes that can announce. If there are none, it returns the reason.
func (p *Planner) ableNodes(nodes []lb.NodeName) ([]lb.NodeName, explanation) {
	if len(nodes) == 0 {
		return nil, because(lb.NoMatchingAdvertisement, "the nodeSelectors of the advertisements select no node")
	}
	blocked := map[lb.Reason][]lb.NodeName{}
	var able []lb.NodeName
	for _, name := range nodes {
		if lb.InSorted(p.eligible, name) {
			able = append(able, name)
			continue
		}
		reason := p.blockerOf(name)
		blocked[reason] = append(blocked[reason], name)
	}
	if len(able) > 0 {
		return able, explanation{}
	}
	var first lb.Reason
	var messages []string
	for _, b := range nodeBlockers {
		if names := blocked[b.Reason]; len(names) > 0 {
			first = cmp.Or(first, b.Reason)
			messages = append(messages, lb.JoinNames(names)+": "+b.Message)
		}
	}
	return nil, because(first, "%s", strings.Join(messages, ", "))
}

// nodeBlockers lists the reasons why a node cannot announce, in the order in which the message
// names them.
var nodeBlockers = []Unannounced{
	{lb.NodeLabeledExcludeBalancers, "excluded by the label node.kubernetes.io/exclude-from-external-load-balancers"},
	{lb.NodeNetworkUnavailable, "the condition NetworkUnavailable is True"},
	{lb.NoSpeaker, noSpeaker},
}

const noSpeaker = "no live speaker"

func (p *Planner) blockerOf(node lb.NodeName) lb.Reason {
	i := slices.IndexFunc(p.view.Nodes, func(n lb.Node) bool { return n.Name == node })
	if i < 0 {
		return lb.NoSpeaker
	}
	return p.view.electionObstacle(p.view.Nodes[i])
}
