package plan

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// The election chooses the node that announces an address. The result depends only on the
// candidates and the address, so all speakers with the same view choose the same node without
// exchanging messages. The criteria, most important first:
//
//  1. the reach of the node (reach.go)
//  2. its grade (fitness.go)
//  3. with externalTrafficPolicy Local, a node with a ready endpoint before a node whose endpoints
//     all terminate
//  4. other nodes before cordoned nodes
//  5. with trafficDistribution PreferSameNode, a node with a ready endpoint before other nodes
//  6. the weights of preferredNodeSelectors
//  7. a hash of the node's name and the election key
//
// If a Service has several addresses of one family, spread.go decides between 5 and 6.

// candidate is a node that can announce an address.
type candidate struct {
	node lb.NodeName
	// score is the sum of the weights of all preferences that select the node, minus its penalties.
	score int64
}

// weightBits is the number of bits in a score that the weights of preferences can fill.
const weightBits = 19

// Each penalty outweighs all preferences. The node stays a candidate, because a penalty must not
// cause an outage.
const (
	noEndpointPenalty  = 1 << weightBits
	cordonPenalty      = 2 * noEndpointPenalty
	terminatingPenalty = 2 * cordonPenalty
	// The penalties for a grade also outweigh the sum of the lesser ones of all Services that share
	// an address.
	doubtfulPenalty  = terminatingPenalty << 12
	conditionPenalty = doubtfulPenalty
	unfitPenalty     = doubtfulPenalty << 12
)

// candidates are the nodes with the best reach for an address.
type candidates struct {
	nodes []candidate
	reach reach
}

// candidates returns the eligible nodes that an advertisement selects. If traffic must stay local,
// a node also needs a serving endpoint of the address's family. Only the nodes with the best reach
// remain.
func (p *layer2Planner) candidates(s ServiceEndpoints, ads []l2Advertisement, a netip.Addr) candidates {
	endpoints := endpointsFor(a, s.Endpoints)
	if !anyServing(endpoints) {
		return candidates{}
	}
	local := s.Service.LocalTraffic
	best := p.bestPlaced(s, ads, a)
	p.penalizeGrades(best.nodes, s, a)
	nobodyServes := len(best.nodes) == 0
	best.nodes = p.followAdvice(best.nodes, a)
	if !local && !s.Service.PrefersSameNode {
		return best
	}
	if local && nobodyServes && slices.ContainsFunc(p.view.Restarting, func(n lb.NodeName) bool { return servesOn(n, endpoints) }) {
		// Any node can answer with the MAC address of a node whose speaker restarts, even without a
		// local endpoint.
		s.Service.LocalTraffic = false
		return p.candidates(s, ads, a)
	}
	penalty := int64(noEndpointPenalty)
	if local {
		penalty = terminatingPenalty
	}
	for i, c := range best.nodes {
		if !p.view.HasMetalLB && !readyOn(c.node, endpoints) {
			best.nodes[i].score -= penalty
		}
	}
	return best
}

// bestPlaced is the part of candidates that does not depend on grades.
func (p *layer2Planner) bestPlaced(s ServiceEndpoints, ads []l2Advertisement, a netip.Addr) candidates {
	var endpoints []lb.Endpoint
	local := s.Service.LocalTraffic
	if local {
		endpoints = endpointsFor(a, s.Endpoints)
	}
	eligible := p.eligible
	if p.view.Advice.owns(a) && p.seemsExcluded() {
		eligible = append(slices.Clip(eligible), p.view.Node)
	}
	permitted := make([]candidate, 0, len(eligible))
	for _, node := range eligible {
		if selectsNode(ads, node) && (!local || servesOn(node, endpoints)) {
			permitted = append(permitted, candidate{node, score(ads, node)})
		}
	}
	return p.withBestReach(p.withoutMetalLB(permitted, s.Service), ads, a)
}

// withoutMetalLB keeps the election consistent with MetalLB's speakers, which ignore reach and
// elect among all permitted nodes. If a MetalLB node wins that election, withoutMetalLB returns
// only that node. Otherwise, it returns the nodes that run Herald.
func (p *layer2Planner) withoutMetalLB(permitted []candidate, svc lb.Service) []candidate {
	if len(p.metalLB) == 0 {
		return permitted
	}
	isMetalLB := func(c candidate) bool { return lb.InSorted(p.metalLB, c.node) }
	others := slices.DeleteFunc(slices.Clone(permitted), isMetalLB)
	if len(others) == 0 || len(others) == len(permitted) {
		return permitted
	}
	first := firstRanked(svc.Addresses[0], permitted)
	if i := slices.IndexFunc(permitted, func(c candidate) bool { return c.node == first }); isMetalLB(permitted[i]) {
		return permitted[i : i+1]
	}
	return others
}

