package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/lab"
)

// warmUps is the age of the lab at the start of a measurement, in multiples of its length. For two
// minutes after their start, the speakers look for each other, and gossip repeats each join.
const warmUps = 2.25

// installWeb creates a lab in which Herald announces one dual-stack Service. The kubelets are real,
// so they run the probes of the manifest.
func (t *trial) installWeb(ctx context.Context) error {
	if err := t.install(ctx, lab.Options{Audit: accounts}, manifests.Pool+"---\n"+manifests.Service+"---\n"+manifests.Web); err != nil {
		return err
	}
	addresses, err := herald.AwaitAddresses(ctx, t.cluster, "default", "web", 2)
	if err == nil {
		_, err = herald.AwaitOwners(ctx, t.cluster, addresses, herald.AnyHost)
	}
	return err
}

func idle(ctx context.Context, t *trial) error {
	return steps(
		func() error { return t.installWeb(ctx) },
		func() error { return t.measureRest(ctx) },
		func() error { return t.kubectl(ctx, "annotate nodes --all metallb.io/pause-tolerance=1s") },
		func() error { return t.measureSpeakers(ctx, "a speaker with a tolerance of 1 s") },
		func() error { return t.kubectl(ctx, "annotate nodes --all metallb.io/pause-tolerance-") },
		func() error { return t.kubectl(ctx, "delete service web") },
		func() error { return t.measureSpeakers(ctx, "a speaker without a Service") },
	)
}

// measureSpeakers records the load of the speakers, when they have digested a change.
func (t *trial) measureSpeakers(ctx context.Context, who string) error {
	pods, err := t.pods(ctx)
	if err != nil {
		return err
	}
	speakers, err := t.wholePods(ctx, pods[1:])
	if err != nil {
		return err
	}
	if err := sleep(ctx, t.idle/6); err != nil {
		return err
	}
	loads, err := t.measureLoad(ctx, t.idle, speakers)
	if err == nil {
		t.addLoad(who, loads...)
	}
	return err
}

func (t *trial) measureRest(ctx context.Context) error {
	pods, err := t.pods(ctx)
	if err != nil {
		return err
	}
	processes, err := t.wholePods(ctx, pods)
	if err != nil {
		return err
	}
	filters := filtersOf(processes)
	if err := sleep(ctx, time.Duration(warmUps*float64(t.idle))-time.Since(t.began)); err != nil {
		return err
	}
	return t.profiled(ctx, t.experiment, pods[:2], func() error {
		began := time.Now()
		log, err := t.startAudit()
		if err != nil {
			return err
		}
		loads, err := t.measureLoad(ctx, t.idle, slices.Concat(processes, filters))
		if err != nil {
			return err
		}
		requests, err := log.read()
		if err != nil {
			return err
		}
		took := time.Since(began)
		t.addLoad("a speaker", loads[1:len(pods)]...)
		if len(filters) > 0 {
			t.addLoad("a filter", loads[len(pods):]...)
		}
		t.addLoad("the controller", loads[0])
		if i := slices.IndexFunc(requests, func(r request) bool { return r.pod == "" }); i >= 0 {
			return fmt.Errorf("the audit log names no pod for the request %q", requests[i])
		}
		t.addRequests("a speaker", pods[1:], requests, took)
		t.addRequests("the controller", pods[:1], requests, took)
		return errors.Join(
			t.addResident(ctx, "the controller", processes[:1]),
			t.addResident(ctx, "a speaker", processes[1:]),
			t.addResident(ctx, "a filter", filters),
		)
	})
}

// wholePods returns the processes of all containers of each pod, so that a speaker includes its filter.
func (t *trial) wholePods(ctx context.Context, pods []*corev1.Pod) ([]process, error) {
	var all []process
	for _, pod := range pods {
		p := process{host: lab.Host(pod.Spec.NodeName)}
		for _, container := range pod.Spec.Containers {
			pid, err := herald.ContainerPID(ctx, t.cluster, pod, container.Name)
			if err != nil {
				return nil, err
			}
			p.pids = append(p.pids, pid)
		}
		all = append(all, p)
	}
	return all, nil
}

// filtersOf returns the second containers. Their CPU time would vanish in the spread of the speakers'.
func filtersOf(pods []process) []process {
	var filters []process
	for _, p := range pods {
		if len(p.pids) > 1 {
			filters = append(filters, process{p.host, p.pids[1:]})
		}
	}
	return filters
}

// addResident records the resident memory. Each element gives one sample, the sum of its PIDs.
func (t *trial) addResident(ctx context.Context, who string, processes []process) error {
	var samples []float64
	for _, p := range processes {
		command := []string{"awk", "/^VmRSS:/ {sum += $2} END {print sum}"}
		for _, pid := range p.pids {
			command = append(command, "/proc/"+pid+"/status")
		}
		output, err := t.cluster.Exec(ctx, p.host, command...)
		if err != nil {
			return err
		}
		kibibytes, err := strconv.ParseFloat(strings.TrimSpace(output), 64)
		if err != nil {
			return fmt.Errorf("read the memory of %s on %s: %w", who, p.host, err)
		}
		samples = append(samples, kibibytes*1024/1e6)
	}
	if len(samples) > 0 {
		t.add("memory of "+who, "MB", samples...)
	}
	return nil
}

// addRequests records the requests per minute, in total and by verb and resource. Each pod gives
// one sample.
func (t *trial) addRequests(who string, pods []*corev1.Pod, requests []request, took time.Duration) {
	total, byKind := make([]float64, len(pods)), map[string][]float64{}
	for _, r := range requests {
		i := slices.IndexFunc(pods, func(p *corev1.Pod) bool { return p.Name == r.pod })
		if i < 0 {
			continue
		}
		if byKind[r.String()] == nil {
			byKind[r.String()] = make([]float64, len(pods))
		}
		byKind[r.String()][i] += 1 / took.Minutes()
		total[i] += 1 / took.Minutes()
	}
	t.addMean("requests of "+who, "a minute", total...)
	for _, kind := range slices.Sorted(maps.Keys(byKind)) {
		t.addMean("requests of "+who+partSeparator+kind, "a minute", byKind[kind]...)
	}
}
