package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// A measurement ends at its cap, and then reports the cap.
const (
	serviceCap = 20 * time.Second
	createCap  = 45 * time.Second
)

// behindPools measures how long a Service waits for an address while the controller writes the
// statuses of 1,000 new pools, as after an installation from Git.
func behindPools(ctx context.Context, t *trial) error {
	const pools, clients = 1000, 8
	create := func(n int) error { return t.createPools(ctx, advertisedPoolFormat, n*pools/clients, pools/clients) }
	scale := "scale deployment/controller -n " + herald.Namespace + " --replicas="
	if _, err := t.installController(ctx); err != nil {
		return err
	}
	err := steps(
		func() error { return t.kubectl(ctx, "delete validatingwebhookconfigurations --all") },
		func() error { return t.cluster.StartComponent(ctx, lab.ControllerManager) },
		func() error { return t.cluster.StartComponent(ctx, lab.Scheduler) },
		func() error { return t.kubectl(ctx, scale+"0") },
		func() error { return herald.Await(ctx, "the end of the controller", t.hasNoPods) },
		func() error { return concurrently(clients, create) },
		func() error { return t.kubectl(ctx, scale+"1") },
		func() error { return herald.Await(ctx, "the status of the first new pool", t.firstPoolHasStatus) },
	)
	if err != nil {
		return err
	}
	return t.measureWaits(ctx)
}

// besidePools measures the same wait while "kubectl create" is still adding pools.
func besidePools(ctx context.Context, t *trial) error {
	if _, err := t.installController(ctx); err != nil {
		return err
	}
	creating, stop := context.WithCancel(ctx)
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- t.createPools(creating, poolFormat, 0, 1000) }()
	err := steps(
		func() error { return herald.Await(ctx, "the status of the first new pool", t.firstPoolHasStatus) },
		func() error { return t.measureWaits(ctx) },
	)
	select {
	case failure := <-ended:
		return errors.Join(err, failure)
	default:
		stop()
		<-ended
		return err
	}
}

// measureWaits creates five Services within a second, and records how long they wait for their addresses.
func (t *trial) measureWaits(ctx context.Context) error {
	watch, err := herald.WatchAssignments(ctx, t.cluster, bulkNamespace)
	if err != nil {
		return err
	}
	defer watch.Stop()
	const services = 5
	for n := range services {
		if err := watch.Create(ctx, bulkService(fmt.Sprint("web-", n))); err != nil {
			return err
		}
		time.Sleep(time.Second / services)
	}
	waits := slices.Repeat([]float64{milliseconds(serviceCap)}, services)
	_, err = t.capped(ctx, serviceCap, func(ctx context.Context) error {
		assigned, err := watch.Await(ctx)
		for i, a := range assigned {
			waits[i] = milliseconds(a.Took())
		}
		return err
	})
	t.add("time to an address", "ms", waits...)
	return err
}

func (t *trial) hasNoPods(ctx context.Context) error {
	pods, err := t.cluster.Client().CoreV1().Pods(herald.Namespace).List(ctx, metav1.ListOptions{})
	if err == nil && len(pods.Items) > 0 {
		return fmt.Errorf("pod %s still exists", pods.Items[0].Name)
	}
	return err
}

func (t *trial) firstPoolHasStatus(ctx context.Context) error {
	const path = "/apis/metallb.io/v1beta1/namespaces/" + herald.Namespace + "/ipaddresspools"
	pools, err := t.cluster.Client().Discovery().RESTClient().Get().AbsPath(path).DoRaw(ctx)
	if err == nil && bytes.Count(pools, []byte(`"type":"Valid"`)) < 2 { // the pool "bulk" has its status from before
		return errors.New("no new pool has the condition Valid")
	}
	return err
}

// manyPools measures "kubectl create" of 40 and of 400 pools and advertisements, with the webhook.
func manyPools(ctx context.Context, t *trial) error {
	if err := t.install(ctx, lab.Options{Light: true}, bulkPool); err != nil {
		return err
	}
	var few, many, ratios []float64
	for range t.runs {
		small, err := t.timeCreation(ctx, 20)
		if err != nil {
			return err
		}
		large, err := t.timeCreation(ctx, 200)
		if err != nil {
			return err
		}
		few = append(few, milliseconds(small))
		many = append(many, milliseconds(large))
		ratios = append(ratios, large.Seconds()/small.Seconds())
		if large == createCap { // deleting the objects would take as long
			break
		}
	}
	t.add("40 objects", "ms", few...)
	t.add("400 objects", "ms", many...)
	t.add("400 objects against 40", "×", ratios...)
	return nil
}

// timeCreation deletes all pools, and measures the creation of new ones.
func (t *trial) timeCreation(ctx context.Context, pools int) (time.Duration, error) {
	remove := "delete ipaddresspools,bgpadvertisements --all --wait=false -n " + herald.Namespace
	err := steps(
		func() error { return t.kubectl(ctx, remove) },
		func() error { return sleep(ctx, 5*time.Second) },
	)
	if err != nil {
		return 0, err
	}
	return t.capped(ctx, createCap, func(ctx context.Context) error {
		return t.createPools(ctx, advertisedPoolFormat, 0, pools)
	})
}

// These formats take the number of a pool, and two bytes of its network.
const (
	poolFormat = `---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: p%[1]d, namespace: metallb-system}
spec: {addresses: [10.%[2]d.%[3]d.0/28], autoAssign: false}
`
	advertisedPoolFormat = poolFormat + `---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: {name: p%[1]d, namespace: metallb-system}
spec: {ipAddressPools: [p%[1]d]}
`
)

// createPools creates pools in one call of kubectl.
func (t *trial) createPools(ctx context.Context, format string, first, count int) error {
	var objects strings.Builder
	for n := first; n < first+count; n++ {
		fmt.Fprintf(&objects, format, n, 100+n/256, n%256)
	}
	command := t.cluster.Kubectl(ctx, "create", "-f", "-")
	command.Stdin = strings.NewReader(objects.String())
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("create pools: %w: %.500s", err, output)
	}
	return nil
}

// capped returns how long a function takes, or the limit if it has to be stopped then.
func (t *trial) capped(ctx context.Context, limit time.Duration, f func(context.Context) error) (time.Duration, error) {
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	began := time.Now()
	err := f(limited)
	if limited.Err() != nil {
		t.progress("not done after %s, so the next figure is too low", limit)
		return limit, ctx.Err()
	}
	return time.Since(began), err
}
