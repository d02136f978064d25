package bfd

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// session is one BFD session with its sockets and counters.
type session struct {
	config lb.BFDSession
	fsm    fsm

	control    controlSocket // nil while the socket cannot be opened
	controlErr error         // the error of the last attempt to open the control socket or to send on it
	echo       echoSocket    // nil if the session cannot return the peer's echo packets, or has no control socket
	echoErr    error
	cookie     uint64    // identifies our own echo packets
	opened     time.Time // when the sockets were last opened
	openAt     time.Time // when to open or replace sockets; zero if all sockets work

	ttlProblem string // set while all of the peer's packets are dropped because their TTL is too low

	// removeAt is zero while the session is wanted. A session that is no longer wanted sends
	// AdminDown to the peer until removeAt.
	removeAt time.Time

	due   time.Time // when to call speaker.serve next; zero means never
	state lb.BFDState
	stats SessionStats

	buffer [packetLength]byte // the packet that is being sent
}

const (
	// reopenAfter is the shortest time between two attempts to open sockets. After a link comes
	// back, a session may have to wait this long.
	reopenAfter = 250 * time.Millisecond
	// renewAfter is the interval at which a session replaces its sockets while it is not up.
	renewAfter = 10 * time.Second
)

// openTime returns when to open or replace sockets. A session that is not up gets new sockets at
// intervals, because a broken socket does not always return an error. For example, a receiving
// socket stays silent after its VRF was deleted and created again.
func (s *session) openTime() time.Time {
	if s.fsm.state == stateUp || s.removed() {
		return s.openAt
	}
	return earliest(s.openAt, s.opened.Add(renewAfter))
}

// openSockets replaces the sockets that have failed, and opens the missing sockets. After any
// error, a socket counts as failed. A recreated link needs a new socket, but no single error
// identifies that case: the error depends on the IP family and the routes.
func (s *session) openSockets(t transport, now time.Time) {
	controlFailed, echoFailed := s.controlErr != nil, s.echoErr != nil
	if controlFailed || s.fsm.state != stateUp {
		s.closeControl()
	}
	s.closeEcho() // echoMode may have changed in the profile
	s.controlErr = nil
	s.echoErr = nil
	s.opened = now
	s.openAt = time.Time{}
	if s.control == nil {
		s.control, s.controlErr = t.openControl(s.config)
	}
	if s.control != nil && !s.config.MultiHop && s.config.Profile.EchoInterval != 0 { // RFC 5883 section 3, RFC 5880 section 4.1
		s.openEcho(t)
	}
	s.fsm.echo.returning = s.echo != nil
	s.fsm.echo.available = s.echo != nil && s.config.Profile.EchoMode
	s.reopenAfterError(now)
	// Send a packet now to test the new socket. Otherwise, a lasting send error would disappear
	// from the reported state with each new socket, and return with the next packet.
	if controlFailed && s.controlErr == nil && s.fsm.periodic() {
		s.sendControl(false, now)
	}
	if echoFailed && s.echoErr == nil && s.fsm.echo.active {
		s.sendEcho(now)
	}
}

// openEcho opens the sockets for echo packets. Without echoMode, a failure is not an error: the
// session then does not offer to return the peer's echo packets.
func (s *session) openEcho(t transport) {
	echo, err := t.openEcho(s.config, s.control)
	if err == nil {
		s.echo = echo
	} else if s.config.Profile.EchoMode {
		s.echoErr = err
	}
}

func (s *session) reopenAfterError(now time.Time) {
	if s.controlErr == nil && s.echoErr == nil {
		return
	}
	s.openAt = s.opened.Add(reopenAfter)
	if s.openAt.Before(now) {
		s.openAt = now
	}
}

func (s *session) removed() bool { return !s.removeAt.IsZero() }

func (s *session) closeControl() {
	if s.control != nil {
		s.control.close()
		s.control = nil
	}
}

func (s *session) closeEcho() {
	if s.echo != nil {
		s.echo.close()
		s.echo = nil
	}
}

// do sends the packets that the state machine asked for.
func (s *session) do(a action, now time.Time) {
	switch {
	case a&answer != 0: // the answer also reports a change of state
		s.sendControl(true, now)
	case a&transmit != 0:
		s.sendControl(false, now)
	}
	if a&transmitEcho != 0 {
		s.sendEcho(now)
	}
}

