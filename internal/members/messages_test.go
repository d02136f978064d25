package members

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	"github.com/hashicorp/memberlist"
)

// repeat sends a message again and again until the message has an effect, because a single message may get lost.
func repeat(t *testing.T, what string, send func(), done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !done(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until %s", what)
		}
		send()
	}
}

// fakePinger behaves as if every node answered pings. Its optional channels receive the arguments of Refute and Interrupted.
type fakePinger struct {
	refuted     chan netip.Addr
	asked       chan netip.Prefix
	interrupted *atomic.Bool
}

func (fakePinger) Check(_ netip.Addr, refute func()) { refute() }
func (p fakePinger) Refute(a netip.Addr)             { p.refuted <- a }
func (fakePinger) Answers(netip.Addr) bool           { return true }

func (p fakePinger) Interrupted(n netip.Prefix) bool {
	p.asked <- n
	return p.interrupted.Load()
}

func TestASuspicionIsRefutedIfTheNodeAnswersAnotherMember(t *testing.T) {
	t.Parallel()
	l := &lan{net: 60, nodes: 3}
	m1, m2, m3 := l.member(t, l.config(1)), l.member(t, l.config(2)), l.member(t, l.config(3))
	suspect, pinger, third := netip.MustParseAddr("192.168.10.9"), fakePinger{refuted: make(chan netip.Addr, 100)}, fakePinger{refuted: make(chan netip.Addr, 100)}
	runWith(t, m1, pinger)
	runWith(t, m2, fakePinger{})
	runWith(t, m3, third)
	repeat(t, "the other members check the node, and node 1 learns the result", func() { m1.Suspect(suspect) }, func() bool { return len(pinger.refuted) > 0 })
	if len(third.refuted) > 0 {
		t.Error("a member learns the result although it did not suspect the node")
	}
	repeat(t, "all members learn the result", func() { m1.Refute(suspect) }, func() bool { return len(third.refuted) > 0 })
	if a, b := <-pinger.refuted, <-third.refuted; a != suspect || b != suspect {
		t.Errorf("refuted the suspicions of %s and %s, want %s", a, b, suspect)
	}
}

// While the member did not answer, other nodes took its addresses. Before it announces again, the member has to learn which nodes own them.
func TestAMemberThatDidNotAnswerJoinsItsNetworkAgain(t *testing.T) {
	t.Parallel()
	l := &lan{net: 61, nodes: 2}
	m1, _ := l.serve(t, 1)
	m2, interrupted, told := l.member(t, l.config(2)), atomic.Bool{}, make(chan netip.Prefix, 100)
	runWith(t, m2, fakePinger{asked: told, interrupted: &interrupted})
	waitJoined(t, m2)
	m2.SetInPlace(lan4)
	waitUsable(t, m1, 2, true)
	waitUsable(t, m2, 1, true) // a member that is alone does not wait
	repeat(t, "the member gets the report", func() { m1.ReportInterruption("node-2", lan4[0].Addr.Masked()) }, func() bool { return len(told) > 0 })
	if !m2.Alive()[1].Usable {
		t.Error("the member left the network although it always reached the others")
	}
	interrupted.Store(true)
	repeat(t, "the member leaves the network", func() {
		m1.ReportInterruption("node-2", lan4[0].Addr.Masked())
	}, func() bool { return !m2.Alive()[1].Usable })
	waitUsable(t, m1, 2, false)
	back := time.Now()
	waitJoined(t, m2)
	if took := time.Since(back); took < recovery {
		t.Errorf("the member took its addresses after %s, want %s", took, recovery)
	}
}

func TestAMemberThatRestartsIsAbsentUntilItAnnouncesAgain(t *testing.T) {
	t.Parallel()
	l := &lan{net: 62, nodes: 2}
	m1, _ := l.start(t, l.config(1))
	for _, returns := range []bool{true, false} {
		cfg := l.config(2)
		cfg.Returns = func() (bool, error) { return returns, nil }
		m2, stop := l.start(t, cfg)
		waitUsable(t, m1, 2, false)
		if absent := m1.Absent(); len(absent) != 0 && returns {
			t.Errorf("absent members before node 2 stops: %v", absent)
		}
		waitJoined(t, m2)
		m2.SetInPlace(lan4)
		waitUsable(t, m1, 2, true)
		stop()
		wait(t, m1, "node-1")
		await(t, fmt.Sprintf("the member is absent only if it returns (returns: %t)", returns), func() bool { return len(m1.Absent()) == 1 == returns })
	}
}

