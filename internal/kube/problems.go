package kube

import (
	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// Recorder records events on Kubernetes objects. It does not block, and may be called from
// any goroutine.
type Recorder interface {
	Normal(obj runtime.Object, reason lb.Reason, message string)
	Warning(obj runtime.Object, reason lb.Reason, message string)
}

// ProblemReporter reports what is wrong with the configuration. It logs each new problem and records an event. The ConfigurationState of this
// process shows the problem for as long as it lasts.
type ProblemReporter struct {
	logger log.Logger
	events Recorder
	state  *ConfigurationState
	// reported holds the problems of the last Report.
	reported map[lb.Problem]bool
}

// NewProblemReporter returns a ProblemReporter that has reported nothing yet.
func NewProblemReporter(l log.Logger, events Recorder, state *ConfigurationState) *ProblemReporter {
	return &ProblemReporter{logger: l, events: events, state: state}
}

// Report takes all current problems and the objects that they are about. Several processes see the same problem, so recordsEvent() decides
// whether this process records the event on the object. Call Report from one goroutine.
func (r *ProblemReporter) Report(o config.Objects, problems []lb.Problem, recordsEvent func(lb.ObjectRef) bool) {
	reported := map[lb.Problem]bool{}
	for _, p := range problems {
		if reported[p] = true; r.reported[p] {
			continue
		}
		level.Error(r.logger).Log("msg", "configuration problem", "object", p.Object, "field", p.Field, "error", p.Message)
		for ref, obj := range o.All() {
			if ref == p.Object && recordsEvent(ref) {
				r.events.Warning(obj, lb.ConfigurationError, p.Field+": "+p.Message)
			}
		}
	}
	r.reported = reported
	r.state.Report(problems)
}
