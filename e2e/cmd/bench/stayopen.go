package main

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	// openPerKind is the number of connections for each IP family and kind of client.
	openPerKind = 10
	// gapTime is longer than the pause tolerance, also after a false alarm.
	gapTime = 2 * time.Second
	// watchTime outlasts the 5 s for which the nodes wait for a silent one.
	watchTime = 7 * time.Second
	// caseLimit ends a case whose change has no effect.
	caseLimit = 2 * time.Minute

	policyCluster = corev1.ServiceExternalTrafficPolicyCluster
	policyLocal   = corev1.ServiceExternalTrafficPolicyLocal
)

var threeNodes = []lab.Host{"node1", "node2", "node3"}

// disturbed is a cluster in which the cases of stayOpen run in turn.
type disturbed struct {
	*patientCluster
	// bgp is nil until the cases over layer 2 are done.
	bgp *routed
}

// disturbance is a change that the node and the pod of each connection outlive.
type disturbance struct {
	from      lab.Host
	addresses []netip.AddrPort
	// keep selects the connections. Nil keeps all.
	keep func(patient.Connection) bool
	// change returns when the client or the router has followed it.
	change func() error
	// undo may be nil.
	undo func() error
}

// stayOpenCases are in the order in which they run. The last one leaves a node without power.
var stayOpenCases = []struct {
	name    string
	prepare func(*disturbed, context.Context) (disturbance, error)
}{
	{"gap", (*disturbed).gap},
	{"cable", (*disturbed).cable},
	{"other", (*disturbed).gapOfOther},
	{"local-stop", (*disturbed).localStop},
	{"drain-end", (*disturbed).drainEnd},
	{"bgp-drain", (*disturbed).bgpDrain},
	{"bgp-return", (*disturbed).bgpReturn},
	{"bgp-gap", (*disturbed).bgpGap},
	{"bgp-local-scale", (*disturbed).bgpLocalScale},
	{"bgp-local-stop", (*disturbed).bgpLocalStop},
	{"bgp-power-cut", (*disturbed).bgpPowerCut},
}

// stayOpen counts the connections that break or hang, although their node and their pod live.
func stayOpen(network podNetwork) func(context.Context, *trial) error {
	return func(ctx context.Context, t *trial) error {
		c, err := t.newRingCluster(ctx, network, len(threeNodes), threeNodes...)
		if err != nil {
			return err
		}
		d := &disturbed{patientCluster: c}
		var ended, hanging patient.Connections
		for _, each := range stayOpenCases {
			all, since, err := d.runCase(ctx, each.prepare)
			if err != nil {
				return fmt.Errorf("%s, %s: %w", network.name, each.name, err)
			}
			t.add(network.name+", "+each.name, "", broken(all, since))
			ended = append(ended, all.Ended()...)
			hanging = append(hanging, all.Hanging(since)...)
		}
		for _, kind := range patient.Kinds {
			t.add(fmt.Sprintf("%s, all cases, %s, ended", network.name, kind), "", count(ended.OfKind(kind)))
		}
		t.add(network.name+", all cases, ended", "", count(ended))
		t.add(network.name+", all cases, hanging", "", count(hanging))
		return nil
	}
}

// runCase returns the connections, and the time since which each must have worked.
func (d *disturbed) runCase(
	ctx context.Context, prepare func(*disturbed, context.Context) (disturbance, error),
) (all patient.Connections, since time.Time, err error) {
	ctx, cancel := context.WithTimeout(ctx, caseLimit)
	defer cancel()
	c, err := prepare(d, ctx)
	if err != nil {
		return nil, since, err
	}
	if err := d.awaitRing(ctx); err != nil {
		return nil, since, err
	}
	clients, err := patient.Open(ctx, patient.Options{
		Dial: d.cluster.DialFrom(c.from), Addresses: c.addresses,
		Kinds: patient.Kinds, Count: openPerKind, Keep: c.keep,
	})
	if err != nil {
		return nil, since, err
	}
	defer clients.Close()
	if err := c.change(); err != nil {
		return nil, since, err
	}
	clients.Wake()
	if err := sleep(ctx, watchTime); err != nil {
		return nil, since, err
	}
	since = time.Now()
	clients.Wake()
	all = awaitNoneHangs(ctx, clients, since, since.Add(hangLimit))
	if c.undo != nil {
		return all, since, c.undo()
	}
	return all, since, ctx.Err()
}

