package nodefailure

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/herald-lb/herald/internal/controller/deadpods"
	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

var silent = ipam.Trouble{Text: "does not answer the other nodes", Silent: true}

// nodeHealth decides which nodes the Services of pools with nodeAddresses leave out, from the last snapshot and the last verdict. Each replica
// keeps it up to date, so that a new leader goes on from there.
type nodeHealth struct {
	// recheck asks for a new verdict. The subscribers are called when the troubles have changed. None of them may block.
	recheck     func()
	subscribers []func()
	published   atomic.Pointer[assessment]

	mu       sync.Mutex
	verdict  deadpods.Verdict
	absences map[lb.NodeName]deadpods.Absence
	// rosterComplete is the time by which each speaker has reported that was restarting when this replica began.
	rosterComplete time.Time
	// timer ends when the health of a node may have changed by itself.
	timer *time.Timer
}

// assessment holds the troubles of the nodes in a snapshot. Before the first snapshot, it is empty.
type assessment struct {
	cluster  *snapshot.Snapshot
	troubles map[lb.NodeName]ipam.Trouble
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
	changed := !before.cluster.UsesNodes() || !maps.Equal(before.troubles, h.current().troubles)
	if changed && next.UsesNodes() {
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
	before := h.current().troubles
	troubles, deadlines := h.observe(s, time.Now())
	h.published.Store(&assessment{s, troubles})
	if h.timer != nil {
		h.timer.Stop()
	}
	if len(deadlines) > 0 && s.UsesNodes() {
		first := slices.MinFunc(deadlines, time.Time.Compare)
		h.timer = time.AfterFunc(time.Until(first), h.deadlinePassed)
	}
	if !maps.Equal(before, troubles) {
		for _, notify := range h.subscribers {
			notify()
		}
	}
}

// observe updates the absences. It returns the nodes with trouble, and the times at which that may change by itself.
func (h *nodeHealth) observe(s *snapshot.Snapshot, now time.Time) (troubles map[lb.NodeName]ipam.Trouble, deadlines []time.Time) {
	if h.rosterComplete.IsZero() {
		h.rosterComplete = now.Add(snapshot.HostLife)
	}
	roster := s.Objects.Roster()
	troubles = map[lb.NodeName]ipam.Trouble{}
	absences := map[lb.NodeName]deadpods.Absence{}
	for _, n := range s.Objects.Nodes {
		absence := h.absences[n.Name]
		absence.Observe(deadpods.Observation{Node: n.Name, Verdict: h.verdict, Ready: s.Ready[n.Name], ProxyDown: s.States[n.Name].ProxyDown}, now)
		absences[n.Name] = absence
		deadlines = append(deadlines, absence.Deadlines(now)...)
		trouble := ipam.TroubleOf(n, roster, ipam.NodeState{
			Ready: s.Ready[n.Name], ProxyDown: absence.ProxyDown(),
			SettingsUnknown: !s.Objects.KnowsSpeakerSettings(), SpeakerMayReturn: now.Before(h.rosterComplete),
		})
		leftOutAnyway := trouble.Text != "" && !trouble.Slight
		if absence.Silent() && !leftOutAnyway {
			trouble = silent
		}
		if trouble.Unconfirmed {
			deadlines = append(deadlines, h.rosterComplete)
		}
		if trouble.Text != "" {
			troubles[n.Name] = trouble
		}
	}
	h.absences = absences
	return troubles, deadlines
}
