package simulator

import (
	"flag"
	"testing"
	"time"
)

var (
	first    = flag.Uint64("first", 1, "the first seed for -seeds and -for")
	count    = flag.Uint64("seeds", 0, "run this many seeds, and print their prices")
	duration = flag.Duration("for", 0, "run seeds for this time, and print their prices")
)

// toleratedViolations returns the limit that the page "Guarantees and limits" states. A limit of
// zero would reward wider exemptions. The minimum keeps a short run from failing by chance.
func toleratedViolations(scenarios int) int { return max(10, scenarios/1000) }

func TestNewSeeds(t *testing.T) {
	if *count == 0 && *duration == 0 {
		t.Skip("needs -seeds or -for")
	}
	t.Logf("the first seed is %d", *first)
	began := time.Now()
	var tally Tally
	var done uint64
	for done < *count || *count == 0 && time.Since(began) < *duration {
		runSeed(t, &tally, *first+done)
		done++
		if done%2000 == 0 {
			t.Logf("%d scenarios, %d violations so far", tally.Scenarios, tally.Violations)
		}
	}
	t.Logf("seeds %d to %d in %s: %s", *first, *first+done-1, time.Since(began).Round(second), &tally)
	if limit := toleratedViolations(tally.Scenarios); tally.Violations > limit {
		t.Errorf("%d violations in %d scenarios, want at most %d", tally.Violations, tally.Scenarios, limit)
	}
}
