package plan

import (
	"net/netip"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/internal/lb"
)

// LossReason returns why a node lost an address of a Service to the node "to". It returns "" if the only cause is that
// the election prefers the other node. It returns MemberDead for every node that is missing from View.Speakers or View.Nodes.
func (p *Planner) LossReason(node, to lb.NodeName, s ServiceEndpoints, a netip.Addr) lb.Reason {
	if p.view.Speakers != nil && !slices.Contains(p.view.Speakers, node) {
		return lb.MemberDead
	}
	return p.forwardingFailure(node, to, s, a)
}

// forwardingFailure is like LossReason, but does not check whether the node has a speaker.
func (p *Planner) forwardingFailure(node, to lb.NodeName, s ServiceEndpoints, a netip.Addr) lb.Reason {
	i := slices.IndexFunc(p.view.Nodes, func(n lb.Node) bool { return n.Name == node })
	serves := func(e lb.Endpoint) bool { return e.Serving && e.Node == node }
	switch {
	case i < 0:
		return lb.MemberDead
	case p.view.Nodes[i].NetworkUnavailable:
		return lb.NodeNetworkUnavailable
	case s.Service.LocalTraffic && !slices.ContainsFunc(endpointsFor(a, s.Endpoints), serves):
		return lb.NoLocalEndpoints
	case p.reachesLess(node, to, s.Service, a) && p.view.Reports[node].ProxyDown:
		return lb.ProxyFailed
	case p.reachesLess(node, to, s.Service, a):
		return lb.NoUsableLink
	case p.view.Nodes[i].Excluded && !p.view.IgnoreExcludeLabel:
		return lb.NodeLabeledExcludeBalancers
	}
	return ""
}

// reachesLess reports whether the first node is less able than the second to serve an address of a Service. That depends on their links and
// on whether kube-proxy works (see the type reach). The first node counts as selected even if no L2Advertisement selects it any more,
// because that node still serves the clients that know its MAC address.
func (p *Planner) reachesLess(node, other lb.NodeName, svc lb.Service, a netip.Addr) bool {
	ads := p.selecting(svc, a)
	here := onNode(ads, node)
	if len(here) == 0 {
		for _, ad := range ads {
			ad.selected = sets.New(node)
			here = append(here, ad)
		}
	}
	return p.reach(here, node, a) < p.reach(ads, other, a)
}
