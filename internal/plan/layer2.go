package plan

import (
	"fmt"
	"net/netip"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/internal/election"
	"github.com/herald-lb/herald/internal/lb"
)

// layer2Planner decides which node announces each address over layer 2. All nodes choose the same owners.
type layer2Planner struct {
	view *View
	// eligible are the nodes that can announce, sorted.
	eligible []lb.NodeName
	// metalLB lists the eligible nodes whose networks are unknown, sorted. These nodes count as MetalLB nodes, because MetalLB does not report networks.
	metalLB []lb.NodeName
	// cordoned are the cordoned nodes, sorted.
	cordoned []lb.NodeName
	// prefixes are the known networks of the eligible nodes.
	prefixes []netip.Prefix
	// byPool holds the L2Advertisements of each pool.
	byPool map[lb.PoolName][]l2Advertisement
	// own lists the networks of this node.
	own []lb.Network
}

func newLayer2Planner(v *View) layer2Planner {
	p := layer2Planner{view: v, byPool: map[lb.PoolName][]l2Advertisement{}, own: Networks(v.Links)}
	for _, n := range v.Nodes {
		if v.blocker(n) == "" {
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

// Layer2 decides whether this node answers ARP and NDP for the addresses of some Services. The group must contain all
// Services that share addresses with each other: see [AddressIndex.Group]. The verdicts are in the same order as the group.
//
// Each address has one owner. To elect the owner, Layer2 finds the oldest Service with that address. The first address of that Service is the election key.
// So one node normally announces all addresses of a Service, and a newer Service that joins the group does not change the key.
func (p *layer2Planner) Layer2(group []ServiceEndpoints) []lb.Layer2Verdict {
	services := make([]eligibility, len(group))
	for i, s := range group {
		services[i] = p.eligibility(s)
	}
	owners, last := map[netip.Addr]owner{}, ballot{}
	for _, s := range group {
		for _, a := range s.Service.Addresses {
			if _, elected := owners[a]; !elected {
				owners[a] = last.elect(a, services)
			}
		}
	}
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
	if sharesAmbiguously(s.Service, ads) {
		return refuse(lb.SharedIPWithServiceSelector, sharedWithSelector)
	}
	e := eligibility{ServiceEndpoints: s, ads: ads}
	for _, a := range s.Service.Addresses {
		e.candidates = append(e.candidates, p.candidates(s, p.selecting(s.Service, a), a))
	}
	return e
}

const sharedWithSelector = "a Service with the annotation allow-shared-ip cannot be announced by an L2Advertisement with serviceSelectors"

func silent(reason lb.Reason, message string) lb.Layer2Verdict {
	return lb.Layer2Verdict{Reason: reason, Message: message}
}

// candidates are the nodes with the best reach for an address.
type candidates struct {
	nodes []election.Candidate
	reach reach
}

// candidates returns the eligible nodes that an advertisement selects. If traffic must stay local, a node also needs a
// serving endpoint of the address's family. Only the nodes with the best reach remain.
func (p *layer2Planner) candidates(s ServiceEndpoints, ads []l2Advertisement, a netip.Addr) candidates {
	endpoints := endpointsFor(a, s.Endpoints)
	if !anyServing(endpoints) {
		return candidates{}
	}
	serving := ServingNodes(endpoints)
	permitted := make([]election.Candidate, 0, len(p.eligible))
	for _, node := range p.eligible {
		if (!s.Service.LocalTraffic || contains(serving, node)) && selectsNode(ads, node) {
			permitted = append(permitted, election.Candidate{Node: node, Score: score(ads, node)})
		}
	}
	best := p.withBestReach(p.withoutMetalLB(permitted, s.Service), ads, a)
	if len(best.nodes) == 0 && s.Service.LocalTraffic && slices.ContainsFunc(serving, func(n lb.NodeName) bool { return p.view.Forwarding[n] }) {
		// A node with a serving endpoint still forwards packets while its speaker restarts. So another node can answer ARP and NDP for it,
		// even without a local endpoint: see [Moves].
		s.Service.LocalTraffic = false
		return p.candidates(s, ads, a)
	}
	return best
}

// withoutMetalLB keeps the election consistent with MetalLB's speakers, which ignore reach and elect among all permitted nodes.
// If a MetalLB node wins that election, withoutMetalLB returns only that node. Otherwise, it returns the nodes that run Herald.
func (p *layer2Planner) withoutMetalLB(permitted []election.Candidate, svc lb.Service) []election.Candidate {
	if len(p.metalLB) == 0 {
		return permitted
	}
	isMetalLB := func(c election.Candidate) bool { return contains(p.metalLB, c.Node) }
	others := slices.DeleteFunc(slices.Clone(permitted), isMetalLB)
	if len(others) == 0 || len(others) == len(permitted) {
		return permitted
	}
	first := election.Owner(svc.Addresses[0], permitted)
	if i := slices.IndexFunc(permitted, func(c election.Candidate) bool { return c.Node == first }); isMetalLB(permitted[i]) {
		return permitted[i : i+1]
	}
	return others
}

// ballot is an election with its result.
type ballot struct {
	key   netip.Addr
	nodes []election.Candidate
	owner lb.NodeName
}

// elect returns the owner of an address. The candidates are the nodes that can serve the most Services with that address:
// if traffic must stay local, there may be no node that can serve all of them. The ballot reuses the result of the last
// election if the key and the candidates are the same, which is usual for the second address of a Service.
func (b *ballot) elect(a netip.Addr, group []eligibility) owner {
	var holders []candidates
	var first lb.Service
	for _, s := range group {
		i := slices.Index(s.Service.Addresses, a)
		if i < 0 {
			continue
		}
		if len(first.Addresses) == 0 || lb.CompareAge(&s.Service, &first) < 0 {
			first = s.Service
		}
		if s.refusal.Reason == "" && len(s.candidates[i].nodes) > 0 {
			holders = append(holders, s.candidates[i])
		}
	}
	if len(holders) == 0 {
		return owner{}
	}
	common := commonCandidates(holders)
	if key := first.Addresses[0]; key != b.key || !slices.Equal(common.nodes, b.nodes) {
		*b = ballot{key, common.nodes, election.Owner(key, common.nodes)}
	}
	return owner{b.owner, common.reach}
}

// commonCandidates returns the nodes that are candidates for the most Services, with the sum of their scores.
func commonCandidates(services []candidates) candidates {
	if len(services) == 1 {
		return services[0]
	}
	type total struct{ services, score int }
	totals, most := map[lb.NodeName]total{}, 0
	common := candidates{}
	for _, s := range services {
		common.reach = max(common.reach, s.reach)
		for _, c := range s.nodes {
			t := totals[c.Node]
			t = total{t.services + 1, t.score + c.Score}
			totals[c.Node], most = t, max(most, t.services)
		}
	}
	for node, t := range totals {
		if t.services == most {
			common.nodes = append(common.nodes, election.Candidate{Node: node, Score: t.score})
		}
	}
	return common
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
		case !slices.ContainsFunc(s.candidates[i].nodes, func(c election.Candidate) bool { return c.Node == o.node }):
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
	links := permittedLinks(onNode(p.selecting(svc, a), p.view.Node))
	if p.canAnnounce(a, links) {
		v.Announcements = append(v.Announcements, lb.Announcement{Address: a, Links: p.answeringLinks(a, links)})
	} else {
		v.Skipped = append(v.Skipped, lb.SkippedAddress{Address: a, Reason: lb.AnnounceFailed, Message: p.whyNoLink(a, links)})
	}
}

// skip explains why no node announces the Service's address with index i.
func (p *layer2Planner) skip(s eligibility, i int) lb.SkippedAddress {
	a := s.Service.Addresses[i]
	if len(p.selecting(s.Service, a)) == 0 {
		return lb.SkippedAddress{Address: a, Reason: lb.NoMatchingAdvertisement, Message: fmt.Sprintf("no L2Advertisement selects the Service and pool %q", p.view.PoolOf(s.Service, a))}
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

// summary sets the reason and the message of a verdict. The verdict keeps its skipped addresses only if this node announces at least one address.
func (p *layer2Planner) summary(v lb.Layer2Verdict, busy lb.NodeName) lb.Layer2Verdict {
	if len(v.Announcements) > 0 {
		v.Reason = lb.Announced
		return v
	}
	none := silent(lb.NotOwner, "no node can announce the Service")
	none.Owners = v.Owners
	failed := slices.IndexFunc(v.Skipped, func(s lb.SkippedAddress) bool { return v.Owner(s.Address) == p.view.Node })
	switch others := ownersOf(v); {
	case failed >= 0:
		none.Reason, none.Message, none.Links = lb.AnnounceFailed, v.Skipped[failed].Message, v.Links
	case len(others) > 1:
		none.Message = fmt.Sprintf("nodes %s announce the Service", lb.JoinNames(others))
	case len(others) == 1:
		none.Message = fmt.Sprintf("node %s announces the Service", others[0])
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
