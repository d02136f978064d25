package bfd

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/lb"
)

var (
	epoch  = time.Unix(1_000_000, 0)
	normal = lb.BFDProfile{
		ReceiveInterval: 300 * ms, TransmitInterval: 300 * ms, DetectMultiplier: 3, EchoInterval: 50 * ms, MinimumTTL: 254,
	}
)

// harness runs the state machine of one session. The test plays the peer.
type harness struct {
	t   *testing.T
	f   fsm
	now time.Time
}

func newHarness(t *testing.T, profile lb.BFDProfile) *harness {
	f := newFSM(profile, 7, func() float64 { return 1 }, epoch)
	f.echo.available, f.echo.returning = true, true
	return &harness{t: t, f: f, now: epoch}
}

// receive processes a packet from the peer.
func (h *harness) receive(st state, changes ...func(*packet)) action {
	p := packet{state: st, multiplier: 3, myDiscriminator: 9, yourDiscriminator: 7, desiredMinTx: 100 * ms, requiredMinRx: 100 * ms}
	for _, change := range changes {
		change(&p)
	}
	return h.send(h.f.receive(&p, h.now))
}

// send pretends to send the packets that the state machine asks for, so that the state machine
// schedules the next packets.
func (h *harness) send(do action) action {
	if do&transmit != 0 {
		h.f.controlSent(h.now)
	}
	if do&transmitEcho != 0 {
		h.f.echoSent(h.now)
	}
	return do
}

// newUpHarness returns a session that is up, after the Poll Sequence.
func newUpHarness(t *testing.T, profile lb.BFDProfile) *harness {
	h := newHarness(t, profile)
	h.receive(stateInit)
	h.receive(stateUp, withFinal)
	return h
}

// advance runs the session for a while.
func (h *harness) advance(d time.Duration) {
	for end := h.now.Add(d); h.now.Before(end); {
		h.tick(end.Sub(h.now))
	}
}

// tick advances the time until the session does something, and returns that action.
func (h *harness) tick(atMost time.Duration) action {
	end := h.now.Add(atMost)
	for due := h.f.due(); reached(due, end); due = h.f.due() {
		h.now = due
		if do := h.f.tick(h.now); do != 0 {
			return h.send(do)
		}
	}
	h.now = end
	return 0
}

func (h *harness) expect(st state, diag diagnostic) {
	h.t.Helper()
	if h.f.state != st || h.f.diagnostic != diag {
		h.t.Errorf("got state %s with diagnostic %q, want %s with %q", h.f.state.status(), h.f.diagnostic, st.status(), diag)
	}
}

func withFinal(p *packet)  { p.final = true }
func withPoll(p *packet)   { p.poll = true }
func withDemand(p *packet) { p.demand = true }

func TestThreeWayHandshake(t *testing.T) { // RFC 5880 section 6.2
	h := newHarness(t, normal)
	if do := h.tick(0); do != transmit {
		t.Errorf("after the start: got action %b, want a packet", do)
	}
	if do := h.receive(stateDown); do != transmit {
		t.Errorf("after Down: got action %b, want a packet", do)
	}
	h.expect(stateInit, diagNone)
	if do := h.receive(stateUp); do != transmit {
		t.Errorf("after Up: got action %b, want a packet", do)
	}
	h.expect(stateUp, diagNone)
}

func TestSlowIntervalUntilUp(t *testing.T) { // section 6.8.3
	h := newHarness(t, normal)
	if p := h.f.packet(false); p.desiredMinTx != time.Second || p.requiredMinRx != 300*ms || p.poll {
		t.Errorf("while down: got packet %+v", p)
	}
	h.receive(stateInit)
	if p := h.f.packet(false); p.desiredMinTx != 300*ms || !p.poll {
		t.Errorf("when up: got packet %+v, want the configured interval and a poll", p)
	}
	h.advance(4 * time.Second)
	if p := h.f.packet(false); p.desiredMinTx != time.Second || p.poll {
		t.Errorf("when down again: got packet %+v", p)
	}
}

func TestFinalEndsThePoll(t *testing.T) { // section 6.5
	h := newHarness(t, normal)
	h.receive(stateInit)
	for range 3 { // the packets of the Poll Sequence are lost
		h.tick(300 * ms)
		h.receive(stateUp)
		if !h.f.packet(false).poll {
			t.Fatal("the Poll Sequence ended without a Final")
		}
	}
	h.receive(stateUp, withFinal)
	if h.f.packet(false).poll {
		t.Error("the Poll Sequence continues after the Final")
	}
}

