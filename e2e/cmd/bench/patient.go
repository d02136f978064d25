package main

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	// newWindow is how long new connections begin after a power cut. Then the idle clients send.
	newWindow = 15 * time.Second
	// hangLimit is how long after a power cut an open connection counts as hanging.
	hangLimit = 30 * time.Second
)

// patientCluster has a web server on each of three nodes. Each run gets a new one, because Herald
// treats a node differently that has failed before.
type patientCluster struct {
	*trial
	// v4 and v6 are the last addresses that a Service has got.
	v4, v6 netip.Addr
}

// The first addresses of the pool.
var firstV4, firstV6 = netip.MustParseAddr("192.168.10.200"), netip.MustParseAddr("fd00:10::200")

func (t *trial) withoutServices() *patientCluster {
	return &patientCluster{trial: t, v4: firstV4, v6: firstV6}
}

func (t *trial) newPatientCluster(ctx context.Context) (*patientCluster, error) {
	return t.withoutServices(), steps(
		func() error { return t.install(ctx, lab.Options{Light: true}, manifests.Pool+"---\n"+manifests.Web) },
		func() error { return t.cluster.AwaitRollout(ctx, "default", "deployment/web") },
		func() error { return herald.AwaitGossip(ctx, t.cluster, t.cluster.NodeNames()...) },
	)
}

// addService creates a dual-stack Service for the pods of an app, and waits until it answers
// through the given node.
func (c *patientCluster) addService(ctx context.Context, app string, owner lab.Host) ([]netip.AddrPort, error) {
	return c.expose(ctx, app+"-at-"+string(owner), app, policyCluster, owner)
}

// expose is addService with a name and a traffic policy.
func (c *patientCluster) expose(
	ctx context.Context, name, app string, policy corev1.ServiceExternalTrafficPolicy, owner lab.Host,
) ([]netip.AddrPort, error) {
	c.v4 = herald.NextAddressOf(owner, c.v4, c.cluster.NodeNames())
	c.v6 = herald.NextAddressOf(owner, c.v6, c.cluster.NodeNames())
	addresses := []netip.Addr{c.v4, c.v6}
	svc := herald.WebService(name, addresses...)
	svc.Spec.ExternalTrafficPolicy = policy
	svc.Spec.Selector["app"] = app
	if _, err := c.cluster.Client().CoreV1().Services("default").Create(ctx, svc, metav1.CreateOptions{}); err != nil {
		return nil, err
	}
	if _, err := herald.AwaitOwners(ctx, c.cluster, addresses, herald.Only(owner)); err != nil {
		return nil, err
	}
	clients, err := herald.StartClients(ctx, c.cluster, lab.Client, addresses)
	clients.Stop()
	return patient.Port80(addresses...), err
}

// open opens a number of connections for each address and each kind of client.
func (c *patientCluster) open(
	ctx context.Context, addresses []netip.AddrPort, kinds []patient.Kind, count int,
	keep func(patient.Connection) bool,
) (*patient.Clients, error) {
	return patient.Open(ctx, patient.Options{
		Dial: c.cluster.DialFrom(lab.Client), Addresses: addresses, Kinds: kinds, Count: count, Keep: keep,
	})
}

// pullCables returns when the last cable was out. It first waits a while, because a fault must not
// be in step with periodic packets.
func (t *trial) pullCables(ctx context.Context, hosts ...lab.Host) (time.Time, error) {
	if err := sleep(ctx, 2*time.Second+rand.N(time.Second)); err != nil {
		return time.Time{}, err
	}
	for _, host := range hosts {
		if err := t.cluster.CableOut(ctx, host); err != nil {
			return time.Time{}, err
		}
	}
	return time.Now(), nil
}

// death is what patient clients have seen of one power cut.
type death struct {
	// cut is when the node lost power.
	cut time.Time
	// woken is when the idle clients sent their request.
	woken time.Time
	// toDeadPod came through a living node.
	toDeadPod patient.Connections
	// toLivingPods did not need the dead node.
	toLivingPods patient.Connections
	// throughDeadNode led to any pod.
	throughDeadNode patient.Connections
	// fresh counts the new connections.
	fresh patient.Tally
}

// patientDeath cuts the power of a node that announces one Service, and has a pod of both.
func patientDeath(apiServerDies bool) func(context.Context, *trial) error {
	return func(ctx context.Context, t *trial) error {
		var deaths []death
		for run := range t.runs {
			c, err := t.newPatientCluster(ctx)
			if err != nil {
				return err
			}
			nodes := t.cluster.NodeNames()
			d, err := c.kill(ctx, nodes[run%len(nodes)], nodes[(run+1)%len(nodes)], apiServerDies)
			if err != nil {
				return err
			}
			deaths = append(deaths, d)
		}
		t.addDeaths(deaths)
		return nil
	}
}

