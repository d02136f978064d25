package ownership

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/alive/liveness"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/l2/conflict"
	"github.com/herald-lb/herald/internal/l2/grading"
	"github.com/herald-lb/herald/internal/l2/holders"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// Time is a reading of a monotonic clock. It must be positive, because zero stands for "not set".
type Time = liveness.Time

// Never is later than any other Time.
const Never = liveness.Never

// Config configures a Machine.
type Config struct {
	// Self is this node. Its address is invalid if gossip is off.
	Self liveness.Contact
	// Incarnation identifies this speaker process. It must not be zero, and should be random.
	Incarnation uint32
	// Interval is the time between two pings to a watched node. With zero, gossip detects failed
	// nodes.
	Interval time.Duration
	// RestartTime is how long a node without a speaker keeps its clients.
	RestartTime time.Duration
	// HangTime is how long a working node's speaker may be silent, if above the pause tolerance.
	HangTime time.Duration
	// Pings selects the machines that get pings.
	Pings liveness.Pings
	// Inputs, if set, returns the events [Cluster] and [Service] without a cluster. It must be pure.
	Inputs func([]Participant) []Event
}

// Machine holds what one speaker knows. It is not safe for concurrent use.
type Machine struct {
	// now is the time of the present step.
	now Time
	// out collects the actions of the present step. The next step reuses its memory.
	out Actions

	// tracker finds out which links, nodes and speakers are alive.
	tracker *liveness.Tracker
	// grader follows the signs of the nodes, from the tracker's view.
	grader *grading.Grader
	// holders decides how this node answers for each address, and when clients move.
	holders *holders.Table
	// detector finds other machines that use the addresses. It runs once this speaker has started.
	detector *conflict.Detector
	// nodes is the tracker's view, which each update changes in place.
	nodes *liveness.View
	// demand tells the tracker at the end of each step how many pings the addresses need.
	demand liveness.Demand
	// newMACs names the links of each node whose MAC address has changed in this step.
	newMACs map[lb.NodeName][]string
	// incarnations identifies the last speaker of each other node.
	incarnations map[lb.NodeName]uint32

	// cluster is the last event Cluster, or nil before the first.
	cluster *Cluster
	// links is the last event [liveness.Links].
	links []lb.Link
	// planner elects the owners, from the cluster, the links and the health of all nodes. It is
	// replaced when one of these changes, and is nil until this speaker has started.
	planner *plan.Planner
	// services holds the Services, with the results of their elections.
	services services
	// advice is what this speaker gives to others that have lost the API server, or gets from them.
	advice adviceState
	// payloads takes the place of Nodes and Services in a program without a cluster.
	payloads payloads
	// restarted is Pods.Restarted: this node may have had clients before this speaker started.
	restarted bool
	// hasHolders is set in the first step after the start, when the Table gets its first holders.
	hasHolders bool
	// situation is a buffer that situationOf reuses.
	situation holders.Situation

	// recheck is the time of the next update, unless the tracker needs one earlier.
	recheck Time
}

// FirstMetadata returns the gossip metadata of a speaker before its first step.
func FirstMetadata(incarnation uint32) liveness.Metadata {
	return liveness.Metadata{Unusable: true, Incarnation: incarnation, Signs: grading.TextOf(fitness.Signs{})}
}

// New returns a Machine that knows nothing yet.
func New(c Config) *Machine {
	m := &Machine{grader: grading.New(c.Inputs != nil), services: newServices(), incarnations: map[lb.NodeName]uint32{}}
	m.tracker = liveness.New(liveness.Config{
		Self: c.Self, FirstMetadata: FirstMetadata(c.Incarnation), Interval: c.Interval, Pings: c.Pings,
		RestartTime: c.RestartTime, HangTime: c.HangTime,
	})
	m.nodes = m.tracker.View()
	m.holders = holders.New(c.Self.Name, m.tracker.LinkDetectTime())
	m.detector = conflict.New(conflictView{m})
	m.advice.given = map[lb.NodeName]*Advice{}
	m.advice.received = map[lb.NodeName]*Advice{}
	m.payloads.inputs = c.Inputs
	m.updateInputs()
	return m
}

// Step handles the events and all that is due. The result is valid until the next call.
func (m *Machine) Step(now Time, events ...Event) *Actions {
	m.now = now
	m.out.reset()
	m.newMACs = nil
	m.tracker.Begin(now)
	for _, e := range events {
		m.handle(e)
	}
	if outdated := m.tracker.EndEvents(); outdated || now >= m.recheck {
		m.update()
	}
	next := m.recheck
	if m.nodes.Started {
		m.elect()
		m.assumeHolders()
		m.reconcileAddresses()
		detectorDue := m.detectConflicts()
		adviceDue := m.advise()
		next = min(next, m.holders.Next(), detectorDue, adviceDue)
	}
	m.updateDemand()
	m.addActions(m.tracker.Finish(m.demand, next))
	return &m.out
}

