package process_test

import (
	"runtime/debug"
	"testing"

	"github.com/herald-lb/herald/internal/process"
)

func TestGOGCOverridesTheDefaultOfAProgram(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	for gogc, want := range map[string]int{"": 25, "200": 200} {
		t.Setenv("GOGC", gogc)
		debug.SetGCPercent(200) // the runtime reads GOGC only at its start
		process.TuneGC(25)
		if got := debug.SetGCPercent(100); got != want {
			t.Errorf("with GOGC=%q, the heap may grow by %d %%, want %d %%", gogc, got, want)
		}
	}
}
