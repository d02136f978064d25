package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	homelabServices = 20
	// homelabPause is the time between two connections to one Service. All clients together open
	// 200 connections a second. More would slow down kube-proxy, which shares the cores with them.
	homelabPause = 100 * time.Millisecond
	// homelabTimeout ends a connection before its SYN is repeated. A shorter one would count the
	// slow answers of a busy machine as failures.
	homelabTimeout = 900 * time.Millisecond
	// longestOutage is longer than Kubernetes alone needs.
	longestOutage = 90 * time.Second
)

const homelabPool = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: lan, namespace: metallb-system}
spec: {addresses: [192.168.10.200-192.168.10.250]}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: lan, namespace: metallb-system}
`

const homelabApp = `---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: app-%[1]d}
spec:
  selector: {matchLabels: {app: app-%[1]d}}
  template:
    metadata: {labels: {app: app-%[1]d}}
    spec:
      automountServiceAccountToken: false
      containers: [{name: web, image: "lab.herald/web:1", ports: [{name: http, containerPort: 8080}]}]
---
apiVersion: v1
kind: Service
metadata: {name: app-%[1]d}
spec: {type: LoadBalancer, selector: {app: app-%[1]d}, ports: [{port: 80, targetPort: http}]}
`

// homelabCluster is a cluster of three control-plane nodes, with Services that have a pod on each
// node. Its programs are connected as kubeadm 1.34 does it: kube-proxy uses the shared address,
// pods use the Service "kubernetes", and all others use the API server of their node.
type homelabCluster struct {
	*trial
	addresses []netip.Addr
}

// homelab cuts the power of each node in turn, and measures the time to the last failed connection
// of any Service.
func homelab(ctx context.Context, t *trial) error {
	c := &homelabCluster{trial: t}
	if err := c.create(ctx); err != nil {
		return err
	}
	nodes := t.cluster.NodeNames()
	var all []float64
	byEtcdRole := map[bool][]float64{}
	var since time.Time
	for run := range t.runs {
		victim := nodes[run%len(nodes)]
		holders, err := c.awaitCalm(ctx, since)
		if err != nil {
			return err
		}
		last, err := c.cutPower(ctx, victim, nodes[(run+1)%len(nodes)])
		if err != nil {
			return err
		}
		since = time.Now()
		lost := holders.rolesOf(victim)
		t.progress("%s with the roles %q: last failure after %.0f ms", victim, lost, milliseconds(last))
		ledEtcd := holders[etcdLeader] == victim
		all = append(all, milliseconds(last))
		byEtcdRole[ledEtcd] = append(byEtcdRole[ledEtcd], milliseconds(last))
		if run == t.runs-1 {
			break
		}
		if err := c.powerOn(ctx, victim); err != nil {
			return err
		}
	}
	t.add("last failure", "ms", all...)
	if samples := byEtcdRole[true]; len(samples) > 0 {
		t.add("last failure, leader of etcd", "ms", samples...)
	}
	if samples := byEtcdRole[false]; len(samples) > 0 {
		t.add("last failure, follower of etcd", "ms", samples...)
	}
	return nil
}

// patientHomelab cuts the power of the leader of etcd, which delays the marks most, and counts the
// new connections of patient clients.
func patientHomelab(ctx context.Context, t *trial) error {
	c := &homelabCluster{trial: t}
	if err := c.create(ctx); err != nil {
		return err
	}
	var tallies []patient.Tally
	var since time.Time
	for run := range t.runs {
		holders, err := c.awaitCalm(ctx, since)
		if err != nil {
			return err
		}
		victim := holders[etcdLeader]
		tally, err := c.countNew(ctx, victim)
		if err != nil {
			return err
		}
		since = time.Now()
		tallies = append(tallies, tally)
		if run == t.runs-1 {
			break
		}
		if err := c.powerOn(ctx, victim); err != nil {
			return err
		}
	}
	t.addNew(tallies)
	return nil
}

// countNew cuts the power of a node, and counts the connections that begin afterwards.
func (c *homelabCluster) countNew(ctx context.Context, victim lab.Host) (patient.Tally, error) {
	clients := patient.StartNewToAll(c.cluster.DialFrom(lab.Client), patient.Port80(c.addresses...), homelabPause)
	defer clients.Stop()
	if err := herald.Clients(clients).AwaitSteady(ctx, time.Now()); err != nil {
		return patient.Tally{}, err
	}
	cut, err := c.pullCables(ctx, victim)
	if err != nil {
		return patient.Tally{}, err
	}
	if err := c.kill(ctx, victim); err != nil {
		return patient.Tally{}, err
	}
	time.Sleep(newWindow - time.Since(cut))
	clients.Stop()
	return clients.Since(cut), ctx.Err()
}

func (c *homelabCluster) kill(ctx context.Context, node lab.Host) error {
	return errors.Join(c.cluster.Kill(ctx, node), c.cluster.Stop(node, memberProgram, syscall.SIGKILL))
}

func (c *homelabCluster) powerOn(ctx context.Context, node lab.Host) error {
	if err := c.cluster.PowerOn(ctx, node); err != nil {
		return err
	}
	return c.startMembers(ctx, node)
}

func (c *homelabCluster) create(ctx context.Context) error {
	var apps strings.Builder
	for i := range homelabServices {
		fmt.Fprintf(&apps, homelabApp, i)
	}
	err := steps(
		func() error { return c.up(ctx, lab.Options{Light: true, Stacked: true, APIAddress: apiAddress}) },
		func() error { return c.startMembers(ctx, c.cluster.NodeNames()...) },
		func() error { return c.cluster.ApplyFile(ctx, herald.Manifest(c.tested)) },
		func() error { return c.cluster.Apply(ctx, apps.String()) },
		func() error { return herald.AwaitReady(ctx, c.cluster) },
		func() error { return c.apply(ctx, homelabPool) },
	)
	if err != nil {
		return err
	}
	for i := range homelabServices {
		addresses, err := herald.AwaitAddresses(ctx, c.cluster, "default", fmt.Sprint("app-", i), 1)
		if err != nil {
			return err
		}
		c.addresses = append(c.addresses, addresses...)
	}
	c.progress("the cluster is ready")
	return nil
}

// awaitCalm waits until the cluster has recovered from the fault that ended at the given time, and
// returns who has which role.
func (c *homelabCluster) awaitCalm(ctx context.Context, since time.Time) (holders roleHolders, err error) {
	nodes := c.cluster.NodeNames()
	if err := herald.AwaitAPIMembers(ctx, c.cluster, apiAddress, nodes...); err != nil {
		return nil, err
	}
	err = herald.Await(ctx, "the cluster to recover", func(ctx context.Context) error {
		if err := sleep(ctx, time.Second); err != nil {
			return err
		}
		if err := errors.Join(c.checkPods(ctx), c.checkEndpoints(ctx)); err != nil {
			return err
		}
		holders, err = findRoles(ctx, c.cluster, since)
		return err
	})
	return holders, err
}

// checkPods returns an error unless the pods of Herald and of the Services are ready.
func (c *homelabCluster) checkPods(ctx context.Context) error {
	pods, err := c.cluster.Client().CoreV1().Pods("").List(ctx, metav1.ListOptions{LabelSelector: "app"})
	if err != nil {
		return err
	}
	for _, p := range pods.Items {
		if !herald.IsReady(&p) {
			return fmt.Errorf("pod %s is not ready", p.Name)
		}
	}
	return nil
}

// checkEndpoints returns an error unless each Service has a ready endpoint on each node. That
// includes the Service "kubernetes".
func (c *homelabCluster) checkEndpoints(ctx context.Context) error {
	list, err := c.cluster.Client().DiscoveryV1().EndpointSlices("default").List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	ready := 0
	for i := range list.Items {
		ready += readyEndpoints(&list.Items[i])
	}
	if want := (homelabServices + 1) * len(c.cluster.NodeNames()); ready != want {
		return fmt.Errorf("%d of %d endpoints are ready", ready, want)
	}
	return nil
}

// cutPower returns the time from the power cut to the start of the last failed connection. The
// trace watches the API server of the survivor.
func (c *homelabCluster) cutPower(ctx context.Context, victim, survivor lab.Host) (time.Duration, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var clients herald.Clients
	defer func() { clients.Stop() }()
	for _, a := range c.addresses {
		clients = append(clients, probe.Start(probe.Options{
			Dial: c.cluster.DialFrom(lab.Client), Address: netip.AddrPortFrom(a, 80), Every: homelabPause, Timeout: homelabTimeout,
		}))
		time.Sleep(homelabPause / homelabServices) // the clients take turns
	}
	if err := clients.AwaitSteady(ctx, time.Now()); err != nil {
		return 0, err
	}
	var story trace
	if c.trace {
		if err := story.watch(ctx, c.cluster, survivor); err != nil {
			return 0, err
		}
	}
	if err := sleep(ctx, time.Second+rand.N(time.Second)); err != nil { // a fault must not be in step with periodic packets
		return 0, err
	}
	began := time.Now()
	if err := c.kill(ctx, victim); err != nil {
		return 0, err
	}
	limited, stop := context.WithTimeout(ctx, longestOutage)
	defer stop()
	_ = clients.AwaitSteady(limited, time.Now()) // the result shows if the failures have not ended
	last := clients.LastFailure(began)
	if !c.trace {
		return last, ctx.Err()
	}
	story.addFailures(clients)
	survivors := slices.DeleteFunc(c.cluster.NodeNames(), herald.Only(victim))
	err := story.addLogs(c.cluster, survivors)
	story.print(began, began.Add(last+time.Second/2))
	return last, err
}
