package nft

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/rawpacket"
)

// The flags of TCP, and their offset in its header.
const (
	FIN = 0x01
	SYN = 0x02
	RST = 0x04
	ACK = 0x10

	TCPFlags = 13
)

// CheckNudges returns an error unless this process may send nudges.
func CheckNudges() error {
	socket, err := openRaw(IPv4)
	if err != nil {
		return err
	}
	return unix.Close(socket)
}

func openRaw(f Family) (int, error) {
	socket, err := unix.Socket(int(f.Number), unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.IPPROTO_RAW)
	if err != nil {
		return 0, fmt.Errorf("open a raw socket (this needs NET_RAW): %w", err)
	}
	return socket, nil
}

// Nudge sends the client a segment without data and with a wrong sequence number, in the name of
// the server. The client answers with an ACK (RFC 9293 section 3.10.7.4). A rule or another host
// can answer that ACK with a reset, so an idle client learns at once that its connection is gone.
//
// The addresses must be those of the replies in connection tracking. Otherwise, a table has to
// exempt the nudge from tracking with [Rule.Own], or it would get another port.
func Nudge(client, server netip.AddrPort, flags byte) error {
	return TaggedNudge(client, server, flags, 0)
}

// TaggedNudge is like [Nudge], for [Rule.Tagged].
func TaggedNudge(client, server netip.AddrPort, flags byte, tag Tag) error {
	s := Segment{From: server, To: client, Seq: rand.Uint32(), Ack: rand.Uint32(), Flags: flags, TTL: 64, Tag: tag}
	return s.Send(client.Addr(), 0)
}

// Segment is a TCP segment without data.
type Segment struct {
	From, To   netip.AddrPort
	Seq, Ack   uint32
	Flags, TTL byte
	Tag        Tag
}

// Tag lets a table tell its own segments from those of other tables. It does not leave the node.
type Tag byte

// priority leaves the low four bits alone: see ownPriority.
func (t Tag) priority() uint32 { return ownPriority | uint32(t)<<4 }

// Send sends a segment as if it were for the address "via", on the link with this index. With 0,
// the routes choose the link. [Rule.Tagged] matches the segment. The error is EPERM if a rule of
// this node has dropped it.
//
// Send does not block. Each segment has its own socket, because a packet that waits for ARP counts
// against its socket's buffer. Machines that have left the network would fill a shared one.
func (s Segment) Send(via netip.Addr, link int) error {
	socket, err := openRaw(FamilyOf(via))
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(socket) }()
	if err := unix.SetsockoptInt(socket, unix.SOL_SOCKET, unix.SO_PRIORITY, int(s.Tag.priority())); err != nil {
		return fmt.Errorf("set the priority of a raw socket: %w", err)
	}
	if link != 0 {
		if err := unix.SetsockoptInt(socket, unix.SOL_SOCKET, unix.SO_BINDTOIFINDEX, link); err != nil {
			return fmt.Errorf("bind a raw socket to link %d: %w", link, err)
		}
	}
	var to unix.Sockaddr = &unix.SockaddrInet6{Addr: via.As16()}
	if via.Is4() {
		to = &unix.SockaddrInet4{Addr: via.As4()}
	}
	if err := unix.Sendto(socket, s.packet(), 0, to); err != nil {
		return fmt.Errorf("send a segment to %s: %w", via, err)
	}
	return nil
}

func (s Segment) packet() []byte {
	const length = 20
	from, to := s.From.Addr(), s.To.Addr()
	segment := make([]byte, length)
	binary.BigEndian.PutUint16(segment[0:], s.From.Port())
	binary.BigEndian.PutUint16(segment[2:], s.To.Port())
	binary.BigEndian.PutUint32(segment[4:], s.Seq)
	binary.BigEndian.PutUint32(segment[8:], s.Ack)
	segment[12] = length / 4 << 4
	segment[TCPFlags] = s.Flags
	binary.BigEndian.PutUint16(segment[16:], rawpacket.TransportChecksum(unix.IPPROTO_TCP, from, to, segment))

	header := []byte{0x60, 0, 0, 0, 0, length, unix.IPPROTO_TCP, s.TTL}
	if from.Is4() { // the kernel fills in the length and the checksum
		header = []byte{0x45, 0, 0, 0, 0, 0, 0, 0, s.TTL, unix.IPPROTO_TCP, 0, 0}
	}
	return slices.Concat(header, from.AsSlice(), to.AsSlice(), segment)
}
