package bfd

import (
	"errors"
	"fmt"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// setRealtime gives all threads of a process real-time priority (SCHED_RR, see sched(7)), which
// needs CAP_SYS_NICE. Later threads inherit it. A nice value would not help: it applies only within
// the container's own control group. SCHED_FIFO is unsuitable because it has no time slices: one
// thread of Go's garbage collector could wait forever for another thread.
func setRealtime(pid int) error {
	realtime := &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_RR, Priority: 1}
	done := map[int]bool{}
	for {
		threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
		if err != nil {
			return err
		}
		before := len(done)
		for _, thread := range threads {
			id, err := strconv.Atoi(thread.Name())
			if err != nil {
				return err
			}
			done[id] = true
			err = unix.SchedSetAttr(id, realtime, 0)
			if err != nil && !errors.Is(err, unix.ESRCH) {
				return err
			}
		}
		if len(done) == before { // no thread has started meanwhile
			return nil
		}
	}
}
