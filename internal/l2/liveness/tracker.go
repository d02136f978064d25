package liveness

import (
	"math"
	"net/netip"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Time is a reading of a monotonic clock. It must be positive, because zero stands for "not set".
type Time = time.Duration

// Never is later than any other Time.
const Never = Time(math.MaxInt64)

// Config configures a Tracker.
type Config struct {
	// Self is this node. Its address is invalid if gossip is off. Every Node then counts as having a speaker.
	Self Peer
	// FirstReport is what gossip publishes before the first step. Its Run identifies this run of the speaker, and must not be zero.
	FirstReport Report
	// Interval is the time between two pings to a watched node, unless pace.go permits more. If it is zero, pings decide only about nodes without
	// a speaker, and about the links of this node.
	Interval time.Duration
	Pings    Pings
	// RestartTime is how long a node without a speaker, or without its tunnel, keeps its clients.
	RestartTime time.Duration
	// HangTime is how long the speaker of a working node may be silent, if that is longer than the pause tolerance of the node.
	HangTime time.Duration
}

// Pings says whom a speaker pings.
type Pings uint8

// Hosts are pinged only where they can tell which of two nodes is cut off, or whether a switch port forwards again.
const (
	NodesAndHosts Pings = iota
	OnlyNodes
	Nobody
)

// Tracker holds what one speaker knows about the links, nodes and speakers of the cluster. It is not safe for concurrent use.
type Tracker struct {
	config Config
	now    Time
	out    Actions
	stats  Stats

	// cluster and "demand" are the last values of their types.
	cluster *Cluster
	demand  Demand
	start   start

	// me is this node. peers are the other nodes that have or had a speaker, sorted by name.
	me    *node
	peers []*node
	own   ownLinks
	round round
	pace  pace
	// exchangeDue is the time at which the next State has to be sent.
	exchangeDue Time
	view        View
	changes     Changes

	// changed means that the standing of a node may have changed. recheck is the time at which it may change by itself.
	changed bool
	recheck Time
}

// Demand is what the addresses of the Services need from the Tracker.
type Demand struct {
	// Pings means that a failure may concern a Service. Owners are the nodes that own addresses.
	Pings  bool
	Owners []lb.NodeName
	// PlainLinks names the links without an address on which this node may have to answer.
	PlainLinks []string
	// LastBurstEnds is the time until which this node sends gratuitous frames that move clients.
	LastBurstEnds Time
}

// New returns a Tracker that knows nothing yet.
func New(c Config) *Tracker {
	t := &Tracker{config: c, changed: true, exchangeDue: Never}
	t.me = &node{Peer: c.Self, report: c.FirstReport}
	t.own.routed = &link{Link: lb.Link{Name: "(gossip)"}, state: up}
	t.own.removed = map[netip.Addr]Time{}
	t.view = View{Self: &Node{Peer: c.Self}, Gossips: t.gossips()}
	return t
}

// Begin begins a step.
func (t *Tracker) Begin(now Time) {
	t.now = now
	due := t.out.Next
	t.out.reset()
	t.noteSleep(due)
}

// Handle records an event of the present step.
func (t *Tracker) Handle(e Event) { e.apply(t) }

// EndEvents has to be called after the last event of a step. It reports whether the View is out of date.
func (t *Tracker) EndEvents() (outdated bool) {
	t.endRound()
	return t.changed || t.now >= t.recheck
}

// UpdatePeers derives the state of the links, and the standing of the other nodes, from the facts. UpdateSelf has to follow.
func (t *Tracker) UpdatePeers() {
	t.recheck = Never
	t.forgetDeletedNodes()
	t.connect()
	t.updateLinks()
	t.updatePeers()
	t.endRejoin()
	t.tryToStart()
	t.describePeers()
}

// UpdateSelf updates what this node publishes, and returns what has changed in the View. The Tracker does not look into the signs and the label.
func (t *Tracker) UpdateSelf(signs, label string) Changes {
	t.own.signs = signs
	t.own.label = label
	t.updateSelf()
	t.updateSilences()
	t.eachLink(func(l *link) { l.chooseWatched(t.now) })
	t.describeOwnNode()
	t.changed = false
	if t.own.rewire {
		t.recheck = t.now
	}
	changes := t.changes
	t.changes = Changes{}
	return changes
}

// Finish ends a step. The result is valid until the next one. The argument "next" is the time of the caller's next step, unless an event comes earlier.
func (t *Tracker) Finish(d Demand, next Time) *Actions {
	t.demand = d
	t.exchange()
	t.choosePace()
	t.beginRound()
	t.out.Next = min(t.recheck, t.round.next, t.exchangeDue, next)
	return &t.out
}

// NoticeTime returns how long it takes to notice that a link does not work.
func (t *Tracker) NoticeTime() time.Duration { return quietPings * t.interval() }

// recheckAt asks for an update at a time, if that is still to come.
func (t *Tracker) recheckAt(at Time) {
	if t.now < at {
		t.recheck = min(t.recheck, at)
	}
}
