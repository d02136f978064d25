package bfd

import (
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// These tests connect two speakers over a simulated network, in simulated time.

func profileOf(interval time.Duration, multiplier int) lb.BFDProfile {
	return lb.BFDProfile{
		ReceiveInterval: interval, TransmitInterval: interval, DetectMultiplier: multiplier, EchoInterval: 50 * ms, MinimumTTL: 254,
	}
}

// startPair starts two speakers with a session between them.
func startPair(t *testing.T, n *network, a, b lb.BFDProfile) (left, right *runner) {
	t.Helper()
	left, right = n.start(t, "192.0.2.1", 1), n.start(t, "192.0.2.2", 2)
	left.Set(sessionTo(right.node, a))
	right.Set(sessionTo(left.node, b))
	return left, right
}

// startUpPair calls startPair, and waits until the session is up.
func startUpPair(t *testing.T, n *network, a, b lb.BFDProfile) (left, right *runner) {
	t.Helper()
	left, right = startPair(t, n, a, b)
	time.Sleep(10 * time.Second)
	for _, p := range []*runner{left, right} {
		if got := p.state(t); got.Status != lb.BFDUp {
			t.Fatalf("after ten seconds the session is %+v", got)
		}
		p.newChanges()
	}
	return left, right
}

func TestSessionComesUpAndNegotiates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		left, right := startUpPair(t, newNetwork(1), profileOf(300*ms, 3), profileOf(50*ms, 5))
		l, r := left.state(t), right.state(t)
		if l.TransmitInterval != 300*ms || l.DetectionTime != 1500*ms {
			t.Errorf("left has transmit interval %s and Detection Time %s", l.TransmitInterval, l.DetectionTime)
		}
		if r.TransmitInterval != 300*ms || r.DetectionTime != 900*ms {
			t.Errorf("right has transmit interval %s and Detection Time %s", r.TransmitInterval, r.DetectionTime)
		}
	})
}

// The networks differ in delay, reordering and loss. A session must come up, and stay up while the
// number of consecutive lost packets is below the multiplier. After the path is cut, the session
// must go down within the Detection Time. After the repair, it must come up again.
func TestSessionOverBadNetworks(t *testing.T) {
	const interval = 100 * ms
	for seed := range uint64(24) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNetwork(seed)
				multiplier := 3 + int(seed%3)
				n.loss, n.maxBurst = float64(seed%4)*0.15, multiplier-2
				n.delay, n.jitter = time.Duration(seed%5)*10*ms, time.Duration(seed%7)*10*ms
				n.granularity = []time.Duration{0, ms, 4 * ms, 10 * ms}[seed%4]
				left, right := startPair(t, n, profileOf(interval, multiplier), profileOf(interval, multiplier))
				time.Sleep(30 * time.Second)
				for _, p := range []*runner{left, right} {
					if got := p.state(t); got.Status != lb.BFDUp {
						t.Fatalf("after half a minute the session is %+v", got)
					}
					p.newChanges()
				}

				time.Sleep(2 * time.Minute)
				if l, r := left.newChanges(), right.newChanges(); len(l)+len(r) > 0 {
					t.Errorf("with a loss of %.2f the session went down: %v %v", n.loss, l, r)
				}

				both := []direction{{left.node.addr, right.node.addr}, {right.node.addr, left.node.addr}}
				n.setCut(true, both...)
				cut := time.Now()
				time.Sleep(10 * time.Second)
				allowed := time.Duration(multiplier)*interval + n.delay + n.jitter + n.granularity
				for _, p := range []*runner{left, right} {
					r := p.newChanges()
					if len(r) != 1 || r[0].state.Diagnostic != "Control Detection Time Expired" || r[0].at.Sub(cut) > allowed {
						t.Errorf("got changes %v, want one within %s of the cut", r, allowed)
					}
				}

				n.setCut(false, both...)
				time.Sleep(30 * time.Second)
				if got := left.state(t); got.Status != lb.BFDUp {
					t.Errorf("after the repair the session is %+v", got)
				}
			})
		})
	}
}

// If only one direction fails, the side that receives nothing notifies the other side, and both go
// down.
func TestFailureOfOneDirection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(1)
		left, right := startUpPair(t, n, profileOf(100*ms, 3), profileOf(100*ms, 3))
		n.setCut(true, direction{left.node.addr, right.node.addr})
		time.Sleep(500 * ms)
		l, r := left.state(t), right.state(t)
		if r.Status != lb.BFDDown || r.Diagnostic != "Control Detection Time Expired" {
			t.Errorf("right is %+v", r)
		}
		if l.Status != lb.BFDDown || l.Diagnostic != "Neighbor Signaled Session Down" || l.RemoteDiagnostic != r.Diagnostic {
			t.Errorf("left is %+v", l)
		}
	})
}

