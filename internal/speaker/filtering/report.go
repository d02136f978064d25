package filtering

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/filter"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/report/event"
)

// startTime is how long the filter's container may take to start after the speaker's.
const startTime = 30 * time.Second

// reporter tells the operator what the filter does: in the node's report, the log, events and metrics.
type reporter struct {
	logger   log.Logger
	settings Settings
	report   func(lb.FilterStatus)
	events   kube.Recorder
	started  time.Time
	// status is the last one that was reported.
	status lb.FilterStatus

	mu      sync.Mutex
	metrics metrics.Filter
}

// Metrics returns the metrics of the filter.
func (l *Loop) Metrics() metrics.Filter {
	l.reporter.mu.Lock()
	defer l.reporter.mu.Unlock()
	return l.reporter.metrics
}

func (r *reporter) hasReported() bool { return r.status.State != "" }

// applied takes the outcome of a request.
func (r *reporter) applied(state filter.State, result filter.Result, err error, otherProxy string) {
	status := lb.FilterStatus{State: lb.FilterWorking}
	switch {
	case err != nil && !r.hasReported() && MayStart(r.settings.Socket, r.started):
		return
	case err != nil:
		status = StatusWithoutAnswer(r.settings.Socket, err)
	case otherProxy != "":
		status = lb.FilterStatus{State: lb.FilterNoEffect, Message: otherProxy}
	case result.Error != "":
		status = lb.FilterStatus{State: lb.FilterRefused, Message: result.Error}
	}
	if status.State != r.status.State { // a message can differ each time, for example by a port
		r.status = status
		r.report(status)
		r.logStatus()
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	m := &r.metrics
	m.Up = status.State == lb.FilterWorking
	m.Endpoints = 0
	if m.Up {
		m.Endpoints = len(state.Endpoints)
	}
	m.Dropped += result.Dropped
	m.Resets += result.Resets
	m.Deleted += result.Deleted
}

func (r *reporter) logStatus() {
	switch s := r.status; s.State {
	case lb.FilterWorking, lb.FilterLeftOut:
		level.Info(r.logger).Log("msg", "the filter has a new state", "state", s.State)
	default:
		level.Error(r.logger).Log("msg", "the filter for dead pods does not work; run kubectl herald doctor",
			"state", s.State, "detail", s.Message)
	}
}

// MayStart reports whether a filter that has never answered may still be starting.
func MayStart(socket string, speakerStarted time.Time) bool {
	return !lacksVolume(socket) && time.Since(speakerStarted) < startTime
}

// StatusWithoutAnswer returns the status of a filter that does not answer on a socket.
func StatusWithoutAnswer(socket string, err error) lb.FilterStatus {
	if lacksVolume(socket) {
		return lb.FilterStatus{State: lb.FilterLeftOut}
	}
	return lb.FilterStatus{State: lb.FilterNotRunning, Message: err.Error()}
}

func lacksVolume(socket string) bool {
	_, err := os.Stat(filepath.Dir(socket))
	return errors.Is(err, fs.ErrNotExist)
}

// filtering reports that the filter has got the sockets of a node.
func (r *reporter) filtering(o *outage) {
	if r.status.State != lb.FilterWorking {
		return
	}
	if !o.logged {
		o.logged = true
		level.Info(r.logger).Log("msg", "keeping new flows away from the pods of a silent node", "member", o.Node, "endpoints", len(o.filtered))
		if o.cut.Sockets > 0 {
			level.Error(r.logger).Log("msg", "the filter has no room for some endpoints of a silent node",
				"member", o.Node, "endpoints", o.cut.Sockets, "services", lb.JoinNames(o.cut.Services))
		}
	}
	switch {
	case o.resetting && !o.loggedResets:
		o.loggedResets = true
		level.Info(r.logger).Log("msg", "resetting the connections to the pods of a dead node", "member", o.Node, "witnesses", lb.JoinNames(o.Witnesses))
		r.record(o, &metav1.Duration{Duration: time.Since(o.Since).Round(time.Second)})
	case r.settings.ResetDelay == 0 && o.PodsSilentAt.After(o.Since.Add(stepPause)): // all witnesses have reported
		r.record(o, nil)
	}
}

// ended reports that a node or one of its pods answers.
func (r *reporter) ended(o *outage) {
	if o.logged {
		o.logged = false
		level.Info(r.logger).Log("msg", "no longer filtering the pods of a node", "member", o.Node, "podAnswered", o.Refuted)
		r.record(o, nil)
	}
}

// record records the one event of a failure, if this node is its first witness.
func (r *reporter) record(o *outage, resetAfter *metav1.Duration) {
	if o.recorded || len(o.Witnesses) == 0 {
		return
	}
	o.recorded = true
	if o.Witnesses[0] != r.settings.Node {
		return
	}
	facts := event.Filtering{Node: o.Node, Witnesses: event.NamesOf(o.Witnesses), Endpoints: len(o.filtered), ResetAfter: resetAfter}
	resets := "reset no connection"
	if resetAfter != nil {
		resets = fmt.Sprintf("reset open connections after %s", resetAfter.Duration)
	}
	message := fmt.Sprintf("node %q stopped answering %s: the other nodes kept new flows away from %d of its endpoints, and %s",
		o.Node, facts.Witnesses, facts.Endpoints, resets)
	newEvent := event.Normal
	if o.cut.Sockets > 0 {
		newEvent = event.Warning
		facts.LeftOut = &event.LeftOut{Endpoints: o.cut.Sockets, Services: event.NamesOf(o.cut.Services)}
		message += "; " + facts.LeftOut.String()
	}
	r.events.Record(kube.NodeReference(o.Node), newEvent(lb.DeadPodsFiltered, message, event.Facts{Filtering: &facts}))
}
