//go:build e2e

package bfd

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// These benchmarks measure sessions between two hosts. One operation is one second: -benchtime 60x
// runs for a minute.

func BenchmarkFiveHundredSessions(b *testing.B) {
	w := newWorld(b, 2)
	left, right := w.startMany(500, profileOf(300*ms, 3))
	for _, h := range []*host{left, right} {
		eventually(b, "all are up", func() bool { return h.up() == 500 })
	}
	measure(b, w, left, right)
}

// Other processes keep all CPUs busy, and the test process, which reads the reports, produces
// garbage. Threads without real-time priority have to wait for a CPU, as in a pod with a small CPU
// request. Sessions must not depend on such threads.
func BenchmarkFastSessionsOnABusyNode(b *testing.B) {
	w := newWorld(b, 2)
	left, right := w.startMany(20, profileOf(50*ms, 3))
	for _, h := range []*host{left, right} {
		eventually(b, "all are up", func() bool { return h.up() == 20 })
	}
	time.Sleep(2 * time.Second) // until the fast intervals are negotiated
	loadCPUs(b)
	done := make(chan struct{})
	var busy sync.WaitGroup
	busy.Go(func() { allocate(done) })
	measure(b, w, left, right)
	close(done)
	busy.Wait()
}

// loadCPUs starts two busy processes for each CPU.
func loadCPUs(b *testing.B) {
	b.Helper()
	for range 2 * runtime.NumCPU() {
		cmd := exec.Command("sh", "-c", "while :; do :; done")
		cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		if err := cmd.Start(); err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		})
	}
}

// allocate produces garbage.
func allocate(done <-chan struct{}) {
	var kept [100][]byte
	for {
		select {
		case <-done:
			return
		default:
		}
		for i := range kept {
			kept[i] = make([]byte, 10_000)
		}
	}
}

// measure reports how often sessions went down, and the CPU and memory usage of a BFD process.
func measure(b *testing.B, w *world, hosts ...*host) {
	b.Helper()
	for _, h := range hosts {
		h.newDowns()
	}
	before, _ := w.usage(b)
	for b.Loop() {
		time.Sleep(time.Second)
	}
	cpu, memory := w.usage(b)
	downs := 0
	for _, h := range hosts {
		for _, c := range h.newDowns() {
			downs++
			b.Logf("%s: down %q", c.key.Peer, c.state.Diagnostic)
		}
	}
	b.ReportMetric(float64(downs), "downs")
	b.ReportMetric(100*(cpu-before).Seconds()/b.Elapsed().Seconds(), "%CPU")
	b.ReportMetric(float64(memory)/(1<<20), "MB")
}

// usage returns the CPU time and memory of the first host's BFD process, see proc_pid_stat(5). A
// clock tick is 10 ms.
func (w *world) usage(b *testing.B) (cpu time.Duration, memory int) {
	b.Helper()
	pid := strings.Fields(w.run("ip netns pids " + w.hosts[0]))[0]
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%s/stat", pid))
	if err != nil {
		b.Fatal(err)
	}
	_, after, _ := strings.Cut(string(stat), ") ")
	fields := strings.Fields(after) // starts with the third field
	number := func(n int) int {
		v, err := strconv.Atoi(fields[n-3])
		if err != nil {
			b.Fatalf("field %d of %q: %v", n, stat, err)
		}
		return v
	}
	return time.Duration(number(14)+number(15)) * 10 * time.Millisecond, number(24) * os.Getpagesize()
}
