package plan

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// ExplainNode returns why a node cannot announce a Service over layer 2, as far as this is visible
// from outside the node. The Service must have an address. The Reason is empty if the node can
// announce. View.Node and View.Links do not matter.
func (p *Planner) ExplainNode(node lb.NodeName, s ServiceEndpoints) Unannounced {
	if !p.view.inPool(s.Service) {
		return noPool
	}
	ads := p.selecting(s.Service, s.Service.Addresses...)
	switch {
	case !selectsNode(ads, node):
		return Unannounced{lb.NoMatchingAdvertisement, "no L2Advertisement selects the pool, the Service and this node"}
	case p.refusesSharing(s.Service, ads):
		return Unannounced{lb.SharedIPWithServiceSelector, sharedWithSelector}
	case !lb.InSorted(p.eligible, node):
		reason := p.blockerOf(node)
		for _, b := range nodeBlockers {
			if b.Reason == reason {
				return b
			}
		}
	case s.Service.LocalTraffic && !slices.Contains(ServingNodes(s.Endpoints), node):
		return Unannounced{lb.NoLocalEndpoints, "externalTrafficPolicy is Local, and this node has no ready endpoint"}
	}
	return p.explainReach(node, s)
}

// explainReach returns why other nodes are better placed than the given node to announce the
// addresses of a Service. The Reason is empty if the node is a candidate for one of the addresses.
func (p *layer2Planner) explainReach(node lb.NodeName, s ServiceEndpoints) Unannounced {
	var out Unannounced
	for _, a := range s.Service.Addresses {
		ads := p.selecting(s.Service, a)
		if !selectsNode(ads, node) {
			continue
		}
		here := p.reach(ads, node, a)
		grade := p.Layer2Fitness(node, s, a)
		switch best := p.candidates(s, ads, a).reach; {
		case !here.hasLink():
			out = Unannounced{lb.NoUsableLink, "this node has no usable interface for " + lb.FamilyOf(a)}
			if permitted := permittedLinks(onNode(ads, node)); permitted != nil {
				out.Message += ": the L2Advertisement permits only " + strings.Join(permitted, ", ")
			}
		case here >= best && grade.Grade == fitness.Fit:
			return Unannounced{}
		case here >= best:
			out = Unannounced{grade.Reason, grade.Text}
		case here < offLink:
			out = Unannounced{lb.NoUsableLink, "this node has lost its connection on the interface " + lostPlainLink(ads, node, p.view.Reports[node], a)}
		default:
			out = Unannounced{lb.NoUsableLink, fmt.Sprintf("this node is not connected to the network of %s", a)}
		}
	}
	return out
}

// ExplainOwner rates a node as the layer 2 owner of an address. The higher the score, the better
// clients reach the address on that node. A score of 0 means unreachable. The result "problem"
// describes the node's defect, if any. A node with unknown networks counts as connected.
func (p *Planner) ExplainOwner(node lb.NodeName, svc lb.Service, a netip.Addr) (score int, problem string) {
	report, r := p.view.Reports[node], onLink
	if report.Networks != nil {
		r = connection(p.selecting(svc, a), node, report.Networks, a)
	}
	if why := p.whyUnreachable(svc, p.selecting(svc, a), node, a); why != "" {
		return 0, why
	}
	// That others lack the route to its pods makes a node no worse owner. It is often the best.
	unrouted := p.view.Fitness.Unrouted(node)
	isUnrouted := func(f fitness.Finding) bool { return f.Text == unrouted }
	findings := slices.DeleteFunc(p.view.Fitness.Findings(node), isUnrouted)
	switch {
	case r == noLink:
		return 0, fmt.Sprintf("%s has no usable interface for %s", node, a)
	case r == offLink:
		problem = fmt.Sprintf("%s is not connected to the network of %s", node, a)
	case len(findings) > 0:
		problem = fmt.Sprintf("%s: %s", node, findings[0].Text)
	}
	score = 2 * int(r)
	if len(findings) == 0 {
		score++
	}
	return score, problem
}