func (c *patientCluster) kill(ctx context.Context, victim, survivor lab.Host, apiServerDies bool) (d death, err error) {
	atVictim, err := c.addService(ctx, "web", victim)
	if err != nil {
		return d, err
	}
	atSurvivor, err := c.addService(ctx, "web", survivor)
	if err != nil {
		return d, err
	}

	onVictim := func(c patient.Connection) bool { return c.Node == victim }
	elsewhere := func(c patient.Connection) bool { return c.Node != victim }
	toDeadPod, err := c.open(ctx, atSurvivor, patient.Kinds, 10, onVictim)
	if err != nil {
		return d, err
	}
	defer toDeadPod.Close()
	toLivingPods, err := c.open(ctx, atSurvivor, patient.Kinds, 5, elsewhere)
	if err != nil {
		return d, err
	}
	defer toLivingPods.Close()
	throughDeadNode, err := c.open(ctx, atVictim, []patient.Kind{patient.Busy}, 50, nil)
	if err != nil {
		return d, err
	}
	defer throughDeadNode.Close()
	addresses := slices.Concat(atVictim, atSurvivor)
	fresh := patient.StartNewToAll(c.cluster.DialFrom(lab.Client), addresses, 50*time.Millisecond)
	defer fresh.Stop()

	dying := []lab.Host{victim}
	if apiServerDies {
		dying = []lab.Host{lab.Control, victim}
	}
	if d.cut, err = c.pullCables(ctx, dying...); err != nil {
		return d, err
	}
	if err := c.cluster.Kill(ctx, victim); err != nil {
		return d, err
	}
	time.Sleep(newWindow - time.Since(d.cut))

	d.woken = time.Now()
	toDeadPod.Wake()
	toLivingPods.Wake()
	fresh.Stop()
	d.fresh = fresh.Since(d.cut)
	deadline := d.cut.Add(hangLimit)
	d.toDeadPod = awaitNoneHangs(ctx, toDeadPod, d.cut, deadline)
	d.throughDeadNode = awaitNoneHangs(ctx, throughDeadNode, d.cut, deadline)
	d.toLivingPods = awaitNoneHangs(ctx, toLivingPods, d.woken, deadline)
	return d, ctx.Err()
}

// awaitNoneHangs returns the connections when each has ended or worked since a time, or at the
// deadline.
func awaitNoneHangs(ctx context.Context, clients *patient.Clients, since, deadline time.Time) patient.Connections {
	for {
		all := clients.Connections()
		over := time.Now().After(deadline) || ctx.Err() != nil
		if over || len(all.Hanging(since)) == 0 {
			return all
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// addDeaths records a sample of each figure for each run.
func (t *trial) addDeaths(deaths []death) {
	add := func(name, unit string, of func(death) float64) {
		t.add(name, unit, collect(deaths, of)...)
	}
	for _, kind := range patient.Kinds {
		name := string(kind) + " to the dead pod"
		add(name+", last", "ms", func(d death) float64 {
			since := d.cut
			if kind == patient.Idle {
				since = d.woken
			}
			return d.wait(d.toDeadPod.OfKind(kind), since, 100)
		})
	}
	add("to the dead pod, hanging", "", func(d death) float64 { return count(d.toDeadPod.Hanging(d.cut)) })
	add("through the dead node, 95 %", "ms", func(d death) float64 { return d.wait(d.throughDeadNode, d.cut, 95) })
	add("through the dead node, last", "ms", func(d death) float64 { return d.wait(d.throughDeadNode, d.cut, 100) })
	add("through the dead node, hanging", "", func(d death) float64 { return count(d.throughDeadNode.Hanging(d.cut)) })
	add("to living pods, broken", "", func(d death) float64 { return broken(d.toLivingPods, d.woken) })

	var tallies []patient.Tally
	for _, d := range deaths {
		tallies = append(tallies, d.fresh)
	}
	t.addNew(tallies)
}

// wait returns the milliseconds until a percentage of the connections has ended or worked. One
// that hangs counts until hangLimit.
func (d death) wait(all patient.Connections, since time.Time, percent int) float64 {
	waits := all.Waits(since)
	rank := (len(all)*percent + 99) / 100
	if rank > len(waits) {
		return milliseconds(d.cut.Add(hangLimit).Sub(since))
	}
	return milliseconds(waits[rank-1])
}

// broken counts the connections that have ended, or have not worked since a time.
func broken(all patient.Connections, since time.Time) float64 {
	return count(all.Ended()) + count(all.Hanging(since))
}

func count(all patient.Connections) float64 { return float64(len(all)) }

// addNew records the new connections of all runs together, because failures are rare.
func (t *trial) addNew(tallies []patient.Tally) {
	var tried, failed, slow int
	for _, tally := range tallies {
		tried += tally.Tried
		failed += len(tally.Failures)
		slow += tally.Slow
	}
	t.add("new connections", "", float64(tried))
	t.add("new connections that fail", "", float64(failed))
	t.add("new connections that are slow", "", float64(slow))
}
