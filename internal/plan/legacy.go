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
	if v.Older {
		nodes = fitness.Nodes{}
		for _, n := range v.Nodes {
			known := v.Fitness[n.Name].AsReleased()
			known.Proxy = fitness.Works // gossip does not carry this sign between older speakers and present ones
			known.ProxyKnownUntil = 0
			nodes[n.Name] = known
		}
	}
	if !nodes.MayDiffer() {
		return nil
	}
	return nodes
}

// electionObstacle returns why a node is no candidate at all, or "". Older speakers never elect a node without a network,
// not even the last one.
func (v *View) electionObstacle(n lb.Node) lb.Reason {
	if v.Older && n.NetworkUnavailable && !v.Excludes(n) {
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
