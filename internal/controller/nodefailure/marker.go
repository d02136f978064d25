package nodefailure

import (
	"context"
	"maps"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/controller/deadpods"
	"github.com/herald-lb/herald/internal/lb"
)

// markPause is the shortest time between two removals on one node. Speakers wait longer after a false alarm, but their reports could be forged.
const markPause = 2 * time.Second

// marker is the consumer for pods. It acts once on each new verdict about a node, and never insists: if a kubelet makes its pod ready again,
// that pod stays ready.
type marker struct {
	logger log.Logger
	pods   *deadPods
	// lost and back hold the progress for each node of the last verdict. "marked" holds the time of the last removal on a node.
	lost, back map[lb.NodeName]*progress
	marked     map[lb.NodeName]time.Time
}

type progress struct {
	since time.Time
	attempts
}

func newMarker(l log.Logger, pods *deadPods) *marker {
	return &marker{logger: l, pods: pods, marked: map[lb.NodeName]time.Time{}}
}

// act carries out a verdict. It returns the pause before the next attempt, or 0 if nothing is left to do.
func (m *marker) act(ctx context.Context, v deadpods.Verdict, now time.Time) time.Duration {
	afterTakeOut := m.takeOut(ctx, v, now)
	afterPutBack := m.putBack(ctx, v.Back, now)
	return max(afterTakeOut, afterPutBack)
}

func (m *marker) takeOut(ctx context.Context, v deadpods.Verdict, now time.Time) (pause time.Duration) {
	maps.DeleteFunc(m.marked, func(_ lb.NodeName, at time.Time) bool { return now.Sub(at) >= markPause })
	lost := map[lb.NodeName]*progress{}
	for _, node := range v.Suspected { // a witness can drop out and count again, with the same old report
		if p := m.lost[node]; p != nil {
			lost[node] = p
		}
	}
	for _, loss := range v.Lost {
		p := continued(m.lost[loss.Node], now)
		lost[loss.Node] = p
		if p.count == 0 {
			if _, recent := m.marked[loss.Node]; recent {
				pause = actionRetry
				continue
			}
			m.marked[loss.Node] = now
		}
		takeOut := func() error { return m.pods.takeOut(ctx, loss, p.since.Add(-loss.Silent), v.Suspected) }
		again := p.try(takeOut, m.giveUp(loss.Node))
		pause = max(pause, again)
	}
	m.lost = lost
	return pause
}

func (m *marker) putBack(ctx context.Context, nodes []lb.NodeName, now time.Time) (pause time.Duration) {
	back := map[lb.NodeName]*progress{}
	for _, node := range nodes {
		back[node] = continued(m.back[node], now)
		again := back[node].try(func() error { return m.pods.putBack(ctx, node) }, m.giveUp(node))
		pause = max(pause, again)
	}
	m.back = back
	return pause
}

func (m *marker) giveUp(node lb.NodeName) func(error) {
	return func(err error) {
		level.Error(m.logger).Log("msg", "cannot change the readiness of pods; it is left to Kubernetes", "node", node, "error", err)
	}
}

// continued returns the progress from the last verdict, or begins it.
func continued(last *progress, now time.Time) *progress {
	if last == nil {
		return &progress{since: now}
	}
	return last
}
