package main

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/deadpods"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
	"github.com/herald-lb/herald/internal/report"
)

const (
	// markPause is the shortest time between two removals on one node. Speakers wait longer after a false alarm, but their reports could be forged.
	markPause = 2 * time.Second
	// actionRetry is the pause after a failed attempt, and actionTimeout limits one attempt.
	actionRetry   = 250 * time.Millisecond
	actionTimeout = 5 * time.Second
	// maxAttempts limits the attempts for one verdict. An admission webhook may refuse the writes for good.
	maxAttempts = 12
)

// deadNodes follows the reports of the speakers, and acts once on each new verdict. It runs on every replica, because the leader may be on the
// dead node. It never insists: if a kubelet makes its pod ready again, that pod stays ready.
type deadNodes struct {
	logger    logger
	cache     client.Reader
	namespace string
	pods      *deadPods
	roster    func() lb.Roster
	changed   wake.Signal

	reports testimonies
	// lost and back hold the progress for each node of the last verdict. "marked" holds the time of the last removal on a node.
	lost, back map[lb.NodeName]*progress
	marked     map[lb.NodeName]time.Time
}

type progress struct {
	since    time.Time
	attempts int
}

func newDeadNodes(l logger, cache client.Reader, namespace string, pods *deadPods, roster func() lb.Roster) *deadNodes {
	return &deadNodes{logger: l, cache: cache, namespace: namespace, pods: pods, roster: roster, changed: wake.New(), marked: map[lb.NodeName]time.Time{}}
}

// watch runs until ctx ends. It waits while a permission or the CRD is missing.
func (d *deadNodes) watch(ctx context.Context, informers cache.Informers) error {
	allowed := access.Await(ctx, func(ctx context.Context) error {
		_, err := kube.PodsOn(ctx, d.pods.api, "-")
		if err == nil {
			_, err = kube.ConfigurationStates(ctx, d.pods.api, d.namespace)
		}
		return err
	}, func() {
		level.Info(d.logger).Log("msg", "pods of a dead node stay in Services until Kubernetes removes them: the ClusterRole dead-pods or the CRD of ConfigurationStates is missing")
	})
	if !allowed {
		return nil
	}
	err := kube.OnChange(ctx, informers, &v1beta1.ConfigurationState{}, func(before, after client.Object) {
		if !slices.Equal(silencesOf(before), silencesOf(after)) {
			d.changed.Notify()
		}
	})
	if err != nil && ctx.Err() == nil {
		return err
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-d.changed:
		}
		if pause := d.act(ctx, time.Now()); pause > 0 {
			time.AfterFunc(pause, d.changed.Notify)
		}
	}
}

func silencesOf(o client.Object) []lb.Silence {
	if state, ok := o.(*v1beta1.ConfigurationState); ok {
		return report.Decode(state).Silences
	}
	return nil
}

// act carries out the current verdict. It returns the pause before the next attempt, or 0 if nothing is left to do.
func (d *deadNodes) act(ctx context.Context, now time.Time) (pause time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, actionTimeout)
	defer cancel()
	v, err := d.judge(ctx, now)
	if err != nil {
		level.Debug(d.logger).Log("msg", "cannot read the reports of the speakers", "error", err) // the informers report an unreachable API server
		return actionRetry
	}
	try := func(p *progress, node lb.NodeName, action func() error) {
		if p.attempts++; p.attempts > maxAttempts {
			return
		}
		switch err := action(); {
		case err == nil:
			p.attempts = maxAttempts
		case p.attempts == maxAttempts:
			level.Error(d.logger).Log("msg", "cannot change the readiness of pods; it is left to Kubernetes", "node", node, "error", err)
		default:
			pause = actionRetry
		}
	}
	maps.DeleteFunc(d.marked, func(_ lb.NodeName, at time.Time) bool { return now.Sub(at) >= markPause })
	lost, back := map[lb.NodeName]*progress{}, map[lb.NodeName]*progress{}
	for _, loss := range v.Lost {
		p := carryOver(lost, d.lost, loss.Node, now)
		if p.attempts == 0 {
			if _, recent := d.marked[loss.Node]; recent {
				pause = actionRetry
				continue
			}
			d.marked[loss.Node] = now
		}
		try(p, loss.Node, func() error { return d.pods.takeOut(ctx, loss, p.since.Add(-loss.Silent), v.Suspected) })
	}
	for _, node := range v.Suspected { // a witness can drop out and count again, with the same old report
		if p := d.lost[node]; p != nil {
			lost[node] = p
		}
	}
	for _, node := range v.Back {
		try(carryOver(back, d.back, node, now), node, func() error { return d.pods.putBack(ctx, node) })
	}
	d.lost, d.back = lost, back
	return pause
}

// carryOver copies the progress for a node from the last verdict, or begins it.
func carryOver(next, last map[lb.NodeName]*progress, node lb.NodeName, now time.Time) *progress {
	if next[node] = last[node]; next[node] == nil {
		next[node] = &progress{since: now}
	}
	return next[node]
}

func (d *deadNodes) judge(ctx context.Context, now time.Time) (deadpods.Verdict, error) {
	var nodes corev1.NodeList
	// The informer only wakes this replica up. If the replica was cut off, the informer replays reports that are over.
	states, err := kube.ConfigurationStates(ctx, d.pods.api, d.namespace)
	if err := errors.Join(err, d.cache.List(ctx, &nodes, client.UnsafeDisableDeepCopy)); err != nil {
		return deadpods.Verdict{}, err
	}
	return d.reports.judge(nodes.Items, d.roster(), kube.SpeakerStates(states, nodes.Items), now), nil
}
