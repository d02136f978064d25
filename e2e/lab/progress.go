package lab

import (
	"fmt"
	"io"
	"time"
)

// steps prints the steps of a lab's startup and the duration of each.
type steps struct {
	out         io.Writer
	first, last time.Time
}

func newSteps(out io.Writer) *steps {
	if out == nil {
		out = io.Discard
	}
	now := time.Now()
	return &steps{out: out, first: now, last: now}
}

// printf announces a step that may take long.
func (s *steps) printf(format string, args ...any) {
	fmt.Fprintf(s.out, "        … "+format+"\n", args...)
}

// done prints a completed step and its duration.
func (s *steps) done(step string) {
	now := time.Now()
	fmt.Fprintf(s.out, "%6.1f s  %s (%.1f s)\n", now.Sub(s.first).Seconds(), step, now.Sub(s.last).Seconds())
	s.last = now
}