func TestPassiveMode(t *testing.T) {
	passive := profileOf(100*ms, 3)
	passive.PassiveMode = true
	t.Run("two passive sides stay down", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			left, right := startPair(t, newNetwork(1), passive, passive)
			time.Sleep(time.Hour)
			if l, r := left.state(t), right.state(t); l.Status != lb.BFDDown || r.Status != lb.BFDDown {
				t.Errorf("got %s and %s", l.Status, r.Status)
			}
			for _, stats := range left.Stats().Sessions {
				if stats.ControlPacketsSent != 0 {
					t.Errorf("a passive side sent %d packets first", stats.ControlPacketsSent)
				}
			}
		})
	})
	t.Run("a passive side answers an active one", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { startUpPair(t, newNetwork(1), passive, profileOf(100*ms, 3)) })
	})
}

// echoMode has no effect in a multihop session. The webhook cannot tell whether a session is
// multihop, because it does not know the networks of the node. So the speaker has to report the
// problem.
func TestIgnoredEchoModeIsReported(t *testing.T) {
	for multiHop, want := range map[bool]string{true: "echoMode has no effect: the router may be several hops away", false: ""} {
		synctest.Test(t, func(t *testing.T) {
			left := newNetwork(1).start(t, "192.0.2.1", 1)
			profile := profileOf(100*ms, 3)
			profile.EchoMode = true
			left.Set([]lb.BFDSession{{Peer: netip.MustParseAddr("192.0.2.2"), MultiHop: multiHop, Profile: profile}})
			synctest.Wait()
			if got := left.state(t); got.Problem != want {
				t.Errorf("multihop %t: the problem is %q, want %q", multiHop, got.Problem, want)
			}
		})
	}
}

func TestMinimumTTLOfMultihopSessions(t *testing.T) {
	for minimum, want := range map[int]lb.BFDState{
		254: {Status: lb.BFDUp},
		255: {Status: lb.BFDDown, Problem: "packets arrive with TTL 3, below minimumTtl 255"},
	} {
		synctest.Test(t, func(t *testing.T) { // the simulated network delivers multihop packets with a TTL of 254
			n := newNetwork(1)
			left, right := n.start(t, "192.0.2.1", 1), n.start(t, "192.0.2.2", 2)
			profile := profileOf(100*ms, 3)
			profile.MinimumTTL = minimum
			tooFar := arrival{
				kind: multiHop, ttl: 3, source: right.node.addr, destination: left.node.addr,
				payload: new(packet{state: stateDown, multiplier: 3, myDiscriminator: 1}).append(nil),
			}
			left.Set([]lb.BFDSession{{Peer: right.node.addr, MultiHop: true, Profile: profile}})
			synctest.Wait()
			n.deliver(left.node.addr, tooFar)
			right.Set([]lb.BFDSession{{Peer: left.node.addr, MultiHop: true, Profile: profileOf(100*ms, 3)}})
			time.Sleep(10 * time.Second)
			if got := left.state(t); got.Status != want.Status || got.Problem != want.Problem {
				t.Errorf("with minimum %d got %+v, want %+v", minimum, got, want)
			}
			profile.MinimumTTL = 254
			left.Set([]lb.BFDSession{{Peer: right.node.addr, MultiHop: true, Profile: profile}})
			time.Sleep(10 * time.Second)
			if got := left.state(t); got.Status != lb.BFDUp || got.Problem != "" {
				t.Errorf("after changing the minimum from %d, got %+v", minimum, got)
			}
			n.deliver(left.node.addr, tooFar)
			synctest.Wait()
			if got := left.state(t); got.Status != lb.BFDUp || got.Problem != "" {
				t.Errorf("after a packet with a low TTL, got %+v", got)
			}
		})
	}
}

func TestEchoDetectsForwardingFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(1)
		echo := profileOf(300*ms, 3)
		echo.EchoMode = true
		left, right := startUpPair(t, n, echo, echo)
		n.mu.Lock()
		n.dropAllEchoes = true
		n.mu.Unlock()
		began := time.Now()
		time.Sleep(250 * ms)
		l, r := left.newChanges(), right.newChanges()
		if len(l) == 0 || len(r) == 0 {
			t.Fatalf("got changes %v and %v", l, r)
		}
		if took := min(l[0].at.Sub(began), r[0].at.Sub(began)); took > 150*ms+n.delay {
			t.Errorf("detected after %s", took)
		}
		if a, b := l[0].state.Diagnostic, r[0].state.Diagnostic; a != "Echo Function Failed" && b != "Echo Function Failed" {
			t.Errorf("the reasons are %q and %q", a, b)
		}
	})
}

func TestProfileChangeKeepsSessionUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		left, right := startUpPair(t, newNetwork(1), profileOf(300*ms, 3), profileOf(300*ms, 3))
		for _, interval := range []time.Duration{50 * ms, time.Second, 20 * ms, 10 * time.Second, 300 * ms} {
			left.Set(sessionTo(right.node, profileOf(interval, 5)))
			right.Set(sessionTo(left.node, profileOf(interval, 5)))
			time.Sleep(time.Minute)
			if l, r := left.state(t), right.state(t); l.TransmitInterval != interval || r.DetectionTime != 5*interval {
				t.Errorf("with %s got transmit interval %s and Detection Time %s", interval, l.TransmitInterval, r.DetectionTime)
			}
		}
		if l, r := left.newChanges(), right.newChanges(); len(l)+len(r) > 0 {
			t.Errorf("the session went down: %v %v", l, r)
		}
	})
}

func TestSetIsIdempotent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		left, right := startUpPair(t, newNetwork(1), profileOf(100*ms, 3), profileOf(100*ms, 3))
		before := left.state(t)
		for range 50 {
			left.Set(sessionTo(right.node, profileOf(100*ms, 3)))
			time.Sleep(7 * ms)
		}
		if after := left.state(t); after != before {
			t.Errorf("%+v became %+v", before, after)
		}
	})
}

func TestRemovedSessionIsAdminDownForThePeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		left, right := startUpPair(t, newNetwork(1), profileOf(300*ms, 3), profileOf(300*ms, 3))
		left.Set(nil)
		time.Sleep(10 * ms)
		got := right.state(t)
		if got.Status != lb.BFDDown || got.RemoteStatus != lb.BFDAdminDown || got.RemoteDiagnostic != "Administratively Down" {
			t.Errorf("the peer is %+v", got)
		}
		if states := left.States(); len(states) != 0 {
			t.Errorf("the removed session still has a state: %v", states)
		}
		if reports := left.newChanges(); len(reports) != 0 {
			t.Errorf("onChange was called for the removed session: %v", reports)
		}
		if left.node.sockets != 0 {
			t.Error("the socket is still open after the peer confirmed")
		}
		left.Set(sessionTo(right.node, profileOf(300*ms, 3)))
		time.Sleep(5 * time.Second)
		if got := right.state(t); got.Status != lb.BFDUp {
			t.Errorf("when the session is wanted again, the peer is %+v", got)
		}
	})
}

func TestSessionWantedAgainDuringRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		left, right := startUpPair(t, newNetwork(1), profileOf(300*ms, 3), profileOf(300*ms, 3))
		left.Set(nil)
		synctest.Wait() // the peer cannot have answered yet
		left.Set(sessionTo(right.node, profileOf(100*ms, 3)))
		time.Sleep(5 * time.Second)
		if got := left.state(t); got.Status != lb.BFDUp || got.DetectionTime != 900*ms {
			t.Errorf("got %+v", got)
		}
	})
}

func TestStopIsAdminDownForAllPeers(t *testing.T) {
	for name, lost := range map[string]bool{"the peer answers": false, "the peer does not answer": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNetwork(1)
				left, right := startUpPair(t, n, profileOf(300*ms, 3), profileOf(300*ms, 3))
				n.setCut(lost, direction{right.node.addr, left.node.addr})
				began := time.Now()
				left.stop()
				if took := time.Since(began); took > shutdownTimeout || !lost && took > 2*n.delay {
					t.Errorf("stopping took %s", took)
				}
				if got := right.state(t); got.RemoteStatus != lb.BFDAdminDown {
					t.Errorf("the peer is %+v", got)
				}
			})
		})
	}
}

