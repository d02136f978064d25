package simulator

import (
	"flag"
	"runtime/debug"
	"testing"
	"time"
)

var (
	seed     = flag.Uint64("seed", 0, "tell the story of this seed, shrunk if it violates an invariant")
	first    = flag.Uint64("first", 1, "the first seed of the random scenarios")
	count    = flag.Uint64("scenarios", 3000, "the number of random scenarios")
	duration = flag.Duration("for", 0, "run random scenarios for this time instead")
	stories  = flag.Int("stories", 1, "stop after this many violations")
)

// A scenario needs little memory, so the default setting would spend a quarter of the time on collecting garbage.
func TestMain(m *testing.M) {
	debug.SetGCPercent(1600)
	m.Run()
}

func shrunk(s Scenario) string {
	if v := Run(s); v != nil {
		s = Shrink(s, v.Invariant)
	}
	return Story(s)
}

func TestRandomScenarios(t *testing.T) {
	if *seed != 0 {
		t.Log(shrunk(Generate(*seed)))
		return
	}
	began := time.Now()
	faults := 0
	violations := 0
	next := *first
	for ; violations < *stories && (*duration == 0 && next < *first+*count || time.Since(began) < *duration); next++ {
		s := Generate(next)
		faults += len(s.Faults)
		if Run(s) != nil {
			violations++
			t.Errorf("replay with: make simulate SEED=%d\n%s", next, shrunk(s))
		}
	}
	t.Logf("seeds %d to %d: %d faults, %d violations, %.0f faults a minute", *first, next-1, faults, violations, float64(faults)/time.Since(began).Minutes())
}
