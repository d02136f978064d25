package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/lb"
)

// speaker decides what this node announces. In each round, [inputs] and [services] read what changed, [decisions] decides, [applier] passes the
// result to layer 2 and BGP, and [reporter] reports it in the background. The goroutine of Start never waits for the API server, the
// network or the kernel.
type speaker struct {
	logger    logger
	inputs    *inputs
	services  services
	decisions *decisions
	applier   applier
	reporter  *reporter
	nodeCheck *nodeCheck
	started   time.Time
	// opening is the time when the speaker became able to open its BGP sessions. For that, it needs a plan and permission to read the passwords.
	opening atomic.Pointer[time.Time]
}

func newSpeaker(l logger, in *inputs, s *sessions, r *reporter) *speaker {
	rules := newProxyRules(in.ownAddress, in.changes.addService)
	return &speaker{
		logger: l, inputs: in, decisions: newDecisions(in.changes.addServiceLater, rules.isMissing),
		services:  services{cache: in.cache, class: in.options.LoadBalancerClass, node: in.options.node, rules: rules},
		applier:   applier{announcer: in.links.announcer, sessions: s, links: in.links, startRound: in.changes.addAll},
		nodeCheck: newNodeCheck(in.cache, in.links, r),
		reporter:  r, started: time.Now(),
	}
}

// ready reports whether the first plan is in place. A rolling update continues with the next node only when this speaker is ready. The speaker
// therefore also waits for its BGP sessions, so that routers never lose the routes of several nodes at the same time.
func (s *speaker) ready(*http.Request) error {
	if !s.applier.announcer.Ready() {
		return errors.New("the sockets for announcements are not open yet")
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
	if now.Sub(*since) < sessionsWait && (s.inputs.secrets.Missing() || s.applier.sessions.opening()) {
		return errors.New("the BGP sessions are being opened")
	}
	return nil
}

// Start runs rounds until ctx ends. It withdraws nothing: the announcer answers until other nodes have taken over.
func (s *speaker) Start(ctx context.Context) error {
	if err := s.inputs.awaitCRDs(ctx); err != nil && ctx.Err() == nil {
		return fmt.Errorf("watch Kubernetes: %w", err)
	}
	if !s.inputs.wait(ctx) {
		return nil
	}
	s.inputs.changes.addAll()
	for {
		select {
		case <-ctx.Done():
			return nil
		case reply := <-s.nodeCheck.requests:
			reply <- s.decisions.serviceAddresses(s.inputs.links.Links())
			continue
		case <-s.inputs.table.refreshed:
			s.inputs.watchNeighbors(s.applier.announcer.WithoutSilent(s.inputs.links.Links()))
			continue
		case <-s.applier.announcer.Changed():
			s.checkInPlace()
			continue
		case <-s.inputs.changes.pending:
		case <-s.inputs.links.Changed():
			s.inputs.changes.addAll()
		case <-s.inputs.gossip.changed():
			s.inputs.changes.addAll()
		case <-s.inputs.neighbors.Changed():
			s.inputs.changes.addAll()
		}
		if err := s.round(ctx); err != nil && ctx.Err() == nil {
			level.Error(s.logger).Log("msg", "cannot read cluster state", "error", err, "retry", roundRetry)
			s.services.known = nil // the round may have missed changes
			time.AfterFunc(roundRetry, s.inputs.changes.addAll)
		}
	}
}

// roundRetry is the pause after a round that could not read its inputs.
const roundRetry = time.Second

func (s *speaker) round(ctx context.Context) error {
	changed := s.inputs.changes.take()
	if changed.lastValid && !changed.all {
		changed.all = s.inputs.configurationChanged(ctx, s.services.pools())
	}
	services, err := s.readServices(ctx, changed)
	s.reporter.metrics.Processed(max(1, len(services)), err)
	if err != nil {
		return err
	}
	if changed.all {
		if err := s.readView(ctx); err != nil {
			return err
		}
	}
	if s.decisions.planner == nil {
		return nil // the Secrets of the first configuration are still being read; the next round follows
	}
	if !s.decisions.knowsOwners || changed.all && s.wasReplaced() {
		s.decisions.learnOwners(services, s.inputs.kept)
	}
	verdicts := s.decisions.decide(services)
	ended := s.decisions.moves.Update(s.decisions.planner, s.decisions.ownerships(services, verdicts), time.Now())
	s.beginMeasurements(verdicts, ended, changed.since)
	s.applier.apply(s.decisions, verdicts, changed.all || len(ended) > 0, changed.all)
	s.reporter.add(roundResult{verdicts, s.moves(verdicts, changed.since), changed.all})
	if changed.all {
		s.inputs.table.requested.Notify()
		s.checkInPlace()
	}
	return nil
}

// wasReplaced reports whether other nodes have taken over this node's addresses since the last call. They do so if they cannot reach this speaker.
func (s *speaker) wasReplaced() bool {
	m := s.inputs.gossip.members
	return m != nil && m.Replaced()
}

func (s *speaker) readView(ctx context.Context) error {
	view, err := s.inputs.read(ctx, s.services.pools())
	c := s.inputs.configuration
	if err != nil || c == nil {
		return err
	}
	s.reporter.reportProblems(c.objects, c.problems, s.inputs.gossip.hasSpeaker)
	s.applier.sessions.setProblems(c.objects, c.problems)
	s.decisions.setView(view)
	return nil
}

// readServices returns the changed Services, and the Services that share an address with them.
func (s *speaker) readServices(ctx context.Context, changed batch) (map[lb.ServiceKey]observed, error) {
	services, err := s.services.read(ctx, changed)
	if err != nil {
		return nil, err
	}
	if changed.all {
		s.decisions.addDeleted(services)
	}
	sharing, err := s.services.some(ctx, s.decisions.setAddresses(services))
	maps.Copy(services, sharing)
	return services, err
}

// checkInPlace notifies the other speakers as soon as this node answers for all addresses that it owns. The other speakers then withdraw these
// addresses. If this node cannot answer on a link, checkInPlace only starts a round. That round leaves the addresses of the link to other nodes.
func (s *speaker) checkInPlace() {
	inPlace := s.applier.announcer.InPlace() // read this first, so that links.current then sees all links that failed
	own := s.decisions.view.Reports[s.inputs.options.node].Networks
	switch {
	case !s.inputs.links.current(s.decisions.view.Links), slices.ContainsFunc(own, s.inputs.isTaken):
		s.inputs.changes.addAll()
	case inPlace:
		s.inputs.gossip.setInPlace(own)
	}
}
