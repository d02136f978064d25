package diagnosis

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
)

// DrainTime returns how long a node can still serve open connections after other nodes have taken
// over its addresses. If the node is already excluded, or the events cannot be read, DrainTime
// assumes that the node served all Services until now.
func (d *Diagnosis) DrainTime(node lb.NodeName, now time.Time) time.Duration {
	uncertain := d.Lacks("Event") || slices.ContainsFunc(d.View.Nodes, func(n lb.Node) bool { return n.Name == node && d.View.Excludes(n) })
	lost := map[string]time.Time{} // for each Service, the last time that it moved away from the node
	for _, m := range slices.Backward(movesIn(d.Events)) {
		if m.From == node {
			lost[m.Service] = m.Time.Time
		}
	}
	isThisNode := func(a outlook.Announcer) bool { return a.Node == node && a.OverLayer2() }
	var longest time.Duration
	for _, s := range d.WithEndpoints() {
		var left time.Duration
		for _, a := range s.Service.Addresses {
			left = max(left, d.Planner.DrainTime(a, s))
		}
		if !uncertain && !slices.ContainsFunc(d.Announcers[s.Service.Key], isThisNode) {
			left -= now.Sub(lost[s.Service.Key.String()])
		}
		longest = max(longest, left)
	}
	return longest
}

// KeepsConnections reports whether TCP connections can stay on a drained node for as long as it runs.
func (d *Diagnosis) KeepsConnections(node lb.NodeName) bool {
	r := d.States[node].SecondChance
	hasHops := func(h lb.ProvenHops) bool { return len(h.Nodes) > 0 }
	return r != nil && r.State == lb.FilterWorking && slices.ContainsFunc(r.Hops, hasHops)
}

// ResetsSilentClients reports whether the clients of a node that keeps connections get a reset
// after it is off, even if they send nothing. The node must hand its connections over to one that
// notes them, and Herald must be able to read them.
func (d *Diagnosis) ResetsSilentClients(node lb.NodeName) bool {
	involved := []lb.NodeName{node}
	for _, hops := range d.States[node].SecondChance.Hops {
		involved = append(involved, hops.Nodes...)
	}
	isOld := func(n lb.NodeName) bool { return d.States[n].PredatesNudges }
	return !slices.ContainsFunc(involved, isOld) && d.withLimitsOfEBPF(survives, involved[:1]).Caveat == ""
}

// ResetTime returns how soon these clients get their reset after the node is off.
func (d *Diagnosis) ResetTime() time.Duration {
	const defaultWait, afterTheWait = 5 * time.Second, 10 * time.Second
	wait, err := time.ParseDuration(flagOf(d.PodsOf(Speaker), "second-chance-wait"))
	if err != nil {
		wait = defaultWait
	}
	return wait + afterTheWait
}
