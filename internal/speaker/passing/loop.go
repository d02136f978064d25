// Package passing gives the open connections of this node's clients a second chance. It needs no
// API server. It collects the facts, lets package secondchance decide, sends the result to the
// filter, and tells the operator.
package passing

import (
	"context"
	"net/netip"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/alive/liveness"
	"github.com/herald-lb/herald/internal/filter/passing"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/process/wake"
	"github.com/herald-lb/herald/internal/secondchance"
	"github.com/herald-lb/herald/internal/speaker/filtering"
)

// Settings are the settings of a Loop.
type Settings struct {
	Node    lb.NodeName
	Enabled bool
	// Tunnel lets the rings run in the tunnel, in place of the links.
	Tunnel bool
	// Socket is the path of the filter's socket for this job.
	Socket string
	// Wait is how long a silent node may take to return.
	Wait time.Duration
	// RestartTime is how long the next speaker may take to start.
	RestartTime time.Duration
}

// Dependencies are the parts of the speaker that a Loop uses. None of them may wait for the API server.
type Dependencies struct {
	Liveness interface {
		InspectNodes(func(*liveness.View))
		Grades() ownership.Grades
		PresenceChanged() <-chan struct{}
		Now() liveness.Time
	}
	Filter interface {
		Apply(context.Context, passing.State) (passing.Result, error)
		Close()
	}
	// OtherProxy names the node's proxy if that does not use netfilter's NAT, and is empty otherwise.
	OtherProxy func() string
	// Report gets each new status.
	Report func(lb.SecondChance)
}

// Loop sends the filter its rings.
type Loop struct {
	Dependencies
	logger   log.Logger
	settings Settings
	// wish is nil before the first configuration.
	wish    atomic.Pointer[wish]
	changed wake.Signal
	// firstRules is open when the first wish applies.
	firstRules *gate

	started time.Time
	planner secondchance.Planner
	// state is the last one that the filter has got. Its Lifetime is 0 if there is none.
	state passing.State
	// answered collects the answers to probes for the next decision.
	answered []netip.Addr
	// status is the last one that was reported.
	status lb.SecondChance

	mu      sync.Mutex
	metrics metrics.SecondChance
}

// New returns a Loop.
func New(l log.Logger, s Settings, d Dependencies) *Loop {
	loop := &Loop{
		Dependencies: d, logger: l, settings: s, changed: wake.New(), firstRules: newGate(),
		started: time.Now(), planner: secondchance.Planner{Wait: s.Wait},
	}
	if !s.Enabled {
		loop.firstRules.open()
	}
	return loop
}

// Metrics returns the metrics of the second chance.
func (l *Loop) Metrics() metrics.SecondChance {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.metrics
}

const (
	// soon is the pause while the speaker or the filter starts, and after news, so that a node that
	// is back gets segments at once.
	soon = 250 * time.Millisecond
	// extraLifetime lets the rules outlast the restart time, after which the clients move.
	extraLifetime = 30 * time.Second
)

// Start runs until ctx ends. The filter keeps its rules for the next speaker.
func (l *Loop) Start(ctx context.Context) error {
	defer l.Filter.Close()
	hadNews := false
	for ctx.Err() == nil {
		pause := l.step(ctx)
		if hadNews {
			pause = min(pause, soon)
		}
		hadNews = true
		select {
		case <-ctx.Done():
		case <-l.changed:
		case <-l.Liveness.PresenceChanged():
		case <-time.After(pause):
			hadNews = false
		}
	}
	return nil
}

// step fetches the answers to the last probes, decides, and returns the pause until the next step.
func (l *Loop) step(ctx context.Context) time.Duration {
	w := l.wish.Load()
	facts, status := l.facts(w)
	if status.State == "" { // the rules of the previous speaker are better than none
		return soon
	}
	var result passing.Result
	var err error
	if l.state.Lifetime != 0 {
		result, err = l.apply(ctx, l.state)
	}
	facts.Answered = l.answered
	l.answered = nil
	decision := l.planner.Update(l.Liveness.Now(), facts)
	state := l.stateOf(decision, w)
	// Rare probes can wait for the next step. With a request of their own, all hops would get two.
	l.state.Unprobed = state.Unprobed
	if err == nil && !reflect.DeepEqual(state, l.state) {
		result, err = l.apply(ctx, state)
	}
	if err != nil { // no probes went out, so silence proves nothing
		l.planner = secondchance.Planner{Wait: l.settings.Wait}
		l.state = passing.State{}
	}
	filterMayStart := err != nil && l.status.State == "" && filtering.MayStart(l.settings.Socket, l.started)
	if filterMayStart || ctx.Err() != nil {
		return soon
	}
	if w != nil {
		w.applied.open()
	}
	l.firstRules.open()
	l.report(status, decision, result, err)
	if err != nil {
		return secondchance.RestPause
	}
	return decision.Pause
}

