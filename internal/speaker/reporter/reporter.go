package reporter

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/cluster"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/reporting"
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/l2/driver"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/process/wake"
	"github.com/herald-lb/herald/internal/report"
	"github.com/herald-lb/herald/internal/report/event"
)

// The names of the protocols in metrics, events and logs.
const (
	layer2Protocol = event.Layer2
	bgpProtocol    = "bgp"
)

// Reporter tells users what this node announces: in the log, events, status objects and metrics.
type Reporter struct {
	logger         log.Logger
	node           lb.NodeName
	events         kube.Recorder
	guard          *status.Guard
	state          *reporting.ConfigurationState
	layer2Statuses *reporting.ServiceL2Statuses
	bgpStatuses    *reporting.ServiceBGPStatuses
	problems       *reporting.ProblemReporter
	metrics        *metrics.Client
	announced      *announcedAddresses
	durations      *durations
	hasSpeaker     func(lb.NodeName) bool
	// lastChoice has the Services with routes that are the last choice.
	lastChoice map[lb.ServiceKey][]netip.Addr
	// layer2Started is set when layer 2 has decided about all Services.
	layer2Started atomic.Bool
	// failedOver counts the Services whose clients this node has just taken from a node that has
	// failed.
	failedOver atomic.Int64

	added   wake.Signal
	mu      sync.Mutex
	pending []results
}

// BGPChange is a Service with a new BGP verdict.
type BGPChange struct {
	Key lb.ServiceKey
	// Service is nil if the Service was deleted.
	Service     *lb.Service
	Before, Now lb.BGPVerdict
}

// results are the changes of one round, or of one step of layer 2.
type results struct {
	layer2 []ownership.Verdict
	moves  []takeover
	status *ownership.Status
	// reunited is the field Reconnected of [ownership.Actions].
	reunited bool
	bgp      []BGPChange
	// bgpComplete means that the round has decided about all Services.
	bgpComplete bool
}

// Settings identify the speaker.
type Settings struct {
	Namespace, PodName string
	Node               lb.NodeName
}

// New returns a Reporter, and registers the metrics that it updates. hasSpeaker reports whether a
// speaker runs on a node.
func New(l log.Logger, s Settings, c cluster.Cluster, events kube.Recorder, registry prometheus.Registerer, hasSpeaker func(lb.NodeName) bool) *Reporter {
	guard := status.NewGuard(c.GetAPIReader(), nil)
	state := reporting.NewConfigurationState(l, c, guard, s.Namespace, kube.SpeakerReporter(s.PodName, s.Node))
	return &Reporter{
		logger:         l,
		node:           s.Node,
		events:         events,
		guard:          guard,
		state:          state,
		layer2Statuses: reporting.NewServiceL2Statuses(l, c, guard, s.Namespace, s.PodName, s.Node, hasSpeaker),
		bgpStatuses:    reporting.NewServiceBGPStatuses(l, c, guard, s.Namespace, s.PodName, s.Node),
		problems:       reporting.NewProblemReporter(l, events, state),
		metrics:        metrics.NewClient(registry),
		announced:      &announcedAddresses{node: s.Node, addresses: map[announcedService][]netip.Addr{}},
		durations:      newDurations(registry, func(t takeover) { t.report(events, s.Node) }),
		hasSpeaker:     hasSpeaker,
		lastChoice:     map[lb.ServiceKey][]netip.Addr{},
		added:          wake.New(),
	}
}

// Guard returns the guard that all writers of the speaker share.
func (r *Reporter) Guard() *status.Guard { return r.guard }

// Writers returns the loops that write the status objects. Start them together with the Reporter.
func (r *Reporter) Writers() []manager.Runnable {
	return []manager.Runnable{r.state, r.layer2Statuses, r.bgpStatuses}
}

// State returns the ConfigurationState of this speaker.
func (r *Reporter) State() *reporting.ConfigurationState { return r.state }

// Announced returns the addresses that this node announces, for the metrics.
func (r *Reporter) Announced() []metrics.Announced { return r.announced.metrics() }

// Layer2Started reports whether layer 2 has decided about all Services.
func (r *Reporter) Layer2Started() bool { return r.layer2Started.Load() }

// Processed counts the Services of a round, and whether the round has failed.
func (r *Reporter) Processed(services int, err error) { r.metrics.Processed(services, err) }

