//go:build e2e

package fitness

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// In the tests in this file, a sign of a fault appears while all clients are served.

// longestCheck is longer than any check needs to call a node failed.
const longestCheck = 15 * time.Second

// checkUnmoved checks that the victim still has its clients, and that the Services say that they work.
func (c *clients) checkUnmoved() {
	c.t.Helper()
	c.awaitServed()
	c.awaitOwner(herald.Only(c.victim))
	c.awaitAnnounced()
	c.checkUndisturbed()
}

func TestAFaultOfIPv6LeavesIPv4Alone(t *testing.T) {
	s := newSite(t, cluster, "ipv6")
	s.addPods(s.NodeNames()...)
	s.exposeOnAll()
	c := s.startClients().holdConnections()

	s.filter(s.victim, fmt.Sprintf("chain in { type filter hook input priority 0; meta nfproto ipv6 udp dport %d drop; }", lab.TunnelPort))
	s.awaitTold("status", string(s.victim)+missesPods+" (IPv6)", "!connections fail")
	c.checkUnmoved()
}

func TestOtherNodesDropPingsInThePodNetwork(t *testing.T) {
	s := newSite(t, cluster, "pings")
	s.addPods(s.NodeNames()...)
	s.exposeOnAll()
	c := s.startClients().holdConnections()

	for _, node := range s.others {
		s.filter(node, `chain in { type filter hook input priority 0; iifname "flannel*" meta l4proto { icmp, tcp } ct direction original drop; }`)
	}
	time.Sleep(longestCheck)
	s.checkNoWarning()
	c.checkUnmoved()
}

// The speaker's usual way to the API server is the cluster IP, which needs a route. kube-proxy
// connects directly.
func TestANodeLosesItsDefaultRoute(t *testing.T) {
	s := newSite(t, cluster, "route")
	s.addPods(s.others[0])
	s.exposeOnAll()
	c := s.startClients().holdConnections()
	pod := s.addPods(s.others[1])[0] // it gets none of the open connections

	gateway := lab.AddressesOf(lab.Router).V4
	far := lab.AddressesOf(lab.Far).V4
	s.later(func(ctx context.Context) error {
		return s.shell(ctx, s.victim, fmt.Sprintf("ip route add default via %s; ip route delete %s", gateway, far))
	})
	s.must(s.shell(s.ctx, s.victim, fmt.Sprintf("ip route add %s via %s; ip route delete default", far, gateway)))
	time.Sleep(longestCheck)
	s.deletePod(pod)
	c.awaitServed()
	s.awaitTold("status", "No problem found.")
	s.awaitOwner(herald.Only(s.victim))
	c.checkNoneBroken()
}

// kube-proxy gets another healthzBindAddress, one node after the other.
func TestTheHealthPortOfKubeProxyMoves(t *testing.T) {
	s := newSite(t, cluster, "moved")
	s.addPods(s.others[0])
	s.exposeOnAll()
	c := s.startClients().holdConnections()
	pod := s.addPods(s.others[1])[0] // it gets none of the open connections

	s.later(func(ctx context.Context) error { return s.moveHealthPort(ctx, lab.ProxyHealthPort, s.victim) })
	s.must(s.moveHealthPort(s.ctx, lab.ProxyHealthPort+1, s.victim))
	s.awaitHealthy()
	time.Sleep(longestCheck)
	s.deletePod(pod)
	c.awaitServed()
	s.awaitAnnounced()
	s.awaitOwner(herald.Only(s.victim))
	c.checkNoneBroken()
}
