package ownership

import (
	"math"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/l2/conflict"
	"github.com/herald-lb/herald/internal/l2/holders"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// Time is a reading of a monotonic clock. It must be positive, because zero stands for "not set".
type Time = time.Duration

// Never is later than any other Time.
const Never = Time(math.MaxInt64)

// Config configures a Machine.
type Config struct {
	// Self is this node. Its address is invalid if gossip is off. Every Node then counts as having a speaker.
	Self Peer
	// Run identifies this run of the speaker. It must not be zero, and should be random.
	Run uint32
	// Interval is the time between two pings to a watched node, unless pace.go permits more. If it is zero, pings decide only about nodes without
	// a speaker, and about the links of this node.
	Interval time.Duration
	Pings    Pings
	// RestartTime is how long a node without a speaker keeps its clients.
	RestartTime time.Duration
	// HangTime is how long the speaker of a working node may be silent, if that is longer than the pause tolerance of the node.
	HangTime time.Duration
	// Inputs returns the events [Cluster] and [Service] for a program without a cluster. It must be pure, and may be nil.
	Inputs func([]Participant) []Event
}

// Pings says whom a speaker pings.
type Pings uint8

// Hosts are pinged only where they can tell which of two nodes is cut off, or whether a switch port forwards again.
const (
	NodesAndHosts Pings = iota
	OnlyNodes
	Nobody
)

// Machine holds what one speaker knows. It is not safe for concurrent use.
type Machine struct {
	config Config
	now    Time
	out    Actions
	stats  Stats

	// cluster is the last event of its type. The planner combines it with the standing of all nodes.
	cluster *Cluster
	planner *plan.Planner
	start   start

	// me is this node. peers are the other nodes that have or had a speaker, sorted by name.
	me      *node
	peers   []*node
	own     ownLinks
	round   round
	pace    pace
	signs   ownSigns
	grading grading
	advice  advising
	// participants is the last argument of Config.Inputs.
	participants []Participant

	services services
	holders  *holders.Table
	// situation is the memory for the argument of Settle. lastBurst is the time at which this node last began a burst.
	situation holders.Situation
	lastBurst Time
	exchanges exchanges
	detector  *conflict.Detector

	// changed means that the standing of a node may have changed. recheck is the time at which it may change by itself.
	changed bool
	recheck Time
}

// New returns a Machine that knows nothing yet.
func New(c Config) *Machine {
	m := &Machine{config: c, changed: true, services: newServices()}
	m.holders = holders.New(c.Self.Name, quietPings*m.interval())
	m.me = &node{Peer: c.Self, report: FirstReport(c.Run)}
	m.grading.records = map[lb.NodeName]*fitness.Record{}
	m.own.routed = &link{state: up}
	m.own.removed = map[netip.Addr]Time{}
	m.exchanges.due = Never
	m.detector = conflict.New(conflictView{m})
	m.updateInputs()
	return m
}

// Step handles the events, and everything that is due at this time. The result is valid until the next call.
func (m *Machine) Step(now Time, events ...Event) *Actions {
	m.now = now
	due := m.out.Next
	m.out.reset()
	m.noteSleep(due)
	for _, e := range events {
		e.apply(m)
	}
	m.endRound()
	updates := m.changed || now >= m.recheck
	if updates {
		m.update()
	}
	detectorDue := Never
	adviceDue := Never
	holdersDue := Never
	if m.start.done {
		m.elect()
		m.assumeHolders()
		m.settleAddresses()
		holdersDue = m.holders.Next()
		detectorDue = m.detectConflicts()
		adviceDue = m.advise()
	}
	if updates {
		m.eachNode(func(n *node) { n.newMACs = nil })
	}
	m.exchange()
	m.choosePace()
	m.beginRound()
	m.out.Next = min(m.recheck, m.round.next, holdersDue, m.exchanges.due, detectorDue, adviceDue)
	return &m.out
}

// update derives the state of the links, the standing of all nodes and the planner from the facts.
func (m *Machine) update() {
	m.recheck = Never
	m.forgetDeletedNodes()
	m.connect()
	m.updateLinks()
	changedPeers, peerGained := m.updatePeers()
	m.endRejoin()
	m.tryToStart()
	m.updateCatchUp()
	m.updateSigns()
	selfChanged := m.updateSelf()
	m.updateInputs()
	regraded := m.updateGrades()
	readvised := m.chooseAdvice()
	m.advice.outdated = true
	gradesChanged := regraded || readvised
	electAll := peerGained || selfChanged || gradesChanged || m.services.all
	m.updateSilences()
	m.eachLink(func(l *link) { l.chooseWatched(m.now) })
	m.changed = false
	if m.own.rewire {
		m.recheck = m.now
	}
	if m.start.done && (electAll || len(changedPeers) > 0) {
		m.replan(changedPeers, electAll)
	}
}

// recheckAt lets update run again at a time, if that is still to come.
func (m *Machine) recheckAt(t Time) {
	if m.now < t {
		m.recheck = min(m.recheck, t)
	}
}

// Status is what a speaker reports about its node.
type Status struct {
	// Started means that the speaker has decided about all Services.
	Started bool
	plan.Report
	// Signs are those of this node. WithoutAPI lists the other nodes whose speakers say that they have lost the API server, sorted.
	Signs      fitness.Signs
	WithoutAPI []lb.NodeName
	// Omitted lists the networks for which gossip metadata has no room. All speakers ignore them.
	Omitted []lb.Network
	// Silences lists the nodes that this speaker has just lost, or has found again.
	Silences []lb.Silence
	// Gateways are the default gateways of this node.
	Gateways []netip.Addr
	// Conflicts lists the other machines that use addresses of Services. Probed answers the last event [Probe].
	Conflicts []lb.Conflict
	Probed    lb.ProbeResult
	// Pinged means that some other node answers pings.
	Pinged bool
	Stats
}

// Stats counts events since the start.
type Stats struct {
	// Suspicions counts how often this speaker asked the others to check a node.
	Suspicions uint64
	// FalseFailures counts how often a failed node answered again within a second, or was still known to gossip.
	FalseFailures uint64
	// Late counts the ping rounds that ended late, because this process got no CPU time.
	Late uint64
	// Failed, Crashed and Hung count failed nodes, speakers that exited, and speakers that stopped answering.
	Failed, Crashed, Hung Detections
}

// Detections counts failures, and the total time for which they went unnoticed.
type Detections struct {
	Count uint64
	Time  time.Duration
}

func (d *Detections) add(after time.Duration) {
	d.Count++
	d.Time += after
}

// Status returns the current status. The caller must not change it.
func (m *Machine) Status() Status {
	found := m.detector.Status()
	return Status{
		Started:    m.start.done,
		Report:     m.me.standing.serves,
		Signs:      m.signs.told,
		WithoutAPI: m.grading.withoutAPI,
		Omitted:    m.own.omitted,
		Silences:   m.own.silences,
		Gateways:   m.own.gateways,
		Conflicts:  found.Conflicts,
		Probed:     found.Probed,
		Pinged:     slices.ContainsFunc(m.peers, func(n *node) bool { return n.gossipPath.answers() }),
		Stats:      m.stats,
	}
}
