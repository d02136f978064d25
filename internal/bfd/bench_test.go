package bfd

import (
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

func BenchmarkParse(b *testing.B) {
	b.ReportAllocs()
	var p packet
	for b.Loop() {
		if p.parse(validBytes) != accepted {
			b.Fatal("dropped")
		}
	}
}

func BenchmarkAppend(b *testing.B) {
	b.ReportAllocs()
	var buffer [64]byte
	for b.Loop() {
		valid.append(buffer[:0])
	}
}

// nullTransport drops everything.
type nullTransport struct{}

func (nullTransport) openControl(lb.BFDSession) (controlSocket, error) { return nullTransport{}, nil }

func (nullTransport) openEcho(lb.BFDSession, controlSocket) (echoSocket, error) {
	return nullTransport{}, nil
}
func (nullTransport) receive(func(*arrival))                    {}
func (nullTransport) wait(time.Time)                            {}
func (nullTransport) filtered() uint64                          { return 0 }
func (nullTransport) wake()                                     {}
func (nullTransport) send([]byte) error                         { return nil }
func (nullTransport) link() int                                 { return 0 }
func (nullTransport) reflect([]byte, netip.AddrPort, int) error { return nil }
func (nullTransport) close()                                    {}

// speakerWithSessions returns a speaker whose sessions are up. It also returns one of these
// sessions, and a packet for that session.
func speakerWithSessions(count int) (*speaker, *session, *arrival) {
	s := newSpeaker(nullTransport{}, rand.New(rand.NewPCG(1, 1)))
	s.now = time.Now()
	var wanted []lb.BFDSession
	for i := range count {
		wanted = append(wanted, lb.BFDSession{Peer: netip.AddrFrom4([4]byte{10, 0, byte(i / 250), byte(i % 250)}), Profile: profileOf(300*ms, 3)})
	}
	s.apply(wanted)
	var last *session
	var a arrival
	for _, last = range s.sessions {
		p := packet{
			state: stateInit, multiplier: 3, myDiscriminator: 9, yourDiscriminator: last.fsm.discriminator,
			desiredMinTx: 300 * ms, requiredMinRx: 300 * ms,
		}
		a = arrival{ttl: 255, source: last.config.Peer, payload: p.append(nil)}
		s.handle(&a)
		p.state, p.final = stateUp, true
		a.payload = p.append(nil)
		s.handle(&a)
	}
	return s, last, &a
}

// BenchmarkReceive processes one packet for one of 500 sessions.
func BenchmarkReceive(b *testing.B) {
	s, _, a := speakerWithSessions(500)
	b.ReportAllocs()
	for b.Loop() {
		s.now = s.now.Add(ms)
		s.handle(a)
	}
	if s.drops[accepted] == 0 {
		b.Fatal("all packets were dropped")
	}
}

// BenchmarkRound runs a round in which one of 500 sessions sends a packet.
func BenchmarkRound(b *testing.B) {
	s, session, _ := speakerWithSessions(500)
	for _, other := range s.sessions {
		other.due = time.Now().Add(time.Hour)
	}
	b.ReportAllocs()
	for b.Loop() {
		session.fsm.received = time.Now()
		session.fsm.control.next = session.fsm.received
		session.due = session.fsm.received
		s.round(nil)
	}
}

func TestPacketsAreHandledWithoutAllocation(t *testing.T) {
	s, session, a := speakerWithSessions(10)
	if n := testing.AllocsPerRun(1000, func() {
		s.now = s.now.Add(ms)
		s.handle(a)
	}); n != 0 {
		t.Errorf("%.0f allocations for each packet received", n)
	}
	if n := testing.AllocsPerRun(1000, func() {
		s.now = session.due
		session.fsm.received = s.now
		s.serve(session)
	}); n != 0 {
		t.Errorf("%.0f allocations for each packet sent", n)
	}
}

// FuzzHandle checks that every packet is either accepted or counted as dropped for one reason.
func FuzzHandle(f *testing.F) {
	f.Add(validBytes, uint8(0), uint8(255), true)
	f.Add(validBytes, uint8(1), uint8(254), false)
	f.Add(ownEcho("192.0.2.1"), uint8(2), uint8(254), true)
	f.Fuzz(func(t *testing.T, payload []byte, kindOf, ttl uint8, known bool) {
		s, _, a := speakerWithSessions(2)
		a.kind, a.ttl, a.payload = kind(kindOf%4), int(ttl), payload
		if !known {
			a.source = netip.MustParseAddr("192.0.2.9")
		}
		before := handled(s)
		s.handle(a)
		if handled(s) != before+1 {
			t.Error("the packet is not counted exactly once")
		}
	})
}

func handled(s *speaker) (n uint64) {
	for _, count := range s.drops {
		n += count
	}
	return n
}
