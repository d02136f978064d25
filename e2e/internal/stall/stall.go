// Package stall shows whether the machine has stalled: a thread on each CPU sleeps for a moment,
// again and again, and notes by how much it wakes too late.
//
// That sees a paused virtual CPU, a stopped test program and a long queue for a CPU. It does not
// see a single process that is slow, which may well be a bug.
package stall

import (
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// nap is the time for which a thread sleeps. A stall may be that much longer than it seems.
	nap = 10 * time.Millisecond
	// maxCPUs limits the threads on a large machine, where programs avoid a single stalled CPU.
	maxCPUs = 8
)

// Watch begins to look for stalls. The function that it returns ends that, and returns the longest.
func Watch() (longest func() time.Duration) {
	cpus := permittedCPUs()
	delays := make([]time.Duration, len(cpus))
	var ended atomic.Bool
	var started, running sync.WaitGroup
	started.Add(len(cpus))
	for i, cpu := range cpus {
		running.Go(func() {
			moveTo(cpu)
			before := time.Now()
			started.Done()
			for isLast := false; !isLast; {
				isLast = ended.Load()
				time.Sleep(nap)
				now := time.Now()
				delays[i] = max(delays[i], now.Sub(before)-nap)
				before = now
			}
		})
	}
	started.Wait()
	return func() time.Duration {
		ended.Store(true)
		running.Wait()
		return slices.Max(delays)
	}
}

// permittedCPUs returns at least one CPU.
func permittedCPUs() (cpus []int) {
	var permitted unix.CPUSet
	if err := unix.SchedGetaffinity(0, &permitted); err != nil {
		return []int{0}
	}
	for cpu := 0; len(cpus) < min(permitted.Count(), maxCPUs); cpu++ {
		if permitted.IsSet(cpu) {
			cpus = append(cpus, cpu)
		}
	}
	return cpus
}

// moveTo ties the calling goroutine to a CPU. Its thread ends with it.
func moveTo(cpu int) {
	runtime.LockOSThread()
	var only unix.CPUSet
	only.Set(cpu)
	_ = unix.SchedSetaffinity(0, &only) // on any other CPU, the thread still sees most stalls
}
