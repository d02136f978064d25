package plan

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// electionFitness returns what the election knows about the nodes, or nil if all nodes are fit.
func (v *View) electionFitness() fitness.Nodes {
	nodes := v.Fitness
	if v.AsReleased {
		nodes = fitness.Nodes{}
		for _, n := range v.Nodes {
			nodes[n.Name] = v.Fitness[n.Name].AsReleased()
		}
	}
	if !nodes.MayDiffer() {
		return nil
	}
	return nodes
}

// electionObstacle returns why a node is no candidate at all, or "". Speakers of 3a6cdd68 and of MetalLB never elect a node without a network,
// not even the last one.
func (v *View) electionObstacle(n lb.Node) lb.Reason {
	if v.AsReleased && n.NetworkUnavailable && !v.Excludes(n) {
		return lb.NodeNetworkUnavailable
	}
	return v.Obstacle(n)
}

// ReleasedSpeakerSees reports whether a speaker of 3a6cdd68 knows that a Service has an address.
func ReleasedSpeakerSees(svc lb.Service, a netip.Addr) bool {
	return !svc.HasSeveral() || slices.Contains(lb.FirstOfEachFamily(svc.Addresses), a)
}

// TooOld returns why a speaker of 3a6cdd68 does not announce an address.
func TooOld(node lb.NodeName, a netip.Addr) lb.SkippedAddress {
	message := "the speaker on " + string(node) + " is too old for several addresses of one family"
	return lb.SkippedAddress{Address: a, Reason: lb.NoSpeaker, Message: message}
}

// plannerFor returns the planner that finds the candidates for an address. The node of a speaker that does not see the address is like one whose
// speaker restarts: it is no candidate, but forwards packets.
func (p *layer2Planner) plannerFor(svc lb.Service, a netip.Addr) *layer2Planner {
	if len(p.view.Released) == 0 || p.view.OneOwner || ReleasedSpeakerSees(svc, a) {
		return p
	}
	planner, view := *p, *p.view
	view.Restarting = slices.Concat(view.Restarting, view.Released)
	planner.view = &view
	planner.eligible = slices.DeleteFunc(slices.Clone(p.eligible), func(n lb.NodeName) bool { return contains(view.Released, n) })
	return &planner
}

// asReleased returns a Service as a speaker of 3a6cdd68 sees it.
func (s eligibility) asReleased() eligibility {
	out := s
	out.Service.Addresses = lb.FirstOfEachFamily(s.Service.Addresses)
	out.Service.Homes = nil
	out.candidates = nil
	for i, c := range s.candidates {
		if ReleasedSpeakerSees(s.Service, s.Service.Addresses[i]) {
			out.candidates = append(out.candidates, c)
		}
	}
	return out
}
