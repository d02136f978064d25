package chaos

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"
)

// runLog records events with the time since the start of the run. If a round has violations, all of
// its events are printed.
type runLog struct {
	out, all io.Writer
	start    time.Time

	mu    sync.Mutex // guards lines and writing
	lines []string   // of the current round
}

// newRunLog returns a log that writes important events to the first writer, and every event to the
// second.
func newRunLog(out, all io.Writer) *runLog { return &runLog{out: out, all: all, start: time.Now()} }

// debugf logs an event that is only needed to understand a violation.
func (l *runLog) debugf(format string, args ...any) { l.write(l.all, format, args...) }

// infof logs an important event.
func (l *runLog) infof(format string, args ...any) {
	l.write(io.MultiWriter(l.all, l.out), format, args...)
}

func (l *runLog) write(to io.Writer, format string, args ...any) {
	line := fmt.Sprintf("%8.2f  ", time.Since(l.start).Seconds()) + fmt.Sprintf(format, args...)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, line)
	fmt.Fprintln(to, line)
}

func (l *runLog) startRound() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = nil
}

// currentRound returns all events since startRound.
func (l *runLog) currentRound() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.lines, "\n")
}