// facts returns no groups if this node must not take part. The state is empty while the speaker starts.
func (l *Loop) facts(w *wish) (f secondchance.Facts, status lb.SecondChance) {
	otherProxy := l.OtherProxy()
	l.Liveness.InspectNodes(func(v *liveness.View) {
		switch {
		case !l.settings.Enabled:
			status.State = lb.SecondChanceOff
		case !v.Gossips:
			status.State = lb.SecondChanceNoGossip
		case w == nil || !v.Started:
		case otherProxy != "":
			status = lb.SecondChance{State: lb.FilterNoEffect, Message: otherProxy}
		default:
			status.State = lb.FilterWorking
			status.Tunnel = l.settings.Tunnel
			f = factsOf(v, w.groups)
			if l.settings.Tunnel {
				f.Tunnel = &secondchance.Underlay{Down: v.GossipDown, Silent: v.Isolated}
			}
		}
	})
	f.Fitness = l.Liveness.Grades().Nodes
	return f, status
}

func factsOf(v *liveness.View, groups []secondchance.Group) secondchance.Facts {
	f := secondchance.Facts{Self: v.Self.Name, Groups: groups}
	f.Nodes = make(map[lb.NodeName]secondchance.Node, len(v.Others)+1)
	for n := range v.All {
		node := secondchance.Node{
			Gossip: n.Addr.Addr(), Incarnation: n.Incarnation, Networks: n.Networks, ShutDown: n.ShutDown,
		}
		if n.PathFailed { // without a speaker, the rules of a node go on
			node.FailedSince = n.FailedSince
		}
		f.Nodes[n.Name] = node
	}
	for _, own := range v.Links {
		link := secondchance.Link{
			Index: own.Index, Name: own.Name, Networks: own.Networks, Down: own.Down, Silent: own.Silent,
		}
		if own.Bridge {
			link.BridgeMAC = own.MAC
		}
		f.Links = append(f.Links, link)
	}
	return f
}

func (l *Loop) apply(ctx context.Context, s passing.State) (passing.Result, error) {
	result, err := l.Filter.Apply(ctx, s)
	l.state = s
	l.answered = append(l.answered, result.Answered...)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.metrics.Passed += result.Passed
	l.metrics.Laps += result.Laps
	l.metrics.Flood += result.Flood
	return result, err
}

// report completes a status with the outcome of a step, and publishes it.
func (l *Loop) report(status lb.SecondChance, d secondchance.Decision, result passing.Result, err error) {
	switch {
	case status.State != lb.FilterWorking:
	case err != nil:
		absent := filtering.StatusWithoutAnswer(l.settings.Socket, err)
		status = lb.SecondChance{State: absent.State, Message: absent.Message}
		d = secondchance.Decision{}
	case result.Error != "":
		status = lb.SecondChance{State: lb.FilterRefused, Message: result.Error, Tunnel: status.Tunnel}
	case !d.Settled:
		status = l.status
	default:
		status.Hops = d.Hops
		status.OmittedPools = d.OmittedPools
		if result.Firewalled.IsValid() {
			status.Message = "its own firewall drops segments to " + result.Firewalled.String()
		}
	}
	l.mu.Lock()
	l.metrics.Proven, l.metrics.Waiting, l.metrics.Skipped = d.Proven, d.Waiting, d.Skipped
	l.mu.Unlock()

	if status.State == l.status.State && status.State != lb.FilterWorking {
		status.Message = l.status.Message // it can differ each time, for example by a port
	}
	if reflect.DeepEqual(status, l.status) {
		return
	}
	l.status = status
	l.Report(status)
	level.Info(l.logger).Log("msg", "the second chance has a new state", "state", status.State,
		"detail", status.Message, "hops", d.Proven+d.Waiting, "skippedHops", d.Skipped)
}
