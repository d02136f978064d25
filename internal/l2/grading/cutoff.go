package grading

import (
	"time"

	"github.com/herald-lb/herald/internal/alive/liveness"
	"github.com/herald-lb/herald/internal/fitness"
)

// isolationPatience spares the routes of a node whose cable is out for 5 s, and whose link then
// recovers.
const isolationPatience = 7 * time.Second

// updateCutOff returns whether this node must assume that it is cut off from the others. No other
// speaker can tell it that, and it has nobody to compare itself with.
//
// That the other speakers are gone is not enough: they may be dead, or a firewall may drop gossip.
// So nobody may reply on the link of gossip, not even a router, or the pod network must fail, too.
func (g *Grader) updateCutOff(v *liveness.View) bool {
	switch {
	case !v.Gossips:
		return false
	case !v.Isolated:
		g.cutOffAt = 0
		return isAlone(v) && g.own.checked.PodNetwork.Has(fitness.Failed)
	case g.cutOffAt == 0:
		g.cutOffAt = g.now + isolationPatience
	}
	g.recheckAt(g.cutOffAt)
	return g.now >= g.cutOffAt
}

func isAlone(v *liveness.View) bool {
	for _, n := range v.Others {
		if n.Forwards {
			return false
		}
	}
	return true
}
