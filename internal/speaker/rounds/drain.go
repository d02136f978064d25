package rounds

import (
	"slices"
	"time"

	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// drain tracks the period in which a node still advertises its BGP routes after it gets the exclude
// label. If the node already has the label when the speaker starts, the node advertises no routes.
type drain struct {
	time     time.Duration
	seen     bool
	excluded bool
	until    time.Time
}

// update records whether the node is excluded now. It reports whether the node is being drained,
// and whether the drain has just begun.
func (d *drain) update(excluded bool, now time.Time) (draining, begun bool) {
	begun = d.seen && excluded && !d.excluded && d.time > 0
	if begun {
		d.until = now.Add(d.time)
	}
	d.seen = true
	d.excluded = excluded
	return excluded && now.Before(d.until), begun
}

// updateDrain returns whether this node is being drained: it has the exclude label, but still
// advertises its BGP routes. When a drain begins, this method sets a timer, so that the speaker
// decides again when the drain time is over.
func (in *Inputs) updateDrain(view plan.View) bool {
	excluded := slices.ContainsFunc(view.Nodes, func(n lb.Node) bool { return n.Name == view.Node && view.Excludes(n) })
	draining, begun := in.drain.update(excluded, time.Now())
	if begun {
		level.Info(in.logger).Log("msg", "node is excluded: draining its BGP routes", "for", in.drain.time)
		time.AfterFunc(in.drain.time, in.changes.AddAll)
	}
	return draining
}

// isDrained reports whether the operator has prepared this node for a reboot, in either way.
func isDrained(view plan.View) bool {
	return slices.ContainsFunc(view.Nodes, func(n lb.Node) bool {
		return n.Name == view.Node && (n.Cordoned || view.Excludes(n))
	})
}
