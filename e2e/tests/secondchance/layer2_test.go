//go:build e2e

package secondchance

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

// moveClients opens connections through the first node, and moves them to the second.
func (s scene) moveClients(changes ...func(*corev1.Service)) clients {
	s.Helper()
	c := s.connect(lab.Client, s.serveOnLAN(allNodes, changes...), nil)
	c.awaitMoveTo(first)
	s.exclude(first)
	c.awaitMoveTo(second)
	return c
}

// This test measures no time, so "make check" runs it.
func TestConnectionsSurviveTheEndOfTheDrainTime(t *testing.T) {
	s := begin(t)
	awaitPassed := s.watchCounter(second, passedSegments)
	s.moveClients().wantAlive()
	awaitPassed()
}

func TestConnectionsSurviveAGapOnThePortOfTheOwner(t *testing.T) {
	s := begin(t)
	c := s.connect(lab.Client, s.serveOnLAN(allNodes), nil)
	s.afterwards(scene.replaceSpeakers)
	var gap errgroup.Group
	gap.Go(func() error {
		lasted, err := cluster.IsolateFor(first, 4*time.Second)
		t.Logf("the gap has lasted %v", lasted)
		return err
	})
	c.awaitMoveTo(second)
	c.Wake()
	s.must(gap.Wait())
	c.wantAlive()
}

// slowPod serves for two minutes after its deletion.
const slowPod = `
apiVersion: v1
kind: Pod
metadata: {name: slow-%[1]s, labels: {app: slow}}
spec:
  nodeName: %[1]s
  terminationGracePeriodSeconds: 125
  containers:
  - name: web
    image: lab.herald/web:1
    env: [{name: NODE_NAME, value: %[1]s}]
    ports: [{name: http, containerPort: 8080}]
    lifecycle: {preStop: {sleep: {seconds: 120}}}
`

func TestConnectionsToATerminatingLocalPodSurvive(t *testing.T) {
	s := begin(t)
	s.afterwards(func(s scene) { s.kubectl("delete", "pods", "--selector", "app=slow", "--force") })
	for _, node := range []lab.Host{first, second} {
		s.must(cluster.Apply(s.ctx, fmt.Sprintf(slowPod, node)))
	}
	s.kubectl("wait", "pods", "--selector", "app=slow", "--for", "condition=Ready", "--timeout", "2m")
	slow := func(svc *corev1.Service) { svc.Spec.Selector["app"] = "slow" }
	c := s.connect(lab.Client, s.serveOnLAN(allNodes, local, slow), nil)
	c.awaitMoveTo(first)

	s.kubectl("delete", "pod", "slow-"+string(first), "--wait=false")
	c.awaitMoveTo(second)
	c.wantAlive()
}

func TestMovedConnectionsSurviveAnUpdateOfTheSpeakers(t *testing.T) {
	s := begin(t)
	c := s.moveClients()
	s.kubectl("rollout", "restart", "--namespace", herald.Namespace, "daemonset/speaker")
	s.must(herald.AwaitReady(s.ctx, cluster))
	c.awaitMoveTo(second)
	c.wantAlive()
}

// The owner's port returns last.
func TestConnectionsSurviveARestartOfTheSwitch(t *testing.T) {
	const apart = 10 * time.Second
	s := begin(t)
	c := s.connect(lab.Client, s.serveOnLAN(allNodes), nil)
	early := []lab.Host{lab.Router, lab.Control, lab.Client, second}
	all := append(slices.Clone(early), third, first)
	plugIn := func(s scene, hosts ...lab.Host) {
		for _, host := range hosts {
			s.must(cluster.CableIn(s.ctx, host))
		}
	}
	s.afterwards(func(s scene) {
		plugIn(s, all...)
		s.replaceSpeakers()
	})

	for _, host := range all {
		s.must(cluster.CableOut(s.ctx, host))
	}
	time.Sleep(3 * time.Second)
	plugIn(s, early...)
	time.Sleep(apart)
	plugIn(s, third)
	c.Wake()
	time.Sleep(apart)
	s.must(herald.CheckNeighbour(s.ctx, cluster, lab.Client, c.addresses, second))
	plugIn(s, first)
	c.wantAlive()
}

func TestConnectionsThatNoNodeKnowsGetAReset(t *testing.T) {
	for _, policy := range []corev1.ServiceExternalTrafficPolicy{"Cluster", "Local"} {
		t.Run(string(policy), func(t *testing.T) {
			s := begin(t)
			c := s.moveClients(func(svc *corev1.Service) { svc.Spec.ExternalTrafficPolicy = policy })
			c.wantAlive()
			awaitLaps := s.watchCounter(second, lapsWithoutTaker)
			c.wantResetsWhenLost()
			awaitLaps()
		})
	}
}

func TestAPowerCutEndsOnlyTheConnectionsOfItsNode(t *testing.T) {
	// TCP repeats a segment after about 3, 6 and 13 s. The nodes wait for 5 s.
	const earliest, latest = 4 * time.Second, 10 * time.Second
	s := begin(t)
	toLivingPod := func(c patient.Connection) bool { return c.Node != first }
	lost := s.connect(lab.Client, s.serveOnLAN(allNodes), toLivingPod)
	// These have moved, so they depend on a ring that has the dead node in it.
	others := s.connect(lab.Client, s.serveOnLAN([]lab.Host{third, second, first}), toLivingPod)
	s.exclude(third)
	others.awaitMoveTo(second)

	cut := time.Now()
	s.cutPower(first)
	lost.awaitMoveTo(second)
	others.wantAlive()
	if took := time.Since(cut); took > earliest {
		t.Errorf("the connections of living nodes have waited for the dead one: %v", took)
	}

	lost.wantResets(patient.Busy, patient.Idle)
	for _, c := range lost.Connections().OfKind(patient.Busy) {
		if after := c.Ended.Sub(cut); after < earliest || after > latest {
			t.Errorf("a connection to %s ended after %v, want %v to %v", c.Address, after, earliest, latest)
		}
	}
	others.wantAlive()
}
