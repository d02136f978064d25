//go:build e2e

package fitness

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
)

// The tests in this file are about nodes whose rules may be stale.

func (s *site) stopProxy() {
	s.t.Helper()
	s.later(func(context.Context) error { return s.StartProxy(s.victim) })
	s.must(s.StopProxy(s.ctx, s.victim))
}

// As in a restart of k3s. An additional pod does not break the old rules either.
func TestKubeProxyStops(t *testing.T) {
	s := newSite(t, cluster, "proxy")
	s.addPods(s.NodeNames()...)
	s.exposeOnAll()
	c := s.startClients().holdConnections()

	end := time.After(40 * time.Second)
	s.stopProxy()
	s.awaitTold("status", string(s.victim)+": kube-proxy or its replacement has failed", problem)
	s.awaitTold("doctor", "kube-proxy works on all nodes", "!kube-proxy works on all nodes ok", problem)
	s.awaitAnnounced()
	c.checkNoneBroken()

	t.Log("a pod is added")
	s.addPods(s.others[0])
	c.awaitServed()
	<-end
	s.must(s.StartProxy(s.victim))
	s.awaitHealthy()
	s.awaitServedBy(s.NodeNames()...)
	c.checkUndisturbed()
}

func TestKubeletAndKubeProxyStopAndThePodIsReplaced(t *testing.T) {
	s := newSite(t, cluster, "agents")
	pod := s.addPods(s.others[0])[0]
	s.exposeOnAll()
	c := s.startClients()

	s.later(func(ctx context.Context) error { return s.shell(ctx, s.victim, "kill -CONT $(pidof light-kubelet)") })
	s.must(s.shell(s.ctx, s.victim, "kill -STOP $(pidof light-kubelet)"))
	s.stopProxy()
	s.replacePod(pod, s.others[1])
	replaced := time.Now()
	s.awaitVictimAvoided()
	s.checkTime("the node was avoided", replaced)
	c.awaitServed()
	s.awaitCondition(pool, "True ", "left out: "+string(s.victim))
	s.awaitAnnounced()
}

func TestANodeLosesTheAPIServerAndThePodIsReplaced(t *testing.T) {
	s := newSite(t, cluster, "api")
	pod := s.addPods(s.others[0])[0]
	s.exposeOnAll()
	c := s.startClients().holdConnections()

	lost := time.Now()
	s.filter(s.victim, "chain out { type filter hook postrouting priority 0; tcp dport 6443 drop; }")
	s.awaitTold("status", string(s.victim)+": it has lost the API server")
	s.checkTime("it was told", lost)
	c.checkNoneBroken()

	s.replacePod(pod, s.others[1])
	replaced := time.Now()
	s.awaitVictimAvoided()
	s.checkTime("the node was avoided", replaced)
	c.awaitServed()
	s.awaitAnnounced()
}

func TestTheAPIServerStops(t *testing.T) {
	s := newSite(t, cluster, "no-api")
	s.addPods(s.NodeNames()...)
	s.exposeOnAll()
	c := s.startClients().holdConnections()

	s.must(s.KillComponent(lab.APIServer))
	time.Sleep(15 * time.Second)
	s.must(s.StartComponent(s.ctx, lab.APIServer))
	s.await("the API server", func(ctx context.Context) error { return s.Kubectl(ctx, "get", "--raw", "/readyz").Run() })
	s.awaitHealthy()
	s.awaitTold("status", "No problem found.")
	s.awaitServedBy(s.NodeNames()...)
	c.checkUndisturbed()
}

// Cilium's replacement of kube-proxy has no health port by default.
func TestAProxyWithoutAHealthPortDies(t *testing.T) {
	s := newSite(t, cluster, "no-port")
	for _, node := range s.NodeNames() {
		s.filter(node, "chain in { type filter hook input priority 0; tcp dport { 10249, 10256 } reject with tcp reset; }")
	}
	s.must(s.Kubectl(s.ctx, "delete", "pods", "--namespace", herald.Namespace, "--selector", "component=speaker").Run())
	s.must(herald.AwaitReady(s.ctx, s.Lab))
	s.addPods(s.others[0])
	s.exposeOnAll()
	s.startClients()

	s.stopProxy()
	s.awaitTold("doctor", "kube-proxy works on all nodes skipped not checked", "kubeProxyReplacementHealthzBindAddr")
}

