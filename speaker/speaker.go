package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/layer2"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// speaker decides what this node announces. Each round reads what changed, decides, applies the result to layer 2 and BGP,
// and reports it. Its state belongs to the goroutine of Start, which never waits for the API server or the network.
type speaker struct {
	logger    logger
	inputs    *inputs
	services  services
	decisions *decisions
	announcer *layer2.Announcer
	sessions  *sessions
	durations *durations
	reporter  *reporter
	nodeCheck nodeCheck
	// holdsBack means that this node does not answer for all of its addresses yet: see decisions.answered.
	holdsBack bool
	started   time.Time
	// opening is the time when the speaker first had what it needs to open its BGP sessions: a plan, and permission to read the passwords.
	opening atomic.Pointer[time.Time]
	// nextRole is the time of the next change of a layer 2 role. scheduleRound has scheduled a round for that time.
	nextRole time.Time
}

func newSpeaker(l logger, in *inputs, a *layer2.Announcer, s *sessions, r *reporter) *speaker {
	in.durations.tookOver = r.tookOver
	rules := newProxyRules(in.ownAddress, in.changes.addService)
	return &speaker{
		logger: l, inputs: in, decisions: newDecisions(in.changes.addServiceLater, rules.isMissing),
		services:  services{cache: in.cache, class: in.options.LoadBalancerClass, node: in.options.node, rules: rules},
		announcer: a, sessions: s, durations: in.durations, reporter: r, started: time.Now(),
	}
}

// ready reports whether the first plan is in place. A rolling update continues with the next node only when this speaker is ready. The speaker
// therefore also waits for its BGP sessions, so that routers never lose the routes of several nodes at the same time.
func (s *speaker) ready(*http.Request) error {
	if !s.announcer.Ready() {
		return errors.New("the sockets for announcements are not open yet")
	}
	return s.sessionsReady()
}

const (
	// sessionsWait bounds how long the first attempt to open the BGP sessions delays a rolling update. The limit is
	// needed because a router may be down.
	sessionsWait = 10 * time.Second
	// permissionWait bounds how long a rolling update waits for the permission to read BGP passwords. After an upgrade,
	// only the new controller grants this permission, and its image may still have to be pulled.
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
	if now.Sub(*since) < sessionsWait && (s.inputs.secrets.Missing() || s.sessions.opening()) {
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
	nodeCheck := time.NewTicker(nodeCheckInterval)
	defer nodeCheck.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-nodeCheck.C:
			s.checkNode(ctx)
			s.learnNeighbors()
			continue
		case <-s.announcer.Changed():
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
	s.apply(verdicts, ended, changed)
	for _, c := range verdicts {
		s.reporter.report(*c)
	}
	// Moves are reported last, because client-go drops events when there are too many at once. The other events matter more.
	for _, c := range verdicts {
		s.reportMove(*c, changed.since)
	}
	if changed.all {
		s.learnNeighbors()
		s.checkInPlace()
		s.reporter.reportedAll()
	}
	return nil
}

// wasReplaced reports whether, since the last call, other nodes have taken over the addresses of this node because this speaker did not answer.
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
	s.sessions.setProblems(c.objects, c.problems)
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

// apply passes all announcements to layer 2, and all routes to BGP, if any of them changed.
func (s *speaker) apply(verdicts []*change, ended []plan.EndedMove, changed batch) {
	layer2, bgp := changed.all || len(ended) > 0 || s.holdsBack, changed.all
	for _, c := range verdicts {
		s.durations.verdictsChanged(*c, func(a netip.Addr) loss { return s.lossOf(*c, a, changed.since) })
		layer2, bgp = layer2 || c.layer2, bgp || c.bgp
	}
	for _, e := range ended {
		if e.LastOwner != s.inputs.options.node {
			s.durations.ownerLost(e.Address, loss{e.Reason, changed.since})
		}
	}
	if layer2 {
		now := time.Now()
		var announcements []lb.Announcement
		announcements, s.holdsBack = s.decisions.answered(now)
		s.announcer.Set(s.inputs.links.opened, announcements)
		s.scheduleRound(s.decisions.moves.Next(now))
	}
	if bgp {
		s.sessions.set(s.decisions.routes.Sessions(s.decisions.planner.Peers()), s.inputs.links.Links())
	}
}

// scheduleRound schedules a round for the time when the role of this node changes for an address.
func (s *speaker) scheduleRound(at time.Time) {
	if !at.IsZero() && !at.Equal(s.nextRole) {
		s.nextRole = at
		time.AfterFunc(time.Until(at), s.inputs.changes.addAll)
	}
}

// checkInPlace tells the other speakers when this node answers for all addresses that it owns. The other speakers then withdraw these addresses. If
// this node cannot answer on a link, checkInPlace starts a round instead, which leaves the addresses of that link to other nodes.
func (s *speaker) checkInPlace() {
	inPlace := s.announcer.InPlace() // read this first, so that links.current then sees all links that failed
	own := s.decisions.view.Reports[s.inputs.options.node].Networks
	switch {
	case !s.inputs.links.current(s.decisions.view.Links), slices.ContainsFunc(own, s.inputs.isTaken):
		s.inputs.changes.addAll()
	case inPlace:
		s.inputs.gossip.setInPlace(own)
	}
}
