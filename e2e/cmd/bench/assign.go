package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/stats"
	"github.com/herald-lb/herald/e2e/lab"
)

// assign measures the time from the moment at which a Service exists until it has an address. Each
// run has a new lab, which is quicker than deleting the Services.
func assign(ctx context.Context, t *trial) error {
	var paced, burstMedian, burstP99 []float64
	for range t.runs {
		leader, err := t.installController(ctx)
		if err != nil {
			return err
		}
		steady, err := t.timeToAddress(ctx, leader, "paced", 100, 100*time.Millisecond)
		if err != nil {
			return err
		}
		burst, err := t.timeToAddress(ctx, leader, "burst", t.services*3/10, 0)
		if err != nil {
			return err
		}
		paced = append(paced, steady.Median)
		burstMedian = append(burstMedian, burst.Median)
		burstP99 = append(burstP99, burst.P99)
	}
	t.add("10 a second, median", "ms", paced...)
	t.add("at once, median", "ms", burstMedian...)
	t.add("at once, 99th percentile", "ms", burstP99...)
	return nil
}

// installController creates a lab with one controller and no speaker.
func (t *trial) installController(ctx context.Context) (leader *corev1.Pod, err error) {
	manifest, err := t.manifest()
	if err != nil {
		return nil, err
	}
	objects := slices.DeleteFunc(strings.Split(manifest, "\n---\n"), func(o string) bool { return strings.Contains(o, "\nkind: DaemonSet\n") })
	manifest = strings.Replace(strings.Join(objects, "\n---\n"), "\n  replicas: 2\n", "\n  replicas: 1\n", 1)
	return leader, steps(
		func() error { return t.up(ctx, lab.Options{Light: true, Nodes: 1}) },
		func() error { return t.cluster.Apply(ctx, manifest) },
		func() error { return herald.AwaitRollouts(ctx, t.cluster, "deployment/controller") },
		func() error { return t.apply(ctx, bulkPool) },
		t.stopKubernetesControllers,
		func() (err error) { leader, err = herald.LeadingController(ctx, t.cluster); return err },
		func() error { return sleep(ctx, 2*time.Second) },
	)
}

// timeToAddress creates Services at an interval, or as fast as possible if that is 0. It returns
// their times in milliseconds.
func (t *trial) timeToAddress(ctx context.Context, leader *corev1.Pod, name string, count int, interval time.Duration) (s stats.Summary[float64], err error) {
	watch, err := herald.WatchAssignments(ctx, t.cluster, bulkNamespace)
	if err != nil {
		return s, err
	}
	defer watch.Stop()
	err = t.profiled(ctx, "assign-"+name, []*corev1.Pod{leader}, func() error {
		began := time.Now()
		err := concurrently(count, func(n int) error {
			time.Sleep(time.Until(began.Add(time.Duration(n) * interval)))
			return watch.Create(ctx, bulkService(fmt.Sprint(name, "-", n)))
		})
		if err != nil {
			return err
		}
		assignments, err := watch.Await(ctx)
		var took []float64
		for _, a := range assignments {
			took = append(took, milliseconds(a.Took()))
		}
		s = stats.Summarize(took)
		t.progress("%d Services in %.1f s: median %.1f ms, 99th percentile %.1f ms", count, time.Since(began).Seconds(), s.Median, s.P99)
		return err
	})
	if n := watch.Interruptions(); n > 0 {
		t.progress("the API server has ended the watch %d times, so some of these times are up to 1 s too long", n)
	}
	return s, err
}