// moveHealthPort restarts kube-proxy on a node.
func (s *site) moveHealthPort(ctx context.Context, port int, node lab.Host) error {
	return errors.Join(s.SetProxyHealthPort(node, port), s.StopProxy(ctx, node), s.StartProxy(node))
}

// kube-proxy calls itself healthy for a minute after the first change that it could not write.
func TestKubeProxyCannotWriteItsRules(t *testing.T) {
	s := newSite(t, cluster, "stalled")
	pod := s.addPods(s.others[0])[0]
	s.exposeOnAll()
	c := s.startClients()

	s.later(func(ctx context.Context) error { return s.shell(ctx, s.victim, `umount --lazy "$(command -v nft)"`) })
	s.must(s.shell(s.ctx, s.victim, `mount --bind /bin/false "$(command -v nft)"`))
	s.replacePod(pod, s.others[1])
	s.awaitTold("status", string(s.victim)+": kube-proxy cannot write its rules")
	s.awaitVictimAvoided()
	c.awaitServed()
}

const lostRules = ": it has lost the rules of kube-proxy"

// flushRules does what the reload of a firewall does whose file begins with "flush ruleset".
func (s *site) flushRules(nodes ...lab.Host) {
	s.t.Helper()
	s.awaitRulesChecked()
	for _, node := range nodes {
		s.must(s.shell(s.ctx, node, "nft flush ruleset"))
	}
	s.later(func(ctx context.Context) error {
		if !s.t.Failed() {
			return nil
		}
		return s.restartProxies(ctx, nodes...)
	})
}

func (s *site) awaitRulesChecked() {
	s.t.Helper()
	all := strings.TrimSpace(strings.Repeat("works ", len(s.NodeNames())))
	s.awaitTexts("the checks of the rules", []string{all}, func(ctx context.Context) string {
		output, _ := s.Kubectl(ctx, "get", "configurationstates.metallb.io", "--namespace", herald.Namespace,
			"--output", "jsonpath={.items[*].status.node.signs.rulesIPv4}").CombinedOutput()
		return string(output)
	})
}

func (s *site) restartProxies(ctx context.Context, nodes ...lab.Host) (err error) {
	for _, node := range nodes {
		err = errors.Join(err, s.StopProxy(ctx, node), s.StartProxy(node))
	}
	return err
}

func TestANodeLosesTheRulesOfKubeProxy(t *testing.T) {
	s := newSite(t, cluster, "flushed")
	s.addPods(s.NodeNames()...)
	s.exposeOnAll()
	c := s.startClients()

	s.flushRules(s.victim)
	flushed := time.Now()
	s.awaitOwner(herald.Only(herald.Ranking(s.onLAN, s.others)[0]))
	s.awaitNodes("the route", s.nextHops, s.others)
	s.checkTime("the address and the route left", flushed)
	s.awaitAnswers(map[string]*probe.Probe{layer2: c.fresh[layer2], bgp: c.fresh[bgp]})
	s.awaitTold("status", string(s.victim)+lostRules, "restart it", problem)
	s.awaitTold("doctor", string(s.victim)+lostRules, problem)
	s.awaitTold("why "+s.app+bgp, lostRules)
	s.awaitCondition(pool, "True ", "left out: "+string(s.victim))
	c.awaitServed()

	s.must(s.restartProxies(s.ctx, s.victim))
	s.awaitServedBy(s.NodeNames()...)
	s.awaitTold("status", "No problem found.")
}

func TestAllNodesLoseTheRulesOfKubeProxy(t *testing.T) {
	s := newSite(t, cluster, "all-flushed")
	s.addPods(s.NodeNames()...)
	s.exposeOnAll()
	c := s.startClients()

	s.flushRules(s.NodeNames()...)
	for _, service := range []string{layer2, bgp} {
		s.awaitCondition(service, "False ", "connections fail", lostRules)
	}
	s.awaitTold("status", lostRules, problem)
	time.Sleep(6 * time.Second) // the last node notices the fault
	s.awaitOwner(herald.Only(s.victim))
	c.checkNoneBroken()

	s.must(s.restartProxies(s.ctx, s.NodeNames()...))
	c.awaitServed()
	s.awaitAnnounced()
}
