package nodefailure

import (
	"maps"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/deadpods"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/plan"
)

var silent = ipam.Trouble{Text: "does not answer the other nodes", Silent: true}

// nodeHealth knows which nodes are dead, how fit the others are, and which ones the Services of
// pools with nodeAddresses leave out. It goes by the last snapshot and the last verdict. Each
// replica keeps it up to date, so that a new leader goes on from there.
type nodeHealth struct {
	// recheck asks for a new verdict. The subscribers are called when the assessment has changed.
	// None of them may block.
	recheck     func()
	subscribers []func()
	published   atomic.Pointer[assessment]

	mu        sync.Mutex
	verdict   deadpods.Verdict
	absences  map[lb.NodeName]deadpods.Absence
	comebacks map[lb.NodeName]comeback
	observer  outlook.Observer
	// origin is the time 0 of the observer.
	origin time.Time
	// rosterComplete is the time by which each speaker has reported that was restarting when this
	// replica began.
	rosterComplete time.Time
	// timer ends when the health of a node may have changed by itself.
	timer *time.Timer
}

// assessment holds the troubles of the nodes in a snapshot. Before the first snapshot, it is empty.
type assessment struct {
	cluster  *snapshot.Snapshot
	troubles map[lb.NodeName]ipam.Trouble
	survey   outlook.Survey
	// planner is that of the snapshot, unless the survey changes its explanations.
	planner *plan.Planner
	origin  time.Time
}

// current takes no lock, so that no verdict waits for it.
func (h *nodeHealth) current() assessment {
	if a := h.published.Load(); a != nil {
		return *a
	}
	return assessment{cluster: &snapshot.Snapshot{}}
}

func (h *nodeHealth) roster() lb.Roster { return h.current().cluster.Objects.Roster() }

func (h *nodeHealth) setSnapshot(next *snapshot.Snapshot) {
	h.mu.Lock()
	defer h.mu.Unlock()
	before := h.current()
	h.assess(next)
	isFirstList := next.UsesNodes() && !before.cluster.UsesNodes()
	if isFirstList || !maps.Equal(before.troubles, h.current().troubles) {
		h.recheck()
	}
}

func (h *nodeHealth) setVerdict(v deadpods.Verdict) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.verdict = v
	if a := h.published.Load(); a != nil {
		h.assess(a.cluster)
	}
}

func (h *nodeHealth) deadlinePassed() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.assess(h.current().cluster)
	h.recheck()
}

// assess publishes the troubles, and sets the timer. The caller holds the lock.
func (h *nodeHealth) assess(s *snapshot.Snapshot) {
	before := h.current()
	now := time.Now()
	troubles, deadlines := h.observe(s, now)
	survey, surveyDeadlines := h.survey(s, now)
	deadlines = append(deadlines, surveyDeadlines...)
	sameSurvey := reflect.DeepEqual(before.survey, survey)
	next := &assessment{cluster: s, troubles: troubles, survey: survey, planner: s.Planner, origin: h.origin}
	switch {
	case s.Planner == nil, !survey.IsTroubled():
	case sameSurvey && s.Planner == before.cluster.Planner:
		next.planner = before.planner
	default:
		next.planner = plan.New(survey.AddTo(s.View))
	}
	h.published.Store(next)
	if h.timer != nil {
		h.timer.Stop()
	}
	if len(deadlines) > 0 {
		first := slices.MinFunc(deadlines, time.Time.Compare)
		h.timer = time.AfterFunc(time.Until(first), h.deadlinePassed)
	}
	if !sameSurvey || !maps.Equal(before.troubles, troubles) {
		for _, notify := range h.subscribers {
			notify()
		}
	}
}

// observe updates the absences. It returns the nodes with trouble, and the times at which that may
// change by itself.
func (h *nodeHealth) observe(s *snapshot.Snapshot, now time.Time) (troubles map[lb.NodeName]ipam.Trouble, deadlines []time.Time) {
	if h.rosterComplete.IsZero() {
		h.rosterComplete = now.Add(snapshot.HostLife)
	}
	roster := s.Objects.Roster()
	troubles = map[lb.NodeName]ipam.Trouble{}
	absences := map[lb.NodeName]deadpods.Absence{}
	comebacks := map[lb.NodeName]comeback{}
	for _, n := range s.Objects.Nodes {
		absence := h.absences[n.Name]
		absence.Observe(deadpods.Observation{Node: n.Name, Verdict: h.verdict, Ready: s.Ready[n.Name]}, now)
		absences[n.Name] = absence
		deadlines = append(deadlines, absence.Deadlines(now)...)
		trouble := ipam.TroubleOf(n, roster, ipam.NodeState{
			Ready:           s.Ready[n.Name],
			SettingsUnknown: !s.Objects.KnowsSpeakerSettings(), SpeakerMayReturn: now.Before(h.rosterComplete),
		})
		leftOutAnyway := trouble.Text != "" && !trouble.Slight
		if absence.Silent() && !leftOutAnyway {
			trouble = silent
		}
		if trouble.Unconfirmed {
			deadlines = append(deadlines, h.rosterComplete)
		}
		back := h.comebacks[n.Name]
		away := absence.Dead() || absence.Silent() || !s.Ready[n.Name]
		back.observe(away, slices.Contains(h.verdict.Back, n.Name), s.States[n.Name], now)
		comebacks[n.Name] = back
		if back.waits() && trouble.Text == "" {
			trouble = unreported
			deadlines = append(deadlines, back.limit)
		}
		if trouble.Text != "" {
			troubles[n.Name] = trouble
		}
	}
	h.absences = absences
	h.comebacks = comebacks
	return troubles, deadlines
}

// survey returns what the reports and the absences show, and the times at which that may change by
// itself.
func (h *nodeHealth) survey(s *snapshot.Snapshot, now time.Time) (survey outlook.Survey, deadlines []time.Time) {
	if h.origin.IsZero() {
		h.origin = now.Add(-time.Second) // the time 0 stands for "never"
	}
	dead := map[lb.NodeName]bool{}
	for node, absence := range h.absences {
		if absence.Dead() {
			dead[node] = true
		}
	}
	elapsed := now.Sub(h.origin)
	survey = h.observer.Observe(outlook.Input{Nodes: s.Objects.Nodes, Ready: s.Ready, Reports: s.States, Dead: dead}, elapsed)
	for _, deadline := range h.observer.Deadlines(elapsed) {
		deadlines = append(deadlines, h.origin.Add(deadline))
	}
	return survey, deadlines
}

func (a assessment) now() fitness.Time { return time.Since(a.origin) }
