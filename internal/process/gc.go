package process

import (
	"os"
	"runtime/debug"
)

// TuneGC sets how much the heap may grow between two garbage collections, in percent, unless the environment variable GOGC sets it. Go's
// default is 100. Most of Herald's heap is cached objects, so a lower value saves much memory and costs little CPU time.
func TuneGC(percent int) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(percent)
	}
}
