package main

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/go-kit/log/level"
	"sigs.k8s.io/controller-runtime/pkg/cluster"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/metrics"
	"github.com/herald-lb/herald/internal/wake"
)

// The names of the protocols in metrics, events and logs.
const (
	layer2Protocol = "layer2"
	bgpProtocol    = "bgp"
)

// reporter tells users what this node announces: in the log, events, status objects and metrics.
type reporter struct {
	logger         logger
	node           lb.NodeName
	events         kube.Recorder
	state          *kube.ConfigurationState
	layer2Statuses *kube.ServiceL2Statuses
	bgpStatuses    *kube.ServiceBGPStatuses
	problems       *kube.ProblemReporter
	metrics        *metrics.Client
	announced      *announcedAddresses

	added   wake.Signal
	mu      sync.Mutex
	pending []roundResult
}

// roundResult is what a round has changed.
type roundResult struct {
	verdicts []*change
	moves    []takeover
	// complete means that the round has decided about all Services.
	complete bool
}

func newReporter(l logger, c cluster.Cluster, o options, events kube.Recorder, m *metrics.Client, g gossip) *reporter {
	state := kube.NewConfigurationState(l, c, o.Namespace, kube.SpeakerReporter(o.PodName, o.node))
	return &reporter{
		logger: l, node: o.node, events: events, metrics: m, added: wake.New(),
		state: state, problems: kube.NewProblemReporter(l, events, state),
		layer2Statuses: kube.NewServiceL2Statuses(l, c, o.Namespace, o.PodName, o.node, g.hasSpeaker),
		bgpStatuses:    kube.NewServiceBGPStatuses(l, c, o.Namespace, o.PodName, o.node),
		announced:      &announcedAddresses{node: o.node, addresses: map[announcedService][]netip.Addr{}},
	}
}

// reportProblems reports the problems of the configuration. All speakers see the problems of a BGP object, but only one speaker records the events:
// the first live speaker on the nodes that the object selects. The controller records the events for pools and L2Advertisements.
func (r *reporter) reportProblems(o config.Objects, problems []lb.Problem, hasSpeaker func(lb.NodeName) bool) {
	r.metrics.Loaded(len(problems) > 0)
	r.problems.Report(o, problems, func(ref lb.ObjectRef) bool {
		if ref.Kind == "IPAddressPool" || ref.Kind == "L2Advertisement" {
			return false
		}
		nodes := o.SelectedNodes(ref)
		i := slices.IndexFunc(nodes, hasSpeaker)
		return i >= 0 && nodes[i] == r.node
	})
}

// reportNodeProblems reports all problems of this node that have the given reason. The events are recorded on the Node object.
func (r *reporter) reportNodeProblems(reason lb.Reason, messages []string) {
	problems := make([]kube.NodeProblem, len(messages))
	for i, m := range messages {
		problems[i].Message = m
	}
	r.problems.ReportNode(reason, problems)
}

// add queues the result of a round. Reporting 10,000 Services takes a second or more, and the next round must not wait for that.
func (r *reporter) add(result roundResult) {
	r.mu.Lock()
	r.pending = append(r.pending, result)
	r.mu.Unlock()
	r.added.Notify()
}

// Start reports the results of the rounds in their order, until ctx ends.
func (r *reporter) Start(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-r.added:
			r.reportPending(ctx)
		}
	}
}

// reportPending stops early if ctx ends, so that it does not delay the shutdown.
func (r *reporter) reportPending(ctx context.Context) {
	r.mu.Lock()
	results := r.pending
	r.pending = nil
	r.mu.Unlock()
	for _, result := range results {
		for _, c := range result.verdicts {
			if ctx.Err() != nil {
				return
			}
			r.report(*c)
		}
		// Moves are reported last, because client-go drops events when there are too many at once. The other events matter more.
		for _, move := range result.moves {
			move.report(r.events, r.node)
		}
		if result.complete { // the status objects that an earlier speaker of this node left behind may now be deleted
			r.layer2Statuses.Decided()
			r.bgpStatuses.Decided()
		}
	}
}

// report reports the new verdicts about a Service.
func (r *reporter) report(c change) {
	if c.layer2 {
		r.reportLayer2(c, c.before.layer2, c.now.layer2)
	}
	if c.bgp {
		r.reportBGP(c, c.before.bgp, c.now.bgp)
	}
}

