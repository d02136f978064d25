package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// process is a program on a host. keepalived has several PIDs.
type process struct {
	host lab.Host
	pids []string
}

// usage is what a process has used since it started.
type usage struct {
	at  time.Time
	cpu time.Duration
	// wakeups counts the voluntary context switches: each time, a thread has slept.
	wakeups int
}

// pods returns the pod of the leading controller, followed by the pods of the real speakers.
func (t *trial) pods(ctx context.Context) ([]*corev1.Pod, error) {
	leader, err := herald.LeadingController(ctx, t.cluster)
	if err != nil {
		return nil, err
	}
	pods := []*corev1.Pod{leader}
	for _, node := range t.cluster.NodeNames() {
		speaker, err := herald.Speaker(ctx, t.cluster, node)
		if err != nil {
			return nil, err
		}
		pods = append(pods, speaker)
	}
	return pods, nil
}

func (t *trial) processes(ctx context.Context, pods []*corev1.Pod) (all []process, err error) {
	for _, p := range pods {
		pid, err := herald.PID(ctx, t.cluster, p)
		if err != nil {
			return nil, err
		}
		all = append(all, process{lab.Host(p.Spec.NodeName), []string{pid}})
	}
	return all, nil
}

// readUsage returns the usage of each process. It reads the scheduler's nanoseconds: clock ticks
// miss most of the short work of an idle process.
func (t *trial) readUsage(ctx context.Context, processes []process) (all []usage, err error) {
	for _, p := range processes {
		script := "cat"
		for _, pid := range p.pids {
			script += fmt.Sprintf(" /proc/%[1]s/task/*/schedstat /proc/%[1]s/task/*/status", pid)
		}
		text, err := t.cluster.Exec(ctx, p.host, "sh", "-c", script)
		if err != nil {
			return nil, err
		}
		u := parseUsage(text)
		u.at = time.Now()
		all = append(all, u)
	}
	return all, nil
}

// cpuDuring returns the seconds of CPU time that each pod uses while a function runs.
func (t *trial) cpuDuring(ctx context.Context, pods []*corev1.Pod, work func() error) ([]float64, error) {
	processes, err := t.processes(ctx, pods)
	if err != nil {
		return nil, err
	}
	before, err := t.readUsage(ctx, processes)
	if err != nil {
		return nil, err
	}
	if err := work(); err != nil {
		return nil, err
	}
	after, err := t.readUsage(ctx, processes)
	var seconds []float64
	for i := range after {
		seconds = append(seconds, (after[i].cpu - before[i].cpu).Seconds())
	}
	return seconds, err
}

// parseUsage adds up the files schedstat and status of threads. Only the lines of schedstat begin
// with a number, which is the CPU time.
func parseUsage(text string) (u usage) {
	for line := range strings.Lines(text) {
		first, _, _ := strings.Cut(line, " ")
		if nanoseconds, err := strconv.ParseInt(first, 10, 64); err == nil {
			u.cpu += time.Duration(nanoseconds)
		}
		var switches int
		if _, err := fmt.Sscanf(line, "voluntary_ctxt_switches: %d", &switches); err == nil {
			u.wakeups += switches
		}
	}
	return u
}

// load holds samples of the CPU time in percent of a core, and of the wake-ups per second.
type load struct{ cpu, wakeups []float64 }

// measureLoad divides a time into three parts, and returns a sample of each part for each process.
func (t *trial) measureLoad(ctx context.Context, d time.Duration, processes []process) ([]load, error) {
	const parts = 3
	loads := make([]load, len(processes))
	before, err := t.readUsage(ctx, processes)
	if err != nil {
		return nil, err
	}
	for range parts {
		if err := sleep(ctx, d/parts); err != nil {
			return nil, err
		}
		after, err := t.readUsage(ctx, processes)
		if err != nil {
			return nil, err
		}
		for i, u := range after {
			seconds := u.at.Sub(before[i].at).Seconds()
			loads[i].cpu = append(loads[i].cpu, 100*(u.cpu-before[i].cpu).Seconds()/seconds)
			loads[i].wakeups = append(loads[i].wakeups, float64(u.wakeups-before[i].wakeups)/seconds)
		}
		before = after
	}
	return loads, nil
}

func (t *trial) addLoad(who string, loads ...load) {
	var all load
	for _, l := range loads {
		all.cpu, all.wakeups = append(all.cpu, l.cpu...), append(all.wakeups, l.wakeups...)
	}
	t.addMean("CPU of "+who, "%", all.cpu...)
	t.addMean("wake-ups of "+who, "a second", all.wakeups...)
}

// resident returns the resident memory of each pod, in MB.
func (t *trial) resident(ctx context.Context, pods ...*corev1.Pod) (all []float64, err error) {
	for _, p := range pods {
		m, err := herald.ReadMemory(ctx, t.cluster, p)
		if err != nil {
			return nil, err
		}
		all = append(all, float64(m.Resident)/1e6)
	}
	return all, nil
}

// addMemory records the memory of the result of [trial.pods].
func (t *trial) addMemory(ctx context.Context, pods []*corev1.Pod) error {
	resident, err := t.resident(ctx, pods...)
	if err == nil {
		t.add("memory of the controller", "MB", resident[0])
		t.add("memory of a speaker", "MB", resident[1:]...)
	}
	return err
}
