//go:build e2e

package secondchance

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

func hasNoHop(r herald.SecondChance) bool {
	isProven := func(h herald.Hops) bool { return len(h.Nodes) > 0 }
	return !slices.ContainsFunc(r.Hops, isProven)
}

// The move follows at once, while the nodes still trust their hops.
func TestASwitchThatFiltersSourcesLetsNoConnectionHang(t *testing.T) {
	s := begin(t)
	c := s.connect(lab.Client, s.serveOnLAN(allNodes), nil)
	s.must(cluster.FilterSources(s.ctx, lanV4, lanV6))
	s.afterwards(func(s scene) { s.must(cluster.UnfilterSources(s.ctx)) })
	s.exclude(first)
	c.awaitMoveTo(second)
	c.wantResets(patient.Kinds...)
	for _, node := range allNodes {
		s.awaitReport(node, "no hop", hasNoHop)
	}
}

// checkWithoutSecond has a fault take the second node out of the ring. Connections that move there must
// get a reset, and those that move to the third node must survive.
//
// A node without the rules resets what it gets, so such a fault waits until the others skip it.
func (s scene) checkWithoutSecond(fault func()) {
	s.Helper()
	toFaulty := s.connect(lab.Client, s.serveOnLAN(allNodes), nil)
	toHealthy := s.connect(lab.Client, s.serveOnLAN([]lab.Host{first, third, second}), nil)
	fault()
	s.exclude(first)
	toFaulty.awaitMoveTo(second)
	toHealthy.awaitMoveTo(third)

	toFaulty.wantResets(patient.Kinds...)
	toHealthy.wantAlive()
	s.awaitReport(second, "no hop", hasNoHop)
	s.awaitRing(first, third)
	toHealthy.wantResetsWhenLost()
}

func TestAFirewallOnANodeLetsNoConnectionHang(t *testing.T) {
	const firewall = `table inet firewall { chain out {
		type filter hook output priority 0
		meta l4proto tcp oifname eth0 fib saddr type != local drop
	}; }`
	s := begin(t)
	s.checkWithoutSecond(func() {
		s.shell(second, "nft '"+firewall+"'")
		s.afterwards(func(s scene) { s.shell(second, "nft delete table inet firewall") })
	})
}

func TestANodeWithoutTheFilterLetsNoConnectionHang(t *testing.T) {
	const withoutFilter = `{"op": "remove", "path": "/spec/template/spec/containers/1"},
		{"op": "test", "path": "/spec/template/spec/containers/0/volumeMounts/3/name", "value": "filter-socket"},
		{"op": "remove", "path": "/spec/template/spec/containers/0/volumeMounts/3"}`
	s := begin(t)
	s.checkWithoutSecond(func() {
		s.changeSpeaker(second, withoutFilter, "leftOut")
		s.deleteTables()
	})
}

func TestANodeWithTheSecondChanceOffLetsNoConnectionHang(t *testing.T) {
	const off = `{"op": "add", "path": "/spec/template/spec/containers/0/args/-", "value": "--second-chance=false"}`
	s := begin(t)
	s.checkWithoutSecond(func() {
		s.changeSpeaker(second, off, "off")
		s.awaitRing(first, third)
	})
}

// An upgrade from format 7 passes through this state, and may stop in it.
func TestASpeakerFromBeforeTheSecondChanceLetsNoConnectionHang(t *testing.T) {
	released := must.Get(herald.BuildCommit(t.Context(), root, herald.BeforeSecondChance, "binaries"))(t)
	s := begin(t)
	s.checkWithoutSecond(func() {
		s.afterwards(func(s scene) {
			s.must(cluster.ReplacePrograms(herald.Programs(root)))
			s.replaceSpeakers()
		})
		s.must(cluster.ReplacePrograms(herald.Programs(released)))
		s.replaceSpeaker(second, "")
		s.deleteTables()
	})
}

// deleteTables makes the second node one that never had the rules. They would outlive their filter
// by a minute.
func (s scene) deleteTables() {
	s.shell(second, "nft delete table ip herald-second-chance; nft delete table ip6 herald-second-chance")
	s.awaitRing(first, third)
}

