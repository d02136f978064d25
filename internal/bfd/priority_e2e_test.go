//go:build e2e

package bfd

import (
	"bufio"
	"io"
	"os/exec"
	"testing"

	"github.com/go-kit/log"
	"golang.org/x/sys/unix"
)

func TestThePriorityRisesWithTheFirstReport(t *testing.T) {
	child := exec.CommandContext(t.Context(), "sleep", "60")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = child.Wait() })
	wantPolicy := func(want uint32) {
		if got, err := unix.SchedGetAttr(child.Process.Pid, 0); err != nil || got.Policy != want {
			t.Errorf("got %+v, %v; want policy %d", got, err, want)
		}
	}
	reports, out := io.Pipe()
	go func() {
		_, _ = out.Write(nil) // returns when the parent waits
		wantPolicy(unix.SCHED_NORMAL)
		_, _ = out.Write([]byte("{"))
	}()
	NewProcess(log.NewNopLogger(), nil, nil).raisePriority(child.Process.Pid, bufio.NewReader(reports))
	wantPolicy(unix.SCHED_RR)
}
