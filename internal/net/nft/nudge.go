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
//
// Nudge does not block. Each nudge has its own socket, because a packet that waits for ARP counts
// against its socket's buffer. Clients that have left the network would fill a shared one.
func Nudge(client, server netip.AddrPort, flags byte) error {
	socket, err := openRaw(FamilyOf(client.Addr()))
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(socket) }()
	if err := unix.SetsockoptInt(socket, unix.SOL_SOCKET, unix.SO_PRIORITY, ownPriority); err != nil {
		return fmt.Errorf("set the priority of a raw socket: %w", err)
	}
	var to unix.Sockaddr = &unix.SockaddrInet6{Addr: client.Addr().As16()}
	if client.Addr().Is4() {
		to = &unix.SockaddrInet4{Addr: client.Addr().As4()}
	}
	if err := unix.Sendto(socket, nudgePacket(client, server, flags), 0, to); err != nil {
		return fmt.Errorf("send a nudge to %s: %w", client, err)
	}
	return nil
}

func nudgePacket(client, server netip.AddrPort, flags byte) []byte {
	const length, hops = 20, 64
	segment := make([]byte, length)
	binary.BigEndian.PutUint16(segment[0:], server.Port())
	binary.BigEndian.PutUint16(segment[2:], client.Port())
	binary.BigEndian.PutUint64(segment[4:], rand.Uint64()) // the sequence and acknowledgment numbers
	segment[12] = length / 4 << 4
	segment[TCPFlags] = flags
	checksum := rawpacket.TransportChecksum(unix.IPPROTO_TCP, server.Addr(), client.Addr(), segment)
	binary.BigEndian.PutUint16(segment[16:], checksum)

	header := []byte{0x60, 0, 0, 0, 0, length, unix.IPPROTO_TCP, hops}
	if server.Addr().Is4() { // the kernel fills in the length and the checksum
		header = []byte{0x45, 0, 0, 0, 0, 0, 0, 0, hops, unix.IPPROTO_TCP, 0, 0}
	}
	return slices.Concat(header, server.Addr().AsSlice(), client.Addr().AsSlice(), segment)
}