func TestPollIsAnsweredInEveryState(t *testing.T) { // section 6.8.7
	h := newHarness(t, normal)
	for _, st := range []state{stateDown, stateInit, stateUp, stateDown} {
		if do := h.receive(st, withPoll); do&answer == 0 {
			t.Errorf("a Poll in state %s was not answered", st.status())
		}
		if p := h.f.packet(true); !p.final || p.poll {
			t.Errorf("got answer %+v", p)
		}
	}
}

// Section 6.8.3: which changes wait for the end of the Poll Sequence.
func TestWhenNewIntervalsTakeEffect(t *testing.T) {
	type intervals struct{ Transmit, Detect time.Duration }
	for _, tt := range []struct {
		name          string
		tx, rx        time.Duration
		before, after intervals
	}{
		{"a shorter transmit interval takes effect immediately", 200 * ms, 300 * ms, intervals{200 * ms, 900 * ms}, intervals{200 * ms, 900 * ms}},
		{"a longer transmit interval takes effect after confirmation", 500 * ms, 300 * ms, intervals{300 * ms, 900 * ms}, intervals{500 * ms, 900 * ms}},
		{"a shorter receive interval takes effect after confirmation", 300 * ms, 200 * ms, intervals{300 * ms, 900 * ms}, intervals{300 * ms, 600 * ms}},
		{"a longer receive interval takes effect immediately", 300 * ms, 400 * ms, intervals{300 * ms, 1200 * ms}, intervals{300 * ms, 1200 * ms}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h := newUpHarness(t, normal)
			profile := normal
			profile.TransmitInterval, profile.ReceiveInterval = tt.tx, tt.rx
			h.f.configure(profile, h.now)
			if p := h.f.packet(false); !p.poll || p.desiredMinTx != tt.tx || p.requiredMinRx != tt.rx {
				t.Errorf("got packet %+v", p)
			}
			before := intervals{h.f.control.interval, h.f.detectionTime()}
			h.receive(stateUp, withFinal)
			after := intervals{h.f.control.interval, h.f.detectionTime()}
			if diff := cmp.Diff([]intervals{tt.before, tt.after}, []intervals{before, after}); diff != "" {
				t.Errorf("before and after the Final (-want +got):\n%s", diff)
			}
			h.expect(stateUp, diagNone)
		})
	}
}

func TestChangedIntervalOfThePeerTakesEffectImmediately(t *testing.T) { // section 6.8.3
	h := newUpHarness(t, normal)
	h.receive(stateUp, func(p *packet) { p.requiredMinRx = 10 * time.Second })
	h.tick(0)
	if got := h.f.control.next.Sub(h.now); got != 10*time.Second {
		t.Errorf("the next packet is due in %s", got)
	}
	h.receive(stateUp)
	if got := h.f.control.next.Sub(h.now); got != 300*ms {
		t.Errorf("the next packet is due in %s, want 300ms", got)
	}
}

func TestPeerWithoutPeriodicPackets(t *testing.T) { // section 6.8.7
	for name, change := range map[string]func(*packet){
		"required min RX interval zero": func(p *packet) { p.requiredMinRx = 0 },
		"demand mode":                   withDemand,
	} {
		t.Run(name, func(t *testing.T) {
			h := newUpHarness(t, normal)
			h.receive(stateUp, change)
			if do := h.tick(800 * ms); do != 0 {
				t.Errorf("got action %b", do)
			}
			h.receive(stateUp)
			if do := h.tick(300 * ms); do != transmit {
				t.Errorf("when the peer wants packets again: got action %b", do)
			}
		})
	}
}

func TestPollSequenceInDemandMode(t *testing.T) { // section 6.8.7: Demand mode stops periodic packets, except during a Poll Sequence
	h := newUpHarness(t, normal)
	h.receive(stateUp, withDemand)
	h.f.configure(normal, h.now)
	if do := h.tick(300 * ms); do != transmit || !h.f.packet(false).poll {
		t.Errorf("got action %b, want a Poll", do)
	}
}

func TestPassiveSessionWaitsForThePeer(t *testing.T) { // section 6.1
	profile := normal
	profile.PassiveMode = true
	h := newHarness(t, profile)
	if do := h.tick(time.Hour); do != 0 {
		t.Errorf("before the peer's first packet: got action %b", do)
	}
	if do := h.receive(stateDown); do != transmit {
		t.Errorf("after the peer's first packet: got action %b", do)
	}
	if do := h.tick(time.Second); do != transmit {
		t.Errorf("after a second: got action %b", do)
	}
	h.advance(time.Second)
	h.expect(stateDown, diagExpired)
	if do := h.tick(time.Hour); do != 0 {
		t.Errorf("after the peer became silent: got action %b", do)
	}
}

