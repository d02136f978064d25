package bfd

import (
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// fsm implements the protocol for one session. It holds the state variables of RFC 5880 section
// 6.8.1 and the timers. It does no I/O and reads no clock. Its methods return what the caller has
// to do.
type fsm struct {
	profile lb.BFDProfile
	random  func() float64

	state         state
	since         time.Time  // when the state was entered
	discriminator uint32     // ours
	diagnostic    diagnostic // sent to the peer
	lastDown      diagnostic // why the session last left Up

	desiredMinTx, requiredMinRx negotiated
	poll                        poll

	peer     packet    // the last packet from the peer
	received time.Time // when that packet arrived; zero once the Detection Time has expired

	control transmission
	echo    echo
}

// transmission is the schedule of our control packets.
type transmission struct {
	interval   time.Duration // before jitter
	last, next time.Time
}

// echo is the Echo function of a session (RFC 5880 section 6.8.8).
type echo struct {
	// available is true if the sockets for our own echo packets are open.
	available bool
	// returning is true if the socket that returns the peer's echo packets is open.
	returning bool
	active    bool
	received  time.Time // when the last echo returned, or when the Echo function became active
	next      time.Time // when to send the next packet
}

// action is a set of things that the caller has to do after an input.
type action uint8

const (
	// transmit: send a control packet now.
	transmit action = 1 << iota
	// answer: send a control packet with the Final bit now.
	answer
	// transmitEcho: send an echo packet now.
	transmitEcho
)

// newFSM returns a session that is Down.
func newFSM(profile lb.BFDProfile, discriminator uint32, random func() float64, now time.Time) fsm {
	f := fsm{
		profile:       profile,
		random:        random,
		state:         stateDown,
		since:         now,
		discriminator: discriminator,
		peer:          packet{state: stateDown, requiredMinRx: time.Microsecond}, // the initial values of section 6.8.1
		control:       transmission{last: now},
	}
	f.advertiseIntervals()
	f.updateTimers(now)
	f.control.next = now
	return f
}

// configure changes the profile of a running session. While the session is up, a Poll Sequence
// announces the new intervals. A longer transmit interval or a shorter receive interval could cause
// a false timeout, so these two changes take effect only when the peer has confirmed them (RFC 5880
// section 6.8.3).
func (f *fsm) configure(profile lb.BFDProfile, now time.Time) {
	f.profile = profile
	if f.state == stateUp {
		f.desiredMinTx.set(profile.TransmitInterval, profile.TransmitInterval > f.desiredMinTx.current)
		f.requiredMinRx.set(profile.ReceiveInterval, profile.ReceiveInterval < f.requiredMinRx.current)
		f.poll.start()
	} else {
		f.advertiseIntervals()
	}
	f.updateTimers(now)
}

// advertiseIntervals sets the intervals for the current state. They take effect immediately,
// without a confirmation from the peer.
func (f *fsm) advertiseIntervals() {
	f.desiredMinTx.set(desiredMinTx(f.state, f.profile.TransmitInterval), false)
	f.requiredMinRx.set(f.profile.ReceiveInterval, false)
}

// receive processes a valid packet (RFC 5880 section 6.8.6).
func (f *fsm) receive(p *packet, now time.Time) action {
	f.peer = *p
	confirmed := false
	if p.final {
		confirmed = f.poll.finish()
	}
	if confirmed {
		f.desiredMinTx.confirm()
		f.requiredMinRx.confirm()
	}
	if f.state == stateAdminDown {
		return 0
	}
	f.received = now
	do := f.step(event(p.state), now)
	f.updateTimers(now)
	if p.poll {
		do |= answer
	}
	return do
}

// receiveEcho processes one of our echo packets that came back.
func (f *fsm) receiveEcho(now time.Time) {
	if f.echo.active {
		f.echo.received = now
	}
}

// tick handles the timers that have expired. Call it only after f.receive has processed every
// packet that arrived before the given time. Otherwise, a delay in this process makes the peer seem
// silent.
func (f *fsm) tick(now time.Time) action {
	var do action
	if reached(f.detectionExpires(), now) {
		f.received = time.Time{}
		f.peer.myDiscriminator, f.peer.state = 0, stateDown // 6.8.1
		do |= f.step(detectionExpired, now)
	}
	if reached(f.echoExpires(), now) {
		do |= f.step(echoLost, now)
	}
	f.updateTimers(now)
	if f.periodic() && reached(f.control.next, now) {
		do |= transmit
	}
	if f.echo.active && reached(f.echo.next, now) {
		do |= transmitEcho
	}
	return do
}

// due returns when to call tick next; zero means never.
func (f *fsm) due() time.Time {
	first := earliest(f.detectionExpires(), f.echoExpires())
	if f.periodic() {
		first = earliest(first, f.control.next)
	}
	if f.echo.active {
		first = earliest(first, f.echo.next)
	}
	return first
}

// step applies an event to the state machine.
func (f *fsm) step(e event, now time.Time) action {
	t, ok := transitions[f.state][e]
	if !ok {
		return 0
	}
	if f.state == stateUp {
		f.lastDown = t.diagnostic
	}
	f.state, f.since = t.next, now
	if t.diagnostic != diagKeep {
		f.diagnostic = t.diagnostic
	}
	f.poll = poll{}
	f.advertiseIntervals()
	if f.state == stateUp { // tell the peer that we no longer use the slow interval (6.8.3)
		f.poll.start()
	}
	f.updateTimers(now)
	if f.mayTransmit() { // a change of state is sent immediately (6.8.7)
		return transmit
	}
	return 0
}

// updateTimers applies changed intervals to the running timers (RFC 5880 section 6.8.3), and starts
// or stops the Echo function.
func (f *fsm) updateTimers(now time.Time) {
	// We send at the interval of the slower side (6.8.7).
	if interval := max(f.desiredMinTx.current, f.peer.requiredMinRx); interval != f.control.interval {
		f.control.interval = interval
		f.control.next = nextTransmission(f.control.last, f.control.last, interval, f.profile.DetectMultiplier, f.random())
	}
	active := f.profile.EchoMode && f.echo.available && f.state == stateUp && f.peer.requiredMinEchoRx != 0 // 6.8.9
	if active != f.echo.active {
		f.echo.active = active
		f.echo.received = now
		f.echo.next = now
	}
}

// controlSent schedules the next control packet after one was sent. Do not call it for packets with
// the Final bit: they are answers, and do not affect the schedule.
func (f *fsm) controlSent(now time.Time) {
	due := now
	if reached(f.control.next, now) {
		due = f.control.next
	}
	f.control.last = now
	f.control.next = nextTransmission(due, now, f.control.interval, f.profile.DetectMultiplier, f.random())
}

// echoSent schedules the next echo packet after one was sent.
func (f *fsm) echoSent(now time.Time) {
	f.echo.next = nextTransmission(f.echo.next, now, f.echoInterval(), f.profile.DetectMultiplier, f.random())
}

// packet returns the control packet to send now (RFC 5880 section 6.8.7).
func (f *fsm) packet(final bool) packet {
	p := packet{
		diagnostic:        f.diagnostic,
		state:             f.state,
		poll:              f.poll.active && !final,
		final:             final,
		multiplier:        uint8(f.profile.DetectMultiplier),
		myDiscriminator:   f.discriminator,
		yourDiscriminator: f.peer.myDiscriminator,
		desiredMinTx:      f.desiredMinTx.advertised,
		requiredMinRx:     f.requiredMinRx.advertised,
	}
	if f.echo.returning { // zero means that we do not return the peer's echo packets
		p.requiredMinEchoRx = f.profile.EchoInterval
	}
	return p
}

// periodic reports whether we send control packets periodically (RFC 5880 section 6.8.7).
func (f *fsm) periodic() bool {
	demand := f.peer.demand && f.state == stateUp && f.peer.state == stateUp && !f.poll.active
	return f.mayTransmit() && f.peer.requiredMinRx != 0 && !demand
}

// mayTransmit is false on the passive side until the peer has sent a packet (RFC 5880 section 6.1).
func (f *fsm) mayTransmit() bool { return !f.profile.PassiveMode || f.peer.myDiscriminator != 0 }

func (f *fsm) detectionTime() time.Duration {
	return detectionTime(f.peer.multiplier, f.requiredMinRx.current, f.peer.desiredMinTx)
}

// detectionExpires returns the time at which the Detection Time expires, or zero if that timer is
// not running.
func (f *fsm) detectionExpires() time.Time {
	if f.received.IsZero() {
		return time.Time{}
	}
	return f.received.Add(f.detectionTime())
}

func (f *fsm) echoInterval() time.Duration {
	return max(f.profile.EchoInterval, f.peer.requiredMinEchoRx)
}

// echoExpires returns the time at which the Echo function fails unless an echo returns (RFC 5880
// section 6.8.5). It returns zero while the Echo function is not active.
func (f *fsm) echoExpires() time.Time {
	if !f.echo.active {
		return time.Time{}
	}
	return f.echo.received.Add(time.Duration(f.profile.DetectMultiplier) * f.echoInterval())
}

// report returns the state that users see.
func (f *fsm) report(problem string) lb.BFDState {
	return lb.BFDState{
		Status:           f.state.status(),
		RemoteStatus:     f.peer.state.status(),
		Since:            f.since,
		Diagnostic:       f.lastDown.String(),
		RemoteDiagnostic: f.peer.diagnostic.String(),
		TransmitInterval: f.control.interval,
		DetectionTime:    f.detectionTime(),
		Problem:          problem,
	}
}
