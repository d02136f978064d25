package simulator

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/deadpods"
	"github.com/herald-lb/herald/internal/lb"
)

// controller judges the reports of the speakers about dead nodes. Kubernetes counts all nodes as Ready.
type controller struct {
	// reports holds the silent nodes that each speaker has last written to the API server.
	reports map[lb.NodeName][]lb.Silence
	// reportedAt holds the time at which each report last changed. It expires after the reportLife.
	reportedAt map[lb.NodeName]time.Duration
	// deadNodes lists the nodes that have been found dead, as long as some report suspects them.
	deadNodes []lb.NodeName
	// placing means that a timer runs after which the controller looks at the homes.
	placing bool
	// homesAt is when the homes last changed.
	homesAt time.Duration
}

// reportLife is how long the controller believes an unchanged report.
const reportLife = 70 * time.Second

// syncReport lets a speaker write its report, if it reaches the API server. After an outage, it
// first has to connect again.
func (w *world) syncReport(s *speaker) {
	if s.reporting || s.old || !s.runs() || slices.Equal(s.machine.Status().Silences, w.reports[s.node.name]) {
		return
	}
	delay := w.between(5*ms, 40*ms)
	s.reporting = true
	if !w.hasAPI(s.node) {
		delay = 500 * ms
	}
	w.after(delay, func() {
		s.reporting = false
		if !s.runs() || !w.hasAPI(s.node) || w.now < s.node.silentUntil+200*ms {
			w.syncReport(s)
			return
		}
		w.reports[s.node.name] = s.machine.Status().Silences
		w.reportedAt[s.node.name] = w.now
		w.judge()
	})
}

// judge checks invariant 7 for each node that the controller newly finds dead.
func (w *world) judge() {
	var ready []lb.NodeName
	reports := map[lb.NodeName][]lb.Silence{}
	for _, n := range w.nodes {
		ready = append(ready, n.name)
		if w.now < w.reportedAt[n.name]+reportLife {
			reports[n.name] = w.reports[n.name]
		}
	}
	verdict := deadpods.Judge(ready, lb.Roster{}, reports)
	w.deadNodes = slices.DeleteFunc(w.deadNodes, func(n lb.NodeName) bool { return !slices.Contains(verdict.Suspected, n) })
	for _, loss := range verdict.Lost {
		if slices.Contains(w.deadNodes, loss.Node) {
			continue
		}
		w.deadNodes = append(w.deadNodes, loss.Node)
		w.tell("the controller takes out the pods on %s, as reported by %v", loss.Node, loss.Witnesses)
		n := w.named(loss.Node)
		reported := w.now
		for _, witness := range loss.Witnesses { // a witness that is cut off afterwards cannot withdraw its report
			reported = min(reported, w.reportedAt[witness])
		}
		works := reported-time.Second > n.silentUntil
		tolerated := w.alone && !w.oldSpeakerRuns() && n.paused && w.now < w.changedAt+w.Tolerance
		if works || tolerated {
			w.report(finding{kind: wrongRemoval, invariant: 7, node: n}, "the pods on %s are taken out, although that node works", n.name)
		}
	}
}

// recordSilence has to be called after each change of the world.
func (w *world) recordSilence() {
	for _, n := range w.nodes {
		n.silentUntil = min(n.silentUntil, w.now)
		if n.paused || !w.reachesHosts(n, 0) {
			n.silentUntil = forever
		}
	}
	isCutOff := func(n *node) bool { return !n.off && !w.reachesHosts(n, 0) }
	pingsFail := w.filtered != nil || slices.ContainsFunc(w.nodes, isCutOff)
	for _, n := range w.nodes {
		n.flapped = n.flapped || n.paused || pingsFail
	}
}

// forever is later than the end of any scenario.
const forever = 1000 * time.Hour

// checkRemoval checks that the pods of a node that loses power are taken out in time, if enough
// other speakers are there to report it.
func (w *world) checkRemoval(n *node, o failover) {
	w.tally.PowerCuts++
	w.ifUnchanged(o.promise+400*ms, func() {
		witnesses := 0
		for _, other := range w.nodes {
			isSteady := w.now > other.troubled.ended+steadyTime && !slices.Contains(w.deadNodes, other.name)
			if w.isWhole(other) && isSteady {
				witnesses++
			}
		}
		isMajority := 2*witnesses > len(w.nodes)
		hasWitnesses := witnesses >= 2 && isMajority || len(w.nodes) == 2 && witnesses == 1 && w.Gateway
		if !hasWitnesses || o.overlapped {
			return
		}
		w.tally.TimedRemovals++
		if !slices.Contains(w.deadNodes, n.name) {
			w.report(finding{kind: lateRemoval, invariant: 7, node: n}, "the pods on %s are still in their Services", n.name)
		}
	})
}
