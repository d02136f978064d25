package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log/level"
	"golang.org/x/time/rate"

	"github.com/herald-lb/herald/internal/l2/driver"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/speaker/nodecheck"
	"github.com/herald-lb/herald/internal/speaker/reporter"
	"github.com/herald-lb/herald/internal/speaker/servicestore"
	"github.com/herald-lb/herald/internal/speaker/sessions"
)

// speaker reads what has changed in Kubernetes, and decides about BGP. In each round, [inputs] and [services] read, [decisions] decides, and
// [reporter] reports in the background. Layer 2 gets the same changes, and decides in its own goroutine: see [ownership.Machine]. The goroutine of
// Start never waits for the API server, the network or the kernel.
type speaker struct {
	logger    logger
	inputs    *inputs
	services  services
	decisions *decisions
	sessions  *sessions.Sessions
	layer2    *driver.Driver
	tolerance *nodecheck.PauseTolerance
	reporter  *reporter.Reporter
	host      *nodecheck.HostReport
	started   time.Time
	// opening is the time when the speaker became able to open its BGP sessions. For that, it needs a plan and permission to read the passwords.
	opening atomic.Pointer[time.Time]
}

func newSpeaker(l logger, in *inputs, store *servicestore.Store, s *sessions.Sessions, layer2 *driver.Driver, r *reporter.Reporter) *speaker {
	rules := nodecheck.NewProxyRules(in.options.node, in.options.hostAddress(), in.links, in.changes.addService)
	return &speaker{
		logger: l, inputs: in, decisions: newDecisions(in.changes.addServiceLater, rules.IsMissing),
		services: services{store: store, rules: rules},
		sessions: s, layer2: layer2, tolerance: nodecheck.NewPauseTolerance(in.options.node, in.options.pauseTolerance, "/sys", r),
		reporter: r, host: nodecheck.NewHostReport(in.options.hostReport(), in.cache, in.links, r.State()), started: time.Now(),
	}
}

// ready reports whether the first plan is in place. A rolling update continues with the next node only when this speaker is ready. The speaker
// therefore also waits for its BGP sessions, so that routers never lose the routes of several nodes at the same time.
func (s *speaker) ready(*http.Request) error {
	if !s.reporter.Layer2Started() || !s.layer2.Announcer.Ready() {
		return errors.New("the speaker does not announce yet")
	}
	return s.sessionsReady()
}

const (
	// sessionsWait bounds how long the first attempt to open the BGP sessions delays a rolling update. The limit is
	// needed because a router may be down.
	sessionsWait = 10 * time.Second
	// permissionWait bounds how long a rolling update waits for the permission to read BGP passwords. After an upgrade,
	// the permission is missing until the new controller runs, and the controller's image may still have to be pulled.
	permissionWait = 5 * time.Minute
)

func (s *speaker) sessionsReady() error {
	now := time.Now()
	if now.Sub(s.started) < permissionWait && s.inputs.secrets.Denied() {
		s.opening.Store(nil)
		return errors.New("waiting for the controller to grant permission to read a BGP password")
	}
	since := s.opening.Load()
	if since == nil {
		since = &now
		s.opening.Store(since)
	}
	if now.Sub(*since) < sessionsWait && (s.inputs.secrets.Missing() || s.sessions.Opening()) {
		return errors.New("the BGP sessions are being opened")
	}
	return nil
}

// Start runs rounds until ctx ends.
func (s *speaker) Start(ctx context.Context) error {
	if err := s.inputs.awaitCRDs(ctx); err != nil && ctx.Err() == nil {
		return fmt.Errorf("watch Kubernetes: %w", err)
	}
	s.services.store.AwaitLists(ctx)
	for _, known := range []<-chan struct{}{s.inputs.linksRead, s.layer2.Searched()} {
		select {
		case <-ctx.Done():
			return nil
		case <-known:
		}
	}
	if ctx.Err() != nil { // the store may be incomplete
		return nil
	}
	s.inputs.changes.addAll()
	for pace := rate.NewLimiter(rate.Inf, roundBurst); ; _ = pace.Wait(ctx) { // it fails only when ctx ends
		select {
		case <-ctx.Done():
			return nil
		case <-s.inputs.changes.pending:
		}
		if err := s.round(ctx); err != nil && ctx.Err() == nil {
			level.Error(s.logger).Log("msg", "cannot read cluster state", "error", err, "retry", roundRetry)
			time.AfterFunc(roundRetry, s.inputs.changes.addAll)
		}
		pace.SetLimit(rate.Every(min(time.Duration(1+len(s.services.known))*pausePerService, longestRoundPause)))
	}
}

// A round copies the lists of all routes and addresses. While changes keep coming, rounds therefore get rarer with the number of Services, and
// each handles more changes. The first roundBurst rounds do not wait.
const roundBurst, pausePerService, longestRoundPause = 5, 50 * time.Microsecond, 200 * time.Millisecond

// roundRetry is the pause after a round that could not read its inputs.
const roundRetry = time.Second

func (s *speaker) round(ctx context.Context) (err error) {
	changed := s.inputs.changes.take()
	if changed.lastValid && !changed.all {
		changed.all = s.inputs.configurationChanged(ctx, s.services.pools())
	}
	services, first := s.services.read(changed)
	var events []ownership.Event
	for key, svc := range services {
		if _, named := changed.services[key]; named || first {
			events = append(events, ownership.Service{Key: key, ServiceEndpoints: svc, Pending: s.services.rules.IsMissing(key)})
		}
	}
	if changed.all {
		events, err = s.readView(ctx, events)
	}
	s.reporter.Processed(max(1, len(services)), err)
	s.layer2.Post(events...)
	if err != nil || s.decisions.planner == nil { // the Secrets of the first configuration may still be being read; the next round follows
		return err
	}
	verdicts := s.decisions.decide(services)
	if len(verdicts) > 0 || changed.all {
		s.sessions.Set(s.decisions.routes.Sessions(s.decisions.planner.Peers()), s.inputs.links.Links())
	}
	s.reporter.AddBGP(verdicts, changed.all)
	return nil
}

// readView reads the configuration and the Nodes, and appends the event for layer 2.
func (s *speaker) readView(ctx context.Context, events []ownership.Event) ([]ownership.Event, error) {
	view, err := s.inputs.read(ctx, s.services.pools())
	c := s.inputs.configuration
	if err != nil || c == nil {
		return events, err
	}
	s.host.Update(ctx)
	s.reporter.ReportProblems(c.objects, c.problems)
	s.sessions.SetProblems(c.objects, c.problems)
	s.decisions.setView(view)
	return append(events, ownership.Cluster{View: view, Tolerance: s.tolerance.Update(view.Nodes, view.Links)}), nil
}

// followLinks passes on each change of the links until ctx ends. Layer 2 must not wait for a round.
func (s *speaker) followLinks(ctx context.Context) error {
	for read := sync.OnceFunc(func() { close(s.inputs.linksRead) }); ; read() {
		select {
		case <-ctx.Done():
			return nil
		case <-s.inputs.links.Changed():
		}
		s.layer2.SetLinks(s.inputs.links.Links())
		s.inputs.changes.addAll()
	}
}
