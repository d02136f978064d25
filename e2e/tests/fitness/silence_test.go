//go:build e2e

package fitness

import (
	"context"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/probe"
)

// The tests in this file are about nodes whose speaker is silent.

func TestASpeakerStallsWithPolicyLocal(t *testing.T) {
	s := newSite(t, cluster, "stall")
	s.addPods(s.NodeNames()...)
	s.expose(corev1.ServiceExternalTrafficPolicyLocal, s.NodeNames()...)
	c := s.startClients().holdConnections()

	speaker := must.Get(herald.Speaker(s.ctx, s.Lab, s.victim))(t)
	pid := must.Get(herald.PID(s.ctx, s.Lab, speaker))(t)
	s.must(s.shell(s.ctx, s.victim, "kill -STOP "+pid+"; sleep 2; kill -CONT "+pid))
	c.awaitServed()
	s.awaitServedBy(s.NodeNames()...)
	c.checkUndisturbed()
}

// The kernel of a frozen node answers pings and accepts connections, but its pods hang. Its BGP
// session ends with the hold time.
func TestANodeFreezesWithPolicyLocal(t *testing.T) {
	s := newSite(t, cluster, "frozen")
	s.addPods(s.NodeNames()...)
	s.expose(corev1.ServiceExternalTrafficPolicyLocal, s.NodeNames()...)
	c := s.startClients()

	s.later(func(ctx context.Context) error { return s.shell(ctx, s.victim, "kill -CONT -1") })
	frozen := time.Now()
	s.must(s.shell(s.ctx, s.victim, "kill -STOP -1"))
	s.awaitAnswers(map[string]*probe.Probe{layer2: c.fresh[layer2]})
	s.checkTime("the client had 2 s of answers", frozen)
	s.awaitOwner(herald.OtherThan(s.victim))
}

func TestTheNodeOfTheOnlyPodDies(t *testing.T) {
	s := newSite(t, cluster, "only-pod")
	s.addPods(s.victim)
	s.exposeOnAll()
	s.awaitAnnounced()
	s.awaitTold("status", "No problem found.")

	s.later(func(ctx context.Context) error { return s.PowerOn(ctx, s.victim) })
	died := time.Now()
	s.must(s.Kill(s.ctx, s.victim))
	s.awaitTold("status", "!No problem found.", "default/"+s.app+layer2, "does not answer", problem)
	s.checkTime("the plugin told it", died)
	for _, service := range []string{layer2, bgp, pool} {
		s.awaitCondition(service, "False NodeDead: all connections fail", string(s.victim))
	}
	s.checkTime("the conditions told it", died)
	s.awaitTold("why "+s.app+layer2, "all connections fail", problem)
}
