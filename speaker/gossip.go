package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/l2/driver"
	"github.com/herald-lb/herald/internal/l2/gossip"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/l2/responder"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/speaker/reporter"
)

// gossipHooks connect gossip with the rest of the speaker.
type gossipHooks struct {
	// foundPods gets the first list of the speaker pods.
	foundPods func(ownership.Pods)
	// pinged reports whether some other node answers pings.
	pinged func() bool
	// leaving is called when the speaker begins to leave the ring.
	leaving func()
}

// newMembers returns nil if gossip is off. Every Node then counts as having a speaker.
func newMembers(l logger, api, cache client.Reader, o options, hooks gossipHooks) (*gossip.Members, error) {
	if o.gossip.labels == "" || o.gossip.bindAddr == "" {
		level.Info(l).Log("msg", "gossip is off: addresses of a failed node move only when its Node object is deleted")
		return nil, nil
	}
	selector, err := labels.Parse(o.gossip.labels)
	if err != nil {
		return nil, fmt.Errorf("--ml-labels: %w", err)
	}
	key, err := o.gossip.secretKey()
	if err != nil {
		return nil, fmt.Errorf("--ml-secret-key-path: %w", err)
	}
	overrides, err := readOptional(memberlistFile)
	if err != nil {
		return nil, err
	}
	pods := &speakerPods{api: api, cache: cache, options: o, selector: selector, uptime: readUptime, found: hooks.foundPods}
	m, err := gossip.New(l, gossip.Config{
		NodeName: string(o.node), BindAddr: o.gossip.bindAddr, BindPort: o.gossip.bindPort,
		SecretKey: key, WAN: o.gossip.wan, Watched: o.watchInterval > 0, Overrides: overrides,
		Leaving: func() []byte {
			defer hooks.leaving()
			return driver.LeaveMessage(o.node, mayReturn(l, api, o, hooks.pinged))
		},
	}, pods.addresses)
	if err != nil {
		return nil, fmt.Errorf("set up gossip: %w", err)
	}
	return m, nil
}

func newDriver(l logger, o options, m *gossip.Members, a *responder.Announcer, r *reporter.Reporter) *driver.Driver {
	machine := ownership.Config{Self: ownership.Peer{Name: o.node}, Interval: o.watchInterval, Pings: o.pings, RestartTime: o.restartTime}
	return driver.New(l, driver.Config{Machine: machine, Members: m, Announcer: a, Observe: r.AddLayer2})
}

// mayReturn reports whether the other nodes should wait for a new speaker on this node. Waiting keeps client connections open. The DaemonSet
// replaces a deleted pod, but not a pod that stops together with its node. If the API server does not answer in time, the others should wait only if
// pings work. Otherwise, they would not notice a shutdown of this node.
func mayReturn(l logger, pods client.Reader, o options, pinged func() bool) bool {
	ctx, cancel := context.WithTimeout(context.Background(), replacedTimeout)
	defer cancel()
	var list corev1.PodList
	if err := pods.List(ctx, &list, client.InNamespace(o.Namespace), client.MatchingFields{"metadata.name": o.PodName}); err != nil {
		level.Info(l).Log("msg", "cannot find out whether this speaker will be replaced", "error", err)
		return pinged()
	}
	return len(list.Items) == 1 && list.Items[0].DeletionTimestamp != nil
}

// replacedTimeout bounds how long the API server may delay the shutdown of the speaker.
const replacedTimeout = 300 * time.Millisecond

// hasSpeaker returns a function that reports whether a speaker runs on a node. Its argument is a node name or its kube.NodeLabel. If gossip is
// off, the result is always true.
func hasSpeaker(m *gossip.Members) func(lb.NodeName) bool {
	return func(node lb.NodeName) bool {
		return m == nil || slices.ContainsFunc(m.Alive(), func(o gossip.Member) bool { return kube.NodeLabel(lb.NodeName(o.Name)) == kube.NodeLabel(node) })
	}
}

// neighborMetrics returns what this speaker has found out about the other nodes and their speakers.
func neighborMetrics(s ownership.Stats) metrics.Neighbors {
	detection := func(d ownership.Detections) metrics.Detection {
		return metrics.Detection{Failures: d.Count, Time: d.Time}
	}
	return metrics.Neighbors{
		Suspicions: s.Suspicions, FalseFailures: s.FalseFailures, Late: s.Late,
		Detections: map[string]metrics.Detection{"node": detection(s.Failed), "hang": detection(s.Hung), "crash": detection(s.Crashed)},
	}
}
