package probe

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"
)

// Reset reports whether the connection was reset. That happens when another node takes over between
// the first and the third packet of the TCP handshake: the new node does not know the connection.
func (a Attempt) Reset() bool { return errors.Is(a.Err, syscall.ECONNRESET) }

// Report summarizes attempts.
type Report struct {
	Attempts int
	Failed   int
	Reset    int // see Attempt.Reset; these do not count as failed
	// Outage is the time from the start of the first failed attempt to the start of the first
	// successful attempt after the last failure. It is zero if no attempt failed.
	Outage time.Duration
	// Over reports whether the outage has ended. It is false if no attempt succeeded after the last
	// failure. Outage then ends with the last failed attempt.
	Over bool
	// First is the start of the first failed attempt.
	First time.Time
	// FirstErr is the error of the first failed attempt.
	FirstErr error
}

// ReportSince summarizes the attempts that ended after the given time.
func (p *Probe) ReportSince(t time.Time) Report {
	return Summarize(slices.DeleteFunc(slices.Clone(p.Attempts()), func(a Attempt) bool { return a.Start.Add(a.Took).Before(t) }))
}

// Summarize returns a report of the attempts. The attempts must be sorted by start time. Successes
// between failures do not end an outage, since the service was not usable.
func Summarize(attempts []Attempt) Report {
	r := Report{Attempts: len(attempts), Over: true}
	for _, a := range attempts {
		switch {
		case a.Reset():
			r.Reset++
		case a.Err != nil:
			if r.Failed == 0 {
				r.First, r.FirstErr = a.Start, a.Err
			}
			r.Failed++
			r.Over = false
			r.Outage = a.Start.Sub(r.First)
		case !r.Over:
			r.Over = true
			r.Outage = a.Start.Sub(r.First)
		}
	}
	return r
}

func (r Report) String() string {
	switch {
	case r.Reset > 0:
		rest := r
		rest.Reset = 0
		return fmt.Sprintf("%s, %d reset at the takeover", rest, r.Reset)
	case r.Failed == 0:
		return fmt.Sprintf("no outage in %d probes", r.Attempts)
	case !r.Over:
		return fmt.Sprintf("an outage of %d ms so far, %d of %d probes failed", r.Outage.Milliseconds(), r.Failed, r.Attempts)
	}
	return fmt.Sprintf("an outage of %d ms, %d of %d probes failed", r.Outage.Milliseconds(), r.Failed, r.Attempts)
}
