//go:build e2e

package fitness

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
)

// As with kube-router, whose agent has been away on one node until its graceful restart has ended.
func TestTheRouteToThePodsOfANodeIsWithdrawn(t *testing.T) {
	options := lab.Options{
		Name: cluster.Name + "withdrawn", Light: true, RoutedPods: true, Families: lab.IPv4Only,
		Networks: 2, Programs: herald.Programs(root),
	}
	t.Cleanup(func() { must.Succeed(t, lab.Down(context.Background(), options.Name)) })
	l := must.Get(lab.Up(t.Context(), options))(t)
	must.Succeed(t, setUp(t.Context(), l))

	t.Run("new clients go to the node that reaches all pods", func(t *testing.T) {
		s := newSite(t, l, "withdrawn")
		away := s.others[0]
		s.addPods(s.NodeNames()...)
		s.exposeOnAll()
		c := s.startClients()

		withdrawn := time.Now()
		s.withdrawRoutesTo(away)
		s.awaitOwner(herald.Only(away))
		s.checkTime("the address moved", withdrawn)
		c.awaitNewClientServed()
		told := s.lackOfRoutesTo(away)
		s.awaitTold("status", told, "no route to its pods", "!does not reach", problem)
		s.awaitTold("doctor", told, "!Nodes reach the pods of other nodes ok", problem)
		s.awaitCondition(bgp, "False PodNetworkFailed: some connections fail: "+told)
		s.awaitTold("why "+s.app+bgp, "some connections fail: "+told, problem)
		kept := fmt.Sprintf("some connections fail: %s; %s keeps its earlier clients", told, s.victim)
		s.awaitCondition(layer2, "False PodNetworkFailed: "+kept)
		s.awaitTold("why "+s.app+layer2, kept, problem)
		s.awaitTold("drain "+string(away), "This change disrupts", "connections fail: "+told, problem)

		t.Log("the routes return")
		s.must(s.restoreRoutes(s.ctx))
		s.awaitServedBy(s.NodeNames()...)
		c.awaitServed()
		s.awaitAnnounced()
		s.awaitTold("status", "No problem found.")
	})

	t.Run("a Service with local traffic does not suffer", func(t *testing.T) {
		s := newSite(t, l, "local")
		s.addPods(s.NodeNames()...)
		s.expose(corev1.ServiceExternalTrafficPolicyLocal, s.NodeNames()...)
		c := s.startClients().holdConnections()

		s.withdrawRoutesTo(s.others[0])
		s.awaitTold("status", s.lackOfRoutesTo(s.others[0]), "!connections fail")
		c.checkUnmoved()
	})

	t.Run("a false alarm breaks no connection", func(t *testing.T) {
		s := newSite(t, l, "detour")
		away := s.others[0]
		s.addPods(away)
		s.exposeOnAll()
		c := s.startClients().holdConnections()

		route := fmt.Sprintf("%s via %s", s.podRangeOf(away), lab.AddressesOf(away).V4)
		s.must(s.shell(s.ctx, lab.Router, "ip route add "+route))
		s.later(func(ctx context.Context) error { return s.shell(ctx, lab.Router, "ip route delete "+route) })
		s.withdrawRoutesTo(away)
		s.awaitOwner(herald.Only(away))
		c.awaitServed()

		s.must(s.restoreRoutes(s.ctx))
		s.awaitTold("status", "No problem found.")
		c.checkUnmoved()
	})
}

// Calico sets NetworkUnavailable when its agent stops, and the routes go two minutes later.
func TestLikeCalicoWithoutATunnelTheAgentOfANodeIsAway(t *testing.T) {
	l := likeCalico(t, lab.CalicoRouted)
	stopAgent := func(s *site) {
		s.later(func(ctx context.Context) error { return s.StartCalico(ctx, s.victim) })
		s.must(s.StopCalico(s.ctx, s.victim))
		s.awaitOwner(herald.Only(herald.Ranking(s.onLAN, s.others)[0]))
	}

	t.Run("it has one of the pods", func(t *testing.T) {
		s := newSite(t, l, "one-of-three")
		s.addPods(s.NodeNames()...)
		s.exposeOnAll()
		c := s.startClients()

		stopAgent(s)
		s.withdrawRoutesTo(s.victim)
		s.awaitOwner(herald.Only(s.victim))
		c.awaitNewClientServed()
		s.awaitTold("status", s.lackOfRoutesTo(s.victim), "!No client is known to fail", problem)
	})

	t.Run("it has the only pod", func(t *testing.T) {
		s := newSite(t, l, "the-only")
		s.addPods(s.victim)
		s.exposeOnAll()
		c := s.startClients()

		stopAgent(s)
		s.withdrawRoutesTo(s.victim)
		s.awaitServedBy(s.victim)
		c.awaitServed()
		s.awaitTold("status", s.lackOfRoutesTo(s.victim), "!tunnel of the network plugin", problem)
	})
}

// withdrawRoutesTo deletes the route to the pods of a node on the others, until the end of the test.
func (s *site) withdrawRoutesTo(away lab.Host) {
	s.t.Helper()
	s.later(s.restoreRoutes)
	pods := s.podRangeOf(away)
	for _, node := range s.nodesBeside(away) {
		s.must(s.shell(s.ctx, node, "ip route delete "+pods))
	}
}

// podRangeOf asks the routes of another node, because Calico ignores the range of the Node.
func (s *site) podRangeOf(node lab.Host) string {
	s.t.Helper()
	show := []string{"ip", "route", "show", "via", lab.AddressesOf(node).V4.String()}
	routes := must.Get(s.Exec(s.ctx, s.nodesBeside(node)[0], show...))(s.t)
	return strings.Fields(routes)[0]
}

func (s *site) nodesBeside(node lab.Host) []lab.Host {
	return slices.DeleteFunc(s.NodeNames(), func(other lab.Host) bool { return other == node })
}

func (s *site) restoreRoutes(ctx context.Context) error {
	for _, node := range s.NodeNames() {
		if err := s.StartPodNetwork(ctx, node); err != nil {
			return err
		}
	}
	return nil
}

// lackOfRoutesTo returns what operators have to be told.
func (s *site) lackOfRoutesTo(away lab.Host) string {
	const format = "%[1]s: the route to its pods (IPv4) is missing on %s, %s; check the network plugin on %[1]s"
	others := s.nodesBeside(away)
	return fmt.Sprintf(format, away, others[0], others[1])
}

// awaitNewClientServed lets the client on the LAN ask for the address again, as a new one does.
func (c *clients) awaitNewClientServed() {
	c.t.Helper()
	c.must(c.shell(c.ctx, neighbor, "ip neighbour flush to "+c.onLAN.String()))
	c.awaitAnswers(map[string]*probe.Probe{layer2: c.fresh[layer2]})
}
