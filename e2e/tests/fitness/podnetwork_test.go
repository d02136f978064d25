//go:build e2e

package fitness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

const missesPods = ": it does not reach the pods of other nodes"

func TestThePodNetworkOfANodeFails(t *testing.T) {
	s := newSite(t, cluster, "failed")
	s.addPods(s.others...)
	s.exposeOnAll()

	s.later(func(ctx context.Context) error { return s.StartPodNetwork(ctx, s.victim) })
	s.must(s.FailPodNetwork(s.ctx, s.victim))
	s.awaitVictimAvoided()
	s.awaitTold("status", string(s.victim)+missesPods, problem)
	s.startClients()

	s.must(s.StartPodNetwork(s.ctx, s.victim))
	s.awaitServedBy(s.NodeNames()...)
	s.awaitTold("status", "No problem found.")
}

func TestAFirewallDropsVXLAN(t *testing.T) {
	s := newSite(t, cluster, "firewall")
	s.addPods(s.others...)
	cutOff := s.addPods(s.victim)[0]
	s.exposeOnAll()
	c := s.startClients()

	dropped := time.Now()
	s.filter(s.victim, fmt.Sprintf("chain in { type filter hook input priority 0; udp dport %d drop; }", lab.TunnelPort))
	s.awaitVictimAvoided()
	s.checkTime("the node was avoided", dropped)
	for _, service := range []string{layer2, bgp, pool} {
		s.awaitCondition(service, "False PodNetworkFailed: some connections fail")
	}
	s.awaitTold("status", string(s.victim)+missesPods, problem)
	s.awaitTold("doctor", "!Nodes reach the pods of other nodes ok", string(s.victim)+missesPods, problem)

	t.Log("the pod that no other node reaches is deleted")
	s.deletePod(cutOff)
	c.awaitServed()
	s.awaitAnnounced()
}

// The node keeps its BGP session and the API server, as over a second uplink. It hears no other
// node, so nothing tells it that their pod network works.
func TestANodeIsCutOffButKeepsItsSession(t *testing.T) {
	s := newSite(t, cluster, "cut-off")
	s.addPods(s.others...)
	s.exposeOnAll()

	lost := time.Now()
	s.filter(s.victim, `chain in {
		type filter hook input priority 0
		iifname != "eth0" accept
		tcp sport { 179, 6443 } accept
		drop
	}`)
	s.awaitNodes("the route", s.nextHops, s.others)
	s.checkTime("the router left the node", lost)
	s.awaitTold("why "+s.app+bgp, "the last choice for "+s.routed.String(), "it is cut off from the other nodes")
	s.awaitTold("status", "The node runs.", problem)

	s.must(s.shell(s.ctx, s.victim, "nft flush table inet fault"))
	s.awaitServedBy(s.NodeNames()...)
}

func TestThePodNetworkStartsLateAfterAReboot(t *testing.T) {
	s := newSite(t, cluster, "late")
	s.addPods(s.others...)
	s.exposeOnAll()
	s.checkLatePodNetwork()
}

// checkLatePodNetwork reboots the victim, which must get no clients before its pod network starts.
func (s *site) checkLatePodNetwork() {
	const delay = 25 * time.Second
	s.later(func(ctx context.Context) error {
		return errors.Join(s.StartPodNetwork(ctx, s.victim), s.PowerOn(ctx, s.victim))
	})
	s.must(s.DelayPodNetwork(s.victim, delay))
	s.must(s.Kill(s.ctx, s.victim))
	s.must(router.NewFRR(s.Lab, lab.Router).Reset(s.ctx, lab.AddressesOf(s.victim).V4)) // saves the wait for the hold time
	s.awaitVictimAvoided()
	c := s.startClients()
	// Like a new client, this one asks for the address again and again.
	s.repeat(time.Second, func(ctx context.Context) {
		_ = s.shell(ctx, neighbor, "ip neighbour flush nud reachable nud stale nud delay to "+s.onLAN.String())
	})

	booted := time.Now()
	s.must(s.PowerOn(s.ctx, s.victim))
	s.awaitTold("status", "!No problem found.", string(s.victim)+": it has no route to the pods of other nodes")
	s.awaitServedBy(s.NodeNames()...)
	c.awaitServed()
	c.checkNoFailure()
	for _, l := range c.record.history() {
		if slices.Contains(l.nodes, s.victim) && l.since.Before(booted.Add(delay)) {
			s.t.Errorf("%s was listed %v after its boot", s.victim, l.since.Sub(booted))
		}
	}
}

// denyByDefault lets pods receive only the traffic of the application and of the webhook, and reach
// only the API server. The node of a pod can still reach it.
const denyByDefault = `chain pods {
	type filter hook forward priority 0
	ct state established,related accept
	icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept
	tcp dport { 8080, 9443, 6443 } accept
	oifname "cni0" drop
	iifname "cni0" drop
}
chain fromPods {
	type filter hook input priority 0
	ct state established,related accept
	icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept
	iifname "cni0" drop
}`

func TestADefaultDenyPolicyIsNoFault(t *testing.T) {
	s := newSite(t, cluster, "policy")
	s.addPods(s.NodeNames()...)
	s.exposeOnAll()
	c := s.startClients().holdConnections()

	for _, node := range slices.Concat([]lab.Host{s.victim}, s.others) {
		s.filter(node, denyByDefault)
		s.must(s.shell(s.ctx, node, "conntrack --delete --proto icmp || true")) // or else a check that has begun would go on working
	}
	time.Sleep(15 * time.Second)
	s.awaitOwner(herald.Only(s.victim))
	s.checkNoWarning()
	c.checkUndisturbed()
}
