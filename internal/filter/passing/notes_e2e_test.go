//go:build e2e

package passing

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/google/nftables"

	"github.com/herald-lb/herald/internal/net/nft"
	"github.com/herald-lb/herald/internal/net/nstest"
)

func (h *host) notes() []connection { return notesOf(h.filter.table) }

func (h *host) hasNoted(conn net.Conn) bool {
	client := conn.LocalAddr().(*net.TCPAddr).AddrPort()
	return slices.Contains(h.notes(), connection{client, h.lan.service})
}

// listen only receives.
func listen(conn net.Conn, timeout time.Duration) error {
	_ = conn.SetDeadline(time.Now().Add(timeout))
	_, err := conn.Read(make([]byte, 1))
	return err
}

// awaitNudgedReset lets a node die, and requires that a silent client of it gets a reset.
func (l *lan) awaitNudgedReset(conn net.Conn, dead, nudging *host) {
	l.t.Helper()
	nstest.IP(l.t, "link set "+dead.port+" down")
	for _, node := range l.nodes {
		node.apply(l.stateOf(node, dead))
	}
	if err := listen(conn, short); !errors.Is(err, os.ErrDeadlineExceeded) {
		l.t.Fatalf("without a nudge, the client gets %v", err)
	}
	s := l.stateOf(nudging, dead)
	s.Nudge = true
	l.await("the reset", func() bool {
		nudging.apply(s)
		return errors.Is(listen(conn, short), syscall.ECONNRESET)
	})
}

func TestAPassedConnectionLearnsOfItsEnd(t *testing.T) {
	inBothFamilies(t, 3, func(l *lan) {
		entry, dead := l.nodes[0], l.nodes[2]
		conn := l.openAt(dead)
		l.moveTo(entry)
		l.mustAnswer(conn)
		time.Sleep(short) // the last ACK may be delayed
		if !entry.hasNoted(conn) || l.nodes[1].hasNoted(conn) {
			l.t.Fatalf("the first two nodes have noted %v and %v", entry.notes(), l.nodes[1].notes())
		}
		entry.filter = family{Family: l.family, role: ForSpeaker} // notes outlast their process
		l.awaitNudgedReset(conn, dead, entry)
	})
}

func TestANudgeBreaksNoLivingConnection(t *testing.T) {
	inBothFamilies(t, 3, func(l *lan) {
		entry := l.nodes[0]
		conn := l.openAt(l.nodes[2])
		l.moveTo(entry)
		l.mustAnswer(conn)
		time.Sleep(short)
		s := l.stateOf(entry)
		s.Nudge = true
		before := entry.counts().Passed
		l.await("the ACKs for two nudges", func() bool {
			entry.apply(s)
			return entry.counts().Passed >= before+2
		})
		l.mustAnswer(conn)
	})
}

func TestAStoppingNodeHandsOverItsSilentConnections(t *testing.T) {
	inBothFamilies(t, 4, func(l *lan) {
		stopping, heir := l.nodes[0], l.nodes[1]
		own := l.openAt(stopping)
		passed := l.openAt(l.nodes[3])
		l.moveTo(stopping)
		l.mustAnswer(passed)
		time.Sleep(short)
		stopping.Inside(l.t, stopping.filter.stop)
		l.await("the notes", func() bool { return heir.hasNoted(own) && heir.hasNoted(passed) && l.nodes[2].hasNoted(own) })
		l.moveTo(l.nodes[3])
		l.awaitNudgedReset(own, stopping, heir)
		l.mustAnswer(passed)
	})
}

func TestADrainedNodeKeepsItsHeirsUpToDate(t *testing.T) {
	inBothFamilies(t, 2, func(l *lan) {
		drained, heir := l.nodes[0], l.nodes[1]
		s := l.stateOf(drained)
		s.Drained = true
		awaitNotes := func(what string, holds func() bool) {
			l.await(what, func() bool {
				drained.apply(s)
				return holds()
			})
		}
		early := l.openAt(drained)
		awaitNotes("the first note", func() bool { return heir.hasNoted(early) })
		l.mustAnswer(early)
		_ = early.Close()
		late := l.openAt(drained)
		awaitNotes("the note of a later connection", func() bool { return heir.hasNoted(late) })
		awaitNotes("the end of the first note", func() bool {
			l.openAt(drained)
			return !heir.hasNoted(early)
		})

		heir.nft("flush ruleset")
		heir.apply(l.stateOf(heir))
		drained.filter.handover.renewedAt = time.Now().Add(-renewalPause)
		awaitNotes("the renewal", func() bool { return heir.hasNoted(late) })
	})
}

func TestNotesAndNudgesAreBounded(t *testing.T) {
	l := newLAN(t, nft.IPv4, 2)
	node := l.nodes[0]
	l.moveTo(node)
	// Nobody has these addresses, so no answer deletes a note. An emulated kernel would need minutes
	// for so many segments, so most notes are put in directly.
	const room = 10
	var earlier []nftables.SetElement
	for port := range uint16(MaxNotes - room) {
		key := slices.Concat([]byte{10, 9, 0, 1, byte(port >> 8), byte(port), 0, 0}, l.service.Addr().AsSlice(), []byte{0, 80, 0, 0})
		earlier = append(earlier, nftables.SetElement{Key: key, Expires: noteLife})
	}
	l.client.Inside(t, func() error {
		err := node.filter.table.Restore(noteSet, earlier)
		for port := range uint16(2 * room) {
			client := netip.AddrPortFrom(netip.MustParseAddr("10.9.0.2"), port)
			offer := nft.Segment{From: client, To: l.service, Flags: nft.ACK, TTL: OfferTTL}
			err = errors.Join(err, offer.Send(l.service.Addr(), 0))
		}
		return err
	})
	node.IP(t, "route add 10.9.0.0/16 via "+l.client.address.String())
	l.client.nft("table inet seen { chain c { type filter hook prerouting priority raw; ip daddr 10.9.0.0/16 counter; }; }")
	s := l.stateOf(node, l.nodes[1]) // a new table must take a full set
	node.apply(s)
	if count := len(node.notes()); count != MaxNotes {
		t.Fatalf("%d notes", count)
	}
	s.Nudge = true
	began := time.Now()
	for range 2 {
		node.apply(s)
	}
	limit := int((time.Since(began) + roundPause).Seconds() * NudgeRate)
	if sent := l.client.counter("seen"); sent == 0 || sent > limit {
		t.Errorf("%d nudges, want 1 to %d", sent, limit)
	}
}

// The first ACKs get no reset, as if kube-proxy had chosen a pod of the dead node.
func TestANoteOutlastsANudgeWithoutAReset(t *testing.T) {
	l := newLAN(t, nft.IPv4, 3)
	entry, dead := l.nodes[0], l.nodes[2]
	conn := l.openAt(dead)
	l.moveTo(entry)
	l.mustAnswer(conn)
	time.Sleep(short)
	l.client.nft("table inet mute { chain c { type filter hook prerouting priority raw; tcp flags rst counter drop; }; }")
	l.nodes[1].apply(l.stateOf(l.nodes[1], dead))
	s := l.stateOf(entry, dead)
	s.Nudge = true
	l.await("the first reset", func() bool {
		entry.apply(s)
		return l.client.counter("mute") > 0
	})
	l.client.nft("delete table inet mute")
	l.await("the end of the note", func() bool {
		entry.apply(s)
		return !entry.hasNoted(conn)
	})
	if err := listen(conn, short); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %v, want a reset", err)
	}
}
