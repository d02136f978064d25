package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log/level"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cluster"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/wake"
)

// sessionStates writes the BGPSessionStates of this node. The CRD and the permission to use it may be
// missing when the speaker starts: older manifests lack both. The objects are written as soon as both exist.
type sessionStates struct {
	logger  logger
	manager ctrl.Manager
	options options
	changed wake.Signal
	latest  atomic.Pointer[[]lb.SessionState]
	// writer writes the objects. It is nil while the CRD or the permission is missing.
	writer atomic.Pointer[kube.BGPSessionStates]
}

func newSessionStates(l logger, mgr ctrl.Manager, o options) *sessionStates {
	return &sessionStates{logger: l, manager: mgr, options: o, changed: wake.New()}
}

// set replaces the states to write. It does not block.
func (s *sessionStates) set(states []lb.SessionState) {
	s.latest.Store(&states)
	s.changed.Notify()
}

// contested returns the number of BGPSessionStates that another program keeps changing.
func (s *sessionStates) contested() map[string]int {
	if w := s.writer.Load(); w != nil {
		return w.Contested()
	}
	return nil
}

// contestedBy returns the programs that keep changing BGPSessionStates. The key of the map is the kind.
func (s *sessionStates) contestedBy() map[string][]string {
	if w := s.writer.Load(); w != nil {
		return w.ContestedBy()
	}
	return nil
}

// sessionStatesRetry is the pause after a failed attempt to watch the BGPSessionStates.
const sessionStatesRetry = 5 * time.Second

// Start writes the objects until ctx ends.
func (s *sessionStates) Start(ctx context.Context) error {
	for kube.AwaitReadable(ctx, s.manager.GetAPIReader(), s.options.Namespace, s.logMissing, &v1beta1.BGPSessionStateList{}) {
		if err := s.run(ctx); err != nil {
			level.Error(s.logger).Log("msg", "BGPSessionStates are not written", "error", err, "retry", sessionStatesRetry)
			wake.Pause(ctx, sessionStatesRetry)
		}
	}
	return nil
}

func (s *sessionStates) logMissing() {
	level.Info(s.logger).Log("msg", "BGPSessionStates are not written: the CRD or the permission to read it is missing")
}

// run writes the objects until ctx ends or their cache fails.
func (s *sessionStates) run(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	c, err := cluster.New(s.manager.GetConfig(), func(co *cluster.Options) {
		co.Scheme, co.Logger, co.Cache = s.manager.GetScheme(), s.manager.GetLogger(), kube.SessionCacheOptions(s.options.Namespace, s.options.node)
	})
	if err != nil {
		return fmt.Errorf("set up the cache of BGPSessionStates: %w", err)
	}
	writer := kube.NewBGPSessionStates(s.logger, c, s.options.Namespace, s.options.PodName, s.options.node)
	if err := writer.Watch(ctx, c); err != nil {
		return fmt.Errorf("watch BGPSessionStates: %w", err)
	}
	s.writer.Store(writer)
	defer s.writer.Store(nil)
	var running sync.WaitGroup
	running.Go(func() {
		defer stop()
		err = c.Start(ctx)
	})
	if c.GetCache().WaitForCacheSync(ctx) {
		running.Go(func() { _ = writer.Start(ctx) }) // it ends with ctx and returns nil
		s.forward(ctx, writer)
	}
	running.Wait()
	return err
}

// forward passes the latest states to the writer until ctx ends.
func (s *sessionStates) forward(ctx context.Context, writer *kube.BGPSessionStates) {
	for ctx.Err() == nil {
		if latest := s.latest.Load(); latest != nil {
			writer.Report(*latest)
		}
		select {
		case <-ctx.Done():
		case <-s.changed:
		}
	}
}
