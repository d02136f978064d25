package nodefailure

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/deadpods"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report/event"
)

const (
	// markPause is the shortest time between two removals on one node. Speakers wait longer after a
	// false alarm, but their reports could be forged.
	markPause = 2 * time.Second
	// kubernetesFirst is how long the slices are left to the EndpointSlice controller. It needs
	// less for a few Services, and it records a warning on a Service if it loses a race for the slice.
	kubernetesFirst = 50 * time.Millisecond
	// markCheck is the time between two looks at endpoints that have Herald's mark.
	markCheck = 2 * time.Second
)

// marker is the consumer for pods and their endpoints. It acts once on each new verdict about a
// node, and never insists: if a kubelet makes its pod ready again, that pod stays ready, and its
// endpoints follow.
type marker struct {
	logger    log.Logger
	pods      *deadPods
	endpoints *deadEndpoints
	stages    []scopeReader
	// lost and back hold the progress for each node of the last verdict. "marked" holds the time of
	// the last removal on a node.
	lost   map[lb.NodeName]*removalProgress
	back   map[lb.NodeName]*attempts
	marked map[lb.NodeName]time.Time
	// watched holds the nodes whose endpoints may have Herald's mark. The EndpointSlice controller
	// ends that when it looks at the slices.
	watched map[lb.NodeName]markWatch
}

type removalProgress struct {
	since  time.Time
	begun  bool
	stages []stageProgress
}

type stageProgress struct {
	scope scope
	// scopeIsComplete means that further attempts need not read the scope again.
	scopeIsComplete bool
	pods, endpoints attempts
	share           share
}

type markWatch struct {
	due time.Time
	// written are the pods that this replica has just put back.
	written []*corev1.Pod
	// early means that a list may not show the latest marks yet, so that another look must follow.
	early   bool
	failing bool
}

func newMarker(l log.Logger, pods *deadPods, endpoints *deadEndpoints, stages []scopeReader) *marker {
	return &marker{
		logger: l, pods: pods, endpoints: endpoints, stages: stages,
		marked: map[lb.NodeName]time.Time{}, watched: map[lb.NodeName]markWatch{},
	}
}

// act carries out a verdict. It returns the pause before the next attempt, or 0 if nothing is left
// to do.
func (m *marker) act(ctx context.Context, v deadpods.Verdict, now time.Time) time.Duration {
	afterTakeOut := m.takeOut(ctx, v, now)
	afterPutBack := m.putBack(ctx, v.Back, now)
	afterChecks := m.checkMarks(ctx, now)
	return soonest(afterTakeOut, afterPutBack, afterChecks)
}

func (m *marker) takeOut(ctx context.Context, v deadpods.Verdict, now time.Time) (pause time.Duration) {
	maps.DeleteFunc(m.marked, func(_ lb.NodeName, at time.Time) bool { return now.Sub(at) >= markPause })
	lost := map[lb.NodeName]*removalProgress{}
	for _, node := range v.Suspected { // a witness can drop out and count again, with the same old report
		if p := m.lost[node]; p != nil {
			lost[node] = p
		}
	}
	var begun []deadpods.Loss
	for _, loss := range v.Lost {
		p := lost[loss.Node]
		if p == nil {
			level.Info(m.logger).Log("msg", "a node counts as dead", "node", loss.Node, "witnesses", lb.JoinNames(loss.Witnesses))
			p = &removalProgress{since: now, stages: make([]stageProgress, len(m.stages))}
			lost[loss.Node] = p
		}
		if !p.begun {
			if _, recent := m.marked[loss.Node]; recent {
				pause = actionRetry
				continue
			}
			m.marked[loss.Node] = now
			p.begun = true
		}
		begun = append(begun, loss)
	}
	m.lost = lost
	for stage, read := range m.stages {
		readOnce := sync.OnceValues(func() (scope, error) { return read(ctx) })
		var unfinished time.Duration
		for _, loss := range begun {
			again := m.takeOutOf(ctx, loss, stage, readOnce, v.Suspected, now)
			unfinished = soonest(unfinished, again)
		}
		if unfinished > 0 { // the next stage would compete for the API server
			return soonest(pause, unfinished)
		}
	}
	return pause
}

// takeOutOf marks the pods of one node, and then their endpoints. Each has its own attempts, so
// that a refused slice marks no pod again.
func (m *marker) takeOutOf(
	ctx context.Context, loss deadpods.Loss, stage int, readScope func() (scope, error),
	suspected []lb.NodeName, now time.Time,
) (pause time.Duration) {
	since := m.lost[loss.Node].since.Add(-loss.Silent)
	p := &m.lost[loss.Node].stages[stage]
	var done removal
	if !p.pods.over {
		pause = p.pods.try(func() (err error) {
			var unread error
			if !p.scopeIsComplete {
				p.scope, unread = readScope()
				p.scopeIsComplete = unread == nil
			}
			done, err = m.pods.takeOut(ctx, target{loss, p.scope, suspected}, since, &p.share)
			return errors.Join(unread, err)
		}, m.giveUp("pods", loss.Node))
		defer m.pods.recordEvents(ctx, done) // the API server has more urgent work before
		p.endpoints = attempts{}
		if len(done.pods) == 0 || p.share.left > 0 { // the replica that marks the pods goes first
			return actionRetry
		}
		time.Sleep(kubernetesFirst)
	}
	again := p.endpoints.try(func() error {
		m.watched[loss.Node] = markWatch{due: now.Add(markCheck)}
		return m.endpoints.takeOut(ctx, target{loss, p.scope, suspected}, done.pods)
	}, m.giveUp("endpoints", loss.Node))
	return soonest(pause, again)
}

func (m *marker) putBack(ctx context.Context, nodes []lb.NodeName, now time.Time) (pause time.Duration) {
	back := map[lb.NodeName]*attempts{}
	for _, node := range nodes {
		back[node] = m.back[node]
		if back[node] == nil {
			back[node] = &attempts{}
		}
		again := back[node].try(func() error {
			written, err := m.pods.putBack(ctx, node)
			m.watched[node] = markWatch{due: now, written: written, early: true}
			return err
		}, m.giveUp("pods", node))
		pause = soonest(pause, again)
	}
	m.back = back
	return pause
}

// checkMarks puts back the endpoints of pods that are ready again, whoever has made them so. It
// goes on for as long as a mark is left.
func (m *marker) checkMarks(ctx context.Context, now time.Time) (pause time.Duration) {
	for node, watch := range m.watched {
		if now.Before(watch.due) {
			pause = soonest(pause, watch.due.Sub(now))
			continue
		}
		waiting, err := m.endpoints.putBack(ctx, node, watch.written)
		if err != nil && !watch.failing {
			level.Info(m.logger).Log("msg", "cannot put back endpoints now", "node", node, "error", err)
		}
		isOver := (err == nil && !waiting && !watch.early) || access.Denied(err)
		if isOver {
			delete(m.watched, node)
			continue
		}
		m.watched[node] = markWatch{due: now.Add(markCheck), failing: err != nil}
		pause = soonest(pause, markCheck)
	}
	return pause
}

func (m *marker) giveUp(what string, node lb.NodeName) func(error) {
	return func(err error) {
		level.Error(m.logger).Log("msg", "cannot change the readiness of "+what+"; it is left to Kubernetes", "node", node, "error", err)
		message := fmt.Sprintf("cannot change the readiness of the %s on node %q; it is left to Kubernetes: %v", what, node, err)
		m.pods.events.Record(kube.NodeReference(node), event.Warning(lb.MarksFailed, message, event.Facts{}))
	}
}
