package main

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"

	"github.com/go-kit/log"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/internal/layer2"
	"github.com/herald-lb/herald/internal/lb"
)

// notPermitted simulates a kernel that does not let the speaker open sockets.
type notPermitted struct{}

func (notPermitted) OpenARP(lb.Link) (layer2.Conn, error) { return nil, errors.New("not permitted") }

func (notPermitted) OpenNDP(lb.Link) (layer2.Conn, error) { return nil, errors.New("not permitted") }

func TestANodeThatCannotAnswerOnALinkLeavesItToOthers(t *testing.T) {
	s := newTestSpeaker(t, interceptor.Funcs{})
	var events nodeEvents
	s.recordIn(&events)
	synctest.Test(t, func(t *testing.T) {
		s.applier.announcer = layer2.New(log.NewNopLogger(), layer2.Config{Segment: notPermitted{}})
		s.inputs.links.announcer = s.applier.announcer
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go func() { _ = s.applier.announcer.Start(ctx) }()

		links := []lb.Link{{Name: "eth0", Index: 2, MAC: net.HardwareAddr{2, 0, 0, 0, 0, 1}, ARP: true}}
		s.decisions.view.Links = s.inputs.links.open(links)
		s.applier.announcer.Set(s.inputs.links.opened, []lb.Announcement{on()})
		synctest.Wait()
		s.checkInPlace()
		if !s.inputs.changes.take().all {
			t.Error("the speaker makes no new plan")
		}
		s.decisions.view.Links = s.inputs.links.open(links)
		if l := s.decisions.view.Links[0]; l.ARP || l.UnusableReason != "not permitted" {
			t.Errorf("link %+v", l)
		}
		s.checkInPlace()
		if s.inputs.changes.take().all {
			t.Error("the speaker makes another plan although nothing has changed")
		}
		s.nodeCheck.report(ctx, nil, nil)
	})
	want := `node-a nodeMisconfigured not permitted: this node announces no address on that link. If a permission is missing, give the speaker the capability NET_RAW`
	if len(events) != 1 || events[0] != want {
		t.Errorf("events %q, want %q", events, want)
	}
}
