package process_test

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/process"
)

func gcPercent() int {
	sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(sample)
	return int(sample[0].Value.Uint64())
}

func TestGOGCOverridesTheDefaultOfAProgram(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(200)) // the runtime reads GOGC only at its start
	t.Setenv("GOGC", "200")
	defer process.TuneGC(25)()
	if got := gcPercent(); got != 200 {
		t.Errorf("the heap may grow by %d %%, want 200 %%", got)
	}
}

func TestTheHeapMayGrowFurtherDuringABurst(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(200))
	t.Setenv("GOGC", "")
	defer process.TuneGC(25)()
	await := func(want int, meanwhile func()) {
		t.Helper()
		for end := time.Now().Add(time.Minute); gcPercent() != want; time.Sleep(10 * time.Millisecond) {
			if meanwhile(); time.Now().After(end) {
				t.Fatalf("the heap may grow by %d %%, want %d %%", gcPercent(), want)
			}
		}
	}
	await(100, runtime.GC)
	await(25, func() {})
}
