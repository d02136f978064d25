package deadpods

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// kube-proxy refuses clients on an address that its Service does not list. So a node returns to the
// lists as soon as it works, and a node that fails again and again is removed later.
const (
	// shortGap is the silence for which a node always stays. A kube-proxy needs about as long to
	// restore its rules.
	shortGap = time.Second
	// A node that has recovered from a failure must fail for firstPatience before it is removed
	// again, and twice as long after each further removal, up to lastPatience. That ends when it
	// has not failed for calmTime.
	firstPatience = 10 * time.Second
	lastPatience  = 40 * time.Second
	calmTime      = 10 * time.Minute
	// Speakers stop reporting a silent node after a minute. If the reports end after longSilence,
	// the node counts as silent for noticeTime more: Kubernetes is late if the node has led the
	// controller managers.
	longSilence = 55 * time.Second
	noticeTime  = 30 * time.Second
	// reportCheck is the time between two looks at a silent node, whose reports may expire.
	reportCheck = 5 * time.Second
)

// Absence decides when a node is missing from the Services that list nodes. The zero value is a
// node that has never failed.
type Absence struct {
	silence failure
	// dead means that the silence is more than a short gap. It lasts while Kubernetes calls the
	// node NotReady: speakers say no more about it.
	dead bool
	// reported means that speakers report the node as silent. If they have only given up, it counts
	// as silent until the time "presumed".
	reported bool
	presumed time.Time
}

// Observation is what is known about a node at one moment.
type Observation struct {
	Node    lb.NodeName
	Verdict Verdict
	// Ready means that Kubernetes counts the node as ready.
	Ready bool
}

// Observe records the state of the node.
func (a *Absence) Observe(o Observation, now time.Time) {
	back := slices.Contains(o.Verdict.Back, o.Node)
	began := now
	i := slices.IndexFunc(o.Verdict.Lost, func(l Loss) bool { return l.Node == o.Node })
	if i >= 0 {
		began = now.Add(-o.Verdict.Lost[i].Silent)
	}
	witnessLeft := a.reported && slices.Contains(o.Verdict.Suspected, o.Node) && !back
	reported := i >= 0 || witnessLeft
	switch {
	case back, !o.Ready:
		a.presumed = time.Time{}
	case a.reported && !reported && now.Sub(a.silence.since) >= longSilence:
		a.presumed = now.Add(noticeTime)
	}
	a.reported = reported
	a.silence.observe(reported || now.Before(a.presumed), began, now)
	if back { // a reboot is no false alarm
		a.silence.forgive()
	}
	isLong := a.silence.failing && now.Sub(a.silence.since) >= shortGap
	a.dead = isLong || a.dead && !o.Ready
}

// Silent reports whether the node is left out because it does not answer.
func (a *Absence) Silent() bool { return a.silence.counts }

// Dead reports whether people are told that the node does not answer. That harms no client, so it
// needs no patience.
func (a *Absence) Dead() bool { return a.dead }

// Deadlines returns the times at which the node needs another Observation, even if nothing changes.
func (a *Absence) Deadlines(now time.Time) (out []time.Time) {
	f := a.silence
	if !f.failing {
		return nil
	}
	if !f.counts {
		out = append(out, f.since.Add(f.patience))
	}
	if !a.dead {
		out = append(out, f.since.Add(shortGap))
	}
	return append(out, now.Add(reportCheck))
}

// failure follows the silences of a node.
type failure struct {
	// failing means that the node has failed at the time "since". "counts" means that this has
	// lasted for the time "patience".
	failing, counts bool
	since, ended    time.Time
	patience        time.Duration
	// removed means that the last failure has counted, and has not raised the patience yet.
	removed bool
}

// observe records whether the node fails.
func (f *failure) observe(failing bool, began, now time.Time) {
	switch {
	case failing && !f.failing:
		f.since = began
		f.removed = false
		if now.Sub(f.ended) >= calmTime {
			f.patience = shortGap
		}
	case !failing && f.failing:
		f.ended = now
		f.removed = f.counts
	}
	f.failing = failing
	f.counts = failing && now.Sub(f.since) >= f.patience
}

// forgive raises the patience once for a removal that has ended.
func (f *failure) forgive() {
	if f.removed {
		f.removed = false
		f.patience = min(max(2*f.patience, firstPatience), lastPatience)
	}
}
