package main

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/herald-lb/herald/internal/bfd"
	"github.com/herald-lb/herald/internal/bgp"
	"github.com/herald-lb/herald/internal/l2/driver"
	"github.com/herald-lb/herald/internal/l2/gossip"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/l2/responder"
	"github.com/herald-lb/herald/internal/lb"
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

// runAndHandOver runs the engines and the manager until ctx ends. See [handover.run] for the order in which they stop.
func runAndHandOver(ctx context.Context, mgr manager.Runnable, e *engines, l logger) error {
	h := handover{layer2: e.layer2.Start, bgp: e.bgp.Start, bfd: e.bfd.Start, quiet: e.layer2.Quiet, leaving: e.leaving}
	return h.run(ctx, l, mgr)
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
