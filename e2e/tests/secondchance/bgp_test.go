//go:build e2e

package secondchance

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// awaitNextHops waits until the router spreads the connections to each address over these nodes.
func (s scene) awaitNextHops(addresses []netip.Addr, nodes ...lab.Host) {
	s.Helper()
	for _, address := range addresses {
		isWanted := func(r router.KernelRoute) bool {
			return r.Prefix.Addr() == address && slices.Equal(r.Hosts(cluster), nodes)
		}
		s.await(fmt.Sprintf("a route to %s through %v", address, nodes), func() error {
			routes, err := router.KernelRoutes(s.ctx, cluster, lab.Router)
			if err == nil && !slices.ContainsFunc(routes, isWanted) {
				return fmt.Errorf("the routes are %v", routes)
			}
			return err
		})
	}
}

func TestConnectionsSurviveADrainAndAReturnOverBGP(t *testing.T) {
	s := begin(t)
	addresses := s.serveOverBGP()
	drained := s.connect(lab.Far, addresses, through(third))
	others := s.connect(lab.Far, addresses, avoiding(third))

	s.exclude(third)
	s.awaitNextHops(addresses, first, second)
	drained.wantAlive()
	others.wantAlive()

	// The router will send a third of these to the node that returns.
	later := s.connect(lab.Far, addresses, nil)
	awaitPassed := s.watchCounter(third, passedSegments)
	s.include(third)
	s.awaitNextHops(addresses, allNodes...)
	later.wantAlive()
	drained.wantAlive()
	others.wantAlive()
	awaitPassed()
}

// A node that boots has kube-proxy before it can pass segments. Until then, neither the router nor
// the other nodes may send it any.
func TestConnectionsOfOtherNodesSurviveARebootOverBGP(t *testing.T) {
	t.Run("after the wait", func(t *testing.T) {
		s := begin(t)
		s.checkReboot(func() { s.awaitRing(first, second) })
	})
	t.Run("within the wait", func(t *testing.T) { begin(t).checkReboot(func() {}) })
}

func (s scene) checkReboot(whileOff func()) {
	addresses := s.serveOverBGP()
	before := s.connect(lab.Far, addresses, avoiding(third))

	s.cutPower(third)
	s.awaitNextHops(addresses, first, second)
	before.wantAlive()
	meanwhile := s.connect(lab.Far, addresses, nil)
	whileOff()

	s.must(cluster.PowerOn(s.ctx, third))
	s.awaitNextHops(addresses, allNodes...)
	before.wantAlive()
	meanwhile.wantAlive()
	hasPassed := func(segments float64) bool { return segments > 0 }
	s.must(herald.AwaitSpeakerMetric(s.ctx, cluster, third, passedSegments, hasPassed))
}