// withBestReach returns the permitted nodes that have the best reach for an address. It lowers the
// score of cordoned nodes. The result reuses the memory of the slice "permitted", and overwrites
// its elements.
func (p *layer2Planner) withBestReach(permitted []candidate, ads []l2Advertisement, a netip.Addr) (best candidates) {
	for _, c := range permitted {
		if lb.InSorted(p.cordoned, c.node) {
			c.score -= cordonPenalty // must come after withoutMetalLB, because MetalLB's election ignores a cordon
		}
		r := p.reach(ads, c.node, a)
		if len(best.nodes) == 0 || r > best.reach {
			best = candidates{permitted[:0], r}
		}
		if r == best.reach {
			best.nodes = append(best.nodes, c)
		}
	}
	return best
}

// ballot is an election with its result.
type ballot struct {
	key   netip.Addr
	nodes []candidate
	owner lb.NodeName
}

// elect returns the owners of all addresses of a group. The oldest Service with an address decides
// how it is elected.
func (p *layer2Planner) elect(group []eligibility) map[netip.Addr]owner {
	if len(group) > 1 {
		group = slices.Clone(group)
		slices.SortStableFunc(group, func(a, b eligibility) int { return lb.CompareAge(&a.Service, &b.Service) })
	}
	owners := map[netip.Addr]owner{}
	var last ballot
	for _, s := range group {
		if p.view.spreads(s.Service) {
			spread(s.Service, group, owners)
			continue
		}
		for _, a := range s.Service.Addresses {
			if _, elected := owners[a]; !elected {
				owners[a] = last.elect(s.Service.Addresses[0], candidatesAt(a, group))
			}
		}
	}
	return owners
}

// elect returns the first-ranked candidate. The ballot reuses the result of the last election if
// the key and the candidates are the same, which is usual for the second address of a Service.
func (b *ballot) elect(key netip.Addr, among candidates) owner {
	if key != b.key || !slices.Equal(among.nodes, b.nodes) {
		*b = ballot{key, among.nodes, firstRanked(key, among.nodes)}
	}
	return owner{b.owner, among.reach}
}

// candidatesAt returns the nodes that can serve the most Services with an address: if traffic must
// stay local, there may be no node that can serve all of them. The caller must not change the result.
func candidatesAt(a netip.Addr, group []eligibility) candidates {
	var sharing []candidates
	for _, s := range group {
		i := slices.Index(s.Service.Addresses, a)
		if i >= 0 && s.refusal.Reason == "" && len(s.candidates[i].nodes) > 0 {
			sharing = append(sharing, s.candidates[i])
		}
	}
	return commonCandidates(sharing)
}

// commonCandidates returns the nodes that are candidates for the most Services, with the sum of
// their scores.
func commonCandidates(services []candidates) candidates {
	if len(services) == 1 {
		return services[0]
	}
	type total struct {
		services int
		score    int64
	}
	totals, most := map[lb.NodeName]total{}, 0
	common := candidates{}
	for _, s := range services {
		common.reach = max(common.reach, s.reach)
		for _, c := range s.nodes {
			t := totals[c.node]
			t = total{t.services + 1, t.score + c.score}
			totals[c.node], most = t, max(most, t.services)
		}
	}
	for node, t := range totals {
		if t.services == most {
			common.nodes = append(common.nodes, candidate{node, t.score})
		}
	}
	return common
}

// firstRanked returns the candidate with the highest score. If scores are equal, the candidate with
// the lowest SHA-256 of "node#key" wins, as in MetalLB. It returns "" if there are no candidates.
func firstRanked(key netip.Addr, candidates []candidate) lb.NodeName {
	var first candidate
	var lowest [sha256.Size]byte
	for i, c := range candidates {
		if i > 0 && c.score < first.score {
			continue
		}
		h := hash(c.node, key)
		if i == 0 || cmp.Or(cmp.Compare(first.score, c.score), bytes.Compare(h[:], lowest[:]), cmp.Compare(c.node, first.node)) < 0 {
			first, lowest = c, h
		}
	}
	return first.node
}

func hash(node lb.NodeName, key netip.Addr) [sha256.Size]byte {
	text := make([]byte, 0, 128) // avoids a heap allocation: in practice, 128 bytes are enough for any node name
	text = append(text, node...)
	text = append(text, '#')
	return sha256.Sum256(key.AppendTo(text))
}
