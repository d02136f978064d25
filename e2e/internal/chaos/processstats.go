package chaos

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// processStats are the resources of a process that could leak.
type processStats struct {
	Pod        string
	Started    float64 // start time, which identifies the process
	Goroutines int
	Files      int    // open file descriptors, including sockets
	Memory     int    // resident, in bytes
	Role       string // leaderRole, standbyRole, or "speaker on NODE"
}

const (
	leaderRole  = "leading controller"
	standbyRole = "standby controller"
)

// measureProcesses reads the metrics of all of Herald's processes.
func (c *cluster) measureProcesses(ctx context.Context) (all []processStats, err error) {
	leader, err := herald.LeadingController(ctx, c.lab)
	if err != nil {
		return nil, err
	}
	for _, component := range []string{"controller", "speaker"} {
		pods, err := herald.Pods(ctx, c.lab, component)
		if err != nil {
			return nil, err
		}
		for _, pod := range pods {
			s, err := c.measureProcess(ctx, &pod)
			if err != nil {
				return nil, fmt.Errorf("read the metrics of pod %s: %w", pod.Name, err)
			}
			switch {
			case component == "speaker":
				s.Role = "speaker on " + pod.Spec.NodeName
			case pod.Name == leader.Name:
				s.Role = leaderRole
			default:
				s.Role = standbyRole
			}
			all = append(all, s)
		}
	}
	return all, nil
}

func (c *cluster) measureProcess(ctx context.Context, pod *corev1.Pod) (s processStats, err error) {
	address, err := netip.ParseAddr(pod.Status.PodIP)
	if err != nil {
		return s, err
	}
	status, text, err := herald.GetMetrics(ctx, c.lab.DialFrom(lab.Control), netip.AddrPortFrom(address, 9120).String(), c.lab.RESTConfig().BearerToken)
	if err != nil {
		return s, err
	}
	if status != http.StatusOK {
		return s, fmt.Errorf("got status %d", status)
	}
	metrics, err := parseMetrics(text)
	return processStats{
		Pod:        pod.Name,
		Started:    metrics["process_start_time_seconds"],
		Goroutines: int(metrics["go_goroutines"]),
		Files:      int(metrics["process_open_fds"]),
		Memory:     int(metrics["process_resident_memory_bytes"]),
	}, err
}

// parseMetrics returns the metrics that have no labels.
func parseMetrics(text string) (map[string]float64, error) {
	all := map[string]float64{}
	lines := bufio.NewScanner(strings.NewReader(text))
	for lines.Scan() {
		name, value, ok := strings.Cut(lines.Text(), " ")
		if !ok || strings.ContainsAny(name, "#{") {
			continue
		}
		number, err := strconv.ParseFloat(value, 64)
		if err != nil {
			return nil, fmt.Errorf("parse the metric %s: %w", name, err)
		}
		all[name] = number
	}
	return all, lines.Err()
}

// growth compares a process with an earlier measurement.
type growth struct{ before, after processStats }

func (g growth) isSameProcess() bool {
	return g.before.Pod == g.after.Pod && g.before.Started == g.after.Started
}

// compareStats compares each process with the process that had the same role in the earlier
// measurement. If the standby is a different process now, it may have been the leader and still
// have a leader's caches. Such a standby is compared with the earlier leader.
func compareStats(before, after []processStats) (all []growth) {
	byRole := map[string]processStats{}
	for _, b := range before {
		byRole[b.Role] = b
	}
	for _, a := range after {
		g := growth{byRole[a.Role], a}
		if a.Role == standbyRole && !g.isSameProcess() {
			g.before = byRole[leaderRole]
		}
		all = append(all, g)
	}
	return all
}

// Growth above these limits counts as a leak. Smaller growth is normal variation.
const (
	maxGoroutineGrowth = 15
	maxFileGrowth      = 15
	maxMemoryGrowth    = 0.5 // relative to the first measurement
)

// leaks reports resources that have grown too much.
func (g growth) leaks() (violations []string) {
	if n := g.after.Goroutines - g.before.Goroutines; n > maxGoroutineGrowth {
		violations = append(violations, fmt.Sprintf("%s has %d more goroutines", g.after.Pod, n))
	}
	if n := g.after.Files - g.before.Files; n > maxFileGrowth {
		violations = append(violations, fmt.Sprintf("%s has %d more open files", g.after.Pod, n))
	}
	if n := g.after.Memory - g.before.Memory; float64(n) > maxMemoryGrowth*float64(g.before.Memory) {
		violations = append(violations, fmt.Sprintf("%s uses %d MB more memory", g.after.Pod, n>>20))
	}
	return violations
}
