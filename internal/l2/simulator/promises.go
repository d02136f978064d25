package simulator

import "time"

// situation is a row in the table of promises on the page "Guarantees and limits".
type situation int

const (
	// planned: drains, rollouts and restarts of speakers. No connection breaks.
	planned situation = iota
	// oneFault: clients are served within the failover times. Connections through a working node
	// stay open.
	oneFault
	// severalFaults also stands for a fault during a planned move. Open connections may break.
	severalFaults
)

func (s situation) String() string {
	return [...]string{"planned changes", "one fault", "several faults"}[s]
}

// The times within which clients are served, from the last change of the world. The pause tolerance
// is added to each.
const (
	// settleTime covers gossip, the recovery of a link, and a burst. In any situation, the check
	// for one owner begins after it.
	settleTime = 5500 * ms
	// patienceTime applies if only a check can show the fault. Acting at once would turn each
	// hiccup into broken connections.
	patienceTime = checkInterval + apiPatience + 3*time.Second
	// recoveryTime applies to new clients after several faults.
	recoveryTime = restartTime + settleTime
)

// refreshTime is the time for clients with a cached MAC address after several faults. It includes a
// drain and the periodic refresh.
func (w *world) refreshTime() time.Duration { return recoveryTime + w.drainTime + 2*time.Second }

// episode counts what has happened since the cluster was last calm.
type episode struct {
	// moves counts the planned changes.
	moves int
	// faults counts the other faults.
	faults int
}

// recordEpisode has to be called before the world changes by a fault of the scenario.
func (w *world) recordEpisode(k Kind) {
	if w.active == 0 && w.now >= w.calmAt() {
		w.episode = episode{}
	}
	if k.isPlanned() {
		w.episode.moves++
	} else {
		w.episode.faults++
	}
	hidesChanges := k == ProxyStops || k == APILost || k == UplinkFails || k == SwitchFails
	if hidesChanges && w.now < ready+afterTime { // the Services have only just been created
		w.episode.moves++
	}
}

func (w *world) situation() situation {
	faults := w.episode.faults
	if w.Lossy {
		faults++
	}
	switch {
	case faults == 0:
		return planned
	case faults == 1 && w.episode.moves == 0, w.AsOneFault:
		return oneFault
	}
	return severalFaults
}

// promisedTime returns how long after the last change of the world an outage may last.
func (w *world) promisedTime(f finding) time.Duration {
	several := w.situation() == severalFaults
	switch {
	case several && f.kind == wrongEntry:
		return w.refreshTime()
	case several:
		return recoveryTime
	case w.isAboutPrograms(f) || w.viewsDiffer(f.service):
		return patienceTime
	}
	return settleTime
}

// checkLater checks all addresses at each promised time, if the world stays as it is.
func (w *world) checkLater() {
	w.recordFacts()
	w.recordLimits()
	for _, promised := range [...]time.Duration{settleTime, patienceTime, recoveryTime} {
		w.ifUnchanged(promised+w.Tolerance, w.checkServices)
	}
	w.ifUnchanged(w.refreshTime()+w.Tolerance, func() {
		w.refresh()
		w.checkServices()
	})
}

// ifUnchanged runs a function after a delay, unless the world changes before that.
func (w *world) ifUnchanged(delay time.Duration, do func()) {
	changedAt := w.changedAt
	w.after(delay, func() {
		if w.changedAt == changedAt {
			do()
		}
	})
}

// reportOutage reports a finding, unless the speakers still have time.
func (w *world) reportOutage(f finding, format string, args ...any) {
	if w.now >= w.changedAt+w.promisedTime(f)+w.Tolerance {
		w.report(f, format, args...)
	}
}
