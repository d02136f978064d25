package process

import (
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"time"
)

const (
	// While collections follow each other within busyGC, the heap may grow by up to busyPercent,
	// which is Go's default.
	busyGC, busyPercent = 2 * time.Second, 100
	// calmGC is the time without a collection after which that memory goes back to the kernel.
	calmGC = 5 * time.Second
)

// TuneGC sets how much the heap may grow between two garbage collections, in percent, unless the
// environment variable GOGC sets it. Most of Herald's heap is cached objects, so a low value saves
// much memory at rest. During a burst of changes, it would cost a sixth of the CPU time, so the
// heap may then grow further. The result ends the tuning.
func TuneGC(percent int) (stop func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	t := &gcTuner{rest: percent}
	t.set(percent)
	t.calm = time.AfterFunc(calmGC, t.shrink)
	t.awaitCollection()
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.stopped = true
	}
}

type gcTuner struct {
	rest int
	calm *time.Timer

	mu      sync.Mutex
	percent int
	last    time.Time
	stopped bool
}

func (t *gcTuner) set(percent int) {
	if percent != t.percent && !t.stopped {
		t.percent = percent
		debug.SetGCPercent(percent)
	}
}

// awaitCollection creates an object that the next collection frees.
func (t *gcTuner) awaitCollection() { runtime.AddCleanup(new(*int), (*gcTuner).collected, t) }

func (t *gcTuner) collected() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stopped {
		return
	}
	if time.Since(t.last) < busyGC {
		t.set(min(2*t.percent, busyPercent))
	}
	t.last = time.Now()
	if t.percent > t.rest {
		t.calm.Reset(calmGC)
	}
	t.awaitCollection()
}

func (t *gcTuner) shrink() {
	t.mu.Lock()
	grown := t.percent > t.rest
	t.set(t.rest)
	t.mu.Unlock()
	if grown {
		debug.FreeOSMemory()
	}
}
