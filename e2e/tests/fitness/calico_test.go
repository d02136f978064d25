//go:build e2e

package fitness

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// likeCalico starts a lab that imitates Calico. Its pods accept only their own ports.
func likeCalico(t *testing.T, mode lab.CalicoMode) *lab.Lab {
	t.Helper()
	options := lab.Options{
		Name: cluster.Name + "calico", Light: true, LikeCalico: mode, Families: lab.IPv4Only,
		Programs: herald.Programs(root),
	}
	t.Cleanup(func() { must.Succeed(t, lab.Down(context.Background(), options.Name)) })
	l := must.Get(lab.Up(t.Context(), options))(t)
	must.Succeed(t, setUp(t.Context(), l))
	return l
}

func TestLikeCalicoWithVXLAN(t *testing.T) {
	l := likeCalico(t, lab.CalicoVXLAN)
	dropTunnel := fmt.Sprintf("chain in { type filter hook input priority 0; udp dport %d drop; }", lab.CalicoTunnelPort)

	t.Run("a tunnel fails", func(t *testing.T) {
		s := newSite(t, l, "tunnel")
		s.addPods(s.others...)
		s.exposeOnAll()
		c := s.startClients()

		dropped := time.Now()
		s.filter(s.victim, dropTunnel)
		s.awaitVictimAvoided()
		s.checkTime("the node was avoided", dropped)
		c.awaitServed()
		s.awaitTold("status", string(s.victim)+missesPods, problem)
	})

	t.Run("the tunnel to the only pod fails", func(t *testing.T) {
		s := newSite(t, l, "only-pod")
		cutOff := s.others[0]
		s.addPods(cutOff)
		s.exposeOnAll()
		c := s.startClients()

		s.filter(cutOff, dropTunnel)
		s.awaitServedBy(cutOff)
		c.awaitServed()
		s.awaitTold("status", string(cutOff)+missesPods, problem)
	})

	t.Run("all nodes drop the check", func(t *testing.T) {
		s := newSite(t, l, "closed")
		s.addPods(s.NodeNames()...)
		s.exposeOnAll()
		c := s.startClients().holdConnections()

		for _, node := range s.NodeNames() {
			s.filter(node, `chain in { type filter hook input priority 0; iifname "vxlan.calico" ct direction original drop; }`)
		}
		time.Sleep(longestCheck)
		s.awaitTold("status", "its check of the pod network fails", "!connections fail", problem)
		c.checkUnmoved()
	})
}

func TestLikeCalicoWithoutATunnelANodeBootsBeforeItsPlugin(t *testing.T) {
	s := newSite(t, likeCalico(t, lab.CalicoRouted), "boot")
	s.addPods(s.others...)
	s.exposeOnAll()
	s.checkLatePodNetwork()
}
