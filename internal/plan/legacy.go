package plan

import (
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// electionFitness returns what the election knows about the nodes, or nil if all nodes are fit.
func (v *View) electionFitness() fitness.Nodes {
	nodes := v.Fitness
	if v.HasMetalLB {
		nodes = fitness.Nodes{}
		for _, n := range v.Nodes {
			nodes[n.Name] = v.Fitness[n.Name].AsMetalLB()
		}
	}
	if !nodes.MayDiffer() {
		return nil
	}
	return nodes
}

// electionObstacle returns why a node is no candidate at all, or "". Speakers of MetalLB never
// elect a node without a network, not even the last one.
func (v *View) electionObstacle(n lb.Node) lb.Reason {
	if v.HasMetalLB && n.NetworkUnavailable && !v.Excludes(n) {
		return lb.NodeNetworkUnavailable
	}
	return v.Obstacle(n)
}
