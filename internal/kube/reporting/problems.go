package reporting

import (
	"cmp"
	"fmt"
	"net/netip"
	"sync"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// ProblemReporter reports what is wrong with the configuration, or with the node of a speaker. It
// logs each new problem and records an event. The ConfigurationState of this process shows the
// problem for as long as it lasts. The methods do not block, and may be called from any goroutine.
type ProblemReporter struct {
	logger log.Logger
	events kube.Recorder
	state  *ConfigurationState

	mu sync.Mutex
	// reported holds the IDs of the current problems, by reason.
	reported map[lb.Reason]map[any]bool
}

// NewProblemReporter returns a ProblemReporter that has reported nothing yet.
func NewProblemReporter(l log.Logger, events kube.Recorder, state *ConfigurationState) *ProblemReporter {
	return &ProblemReporter{logger: l, events: events, state: state, reported: map[lb.Reason]map[any]bool{}}
}

// Report takes the configuration objects and the full list of their current problems. Several
// processes see the same problem, so recordsEvent() decides whether this process records the event
// on the object.
func (r *ProblemReporter) Report(o config.Objects, problems []lb.Problem, recordsEvent func(lb.ObjectRef) bool) {
	for _, p := range newProblems(r, lb.ConfigurationError, problems, func(p lb.Problem) any { return p }) {
		level.Error(r.logger).Log("msg", "configuration problem", "object", p.Object, "field", p.Field, "error", p.Message)
		for ref, obj := range o.All() {
			if ref == p.Object && recordsEvent(ref) {
				r.events.Warning(obj, lb.ConfigurationError, p.Field+": "+p.Message)
			}
		}
	}
	r.state.Report(problems)
}

// NodeProblem is a problem of the node that a speaker runs on.
type NodeProblem struct {
	// Message describes the problem and its remedy.
	Message string
	// ID stays the same when the message of a problem changes. If ID is empty, the message
	// identifies the problem.
	ID string
	// Service is the Service that gets the event. If it is nil, the Node gets the event.
	Service *corev1.ObjectReference
	// Unforwarded is set if the problem is that the kernel does not forward the packets for this
	// address. The reason is then NodeMisconfigured.
	Unforwarded netip.Addr
}

// The problems with these IDs also set a field of the report.
const (
	// NonStrictARP has the reason NodeMisconfigured.
	NonStrictARP = "strictARP"
	// GossipAddressLost has the reason SpeakersUnreachable.
	GossipAddressLost = "gossip address"
)

// ReportNode takes the full list of this node's current problems for one reason.
func (r *ProblemReporter) ReportNode(reason lb.Reason, problems []NodeProblem) {
	node := r.state.Node
	for _, p := range newProblems(r, reason, problems, func(p NodeProblem) any { return cmp.Or(p.ID, p.Message) }) {
		logger := log.WithSuffix(level.Error(r.logger), "reason", reason, "detail", p.Message)
		if p.Service == nil {
			r.events.Warning(kube.NodeReference(lb.NodeName(node)), reason, p.Message)
		} else {
			r.events.Warning(p.Service, reason, fmt.Sprintf("node %q: %s", node, p.Message))
			logger = log.WithSuffix(logger, "service", lb.ServiceKey{Namespace: p.Service.Namespace, Name: p.Service.Name})
		}
		logger.Log("msg", "problem of this node")
	}
	r.state.SetNodeProblems(reason, problems)
}

// newProblems returns the problems that were not in the last report with this reason. It remembers
// all problems for the next call.
func newProblems[P any](r *ProblemReporter, reason lb.Reason, problems []P, id func(P) any) (added []P) {
	r.mu.Lock()
	defer r.mu.Unlock()
	current := map[any]bool{}
	for _, p := range problems {
		current[id(p)] = true
		if !r.reported[reason][id(p)] {
			added = append(added, p)
		}
	}
	r.reported[reason] = current
	return added
}
