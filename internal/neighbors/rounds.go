package neighbors

import (
	"net/netip"
	"time"
)

// rounds is the state of the ping rounds. A round ends when all nodes have answered, or after the timeout.
type rounds struct {
	networks networks
	// evaluate evaluates a round, and returns whether the next round has to follow immediately.
	evaluate func(began, now time.Time, late bool) (urgent bool)

	interval, timeout time.Duration
	// request sends a request. It is nil before the first round.
	request func(netip.Addr)
	// setTimer sets the time until the next call of tick. The field "due" is the time of that call.
	setTimer func(time.Duration)
	due      time.Time
	// began is the start time of the current round. It is zero during the pause between two rounds.
	began time.Time
	// skipPause means that the next round follows without a pause.
	skipPause bool
}

// startRounds begins the first round.
func (w *Watcher) startRounds(setTimer func(time.Duration), request func(netip.Addr)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.setTimer, w.request = setTimer, request
	w.begin(time.Now())
}

// checkNow starts a round immediately, or as soon as the current round ends.
func (w *Watcher) checkNow() {
	switch {
	case w.request == nil:
		w.needed.Notify()
	case w.began.IsZero():
		w.begin(time.Now())
	default:
		w.skipPause = true
	}
}

// tick begins or ends a round when the timer expires.
func (w *Watcher) tick() {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch now := time.Now(); {
	case now.Before(w.due): // the timer was reset just as it expired
	case w.began.IsZero():
		w.checkPause(now)
		w.begin(now)
	default:
		w.end(now)
	}
}

// wait schedules the next call of tick.
func (r *rounds) wait(now time.Time, pause time.Duration) {
	r.due = now.Add(pause)
	r.setTimer(pause)
}

// isLate reports whether a duration is far longer than the timeout. Such a delay means that this process did not run for a while.
func (r *rounds) isLate(took time.Duration) bool { return took > 3*r.timeout }

// begin begins a round.
func (r *rounds) begin(now time.Time) {
	r.began, r.skipPause = now, false
	for _, n := range r.networks {
		for _, a := range n.next(now) {
			r.request(a)
		}
	}
	r.wait(now, r.timeout)
}

// end ends a round. The next round follows immediately or after a pause. If there is no node to watch, the next round begins when Set adds a node.
func (r *rounds) end(now time.Time) {
	took := now.Sub(r.began)
	if r.evaluate(r.began, now, r.isLate(took)) || r.skipPause {
		r.begin(now)
		return
	}
	r.began = time.Time{}
	if len(r.networks) > 0 {
		r.wait(now, r.interval-min(took, r.timeout))
	}
}

// checkPause checks whether the pause between two rounds took too long. If so, this process did not run, for example because its virtual
// machine was paused.
func (r *rounds) checkPause(now time.Time) {
	if !r.isLate(now.Sub(r.due)) {
		return
	}
	for _, n := range r.networks {
		n.interrupted = now
	}
}
