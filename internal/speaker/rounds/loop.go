package rounds

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"golang.org/x/time/rate"

	"github.com/herald-lb/herald/internal/l2/driver"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/secondchance"
	"github.com/herald-lb/herald/internal/speaker/echo"
	"github.com/herald-lb/herald/internal/speaker/nodecheck"
	"github.com/herald-lb/herald/internal/speaker/passing"
	"github.com/herald-lb/herald/internal/speaker/relay"
	"github.com/herald-lb/herald/internal/speaker/reporter"
	"github.com/herald-lb/herald/internal/speaker/servicestore"
	"github.com/herald-lb/herald/internal/speaker/sessions"
)

// Loop reads what has changed in Kubernetes, and decides about BGP. In each round, [Inputs] and
// [services] read, [decisions] decides, and the reporter reports in the background. Layer 2 gets
// the same changes, and decides in its own goroutine: see [ownership.Machine]. The goroutine of
// Start never waits for the API server, the network or the kernel, except before its first routes
// for a pool.
type Loop struct {
	logger    log.Logger
	inputs    *Inputs
	services  services
	decisions *decisions
	sessions  *sessions.Sessions
	layer2    *driver.Driver
	echo      *echo.Responder
	relay     *relay.Relay
	passing   *passing.Loop
	tolerance *nodecheck.PauseTolerance
	reporter  *reporter.Reporter
	host      *nodecheck.HostReport
	started   time.Time
	// opening is the time when the speaker became able to open its BGP sessions. For that, it needs
	// a plan and permission to read the passwords.
	opening atomic.Pointer[time.Time]
}

// Dependencies are the parts of the speaker that a round reads from, or passes its results to. The
// caller starts them.
type Dependencies struct {
	Services  *servicestore.Store
	Rules     *nodecheck.ProxyRules
	Tolerance *nodecheck.PauseTolerance
	Host      *nodecheck.HostReport
	Layer2    *driver.Driver
	Echo      *echo.Responder
	Relay     *relay.Relay
	Passing   *passing.Loop
	Sessions  *sessions.Sessions
	Reporter  *reporter.Reporter
}

// New returns a Loop. Run both [Loop.Start] and [Loop.FollowLinks].
func New(l log.Logger, in *Inputs, d Dependencies) *Loop {
	return &Loop{
		logger:    l,
		inputs:    in,
		services:  services{store: d.Services, rules: d.Rules},
		decisions: newDecisions(in.changes.addServiceLater, d.Rules.IsMissing),
		sessions:  d.Sessions,
		layer2:    d.Layer2,
		echo:      d.Echo,
		relay:     d.Relay,
		passing:   d.Passing,
		tolerance: d.Tolerance,
		reporter:  d.Reporter,
		host:      d.Host,
		started:   time.Now(),
	}
}

// Start runs rounds until ctx ends.
func (l *Loop) Start(ctx context.Context) error {
	if err := l.inputs.awaitCRDs(ctx); err != nil && ctx.Err() == nil {
		return fmt.Errorf("watch Kubernetes: %w", err)
	}
	l.services.store.AwaitLists(ctx)
	for _, known := range []<-chan struct{}{l.inputs.linksRead, l.layer2.FirstSearchEnded()} {
		select {
		case <-ctx.Done():
			return nil
		case <-known:
		}
	}
	if ctx.Err() != nil { // the store may be incomplete
		return nil
	}
	l.inputs.changes.AddAll()
	pace := rate.NewLimiter(rate.Inf, roundBurst)
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-l.inputs.changes.pending:
		case <-l.layer2.Regraded():
			l.inputs.changes.addRegraded()
			continue
		}
		before := l.inputs.configuration
		if err := l.round(ctx); err != nil && ctx.Err() == nil {
			level.Error(l.logger).Log("msg", "cannot read cluster state", "error", err, "retry", roundRetry)
			time.AfterFunc(roundRetry, l.inputs.changes.AddAll)
		}
		pace.SetLimit(rate.Every(l.pause(before)))
		_ = pace.Wait(ctx) // it fails only when ctx ends
	}
}