// sendControl sends a control packet. If that fails, the packet is lost, as on the wire.
func (s *session) sendControl(final bool, now time.Time) {
	p := s.fsm.packet(final)
	if !final {
		s.fsm.controlSent(now)
	}
	if s.control == nil {
		return
	}
	s.controlErr = s.control.send(p.append(s.buffer[:0]))
	if s.controlErr == nil {
		s.stats.ControlPacketsSent++
	}
	s.reopenAfterError(now)
}

// sendEcho sends an echo packet. A packet that cannot be sent counts as lost.
func (s *session) sendEcho(now time.Time) {
	s.fsm.echoSent(now)
	if s.echo == nil {
		return
	}
	s.echoErr = s.echo.send(s.appendEcho(s.buffer[:0]))
	if s.echoErr == nil {
		s.stats.EchoPacketsSent++
	}
	s.reopenAfterError(now)
}

// accepts reports whether a control packet matches the session: single-hop or multihop, VRF, link
// and addresses.
func (s *session) accepts(a *arrival) bool {
	return s.config.MultiHop == (a.kind == multiHop) && s.control != nil && s.matches(a)
}

// matches reports whether a packet has the session's VRF, link and addresses. The control socket
// must be open.
func (s *session) matches(a *arrival) bool {
	link := s.control.link()
	samePath := s.config.VRF == a.vrf && (link == 0 || link == a.link)
	fromPeer := s.config.Peer.WithZone("") == a.source
	toLocal := !s.config.Local.IsValid() || s.config.Local.WithZone("") == a.destination
	return samePath && fromPeer && toLocal
}

// acceptsTTL reports whether a packet of a multihop session has passed few enough routers.
func (s *session) acceptsTTL(ttl int) bool { return ttl >= s.config.Profile.MinimumTTL }

// recordTTL records the TTL of a packet of a multihop session. If the TTL of all packets of the
// peer is too low, the session reports that as its problem. If it is too low only in some packets,
// the session reports nothing, because those packets may be forged.
func (s *session) recordTTL(ttl int) {
	switch {
	case s.acceptsTTL(ttl):
		s.ttlProblem = ""
	case s.fsm.received.IsZero() && s.ttlProblem == "":
		s.ttlProblem = fmt.Sprintf("packets arrive with TTL %d, below minimumTtl %d", ttl, s.config.Profile.MinimumTTL)
	}
}

// update must be called after every change of the session. It reports whether the user-visible
// state changed.
func (s *session) update() (changed bool) {
	// The link and the source address of our echo packets may date from a time when the path did
	// not work, so look them up again.
	if s.fsm.state == stateUp && s.state.Status != lb.BFDUp && s.fsm.echo.available {
		s.openAt = s.fsm.since
	}
	s.due = earliest(s.fsm.due(), s.openTime(), s.removeAt)
	problem := s.ttlProblem
	if err := cmp.Or(s.controlErr, s.echoErr); err != nil {
		problem = err.Error()
	}
	if problem == "" && s.config.MultiHop && s.config.Profile.EchoMode { // RFC 5883, section 3
		problem = "echoMode has no effect: the router may be several hops away"
	}
	state := s.fsm.report(problem)
	if state == s.state {
		return false
	}
	switch wasUp, isUp := s.state.Status == lb.BFDUp, state.Status == lb.BFDUp; {
	case isUp && !wasUp:
		s.stats.UpEvents++
	case wasUp && !isUp:
		s.stats.DownEvents++
	}
	s.state = state
	return true
}

// echoLength is the length of the payload of our echo packets. The sender may choose the payload
// (RFC 5880 section 5). We send our discriminator, and a random number that protects against forged
// packets.
const echoLength = 12

func (s *session) appendEcho(b []byte) []byte {
	b = binary.BigEndian.AppendUint32(b, s.fsm.discriminator)
	return binary.BigEndian.AppendUint64(b, s.cookie)
}

// parseEcho decodes the payload that appendEcho has written. If the length is wrong, the
// discriminator is 0, which no session has.
func parseEcho(payload []byte) (discriminator uint32, cookie uint64) {
	if len(payload) != echoLength {
		return 0, 0
	}
	return binary.BigEndian.Uint32(payload), binary.BigEndian.Uint64(payload[4:])
}