// ServiceAdded records a Service that this node sees for the first time.
func (r *Reporter) ServiceAdded(svc *corev1.Service) { r.durations.serviceAdded(svc, time.Now()) }

// FrameSent records that the first frame for an address was sent.
func (r *Reporter) FrameSent(addr netip.Addr) { r.durations.frameSent(addr) }

// ReportNode is like [Reporter.ReportNodeProblems], for problems that have an ID or affect a Service.
func (r *Reporter) ReportNode(reason lb.Reason, problems []reporting.NodeProblem) {
	r.problems.ReportNode(reason, problems)
}

// ReportProblems reports the problems of the configuration. All speakers see the problems of a BGP
// object, but only one speaker records the events: the first live speaker on the nodes that the
// object selects. The controller records the events for pools and L2Advertisements.
func (r *Reporter) ReportProblems(o config.Objects, problems []lb.Problem) {
	r.metrics.Loaded(len(problems) > 0)
	r.problems.Report(o, problems, func(ref lb.ObjectRef) bool {
		if ref.Kind == "IPAddressPool" || ref.Kind == "L2Advertisement" {
			return false
		}
		nodes := o.SelectedNodes(ref)
		i := slices.IndexFunc(nodes, r.hasSpeaker)
		return i >= 0 && nodes[i] == r.node
	})
}

// ReportNodeProblems reports all problems of this node that have the given reason. The events are
// recorded on the Node object.
func (r *Reporter) ReportNodeProblems(reason lb.Reason, messages []string) {
	problems := make([]reporting.NodeProblem, len(messages))
	for i, m := range messages {
		problems[i].Message = m
	}
	r.problems.ReportNode(reason, problems)
}

// AddBGP queues the result of a round.
func (r *Reporter) AddBGP(changes []BGPChange, complete bool) {
	r.durations.bgpChanged(changes)
	r.add(results{bgp: changes, bgpComplete: complete})
}

// AddLayer2 queues the result of a step. Call it before the announcer gets the result: the
// announcer may send the first frame immediately.
func (r *Reporter) AddLayer2(result driver.Result) {
	if s := result.Status; s != nil { // clients wait for the silences, and new Services for the probe, so these must not wait for the other reports
		r.state.UpdateNode(func(n *report.Node) {
			n.Silences = s.Silences
			if s.Started {
				n.Gateways = s.Gateways
				n.Conflicts = s.Conflicts
				n.Probe = new(s.Probed)
			}
		})
	}
	for _, t := range result.Takeovers {
		if isFailover(t) {
			r.failedOver.Add(1)
		}
	}
	moves := r.durations.layer2Changed(result)
	r.add(results{layer2: slices.Clone(result.Verdicts), moves: moves, status: result.Status, reunited: result.Reunited})
	if result.Status != nil && result.Status.Started {
		r.layer2Started.Store(true)
	}
}

// add queues results. Reporting 10,000 Services takes a second or more, and the next decision must
// not wait for that.
func (r *Reporter) add(result results) {
	r.mu.Lock()
	r.pending = append(r.pending, result)
	r.mu.Unlock()
	r.added.Notify()
}

// failoverPause lets a failover have the CPUs and the API server first. Its gratuitous frames and
// the removal of dead pods end an outage, while status objects and events only describe it. The
// pause grows with the number of moved Services.
const (
	failoverPause        = 300 * time.Millisecond
	pausePerMove         = time.Millisecond
	longestFailoverPause = 2 * time.Second
)

// Start reports the results in their order, until ctx ends.
func (r *Reporter) Start(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-r.added:
		}
		moved := r.failedOver.Swap(0)
		if moved > 0 {
			wake.Pause(ctx, min(failoverPause+time.Duration(moved)*pausePerMove, longestFailoverPause))
		}
		r.ReportPending(ctx)
	}
}

// ReportPending reports the queued results now. It stops early if ctx ends, so that it does not
// delay the shutdown.
func (r *Reporter) ReportPending(ctx context.Context) {
	r.mu.Lock()
	pending := r.pending
	r.pending = nil
	r.mu.Unlock()
	for _, result := range pending {
		if result.reunited {
			r.layer2Statuses.Reunited()
		}
		for i := 0; i < len(result.layer2) && ctx.Err() == nil; i++ {
			r.reportLayer2(result.layer2[i])
		}
		for i := 0; i < len(result.bgp) && ctx.Err() == nil; i++ {
			r.reportBGP(result.bgp[i])
		}
		if ctx.Err() != nil {
			return
		}
		if len(result.bgp) > 0 || result.bgpComplete {
			r.reportRoutes(result.bgp)
		}
		// Moves are reported last, because client-go drops events when there are too many at once.
		// The other events matter more.
		for _, move := range result.moves {
			move.report(r.events, r.node)
		}
		// After the first complete decision, the status objects that an earlier speaker of this
		// node left behind may be deleted.
		if result.status != nil && result.status.Started {
			r.reportNode(*result.status)
			r.layer2Statuses.Decided()
		}
		if result.bgpComplete {
			r.bgpStatuses.Decided()
		}
	}
}

