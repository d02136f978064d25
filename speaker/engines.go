package main

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/go-kit/log/level"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/herald-lb/herald/internal/bfd"
	"github.com/herald-lb/herald/internal/bgp"
	"github.com/herald-lb/herald/internal/l2/driver"
	"github.com/herald-lb/herald/internal/l2/gossip"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/l2/responder"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/process/wake"
	"github.com/herald-lb/herald/internal/speaker/reporter"
	"github.com/herald-lb/herald/internal/speaker/sessions"
)

// engines are the parts that send and receive on the network. They outlive the manager: see runAndHandOver.
type engines struct {
	layer2 *responder.Announcer
	// driver decides what layer2 announces. It stops with the manager. addSpeaker sets it before any engine starts.
	driver *driver.Driver
	bgp    *bgp.Speaker
	bfd    *bfd.Process
	paths  *sessions.Paths
	// nodeStop detects whether the whole node shuts down, or only the speaker.
	nodeStop *nodeStop
	// leaving signals that the speaker begins to leave the gossip ring.
	leaving wake.Signal
}

// bfdCommand is the argument that starts this program as the child process for BFD. BFD has its own process, because
// its packets must not wait for other work of the speaker.
const bfdCommand = "bfd"

func newEngines(l logger, o options, frameSent func(netip.Addr)) *engines {
	nodeStop := &nodeStop{node: o.node, host: o.host}
	host, _ := netip.ParseAddr(o.host) // without an address, the node's name identifies the speaker
	bgp := bgp.New(l, bgp.Config{Node: o.node, Address: host, NodeStops: nodeStop.hasBegun})
	paths := sessions.NewPaths(bgp)
	e := &engines{
		bgp:   bgp,
		bfd:   bfd.NewProcess(l, []string{"/proc/self/exe", bfdCommand}, paths.Changed),
		paths: paths,

		nodeStop: nodeStop,
		leaving:  wake.New(),
	}
	claimed := func(a netip.Addr, mac net.HardwareAddr) { e.driver.Claimed(a, mac) }
	e.layer2 = responder.New(l, responder.Config{Refresh: o.refresh, Limit: o.frameLimit, Gained: frameSent, Claimed: claimed})
	return e
}

// handoverTime is the time for which this node still answers requests after it left the gossip ring. The next owners have
// announced the addresses by the end of this time. It does no harm if two nodes answer for a moment: kube-proxy forwards on both.
const handoverTime = 500 * time.Millisecond

// maxOverlap limits how long this node and the next owners both answer requests. The next owners take over as soon as they get the leave message.
// This node can need another second to leave the ring, because gossip repeats that message.
const maxOverlap = 750 * time.Millisecond

// runAndHandOver runs until ctx ends, and then stops the engines in this order:
//   - BGP stops immediately: routers choose other nodes, and packets that still arrive here are forwarded.
//   - Layer 2 stops when the manager has stopped and handoverTime has passed. While the manager stops, the speaker leaves the gossip ring.
//     Layer 2 stops earlier if maxOverlap has passed since the speaker began to leave.
//   - BFD stops when handoverTime has passed. If BFD ends before a router has read the last BGP message, the router assumes
//     that the path is broken, and drops routes that it should keep during a restart.
func runAndHandOver(ctx context.Context, mgr ctrl.Manager, e *engines, l logger) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	handover, endHandover := context.WithCancel(context.WithoutCancel(ctx))
	defer endHandover()
	answering, stopAnswering := context.WithCancel(handover)
	go func() {
		defer stopAnswering()
		select {
		case <-e.leaving:
			wake.Pause(handover, maxOverlap)
		case <-handover.Done():
		}
	}()
	run := func(ctx context.Context, start func(context.Context) error) <-chan error {
		ended := make(chan error, 1)
		go func() {
			err := start(ctx)
			if err != nil {
				stop() // a speaker without one of its engines must not look healthy
			}
			ended <- err
		}()
		return ended
	}
	layer2, bgp, bfd := run(answering, e.layer2.Start), run(ctx, e.bgp.Start), run(handover, e.bfd.Start)
	context.AfterFunc(ctx, e.layer2.Quiet)

	err := process.Run(ctx, mgr)
	stop()
	err = errors.Join(err, <-bgp)
	if err == nil {
		level.Info(l).Log("msg", "handing over", "for", handoverTime)
		time.Sleep(handoverTime)
	}
	endHandover()
	err = errors.Join(err, <-layer2, <-bfd)
	level.Info(l).Log("msg", "speaker stopped")
	return err
}

// layer2Metrics returns the metrics of layer 2.
func (e *engines) layer2Metrics() (addresses []metrics.Layer2, drops map[string]uint64) {
	stats := e.layer2.Stats()
	for _, a := range stats.Addresses {
		addresses = append(addresses, metrics.Layer2{IP: a.Address.String(), Requests: a.Requests, Responses: a.Responses, Gratuitous: a.Gratuitous, Draining: a.Role == lb.PreviousOwner})
	}
	return addresses, stats.Drops
}

// conflictMetrics leaves out nodes, which are misconfigured if they answer.
func conflictMetrics(all []lb.Conflict) (out []metrics.Conflict) {
	for _, c := range all {
		if c.Node == "" {
			out = append(out, metrics.Conflict{IP: c.Address.String(), MAC: c.MAC})
		}
	}
	return out
}

// bfdMetrics returns the metrics of BFD. Their labels identify only the router. If a router has two sessions, such as a
// single-hop and a multi-hop one, their counters are added up.
func (e *engines) bfdMetrics() []metrics.Path {
	type labels struct{ peer, vrf string }
	byLabels := map[labels]metrics.Path{}
	for key, stats := range e.bfd.Stats().Sessions {
		l := labels{key.Peer.String(), key.VRF}
		p, known := byLabels[l]
		byLabels[l] = metrics.Path{
			Peer: l.peer, VRF: l.vrf, Up: stats.Up && (p.Up || !known),
			ControlInput: p.ControlInput + stats.ControlPacketsReceived, ControlOutput: p.ControlOutput + stats.ControlPacketsSent,
			EchoInput: p.EchoInput + stats.EchoPacketsReceived, EchoOutput: p.EchoOutput + stats.EchoPacketsSent,
			UpEvents: p.UpEvents + stats.UpEvents, DownEvents: p.DownEvents + stats.DownEvents,
			Notifications: p.Notifications + stats.UpEvents + stats.DownEvents,
		}
	}
	return slices.Collect(maps.Values(byLabels))
}

// bfdDrops returns how many BFD packets were dropped, by reason.
func (e *engines) bfdDrops() map[string]uint64 { return e.bfd.Stats().Drops }

func newDriver(l logger, o options, m *gossip.Members, a *responder.Announcer, r *reporter.Reporter) *driver.Driver {
	machine := ownership.Config{Self: ownership.Peer{Name: o.node}, Interval: o.watchInterval, Pings: o.pings, RestartTime: o.restartTime}
	return driver.New(l, driver.Config{Machine: machine, Members: m, Announcer: a, Observe: r.AddLayer2})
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