func (r *reporter) reportLayer2(c change, before, now lb.Layer2Verdict) {
	switch addresses := c.service.Service.Addresses; {
	case now.Announces() && len(addresses) > 1 && now.Announcements[0].Address != addresses[0]:
		r.layer2Statuses.AnnouncedSecond(c.key, now.Links, now.Skipped...)
	case now.Announces():
		r.layer2Statuses.Announced(c.key, now.Links, now.Skipped...)
	case before.Announces():
		r.layer2Statuses.Withdrawn(c.key)
	}
	r.announced.set(c.key, layer2Protocol, addressesOf(now))
	reportAnnouncement(r, c, layer2Protocol, addressesOf(before), addressesOf(now), now.Reason, now.Message)
	if now.Reason == lb.AnnounceFailed && before.Reason != lb.AnnounceFailed {
		r.logFailure(c, layer2Protocol, now.Reason, now.Message)
		r.events.Warning(c.service.reference(), lb.AnnounceFailed, now.Message)
	}
}

func (r *reporter) reportBGP(c change, before, now lb.BGPVerdict) {
	if now.Advertises() {
		r.bgpStatuses.Advertised(c.key, now.Peers(), now.Skipped...)
	} else if before.Advertises() {
		r.bgpStatuses.Withdrawn(c.key)
	}
	r.announced.set(c.key, bgpProtocol, advertisedOf(c.service.Service, now))
	reportAnnouncement(r, c, bgpProtocol, prefixesOf(before), prefixesOf(now), now.Reason, now.Message)
	if now.Reason == lb.ConflictingAdvertisements && before.Reason != lb.ConflictingAdvertisements {
		r.logFailure(c, bgpProtocol, now.Reason, now.Message)
	}
}

// reportAnnouncement logs which addresses or prefixes a protocol announces. It also records an event when the node
// begins to announce one of them.
func reportAnnouncement[T comparable](r *reporter, c change, protocol string, before, now []T, reason lb.Reason, why string) {
	switch {
	case slices.ContainsFunc(now, func(added T) bool { return !slices.Contains(before, added) }):
		level.Info(r.logger).Log("msg", "service announced", "service", c.key, "addresses", fmt.Sprint(now), "protocol", protocol)
		r.events.Normal(c.service.reference(), lb.NodeAssigned, fmt.Sprintf("announcing from node %q with protocol %q", r.node, protocol))
	case len(now) == 0 && len(before) > 0:
		level.Info(r.logger).Log("msg", "service withdrawn", "service", c.key, "addresses", fmt.Sprint(before), "protocol", protocol, "reason", reason, "detail", why)
	default:
		level.Debug(r.logger).Log("msg", "verdict changed", "service", c.key, "protocol", protocol, "reason", reason, "detail", why)
	}
}

// report records an event about a takeover by this node: the previous owner, the reason, and the time for which no node
// answered. "kubectl herald failovers" reads this message.
func (t takeover) report(events kube.Recorder, node lb.NodeName) {
	message := fmt.Sprintf("node %q took over %s from node %q", node, lb.JoinAddresses(t.addresses), t.from)
	if t.after > 0 {
		message += fmt.Sprintf(" after %s", t.after.Round(time.Millisecond))
	}
	if t.reason != "" {
		message += ": " + string(t.reason)
	}
	events.Normal(t.service, lb.TookOver, message)
}

func (r *reporter) logFailure(c change, protocol string, reason lb.Reason, why string) {
	level.Error(r.logger).Log("msg", "service cannot be announced", "service", c.key, "protocol", protocol, "reason", reason, "detail", why)
}

// addressesOf returns the announced addresses.
func addressesOf(v lb.Layer2Verdict) []netip.Addr {
	var out []netip.Addr
	for _, a := range v.Announcements {
		out = append(out, a.Address)
	}
	return out
}

func prefixesOf(v lb.BGPVerdict) []netip.Prefix {
	var out []netip.Prefix
	for _, o := range v.Routes {
		out = append(out, o.Prefix)
	}
	return slices.Compact(out)
}

// advertisedOf returns the addresses of the Service that are in an advertised prefix.
func advertisedOf(svc lb.Service, v lb.BGPVerdict) []netip.Addr {
	var out []netip.Addr
	for _, a := range svc.Addresses {
		if slices.ContainsFunc(v.Routes, func(o lb.AdvertisedRoute) bool { return o.Prefix.Contains(a) }) {
			out = append(out, a)
		}
	}
	return out
}