// reportNode copies what this node tells the other speakers to the ConfigurationState.
func (r *Reporter) reportNode(s ownership.Status) {
	masked := func(networks []lb.Network) (out []lb.Network) {
		for _, n := range networks {
			out = append(out, n.Masked())
		}
		return out
	}
	only := func(exists bool, message string) []string {
		if exists {
			return []string{message}
		}
		return nil
	}
	links := report.Links{Networks: masked(s.Networks), Lost: masked(s.Lost), NotForwarding: s.NotForwarding}
	r.state.UpdateNode(func(n *report.Node) {
		n.Links = &links
		n.ProxyDown = s.Signs.Proxy == fitness.Failed
		n.Signs = s.Signs
		n.WithoutAPI = s.WithoutAPI
		n.CutOff = s.CutOff
		n.Unanswered = s.Unanswered
		n.LossyPaths = s.LossyPaths
	})
	r.ReportNodeProblems(lb.ProxyFailed, slices.Concat(
		only(s.Signs.Proxy == fitness.Failed, "the health check of kube-proxy fails"),
		only(s.Signs.Rules.Has(fitness.Failed), "the node has lost the rules of kube-proxy: restart kube-proxy"),
	))
	r.ReportNodeProblems(lb.PodNetworkFailed, only(s.Signs.PodNetwork.Has(fitness.Failed), "the check of the pod network fails"))
	r.ReportNodeProblems(lb.NetworksLost, links.DescribeLost())
	var omitted []string
	for _, n := range s.Omitted {
		omitted = append(omitted, fmt.Sprintf("%s (%s)", n.Addr.Masked(), n.Link))
	}
	r.ReportNodeProblems(lb.TooManyNetworks,
		only(len(omitted) > 0,
			"too many networks for gossip metadata: other speakers do not know that this node is connected to "+
				lb.JoinNames(omitted)+". Use the ConfigMap metallb-excludel2 to exclude interfaces that clients do not use"))
}

func (r *Reporter) reportLayer2(v ownership.Verdict) {
	before, now := v.Before, v.Now
	r.writeLayer2Statuses(v)
	r.announced.set(v.Key, layer2Protocol, addressesOf(now))
	reportAnnouncement(r, v.Key, v.Service, layer2Protocol, addressesOf(before), addressesOf(now), now.Reason, now.Message)
	if now.Reason == lb.AnnounceFailed && before.Reason != lb.AnnounceFailed {
		r.logFailure(v.Key, layer2Protocol, now.Reason, now.Message)
		r.events.Warning(ServiceReference(v.Service), lb.AnnounceFailed, now.Message)
	}
}

func (r *Reporter) writeLayer2Statuses(v ownership.Verdict) {
	now, statuses := v.Now, r.layer2Statuses
	several := now.Announces() && v.Service.HasSeveral()
	for _, a := range addressesOf(v.Before) {
		if !several || !slices.Contains(addressesOf(now), a) {
			statuses.WithdrawnAddress(v.Key, a)
		}
	}
	switch {
	case several:
		statuses.Withdrawn(v.Key)
		for _, an := range now.Announcements {
			statuses.AnnouncedAddress(v.Key, an, now.Holders, now.Skipped...)
		}
	case now.Announces() && now.Announcements[0].Address != v.Service.Addresses[0]:
		statuses.AnnouncedSecond(v.Key, now.Links, now.Holders, now.Skipped...)
	case now.Announces():
		statuses.Announced(v.Key, now.Links, now.Holders, now.Skipped...)
	case v.Before.Announces():
		statuses.Withdrawn(v.Key)
	}
}

