package rounds

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/go-kit/log"
	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/internal/l2/responder"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/speaker/nodecheck"
	"github.com/herald-lb/herald/internal/speaker/reporter"
	"github.com/herald-lb/herald/internal/speaker/ring"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

// notPermitted simulates a kernel that does not let the speaker open sockets.
type notPermitted struct{}

func (notPermitted) OpenARP(lb.Link) (responder.Conn, error) { return nil, errors.New("not permitted") }

func (notPermitted) OpenNDP(lb.Link) (responder.Conn, error) { return nil, errors.New("not permitted") }

func TestANodeThatCannotAnswerOnALinkLeavesItToOthers(t *testing.T) {
	s := newTestSpeaker(t, interceptor.Funcs{}, ordinary()...)
	var events speakertest.NodeEvents
	s.recordIn(&events)
	s.layer2.Announcer = responder.New(log.NewNopLogger(), responder.Config{Segment: notPermitted{}})
	var running sync.WaitGroup
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
	running.Go(func() { _ = s.layer2.Announcer.Start(ctx) })
	running.Go(func() { _ = s.layer2.Start(ctx) })
	s.layer2.SetLinks([]lb.Link{{Name: "eth0", Index: 2, MAC: net.HardwareAddr{2, 0, 0, 0, 0, 1}, ARP: true}})
	for s.mustRound(t); s.reasons()["web"] != lb.AnnounceFailed && ctx.Err() == nil; {
		time.Sleep(time.Millisecond)
	}
	if networks := s.layer2.Status().Networks; len(networks) > 0 || ctx.Err() != nil {
		t.Errorf("the node publishes %v", networks)
	}
	stop()
	running.Wait()
	nodecheck.New("node-a", nodecheck.Dependencies{Services: s.services.store, Links: s.inputs.links, Layer2: s.layer2, Reporter: s.reporter, Host: s.host}).Once(t.Context())
	want := `node-a nodeMisconfigured not permitted: this node announces no address on that link. If a permission is missing, give the speaker the capability NET_RAW`
	if len(events) != 1 || events[0] != want {
		t.Errorf("events %q, want %q", events, want)
	}
}

// recordIn gives the speaker a reporter that appends its events about node problems to the given list.
func (s *testSpeaker) recordIn(events *speakertest.NodeEvents) {
	s.reporter = reporter.New(s.logger, reporter.Settings{Namespace: "metallb-system", Node: "node-a"}, speakertest.NewCluster(interceptor.Funcs{}), events, prometheus.NewRegistry(), ring.HasSpeaker(nil))
}