func (d *disturbed) overLayer2(
	ctx context.Context, name, app string, policy corev1.ServiceExternalTrafficPolicy, owner lab.Host,
) (disturbance, error) {
	addresses, err := d.expose(ctx, name, app, policy, owner)
	return disturbance{from: lab.Client, addresses: addresses}, err
}

// mustMove fails unless another node takes the first address during a fault.
func (d *disturbed) mustMove(
	ctx context.Context, addresses []netip.AddrPort, owner lab.Host, fault func() error,
) error {
	owners := map[netip.Addr]lab.Host{addresses[0].Addr(): owner}
	moves, err := herald.CountMoves(ctx, d.cluster, owners, fault)
	if err == nil && moves == 0 {
		return fmt.Errorf("%s has kept its address", owner)
	}
	return err
}

func (d *disturbed) isolate(node lab.Host) error {
	_, err := d.cluster.IsolateFor(node, gapTime)
	return err
}

func (d *disturbed) exclude(ctx context.Context, node lab.Host) error {
	return d.kubectl(ctx, fmt.Sprintf("label node %s %s=", node, corev1.LabelNodeExcludeBalancers))
}

func (d *disturbed) include(ctx context.Context, node lab.Host) error {
	return d.kubectl(ctx, fmt.Sprintf("label node %s %s-", node, corev1.LabelNodeExcludeBalancers))
}

func (d *disturbed) gap(ctx context.Context) (disturbance, error) {
	c, err := d.overLayer2(ctx, "gap", "web", policyCluster, "node1")
	c.change = func() error {
		return d.mustMove(ctx, c.addresses, "node1", func() error { return d.isolate("node1") })
	}
	return c, err
}

func (d *disturbed) cable(ctx context.Context) (disturbance, error) {
	unplug := func() error {
		return steps(
			func() error { return d.cluster.CableOut(ctx, "node2") },
			func() error { return sleep(ctx, gapTime) },
			func() error { return d.cluster.CableIn(ctx, "node2") },
		)
	}
	c, err := d.overLayer2(ctx, "cable", "web", policyCluster, "node2")
	c.change = func() error { return d.mustMove(ctx, c.addresses, "node2", unplug) }
	return c, err
}

func (d *disturbed) gapOfOther(ctx context.Context) (disturbance, error) {
	c, err := d.overLayer2(ctx, "other", "web", policyCluster, "node1")
	c.change = func() error { return d.isolate("node3") }
	return c, err
}

func (d *disturbed) localStop(ctx context.Context) (disturbance, error) {
	if err := d.addPods(ctx, "local", threeNodes...); err != nil {
		return disturbance{}, err
	}
	c, err := d.overLayer2(ctx, "local", "local", policyLocal, "node2")
	c.change = func() error {
		if err := d.kubectl(ctx, "delete pod local-node2 --wait=false"); err != nil {
			return err
		}
		return d.awaitClientLeaves(ctx, "node2", c.addresses)
	}
	return c, err
}

func (d *disturbed) drainEnd(ctx context.Context) (disturbance, error) {
	const patch = `patch l2advertisement.metallb.io lan --namespace ` + herald.Namespace +
		` --type merge --patch {"spec":{"drainTime":"5s"}}`
	if err := d.kubectl(ctx, patch); err != nil {
		return disturbance{}, err
	}
	c, err := d.overLayer2(ctx, "drain", "web", policyCluster, "node1")
	c.change = func() error {
		if err := d.exclude(ctx, "node1"); err != nil {
			return err
		}
		return d.awaitClientLeaves(ctx, "node1", c.addresses)
	}
	c.undo = func() error { return d.include(ctx, "node1") }
	return c, err
}