// Postpone says that the next step was not due before this time, because the last one took so long.
func (m *Machine) Postpone(due Time) { m.tracker.Postpone(due) }

// update passes the nodes from the tracker to the grader, and both results to the planner.
func (m *Machine) update() {
	m.recheck = Never
	m.tracker.UpdateOthers()
	m.updateIncarnations()
	changes := m.updateSelf()
	m.updateInputs()
	regraded := m.updateGrades()
	readvised := m.chooseAdvice()
	m.advice.outdated = true
	m.newMACs = changes.NewMACs
	if changes.Links {
		m.holders.QueueTransitions()
	}
	if changes.Resyncing { // no election depends on it
		for _, s := range m.services.list {
			m.queueAddresses(s)
		}
	}
	electAll := changes.Improved || readvised || m.services.allStale
	if m.nodes.Started && (electAll || regraded || len(changes.Nodes) > 0) {
		m.replan(changes.Nodes, electAll)
	}
}

func (m *Machine) updateSelf() liveness.Changes {
	m.updateCatchUp()
	reported := m.grader.Reported()
	published := m.nodes.Self.Signs
	signs := m.grader.OwnSigns(m.now, m.nodes.Others, m.advice.catchingUp)
	changes := m.tracker.UpdateSelf(grading.TextOf(signs), string(m.payloads.own))
	if signs != reported {
		m.out.StatusChanged = true
	}
	if m.nodes.Self.Signs != published {
		m.holders.QueueTransitions()
	}
	return changes
}

// updateGrades reports whether any election may now have another result.
func (m *Machine) updateGrades() (matters bool) {
	before := m.grader.Grades()
	r := m.grader.Update(m.now, m.nodes)
	m.recheckAt(r.Next)
	m.out.Regraded = m.out.Regraded || r.Regraded
	now := m.grader.Grades()
	if before.CutOff != now.CutOff {
		m.out.StatusChanged = true
	}
	if !slices.Equal(before.WithoutAPI, now.WithoutAPI) {
		m.out.StatusChanged = true
	}
	for _, n := range r.AskProxies {
		m.askProxy(n)
	}
	return r.Matters
}

func (m *Machine) updateDemand() {
	catchesUp := grading.LacksAPI(m.nodes.Self) || grading.API(m.nodes.Self) == fitness.Recovered
	m.demand.Pings = len(m.services.list) > 0 || catchesUp
}

// recheckAt lets update run again at a time, if that is still to come.
func (m *Machine) recheckAt(t Time) {
	if m.now < t {
		m.recheck = min(m.recheck, t)
	}
}

// Status is what a speaker reports about its node.
type Status struct {
	// Status is the tracker's part: links, silent nodes and counters.
	liveness.Status
	// Signs is what this speaker says about its node, including what it has inherited.
	Signs fitness.Signs
	// WithoutAPI lists the other nodes that have lost the API server, sorted.
	WithoutAPI []lb.NodeName
	// CutOff means that this node reaches no other node.
	CutOff bool
	// Conflicts lists other machines that use addresses of Services.
	Conflicts []lb.Conflict
	// Probed answers the last [Probe], or shows its progress.
	Probed lb.ProbeResult
}

// Status returns the current status. The caller must not change it.
func (m *Machine) Status() Status {
	found := m.detector.Status()
	grades := m.grader.Grades()
	return Status{m.tracker.Status(), m.grader.Reported(), grades.WithoutAPI, grades.CutOff, found.Conflicts, found.Probed}
}

// Nodes returns what is known about the nodes. It is valid until the next step.
func (m *Machine) Nodes() *liveness.View { return m.tracker.View() }

// Grades is what BGP needs to know about the fitness of the nodes. Its times are those of the Machine.
type Grades struct {
	// Grades is the result of the grader's last update.
	grading.Grades
	// Advice is nil unless this node has lost the API server.
	Advice *plan.Advice
}

// Grades returns the present grades. The caller must not change them.
func (m *Machine) Grades() Grades { return Grades{m.grader.Grades(), m.advice.followed} }

// Tolerance returns how long another node may be silent before it counts as failed.
func (m *Machine) Tolerance(name lb.NodeName) time.Duration { return m.tracker.Tolerance(name) }
