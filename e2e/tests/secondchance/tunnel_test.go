//go:build e2e

package secondchance

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

const tunnelFlag = "--second-chance-tunnel"

// turnTunnelOn updates the speakers one by one. So does the returned function, which turns it off.
func (s scene) turnTunnelOn() (turnOff func()) {
	s.Helper()
	isOn := false
	set := func(s scene, on bool) {
		if isOn == on {
			return
		}
		isOn = on
		daemonSets := cluster.Client().AppsV1().DaemonSets(herald.Namespace)
		args := must.Get(daemonSets.Get(s.ctx, "speaker", metav1.GetOptions{}))(s.T).Spec.Template.Spec.Containers[0].Args
		const path = "/spec/template/spec/containers/0/args/"
		patch := fmt.Sprintf(`[{"op": "add", "path": "%s-", "value": %q}]`, path, tunnelFlag)
		if !on { // a later test may start speakers that do not know the flag
			patch = fmt.Sprintf(`[{"op": "remove", "path": "%s%d"}]`, path, slices.Index(args, tunnelFlag))
		}
		s.kubectl("patch", "daemonset/speaker", "--namespace", herald.Namespace, "--type", "json", "--patch", patch)
		s.must(herald.AwaitReady(s.ctx, cluster))
		for _, node := range allNodes {
			s.awaitReport(node, "its kind of link", func(r herald.SecondChance) bool {
				return len(r.Hops) > 0 && r.Hops[0].Subnet.Addr().IsLinkLocalUnicast() == on
			})
		}
	}
	s.afterwards(func(s scene) { set(s, false) })
	set(s, true)
	return func() { set(s, false) }
}

// wantNoHang requires that each connection works, or has ended.
func (c clients) wantNoHang() {
	c.s.Helper()
	since := time.Now()
	c.s.await("an answer or a reset", func() error {
		c.Wake()
		if hanging := c.Connections().Hanging(since); len(hanging) > 0 {
			return fmt.Errorf("these hang: %s", hanging)
		}
		return nil
	})
}

// The IPv6 connections travel in IPv4, like the nodes' gossip.
func TestConnectionsSurviveInTheTunnelBehindASourceFilter(t *testing.T) {
	s := begin(t)
	s.turnTunnelOn()
	s.must(cluster.FilterSources(s.ctx, lanV4, lanV6))
	s.afterwards(func(s scene) { s.must(cluster.UnfilterSources(s.ctx)) })
	s.awaitRing(allNodes...)
	c := s.moveClients()
	c.wantAlive()
	s.kubectl("rollout", "restart", "--namespace", herald.Namespace, "daemonset/speaker")
	s.must(herald.AwaitReady(s.ctx, cluster))
	c.wantAlive()
	c.wantResetsWhenLost()
}

func TestTurningTheTunnelOnAndOffLetsNoConnectionHang(t *testing.T) {
	s := begin(t)
	moved := s.moveClients()
	unmoved := s.connect(lab.Client, moved.addresses, nil)
	turnOff := s.turnTunnelOn()
	moved.wantNoHang()
	s.awaitRing(allNodes...)

	s.exclude(second)
	unmoved.awaitMoveTo(third)
	unmoved.wantAlive()
	kept := s.connect(lab.Client, moved.addresses, nil)
	turnOff()
	unmoved.wantNoHang()
	kept.wantAlive()
	for _, node := range allNodes {
		if left := s.shell(node, "ip link; nft list tables"); strings.Contains(left, "herald-tunnel") {
			t.Errorf("%s still has the tunnel:\n%s", node, left)
		}
	}
}

func TestAClosedPortOfTheTunnelGivesResets(t *testing.T) {
	const firewall = "table inet firewall { chain in { type filter hook input priority 0; udp dport 7948 drop; }; }"
	s := begin(t)
	s.turnTunnelOn()
	s.awaitRing(allNodes...)
	c := s.connect(lab.Client, s.serveOnLAN(allNodes), nil)
	for _, node := range allNodes {
		s.shell(node, "nft '"+firewall+"'")
		s.afterwards(func(s scene) { s.shell(node, "nft delete table inet firewall") })
	}
	s.exclude(first)
	c.awaitMoveTo(second)
	c.wantResets(patient.Kinds...)
	s.awaitReport(second, "no hop", hasNoHop)
}