// A round copies the lists of all routes and addresses, and may parse all objects. While changes
// keep coming, rounds therefore get rarer with the number of Services and parsed objects, and each
// handles more changes. The first roundBurst rounds do not wait.
const (
	roundBurst        = 5
	pausePerService   = 50 * time.Microsecond
	pausePerObject    = 500 * time.Microsecond
	longestRoundPause = 200 * time.Millisecond
)

// pause returns the pause after a round that began with the configuration "before".
func (l *Loop) pause(before *configuration) time.Duration {
	pause := time.Duration(1+len(l.services.known)) * pausePerService
	if c := l.inputs.configuration; c != before {
		objects := len(c.Pools) + len(c.L2Advertisements) + len(c.BGPAdvertisements) + len(c.Peers)
		pause += time.Duration(objects) * pausePerObject
	}
	return min(pause, longestRoundPause)
}

// roundRetry is the pause after a round that could not read its inputs.
const roundRetry = time.Second

func (l *Loop) round(ctx context.Context) (err error) {
	changed := l.inputs.changes.take()
	services, first := l.services.read(changed)
	l.decisions.history.record(services, l.layer2.Now())
	var events []ownership.Event
	for key := range services {
		if _, named := changed.services[key]; named || first {
			events = append(events, ownership.Service{Key: key, ServiceEndpoints: l.decisions.history.withChanges(key), ProxyPending: l.services.rules.IsMissing(key)})
		}
	}
	if changed.regraded || first {
		l.regrade(services)
	}
	if changed.all {
		events, err = l.readView(ctx, events)
	}
	l.reporter.Processed(max(1, len(services)), err)
	l.layer2.Post(events...)
	if err != nil || l.decisions.planner == nil { // the Secrets of the first configuration may still be being read; the next round follows
		return err
	}
	if len(l.decisions.planner.Peers()) > 0 {
		select { // a speaker waits here for a moment, when it starts or gets another pool
		case <-ctx.Done():
		case <-l.passing.Applied():
		}
	}
	verdicts := l.decisions.decide(services)
	if changed.all {
		l.sessions.SetTurns(l.decisions.planner.Turns(maps.Values(l.services.known)))
	}
	if len(verdicts) > 0 || changed.all {
		l.sessions.Set(l.decisions.routes.Sessions(l.decisions.planner.Peers()), l.inputs.links.Links())
	}
	for key, svc := range services {
		l.echo.SetService(key, echo.AddressesOf(&l.decisions.view, svc, l.decisions.verdicts[key]))
		l.relay.SetService(key, l.decisions.planner.Relays(svc))
	}
	l.reporter.AddBGP(verdicts, changed.all)
	return nil
}

// regrade takes the grades from layer 2. If they matter, it adds all Services to those of the round.
func (l *Loop) regrade(services servicestore.Services) {
	matters := l.decisions.setGrades(l.layer2.Grades())
	if matters {
		maps.Copy(services, l.services.known)
	}
}

// readView reads the configuration and the Nodes, and appends the event for layer 2.
func (l *Loop) readView(ctx context.Context, events []ownership.Event) ([]ownership.Event, error) {
	view, err := l.inputs.read(ctx, l.services.pools())
	c := l.inputs.configuration
	if err != nil || c == nil {
		return events, err
	}
	l.host.Update(ctx)
	l.reporter.ReportProblems(c.objects, c.problems)
	l.sessions.SetProblems(c.objects, c.problems)
	l.sessions.SetNodes(view.Nodes)
	l.decisions.setView(view)
	l.echo.SetNodes(view.Nodes)
	rings := secondchance.Config{Config: view.Config, Self: view.Node, Links: view.Links, Orphans: l.services.orphans(&view)}
	l.passing.SetConfig(rings, isDrained(view))
	tolerance := l.tolerance.Update(view.Nodes, view.Links)
	return append(events, ownership.Cluster{View: view, Tolerance: tolerance}), nil
}

// FollowLinks passes on each change of the links until ctx ends. Layer 2 must not wait for a round.
func (l *Loop) FollowLinks(ctx context.Context) error {
	markRead := sync.OnceFunc(func() { close(l.inputs.linksRead) })
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-l.inputs.links.Changed():
		}
		l.layer2.SetLinks(l.inputs.links.Links())
		l.echo.SetLinks(l.inputs.links.Links())
		l.inputs.changes.AddAll()
		markRead()
	}
}