// overBGP waits until a Service answers through a number of next hops.
func (d *disturbed) overBGP(ctx context.Context, service string, hops int) (c disturbance, err error) {
	if d.bgp == nil {
		if d.bgp, err = d.addBGP(ctx); err != nil {
			return c, err
		}
	}
	if d.bgp.addresses, err = herald.AwaitAddresses(ctx, d.cluster, "default", service, 2); err != nil {
		return c, err
	}
	if err := d.bgp.awaitRoutes(ctx, hops); err != nil {
		return c, err
	}
	if err := d.bgp.awaitBFD(ctx); err != nil {
		return c, err
	}
	clients, err := herald.StartClients(ctx, d.cluster, lab.Far, d.bgp.addresses)
	if err != nil {
		return c, err
	}
	defer clients.Stop()
	c = disturbance{from: lab.Far, addresses: patient.Port80(d.bgp.addresses...)}
	return c, clients.AwaitSteady(ctx, time.Now())
}

// untilHops returns a function that makes a change, and waits for a number of next hops.
func (d *disturbed) untilHops(ctx context.Context, hops int, change func() error) func() error {
	return func() error {
		return steps(change, func() error { return d.bgp.awaitRoutes(ctx, hops) })
	}
}

func (d *disturbed) bgpDrain(ctx context.Context) (disturbance, error) {
	c, err := d.overBGP(ctx, "routed", 3)
	c.change = d.untilHops(ctx, 2, func() error { return d.exclude(ctx, "node2") })
	return c, err
}

// bgpReturn follows bgpDrain.
func (d *disturbed) bgpReturn(ctx context.Context) (disturbance, error) {
	c, err := d.overBGP(ctx, "routed", 2)
	c.change = d.untilHops(ctx, 3, func() error { return d.include(ctx, "node2") })
	return c, err
}

func (d *disturbed) bgpGap(ctx context.Context) (disturbance, error) {
	c, err := d.overBGP(ctx, "routed", 3)
	c.change = d.untilHops(ctx, 3, func() error { return d.isolate("node2") })
	return c, err
}

func (d *disturbed) bgpLocalScale(ctx context.Context) (disturbance, error) {
	const name = "routed-local"
	if err := d.addPods(ctx, name, "node1", "node2"); err != nil {
		return disturbance{}, err
	}
	svc := herald.WebService(name)
	svc.Annotations["metallb.io/address-pool"] = "routed"
	svc.Spec.Selector["app"] = name
	svc.Spec.ExternalTrafficPolicy = policyLocal
	svc.Spec.IPFamilyPolicy = new(corev1.IPFamilyPolicyPreferDualStack)
	if _, err := d.cluster.Client().CoreV1().Services("default").Create(ctx, svc, metav1.CreateOptions{}); err != nil {
		return disturbance{}, err
	}
	c, err := d.overBGP(ctx, name, 2)
	c.change = d.untilHops(ctx, 3, func() error { return d.addPods(ctx, name, "node3") })
	return c, err
}

// bgpLocalStop follows bgpLocalScale.
func (d *disturbed) bgpLocalStop(ctx context.Context) (disturbance, error) {
	c, err := d.overBGP(ctx, "routed-local", 3)
	stop := func() error { return d.kubectl(ctx, "delete pod routed-local-node2 --wait=false") }
	c.change = d.untilHops(ctx, 2, stop)
	return c, err
}

func (d *disturbed) bgpPowerCut(ctx context.Context) (disturbance, error) {
	const victim = "node2"
	c, err := d.overBGP(ctx, "routed", 3)
	c.keep = func(open patient.Connection) bool { return open.Node != victim && !open.Through(victim) }
	c.change = d.untilHops(ctx, 2, func() error { return d.cluster.Kill(ctx, victim) })
	return c, err
}
