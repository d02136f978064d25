package plan

import (
	"net/netip"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// Advice is what a speaker with the API server tells a speaker without it, whose own view may be stale.
type Advice struct {
	// Owned holds the addresses that the node owns over layer 2, even if its own view does not
	// select it.
	Owned sets.Set[netip.Addr]
	// Kept holds the addresses that the node had last, and that have no owner now. It goes on with
	// them as its own view says. It owns no other address.
	Kept sets.Set[netip.Addr]
	// Outdated holds the addresses whose clients the node cannot serve with its rules.
	Outdated sets.Set[netip.Addr]
}

func (advice *Advice) owns(a netip.Addr) bool { return advice != nil && advice.Owned.Has(a) }

// Layer2Fitness returns the grade of a node for an address of a Service, compared with the nodes
// that could announce it over layer 2.
func (p *layer2Planner) Layer2Fitness(node lb.NodeName, s ServiceEndpoints, a netip.Addr) fitness.Verdict {
	return p.compareOverLayer2(s, a).Of(node)
}

func (p *layer2Planner) compareOverLayer2(s ServiceEndpoints, a netip.Addr) fitness.Comparison {
	if p.graded == nil {
		return fitness.Comparison{}
	}
	best := p.bestPlaced(s, p.selecting(s.Service, a), a)
	return p.compare(best.nodes, s, a)
}

func (p *layer2Planner) compare(among []candidate, s ServiceEndpoints, a netip.Addr) fitness.Comparison {
	names := make([]lb.NodeName, len(among))
	for i, c := range among {
		names[i] = c.node
	}
	return fitness.Compare(p.graded, names, s.demand(a))
}

// penalizeGrades lowers the scores of the candidates that are not fit.
func (p *layer2Planner) penalizeGrades(among []candidate, s ServiceEndpoints, a netip.Addr) {
	if p.graded == nil || len(among) == 0 {
		return
	}
	comparison := p.compare(among, s, a)
	for i, c := range among {
		verdict := comparison.Of(c.node)
		if verdict.Reason == lb.NodeNetworkUnavailable { // its grace does not end at the same time for all speakers, so it must not change the order
			among[i].score -= conditionPenalty
		}
		switch verdict.Grade {
		case fitness.Doubtful:
			among[i].score -= doubtfulPenalty
		case fitness.Unfit:
			among[i].score -= unfitPenalty
		case fitness.Fit:
		}
	}
}

// seemsExcluded reports whether only its Node object keeps this node from being eligible. That
// object may be stale.
func (p *layer2Planner) seemsExcluded() bool {
	return !lb.InSorted(p.eligible, p.view.Node) && slices.Contains(p.view.Speakers, p.view.Node)
}

// followAdvice returns the candidates that lead to the owner that the other speakers elect, as far
// as this node is concerned.
func (p *layer2Planner) followAdvice(among []candidate, a netip.Addr) []candidate {
	advice := p.view.Advice
	if advice == nil {
		return among
	}
	i := slices.IndexFunc(among, func(c candidate) bool { return c.node == p.view.Node })
	switch {
	case i < 0:
		return among
	case advice.Owned.Has(a), advice.Kept.Has(a):
		return among[i : i+1]
	}
	return slices.Delete(among, i, i+1)
}

// BGPFitness is like Layer2Fitness, but compares with the nodes that could advertise the address
// over BGP.
func (p *Planner) BGPFitness(node lb.NodeName, s ServiceEndpoints, a netip.Addr) fitness.Verdict {
	advice := p.view.Advice
	if advice != nil && node == p.view.Node && advice.Outdated.Has(a) {
		return fitness.OutdatedRules()
	}
	if p.view.CutOff && node == p.view.Node {
		// What it knows about the others is out of date, so a comparison would mean nothing.
		return fitness.CutOff(node, s.demand(a))
	}
	if !p.gradesDiffer || !p.view.Fitness.MayFault(node, s.demand(a)) {
		return fitness.Verdict{}
	}
	return fitness.Compare(p.view.Fitness, p.advertisers(s, a), s.demand(a)).Of(node)
}

// advertisers returns the nodes that advertise an address over BGP if they are fit. A node may
// appear more than once.
func (p *Planner) advertisers(s ServiceEndpoints, a netip.Addr) (out []lb.NodeName) {
	pool := p.view.PoolOf(s.Service, a)
	endpoints := endpointsFor(a, s.Endpoints)
	for _, ad := range p.view.Config.BGPAdvertisements {
		if !slices.Contains(ad.Pools, pool) || !ad.ServiceSelectors.EmptyOrMatch(s.Service.Labels) {
			continue
		}
		for _, node := range ad.Nodes {
			serves := !s.Service.LocalTraffic || servesOn(node, endpoints)
			if serves && lb.InSorted(p.eligible, node) && p.hasSession(node, ad, a) {
				out = append(out, node)
			}
		}
	}
	return out
}

// hasSession reports whether a node has a peer to which an advertisement sends an address.
func (p *Planner) hasSession(node lb.NodeName, ad lb.BGPAdvertisement, a netip.Addr) bool {
	return slices.ContainsFunc(p.peersOf[node], func(peer *lb.Peer) bool {
		return ad.SelectsPeer(peer.Name) && peer.CarriesFamily(a)
	})
}

func peersByNode(peers []lb.Peer) map[lb.NodeName][]*lb.Peer {
	out := map[lb.NodeName][]*lb.Peer{}
	for i := range peers {
		for _, node := range peers[i].Nodes {
			out[node] = append(out[node], &peers[i])
		}
	}
	return out
}

// GradedBGP is like BGP, but also applies the grade of this node. A changed route breaks
// connections, so the result depends on the last verdict, "before". The argument "sharing" holds
// other Services that may have the same addresses: the worst grade counts.
func (p *Planner) GradedBGP(s ServiceEndpoints, before lb.BGPVerdict, sharing ...ServiceEndpoints) lb.BGPVerdict {
	if !p.gradesDiffer && p.view.Advice == nil && !p.view.CutOff {
		return p.BGP(s.Service, s.Endpoints)
	}
	return p.bgp(s.Service, s.Endpoints, func(a netip.Addr) treatment {
		return treatmentOf(p.worstGrade(a, s, sharing), a, before)
	})
}

// worstGrade returns the worst grade of this node among the Services that have an address.
func (p *Planner) worstGrade(a netip.Addr, s ServiceEndpoints, sharing []ServiceEndpoints) fitness.Verdict {
	worst := p.BGPFitness(p.view.Node, s, a)
	for _, other := range sharing {
		if !slices.Contains(other.Service.Addresses, a) {
			continue
		}
		if v := p.BGPFitness(p.view.Node, other, a); v.Grade > worst.Grade {
			worst = v
		}
	}
	return worst
}

// ObservedBGP is GradedBGP for another program than the node's speaker. The speaker's report says
// which routes are the last choice. Without one, it takes the routes to be older than the signs.
// isUnfit means that the grade has changed the verdict.
func (p *Planner) ObservedBGP(s ServiceEndpoints, sharing ...ServiceEndpoints) (v lb.BGPVerdict, isUnfit bool) {
	ifFit := p.BGP(s.Service, s.Endpoints)
	sent := p.view.Sent[p.view.Node]
	if !p.gradesDiffer && !sent.HasLastChoice() {
		return ifFit, false
	}
	v = p.bgp(s.Service, s.Endpoints, func(a netip.Addr) treatment {
		t := treatmentOf(p.worstGrade(a, s, sharing), a, ifFit)
		if lastChoice, isKnown := sent.IsLastChoice(a); isKnown {
			t.lastChoice = lastChoice
		}
		return t
	})
	return v, !v.Equal(ifFit)
}

// treatment is what the grade of a node does to its routes for one address.
type treatment struct {
	// withheld says why the node has no route. Its Reason is empty if it has one.
	withheld   Unannounced
	lastChoice bool
}

func asFit(netip.Addr) treatment { return treatment{} }

func treatmentOf(v fitness.Verdict, a netip.Addr, before lb.BGPVerdict) treatment {
	covers := func(r lb.AdvertisedRoute) bool { return r.Prefix.Contains(a) }
	inUse := func(r lb.AdvertisedRoute) bool { return covers(r) && !r.Terminating }
	// A speaker that has restarted cannot know how long the condition has lasted, and must not
	// bring back a route that has ended.
	mayHaveEnded := v.Reason == lb.NodeNetworkUnavailable && !slices.ContainsFunc(before.Routes, covers)
	switch {
	case v.Grade == fitness.Fit:
		return treatment{}
	case v.Ends, mayHaveEnded:
		return treatment{withheld: Unannounced{v.Reason, v.Text}}
	}
	return treatment{lastChoice: v.Grade == fitness.Unfit || !slices.ContainsFunc(before.Routes, inUse)}
}

// Outdates reports whether a node that has lost the API server must give up its clients for an
// address of a Service.
func (p *Planner) Outdates(node lb.NodeName, s ServiceEndpoints, a netip.Addr) bool {
	endpoints := endpointsFor(a, s.Endpoints)
	if s.Service.LocalTraffic && !servesOn(node, endpoints) {
		return anyServing(endpoints)
	}
	return p.Layer2Fitness(node, s, a).Grade == fitness.Unfit || p.BGPFitness(node, s, a).Grade == fitness.Unfit
}

func (s ServiceEndpoints) demand(a netip.Addr) fitness.Demand {
	return fitness.Demand{Service: s.Service, Address: a, Endpoints: endpointsFor(a, s.Endpoints), Changes: s.Changes}
}
