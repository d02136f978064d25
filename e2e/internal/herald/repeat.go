package herald

import (
	"fmt"
	"time"

	"github.com/herald-lb/herald/e2e/internal/stall"
)

// PauseTolerance is the silence that Herald accepts of a physical node by default.
const PauseTolerance = 250 * time.Millisecond

// FailoverStall is the stall after which the other speakers may take a node for dead.
const FailoverStall = PauseTolerance

// maxAttempts ends the repeats on a machine that always stalls.
const maxAttempts = 3

// Repeat calls the function attempt, and returns its error. It tries again only if the machine has
// stalled during a failed attempt for at least "explains": the shortest stall that can make the
// attempt fail although Herald works.
//
// The function log gets each repeat. tools/testsummary finds it by its first word.
func Repeat(log func(format string, args ...any), explains time.Duration, attempt func() error) error {
	return repeat(log, explains, stall.Watch, attempt)
}

// stallWatch has the signature of [stall.Watch].
type stallWatch func() (longest func() time.Duration)

func repeat(log func(string, ...any), explains time.Duration, watch stallWatch, attempt func() error) error {
	for n := 1; ; n++ {
		stalled, err := watched(watch, attempt)
		switch {
		case err == nil:
			return nil
		case stalled < explains:
			return fmt.Errorf("%w\n(no stall explains this: the longest took %v, not %v)", err, stalled, explains)
		case n == maxAttempts:
			return fmt.Errorf("%w\n(the machine has stalled in all %d attempts, last for %v)", err, n, stalled)
		}
		log("REPEATED: the machine stalled for %v during attempt %d, which failed: %v", stalled, n, err)
	}
}

// watched also ends the watch if the attempt ends the test.
func watched(watch stallWatch, attempt func() error) (stalled time.Duration, err error) {
	longest := watch()
	defer func() { stalled = longest().Round(time.Millisecond) }()
	return 0, attempt()
}
