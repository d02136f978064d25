package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/link"
	"github.com/herald-lb/herald/internal/ownership"
)

// virtualTolerance is the pause tolerance of a virtual machine. Snapshots and migrations pause it far more often than it dies.
const virtualTolerance = time.Second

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
		return &pauseTolerance{r, virtualTolerance, fmt.Sprintf("%s is a paravirtual interface (%s)", name, driver)}
	}
	return &pauseTolerance{r, 0, "the node has no paravirtual interface"}
}

// of returns the tolerance of this node.
func (p *pauseTolerance) of(nodes []lb.Node) time.Duration {
	tolerance, origin := p.fallback, p.origin
	var problems []string
	if i := slices.IndexFunc(nodes, func(n lb.Node) bool { return n.Name == p.node }); i >= 0 && nodes[i].PauseTolerance != nil {
		if annotated, err := parseTolerance(*nodes[i].PauseTolerance); err != nil {
			problems = []string{fmt.Sprintf("Node %s: annotation %s: %v; the tolerance stays %s", p.node, kube.PauseTolerance, err, tolerance)}
		} else {
			tolerance, origin = annotated, "set by the annotation "+kube.PauseTolerance
		}
	}
	p.reportNodeProblems(lb.InvalidPauseTolerance, problems)
	p.state.SetPauseTolerance(tolerance, origin)
	return tolerance
}

func parseTolerance(text string) (time.Duration, error) {
	tolerance, err := time.ParseDuration(strings.TrimSpace(text))
	if err != nil || tolerance < 0 || tolerance > ownership.MaxTolerance {
		return 0, fmt.Errorf("%.40q is not a duration from 0s to %s", text, ownership.MaxTolerance)
	}
	return tolerance, nil
}