// changeSpeaker applies a JSON patch to the speaker of one node, and waits for its report.
func (s scene) changeSpeaker(node lab.Host, operations, state string) {
	s.Helper()
	const strategy = `{"op": "replace", "path": "/spec/updateStrategy", "value": {"type": "%s"}}`
	patch := func(s scene, operations string) {
		s.kubectl("patch", "daemonset/speaker", "--namespace", herald.Namespace,
			"--type", "json", "--patch", "["+operations+"]")
	}
	patch(s, fmt.Sprintf(strategy, "OnDelete")+", "+operations)
	s.afterwards(func(s scene) {
		s.kubectl("rollout", "undo", "daemonset/speaker", "--namespace", herald.Namespace)
		patch(s, fmt.Sprintf(strategy, "RollingUpdate"))
		s.must(herald.AwaitReady(s.ctx, cluster))
	})
	s.replaceSpeaker(node, state)
}

// replaceSpeaker waits until the new speaker of a node reports a state.
func (s scene) replaceSpeaker(node lab.Host, state string) {
	s.Helper()
	s.kubectl("delete", "pods", "--namespace", herald.Namespace,
		"--selector", "component=speaker", "--field-selector", "spec.nodeName="+string(node))
	s.awaitReport(node, state, func(r herald.SecondChance) bool { return r.State == state })
	s.must(herald.AwaitGossip(s.ctx, cluster, allNodes...))
	s.must(herald.AwaitFit(s.ctx, cluster))
}

// The node still knows these connections, but cannot reach their pods.
func TestConnectionsThroughANodeWithoutAPodNetworkGetAReset(t *testing.T) {
	s := begin(t)
	s.kubectl("label", "pods", "--selector", "app=web", "--field-selector", "spec.nodeName!="+string(first),
		"--overwrite", "test=remote")
	remote := func(svc *corev1.Service) { svc.Spec.Selector["test"] = "remote" }
	c := s.connect(lab.Client, s.serveOnLAN(allNodes, remote), nil)
	s.afterwards(func(s scene) { s.must(cluster.StartPodNetwork(s.ctx, first)) })
	s.must(cluster.FailPodNetwork(s.ctx, first))
	c.awaitMoveTo(second)
	c.wantResets(patient.Busy, patient.Idle)
}

func TestConnectionsSurviveWithAStrictReversePathFilter(t *testing.T) {
	const setting = "sysctl --values net.ipv4.conf.all.rp_filter"
	s := begin(t)
	for _, node := range allNodes {
		before := s.shell(node, setting)
		s.afterwards(func(s scene) { s.shell(node, setting+"="+before) })
		s.shell(node, setting+"=1")
	}
	s.replaceSpeakers()
	s.awaitRing(allNodes...)
	c := s.moveClients()
	c.wantAlive()
	c.wantResetsWhenLost()
}

func TestTheRulesReturnAfterAFlush(t *testing.T) {
	s := begin(t)
	s.shell(second, "nft flush ruleset")
	ctx, cancel := context.WithTimeout(s.ctx, 15*time.Second)
	defer cancel()
	listTables := func(context.Context) string { return s.shell(second, "nft list tables") }
	s.must(herald.AwaitTexts(ctx, listTables, "ip herald-second-chance", "ip6 herald-second-chance"))
	// kube-proxy and the pod network restore their rules only when they start.
	s.must(cluster.StopProxy(s.ctx, second))
	s.must(cluster.StartProxy(second))
	s.must(cluster.StartPodNetwork(s.ctx, second))

	s.awaitRing(allNodes...)
	c := s.moveClients()
	c.wantAlive()
	c.wantResetsWhenLost()
}

// The Service keeps its addresses, so kube-proxy goes on. Static entries replace the speakers.
func TestTheRulesEndAfterARemovalOfHerald(t *testing.T) {
	const lifetime, slack = time.Minute, 15 * time.Second
	s := begin(t)
	c := s.moveClients()
	for _, address := range c.addresses {
		s.shell(lab.Client, fmt.Sprintf("ip neighbour change %s dev eth0 nud permanent", address))
		s.afterwards(func(s scene) { s.shell(lab.Client, fmt.Sprintf("ip neighbour delete %s dev eth0", address)) })
	}
	s.afterwards(func(s scene) { s.must(herald.InstallLight(s.ctx, cluster, root)) })
	s.kubectl("delete", "--namespace", herald.Namespace, "--cascade=foreground",
		"daemonset/speaker", "deployment/controller")
	removed := time.Now()
	c.wantAlive()

	s.await("the rules to end", func() error {
		if len(c.Connections().Ended()) == 0 {
			return fmt.Errorf("all connections work: %s", c.Connections())
		}
		return nil
	})
	c.wantResets(patient.Kinds...)
	if took := time.Since(removed); took > lifetime+slack {
		t.Errorf("the rules have applied for %v, want about %v", took, lifetime)
	}
}