func TestDetectionTimeExpires(t *testing.T) { // section 6.8.4
	h := newUpHarness(t, normal)
	received := h.now
	for h.f.state == stateUp {
		h.tick(time.Minute)
	}
	if got := h.now.Sub(received); got != 900*ms {
		t.Errorf("detected after %s, want 900ms", got)
	}
	h.expect(stateDown, diagExpired)
	if p := h.f.packet(false); p.yourDiscriminator != 0 || p.diagnostic != diagExpired {
		t.Errorf("got packet %+v, want Your Discriminator 0 (6.8.1)", p)
	}
}

// Packets that arrived while the process was suspended are processed before the timers.
func TestSuspendedProcessDoesNotTimeOutThePeer(t *testing.T) {
	h := newUpHarness(t, normal)
	h.now = h.now.Add(5 * time.Second)
	h.receive(stateUp)
	h.f.tick(h.now)
	h.expect(stateUp, diagNone)
}

func TestPeerIsAdminDown(t *testing.T) { // section 6.8.16
	h := newUpHarness(t, normal)
	if do := h.receive(stateAdminDown); do != transmit {
		t.Errorf("got action %b", do)
	}
	h.expect(stateDown, diagNeighborDown)
	got := h.f.report("")
	if got.RemoteStatus != lb.BFDAdminDown || got.Diagnostic != "Neighbor Signaled Session Down" {
		t.Errorf("got state %+v", got)
	}
	h.receive(stateAdminDown)
	h.expect(stateDown, diagNeighborDown)
}

func TestDisableAndEnable(t *testing.T) { // section 6.8.16
	h := newUpHarness(t, normal)
	if do := h.f.step(disable, h.now); do&transmit == 0 {
		t.Errorf("got action %b, want a packet", do)
	}
	for _, st := range []state{stateAdminDown, stateDown, stateInit, stateUp} {
		h.receive(st)
		h.expect(stateAdminDown, diagAdministratively)
	}
	h.f.step(enable, h.now)
	h.expect(stateDown, diagNone)
}

func TestEcho(t *testing.T) { // sections 6.8.5, 6.8.8 and 6.8.9
	profile := normal
	profile.EchoMode = true
	echoes := func(p *packet) { p.requiredMinEchoRx = 80 * ms }
	start := func() *harness {
		h := newUpHarness(t, profile)
		if h.f.echo.active {
			t.Fatal("the Echo function is active, although the peer does not support it")
		}
		h.receive(stateUp, echoes)
		if do := h.tick(0); do != transmitEcho {
			t.Fatalf("got action %b, want an echo packet", do)
		}
		return h
	}
	t.Run("the slower side sets the interval", func(t *testing.T) {
		h := start()
		if got := h.f.echo.next.Sub(h.now); got != 80*ms {
			t.Errorf("the next packet is due in %s", got)
		}
	})
	t.Run("missing echoes take the session down", func(t *testing.T) {
		h := start()
		began := h.now
		for h.f.state == stateUp {
			h.tick(time.Minute)
		}
		if got := h.now.Sub(began); got != 240*ms {
			t.Errorf("detected after %s, want 240ms", got)
		}
		h.expect(stateDown, diagEchoFailed)
		if h.f.echo.active {
			t.Error("the Echo function is active while the session is down")
		}
	})
	t.Run("returned echoes keep the session up", func(*testing.T) {
		h := start()
		for range 8 {
			h.advance(80 * ms)
			h.f.receiveEcho(h.now)
		}
		h.expect(stateUp, diagNone)
	})
	t.Run("the Echo function stops when the peer no longer supports it", func(t *testing.T) {
		h := start()
		h.receive(stateUp)
		if h.f.echo.active {
			t.Error("the Echo function is still active")
		}
		if do := h.tick(250 * ms); do != 0 {
			t.Errorf("got action %b", do)
		}
	})
	t.Run("the Echo function is offered while its socket is open, even without echoMode", func(t *testing.T) {
		h := newUpHarness(t, normal)
		if got := h.f.packet(false).requiredMinEchoRx; got != 50*ms {
			t.Errorf("got Required Min Echo RX Interval %s, want 50ms", got)
		}
		h.f.echo.returning = false
		if got := h.f.packet(false).requiredMinEchoRx; got != 0 {
			t.Errorf("without sockets: got Required Min Echo RX Interval %s", got)
		}
	})
}
