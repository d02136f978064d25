package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/link"
	"github.com/herald-lb/herald/internal/ownership"
)

// pauseTolerance finds out how long the other nodes should wait for this node while it is silent, and reports the result.
type pauseTolerance struct {
	*reporter
	// fallback applies unless the Node has an annotation. "origin" says where it comes from.
	fallback time.Duration
	origin   string
}

// newPauseTolerance reads the network cards from sysfs, which is in the directory "sys".
func newPauseTolerance(o options, sys string, r *reporter) *pauseTolerance {
	if o.pauseTolerance != nil {
		return &pauseTolerance{r, *o.pauseTolerance, "set by --l2-pause-tolerance"}
	}
	if name, driver := link.Paravirtual(sys); name != "" {
		return &pauseTolerance{r, ownership.VirtualTolerance, fmt.Sprintf("%s is a paravirtual interface (%s)", name, driver)}
	}
	return &pauseTolerance{r, 0, "the node has no paravirtual interface"}
}

// of returns the tolerance of this node.
func (p *pauseTolerance) of(nodes []lb.Node) time.Duration {
	tolerance, origin := p.fallback, p.origin
	var problems []string
	if i := slices.IndexFunc(nodes, func(n lb.Node) bool { return n.Name == p.node }); i >= 0 && nodes[i].PauseTolerance != nil {
		if annotated, err := ownership.ParseTolerance(*nodes[i].PauseTolerance); err != nil {
			problems = []string{fmt.Sprintf("Node %s: annotation %s: %v; the tolerance stays %s", p.node, kube.PauseTolerance, err, tolerance)}
		} else {
			tolerance, origin = annotated, "set by the annotation "+kube.PauseTolerance
		}
	}
	p.reportNodeProblems(lb.InvalidPauseTolerance, problems)
	p.state.SetPauseTolerance(tolerance, origin)
	return tolerance
}