func (r *Reporter) reportBGP(c BGPChange) {
	before, now := c.Before, c.Now
	if now.Advertises() {
		r.bgpStatuses.Advertised(c.Key, now.Peers(), now.Skipped...)
	} else if before.Advertises() {
		r.bgpStatuses.Withdrawn(c.Key)
	}
	r.announced.set(c.Key, bgpProtocol, advertisedOf(c.Service, now))
	reportAnnouncement(r, c.Key, c.Service, bgpProtocol, prefixesOf(before), prefixesOf(now), now.Reason, now.Message)
	if now.Reason == lb.ConflictingAdvertisements && before.Reason != lb.ConflictingAdvertisements {
		r.logFailure(c.Key, bgpProtocol, now.Reason, now.Message)
	}
}

// reportRoutes says which routes are the last choice. No other program can compute that: it depends
// on what this speaker hears, and on the routes that it had before.
func (r *Reporter) reportRoutes(changes []BGPChange) {
	for _, c := range changes {
		delete(r.lastChoice, c.Key)
		if len(c.Now.LastChoice) > 0 {
			r.lastChoice[c.Key] = c.Now.LastChoice
		}
	}
	var all []netip.Addr
	for _, addresses := range r.lastChoice {
		all = append(all, addresses...)
	}
	slices.SortFunc(all, netip.Addr.Compare)
	routes := report.Routes{LastChoice: slices.Compact(all)}
	r.state.UpdateNode(func(n *report.Node) { n.Routes = &routes })
}

// reportAnnouncement logs which addresses or prefixes a protocol announces. It also records an
// event when the node begins to announce one of them.
func reportAnnouncement[T comparable](r *Reporter, key lb.ServiceKey, svc *lb.Service, protocol string, before, now []T, reason lb.Reason, why string) {
	switch {
	case slices.ContainsFunc(now, func(added T) bool { return !slices.Contains(before, added) }):
		level.Info(r.logger).Log("msg", "service announced", "service", key, "addresses", fmt.Sprint(now), "protocol", protocol)
		message := fmt.Sprintf("announcing from node %q with protocol %q", r.node, protocol)
		facts := event.Facts{Announcement: &event.Announcement{Node: r.node, Protocol: protocol, Several: svc.HasSeveral()}}
		if svc.HasSeveral() {
			message += ": " + strings.Trim(fmt.Sprint(now), "[]")
		}
		r.events.Record(ServiceReference(svc), event.Normal(lb.NodeAssigned, message, facts))
	case len(now) == 0 && len(before) > 0:
		level.Info(r.logger).Log("msg", "service withdrawn", "service", key, "addresses", fmt.Sprint(before), "protocol", protocol, "reason", reason, "detail", why)
	default:
		level.Debug(r.logger).Log("msg", "verdict changed", "service", key, "protocol", protocol, "reason", reason, "detail", why)
	}
}

// report records an event about a takeover by this node: the previous owner, the reason, and the
// time for which no node answered.
func (t takeover) report(events kube.Recorder, node lb.NodeName) {
	message := fmt.Sprintf("node %q took over %s from node %q", node, lb.JoinAddresses(t.addresses), t.from)
	facts := event.Takeover{From: t.from, To: node, Reason: t.reason}
	if t.several {
		facts.Addresses = t.addresses
	}
	if t.after > 0 {
		facts.Outage = &metav1.Duration{Duration: t.after.Round(time.Millisecond)}
		message += fmt.Sprintf(" after %s", facts.Outage.Duration)
	}
	if t.reason != "" {
		message += ": " + string(t.reason)
	}
	events.Record(t.service, event.Normal(lb.TookOver, message, event.Facts{Takeover: &facts}))
}

func (r *Reporter) logFailure(key lb.ServiceKey, protocol string, reason lb.Reason, why string) {
	level.Error(r.logger).Log("msg", "service cannot be announced", "service", key, "protocol", protocol, "reason", reason, "detail", why)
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
func advertisedOf(svc *lb.Service, v lb.BGPVerdict) []netip.Addr {
	if svc == nil {
		return nil
	}
	return lb.Filter(svc.Addresses, func(a netip.Addr) bool {
		return slices.ContainsFunc(v.Routes, func(o lb.AdvertisedRoute) bool { return o.Prefix.Contains(a) })
	})
}

// ServiceReference names a Service in an event.
func ServiceReference(s *lb.Service) *corev1.ObjectReference {
	return &corev1.ObjectReference{APIVersion: "v1", Kind: "Service", Namespace: s.Key.Namespace, Name: s.Key.Name, UID: types.UID(s.UID)}
}