// A speaker that was suspended must not conclude that the peer is dead.
func TestSuspendedSpeakerKeepsSessionUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// The left speaker advertises a multiplier of 200, so the right speaker tolerates 200
		// missing packets. Only the left speaker can time out.
		left, right := startUpPair(t, newNetwork(1), profileOf(50*ms, 200), profileOf(50*ms, 3))
		for range 20 {
			left.node.network.mu.Lock()
			left.node.suspend = 2 * time.Second
			left.node.network.mu.Unlock()
			time.Sleep(3 * time.Second)
		}
		if l, r := left.newChanges(), right.newChanges(); len(l)+len(r) > 0 {
			t.Errorf("the session went down: %v %v", l, r)
		}
	})
}

// An invalid packet increments the counter of its drop reason, and has no other effect.
func TestInvalidPacketsAreCountedAndDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(1)
		left, right := startUpPair(t, n, profileOf(100*ms, 3), profileOf(100*ms, 3))
		before := left.state(t)
		var own, theirs uint32
		for _, s := range left.speaker.sessions { // safe while all goroutines of the bubble wait
			own, theirs = s.fsm.discriminator, s.fsm.peer.myDiscriminator
		}
		packetWith := func(change func(*packet)) []byte {
			p := packet{state: stateDown, multiplier: 3, myDiscriminator: theirs, yourDiscriminator: own}
			change(&p)
			return p.append(nil)
		}
		good := packetWith(func(*packet) {})
		tests := []struct {
			reason drop
			a      arrival
		}{
			{dropTTL, arrival{ttl: 254, source: right.node.addr, payload: good}},
			{dropMalformed, arrival{ttl: 255, source: right.node.addr, payload: good[:20]}},
			{dropUnknownDiscriminator, arrival{ttl: 255, source: right.node.addr, payload: packetWith(func(p *packet) { p.yourDiscriminator++ })}},
			{dropWrongSource, arrival{ttl: 255, source: netip.MustParseAddr("192.0.2.3"), payload: good}},
			{dropWrongSource, arrival{ttl: 255, source: right.node.addr, vrf: "red", payload: good}},
			{dropWrongSource, arrival{kind: multiHop, ttl: 255, source: right.node.addr, payload: good}},
			{dropUnknownPeer, arrival{ttl: 255, source: netip.MustParseAddr("192.0.2.3"), payload: packetWith(func(p *packet) { p.yourDiscriminator = 0 })}},
			{dropAuthentication, arrival{ttl: 255, source: right.node.addr, payload: append([]byte{good[0], good[1] | flagAuthentication}, good[2:]...)}},
			{dropUnknownEcho, arrival{kind: returnedEcho, source: left.node.addr, payload: make([]byte, echoLength)}},
			{dropUnknownPeer, arrival{kind: peerEcho, ttl: 255, source: netip.MustParseAddr("192.0.2.3"), payload: good}},
			{dropTTL, arrival{kind: peerEcho, ttl: 254, source: right.node.addr, payload: good}},
		}
		for _, tt := range tests {
			tt.a.destination = left.node.addr
			count := left.speaker.drops[tt.reason]
			n.deliver(left.node.addr, tt.a)
			synctest.Wait()
			if got := left.speaker.drops[tt.reason]; got != count+1 {
				t.Errorf("%+v is not counted as %s", tt.a, tt.reason)
			}
		}
		if after := left.state(t); after != before {
			t.Errorf("%+v became %+v", before, after)
		}
	})
}

func TestChangedSignalsNewStates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(1)
		left, _ := startUpPair(t, n, profileOf(100*ms, 3), profileOf(100*ms, 3))
		select {
		case <-left.Changed():
		default:
			t.Error("no signal after the session came up")
		}
		time.Sleep(time.Minute)
		select {
		case <-left.Changed():
			t.Error("got a signal although no state changed")
		default:
		}
	})
}

func TestStats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		left, right := startUpPair(t, newNetwork(1), profileOf(100*ms, 3), profileOf(100*ms, 3))
		right.stop()
		synctest.Wait()
		for _, got := range left.Stats().Sessions {
			if got.Up || got.UpEvents != 1 || got.DownEvents != 1 {
				t.Errorf("got %+v", got)
			}
			// The session was up for nine seconds, with a packet every 75 to 100 ms.
			if got.ControlPacketsSent < 90 || got.ControlPacketsSent > 140 || got.ControlPacketsReceived < 90 {
				t.Errorf("got %d packets sent and %d received", got.ControlPacketsSent, got.ControlPacketsReceived)
			}
		}
	})
}
