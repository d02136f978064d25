package plan

import (
	"fmt"
	"net/netip"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// layer2Planner decides which node announces each address over layer 2. All nodes choose the same
// owners.
type layer2Planner struct {
	view *View
	// eligible are the nodes that can announce, sorted.
	eligible []lb.NodeName
	// metalLB lists the eligible nodes whose networks are unknown, sorted. These nodes count as
	// MetalLB nodes, because MetalLB does not report networks.
	metalLB []lb.NodeName
	// cordoned are the cordoned nodes, sorted.
	cordoned []lb.NodeName
	// prefixes are the known networks of the eligible nodes.
	prefixes []netip.Prefix
	// byPool holds the L2Advertisements of each pool.
	byPool map[lb.PoolName][]l2Advertisement
	// own lists the networks of this node.
	own []lb.Network
	// graded is what the election knows about the fitness of the nodes. It is nil if all nodes are fit.
	graded fitness.Nodes
}

func newLayer2Planner(v *View) layer2Planner {
	p := layer2Planner{view: v, byPool: map[lb.PoolName][]l2Advertisement{}, own: Networks(v.Links), graded: v.electionFitness()}
	for _, n := range v.Nodes {
		if v.electionObstacle(n) == "" {
			p.eligible = append(p.eligible, n.Name)
		}
		if n.Cordoned {
			p.cordoned = append(p.cordoned, n.Name)
		}
	}
	slices.Sort(p.eligible)
	slices.Sort(p.cordoned)
	p.metalLB = slices.DeleteFunc(slices.Clone(p.eligible), func(n lb.NodeName) bool { return v.Reports[n].Networks != nil })
	p.prefixes = knownPrefixes(v.Reports, p.eligible)
	for _, ad := range v.Config.L2Advertisements {
		indexed := l2Advertisement{&ad, sets.New(ad.Nodes...)}
		for _, pool := range ad.Pools {
			p.byPool[pool] = append(p.byPool[pool], indexed)
		}
	}
	return p
}

// Layer2 decides whether this node answers ARP and NDP for the addresses of some Services. The
// group must contain all Services that share addresses with each other: see [AddressIndex.Group].
// The verdicts are in the same order as the group.
//
// Each address has one owner. To elect the owner, Layer2 finds the oldest Service with that
// address. The first address of that Service is the election key. So one node normally announces
// both addresses of a dual-stack Service, and a newer Service that joins the group does not change
// the key. Several addresses of one family go to different nodes: see spread.go.
func (p *layer2Planner) Layer2(group []ServiceEndpoints) []lb.Layer2Verdict {
	services := p.eligibilities(group)
	owners := p.elect(services)
	verdicts := make([]lb.Layer2Verdict, len(group))
	for i := range group {
		verdicts[i] = p.layer2Verdict(services[i], owners)
	}
	return verdicts
}

// eligibility holds the nodes that can announce a Service, or the reason why no node can.
type eligibility struct {
	ServiceEndpoints
	// ads are the L2Advertisements for any of the addresses.
	ads []l2Advertisement
	// candidates holds the candidates for each address, in the order of Service.Addresses.
	candidates []candidates
	// refusal is the verdict if the Service cannot be announced at all. Otherwise, its Reason is empty.
	refusal lb.Layer2Verdict
}

// owner is the node that wins the election for an address. The node is empty if there was no candidate.
type owner struct {
	node  lb.NodeName
	reach reach
}

func (p *layer2Planner) eligibilities(group []ServiceEndpoints) []eligibility {
	out := make([]eligibility, len(group))
	for i, s := range group {
		out[i] = p.eligibility(s)
	}
	return out
}

func (p *layer2Planner) eligibility(s ServiceEndpoints) eligibility {
	refuse := func(reason lb.Reason, message string) eligibility {
		return eligibility{ServiceEndpoints: s, refusal: silent(reason, message)}
	}
	if len(s.Service.Addresses) == 0 {
		return refuse(lb.NoAddress, "the Service has no address")
	}
	if !anyServing(s.Endpoints) {
		return refuse(lb.NotOwner, "the Service has no ready endpoint")
	}
	if !p.view.inPool(s.Service) {
		return refuse(lb.NoPool, fmt.Sprintf("%s is in no pool", s.Service.Addresses[0]))
	}
	ads := p.selecting(s.Service, s.Service.Addresses...)
	if p.refusesSharing(s.Service, ads) {
		return refuse(lb.SharedIPWithServiceSelector, sharedWithSelector)
	}
	e := eligibility{ServiceEndpoints: s, ads: ads, candidates: make([]candidates, len(s.Service.Addresses))}
	for i, a := range s.Service.Addresses {
		if own := p.selecting(s.Service, a); !sharesAmbiguously(s.Service, own) {
			e.candidates[i] = p.candidates(s, own, a)
		}
	}
	return e
}

// refusesSharing reports whether no address of a Service can be announced because of
// [sharesAmbiguously]. Addresses that are spread count separately.
func (p *layer2Planner) refusesSharing(svc lb.Service, ads []l2Advertisement) bool {
	if !sharesAmbiguously(svc, ads) {
		return false
	}
	isClear := func(a netip.Addr) bool {
		own := p.selecting(svc, a)
		return len(own) > 0 && !sharesAmbiguously(svc, own)
	}
	return !p.view.spreads(svc) || !slices.ContainsFunc(svc.Addresses, isClear)
}

const sharedWithSelector = "a Service with the annotation allow-shared-ip cannot be announced by an L2Advertisement with serviceSelectors"

func silent(reason lb.Reason, message string) lb.Layer2Verdict {
	return lb.Layer2Verdict{Reason: reason, Message: message}
}

// layer2Verdict returns the verdict for one Service, given the elected owners.
func (p *layer2Planner) layer2Verdict(s eligibility, owners map[netip.Addr]owner) lb.Layer2Verdict {
	if s.refusal.Reason != "" {
		return s.refusal
	}
	here := onNode(s.ads, p.view.Node)
	v := lb.Layer2Verdict{Links: permittedLinks(here)}
	var busy lb.NodeName // a node that owns an address, but cannot serve this Service
	for i, a := range s.Service.Addresses {
		switch o := owners[a]; {
		case o.node == "" || !o.reach.hasLink() && s.reachable():
			v.Skipped = append(v.Skipped, p.skip(s, i))
		case !slices.ContainsFunc(s.candidates[i].nodes, func(c candidate) bool { return c.node == o.node }):
			busy = o.node
			v.Skipped = append(v.Skipped, lb.SkippedAddress{Address: a, Reason: lb.NoLocalEndpoints, Message: cannotServe(busy)})
		default:
			v.Owners = append(v.Owners, lb.AddressOwner{Address: a, Node: o.node})
			if o.node == p.view.Node {
				p.announce(&v, s.Service, a)
			}
		}
	}
	if len(here) == 0 {
		none := silent(lb.NoMatchingAdvertisement, "no L2Advertisement selects the pool, the Service and this node")
		none.Owners = v.Owners // this node may still serve clients, or own the address soon
		return none
	}
	return p.summary(v, busy)
}

// reachable reports whether any candidate has a link for any address of the Service.
func (s eligibility) reachable() bool {
	return slices.ContainsFunc(s.candidates, func(c candidates) bool { return len(c.nodes) > 0 && c.reach.hasLink() })
}

// announce adds an address that this node owns.
func (p *layer2Planner) announce(v *lb.Layer2Verdict, svc lb.Service, a netip.Addr) {
	ads := p.selecting(svc, a)
	links := permittedLinks(onNode(ads, p.view.Node))
	if !p.canAnnounce(a, links) {
		v.Skipped = append(v.Skipped, lb.SkippedAddress{Address: a, Reason: lb.AnnounceFailed, Message: p.whyNoLink(a, links)})
		return
	}
	announcement := lb.Announcement{Address: a, Links: p.answeringLinks(a, links)}
	if why := p.whyUnreachable(svc, ads, p.view.Node, a); why != "" {
		v.Skipped = append(v.Skipped, lb.SkippedAddress{Address: a, Reason: lb.AnnounceFailed, Message: why})
		v.Unreachable = append(v.Unreachable, announcement)
		return
	}
	v.Announcements = append(v.Announcements, announcement)
}

// skip explains why no node announces the Service's address with index i.
func (p *layer2Planner) skip(s eligibility, i int) lb.SkippedAddress {
	a := s.Service.Addresses[i]
	ads := p.selecting(s.Service, a)
	if sharesAmbiguously(s.Service, ads) {
		return lb.SkippedAddress{Address: a, Reason: lb.SharedIPWithServiceSelector, Message: sharedWithSelector}
	}
	if len(ads) == 0 {
		return lb.SkippedAddress{
			Address: a, Reason: lb.NoMatchingAdvertisement,
			Message: fmt.Sprintf("no L2Advertisement selects the Service and pool %q", p.view.PoolOf(s.Service, a)),
		}
	}
	out := lb.SkippedAddress{Address: a, Reason: lb.AnnounceFailed, Message: "no node that can announce the Service has a usable interface for " + lb.FamilyOf(a)}
	if len(s.candidates[i].nodes) == 0 {
		out.Reason, out.Message = lb.NoLocalEndpoints, "no node that can announce the Service has a ready "+lb.FamilyOf(a)+" endpoint"
	}
	if !anyServing(endpointsFor(a, s.Endpoints)) {
		out.Reason, out.Message = lb.NoEndpoints, "the Service has no ready "+lb.FamilyOf(a)+" endpoint"
	}
	return out
}

// summary sets the reason and the message of a verdict. The verdict keeps its skipped addresses
// only if this node announces at least one address.
func (p *layer2Planner) summary(v lb.Layer2Verdict, busy lb.NodeName) lb.Layer2Verdict {
	if len(v.Announcements) > 0 {
		v.Reason = lb.Announced
		return v
	}
	none := silent(lb.NotOwner, "no node can announce the Service")
	none.Owners, none.Unreachable = v.Owners, v.Unreachable
	failed := slices.IndexFunc(v.Skipped, func(s lb.SkippedAddress) bool { return v.Owner(s.Address) == p.view.Node })
	switch others := ownersOf(v); {
	case failed >= 0:
		none.Reason = lb.AnnounceFailed
		none.Message = v.Skipped[failed].Message
		none.Links = v.Links
	case len(others) > 1:
		none.Message = fmt.Sprintf("nodes %s announce the Service", lb.JoinNames(others))
	case len(others) == 1:
		none.Message = "node " + string(others[0]) + " announces the Service"
	case busy != "":
		none.Message = cannotServe(busy)
	}
	return none
}

func cannotServe(owner lb.NodeName) string {
	return fmt.Sprintf("node %s announces the shared address, but cannot serve this Service", owner)
}

// ownersOf returns the owners of a Service's addresses, without duplicates.
func ownersOf(v lb.Layer2Verdict) []lb.NodeName {
	var out []lb.NodeName
	for _, o := range v.Owners {
		if !slices.Contains(out, o.Node) {
			out = append(out, o.Node)
		}
	}
	return out
}
