package fitness

import "time"

// Time is the monotonic time of one observer, since any moment before it started. It never travels
// between programs.
type Time = time.Duration

// Evidence is what one check of a node shows. A value that this release does not know counts as
// Unchecked.
type Evidence string

// Failed and Silent count against a node only beside one that has Works. The states between them
// keep a fault of all nodes from moving anything while the nodes notice it, or recover from it,
// one after another.
const (
	// Unchecked means that there is nothing to check with, or no result yet.
	Unchecked Evidence = ""
	Works     Evidence = "works"
	// Faltering means that a check that used to work fails, but for less than [Sensor.Patience]. It
	// then becomes Failed. Reports have this word, so the name stays.
	Faltering Evidence = "faltering"
	Failed    Evidence = "failed"
	// Recovered means that the check has failed or faltered for long, and has worked again for less
	// than [SteadyTime].
	Recovered Evidence = "recovered"
	// Silent means that the check has never worked. The node may be broken, or just impossible to
	// check.
	Silent Evidence = "silent"
)

// Where the pod network has never answered, the routes to the pods of other nodes still show
// whether the network plugin has started. Some plugins need no such routes, so LacksPodRoutes counts
// against a node only beside one that has HasPodRoutes or Works.
const (
	// HasPodRoutes is Unchecked, on a node that has such a route.
	HasPodRoutes Evidence = "routed"
	// LacksPodRoutes is Silent, on a node that has none.
	LacksPodRoutes Evidence = "unrouted"
)

// WithoutRoutes returns what the answers alone show.
func (e Evidence) WithoutRoutes() Evidence {
	switch e {
	case HasPodRoutes:
		return Unchecked
	case LacksPodRoutes:
		return Silent
	default:
		return e
	}
}

// IsBad reports whether the evidence counts against a node.
func (e Evidence) IsBad() bool { return e == Failed || e == Silent || e == LacksPodRoutes }

// IsGood reports whether the last check has worked.
func (e Evidence) IsGood() bool { return e == Works || e == Recovered }

// SteadyTime is longer than the time that nodes need to recover from a common fault.
const SteadyTime = 10 * time.Second

// Sensor turns the results of one check into Evidence. Only results change the evidence: a check
// that stops leaves it as it is.
type Sensor struct {
	// Patience is how long the check has to fail before the evidence is Failed. It has to be longer
	// than the time between the moments at which two nodes notice a common fault.
	Patience time.Duration

	evidence Evidence
	since    Time
	// unsteady means that the check was not steady when it began to falter.
	unsteady bool
}

// Evidence returns what the results so far show.
func (s *Sensor) Evidence() Evidence { return s.evidence }

// Record adds the result of a check.
func (s *Sensor) Record(works bool, now Time) {
	if works {
		s.recordSuccess(now)
	} else {
		s.recordFailure(now)
	}
}

// Deadline returns the time at which another result like the last one would change the evidence.
func (s *Sensor) Deadline() (deadline Time, exists bool) {
	switch s.evidence {
	case Faltering:
		return s.since + s.Patience, true
	case Recovered:
		return s.since + SteadyTime, true
	default:
		return 0, false
	}
}

func (s *Sensor) recordSuccess(now Time) {
	// After a long fault, another node may need a little longer and fail.
	lasted := now > s.since+s.Patience/4
	wasUnsteady := s.evidence == Failed || s.evidence == Faltering && (s.unsteady || lasted)
	switch {
	case wasUnsteady:
		s.change(Recovered, now)
	case s.evidence != Recovered, now >= s.since+SteadyTime:
		s.change(Works, now)
	}
}

func (s *Sensor) recordFailure(now Time) {
	switch {
	case s.evidence == Unchecked:
		s.change(Silent, now)
	case s.evidence.IsGood():
		s.unsteady = s.evidence == Recovered
		s.change(Faltering, now)
	case s.evidence == Faltering && now >= s.since+s.Patience:
		s.change(Failed, now)
	}
}

func (s *Sensor) change(to Evidence, now Time) {
	if s.evidence != to {
		s.evidence = to
		s.since = now
	}
}