// A stopping speaker asks the API server whether a new speaker will replace it. If that request times out, client connections must stay open.
func TestOthersWaitForASpeakerThatDoesNotKnowWhetherItReturns(t *testing.T) {
	l := &lan{net: 66, nodes: 2}
	for _, pings := range []bool{true, false} {
		cfg := l.config(1)
		cfg.Returns = func() (bool, error) { return false, errors.New("timeout") }
		m := l.member(t, cfg)
		m.update(Member{Name: "node-2", Addr: netip.AddrPortFrom(netip.MustParseAddr(l.addr(2)), testPort), Usable: true, Networks: l.network(2)})
		if pings {
			m.delegate.pinger = fakePinger{}
		}
		if got := m.mayReturn(); got != pings {
			t.Errorf("pings work: %t; the others wait: %t", pings, got)
		}
	}
}

// In a ring of 50 members, the last probe of a failed member may be 25 s old. The metrics and events of a failover need the time of the failure,
// so that time cannot come from the last probe.
func TestTheTimeOfAFailureDoesNotDependOnTheLastProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRing(log.NewNopLogger(), lanProfile(true))
		d := delegate{ring: r}
		failed := &memberlist.Node{Name: "node-2", Addr: net.IPv4(192, 0, 2, 2)}
		d.NotifyJoin(failed)
		time.Sleep(25 * time.Second)
		d.NotifyLeave(failed)
		if after := time.Since(r.LastSeen("node-2").Failed); after != 2*time.Second {
			t.Errorf("failed %s ago, want 2 s: two probe intervals and the time for a refutation", after)
		}
	})
}

// When a speaker is replaced, the new speaker joins some time before it announces. Behind a firewall that drops pings, only the leave message
// of the old speaker shows that the node works.
func TestARestartingMemberCountsAsLeftUntilItAnnounces(t *testing.T) {
	r := newRing(log.NewNopLogger(), &memberlist.Config{Name: "node-1"})
	r.restartTime = time.Minute
	r.update(Member{Name: "node-2", Usable: true})
	r.recordLeave("node-2", true)
	r.remove("node-2")
	for _, usable := range []bool{false, true} {
		r.update(Member{Name: "node-2", Usable: usable})
		if left := r.LastSeen("node-2").Left; left == usable {
			t.Errorf("announces: %t, has left: %t", usable, left)
		}
	}
}

// The other nodes wait for an absent member. If a member that leaves permanently counted as absent, client connections would stay on a node
// that is shutting down.
func TestAMemberThatLeavesForGoodIsNotAbsent(t *testing.T) {
	for _, returns := range []bool{true, false} {
		message, err := json.Marshal(message{Leaving: "node-2", Returns: returns})
		if err != nil {
			t.Fatal(err)
		}
		for _, gossipFirst := range []bool{true, false} {
			r := newRing(log.NewNopLogger(), &memberlist.Config{Name: "node-1"})
			r.restartTime = time.Minute
			d := delegate{ring: r}
			leaving := &memberlist.Node{Name: "node-2", Addr: net.IPv4(192, 0, 2, 2)}
			d.NotifyJoin(leaving)
			if gossipFirst {
				d.NotifyLeave(leaving)
				d.NotifyMsg(message)
			} else {
				d.NotifyMsg(message)
				d.NotifyLeave(leaving)
			}
			if absent := r.Absent(); len(absent) == 1 != returns {
				t.Errorf("returns: %t; gossip was faster than the leave message: %t; absent members: %v", returns, gossipFirst, absent)
			}
		}
	}
}

// After the restart time, the other nodes move the addresses of a speaker that does not start again.
func TestAMemberIsAbsentForTheRestartTime(t *testing.T) {
	for _, restartTime := range []time.Duration{0, 10 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			r := newRing(log.NewNopLogger(), &memberlist.Config{Name: "node-1"})
			r.restartTime = restartTime
			r.update(Member{Name: "node-2", Usable: true})
			r.remove("node-2")
			if absent := len(r.Absent()) == 1; absent != (restartTime > 0) {
				t.Errorf("restart time %s: absent at first: %t", restartTime, absent)
			}
			if r.LastSeen("node-2").Hangs {
				t.Error("Hangs is true, want false: gossip has lost the speaker, but that alone does not mean that the speaker hangs")
			}
			lost := time.Now()
			if <-r.Changed(); time.Since(lost) != restartTime || len(r.Absent()) > 0 {
				t.Errorf("absent members after %s: %v; want none after %s", time.Since(lost), r.Absent(), restartTime)
			}
		})
	}
}
