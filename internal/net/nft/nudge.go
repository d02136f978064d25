package nft

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"time"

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

// Nudger sends nudges. A nudge is a TCP segment that makes an idle client send an ACK, as a
// keep-alive does. A rule or another host can answer that ACK with a reset, so the client learns
// at once that its connection is gone.
//
// A table has to exempt the nudges from connection tracking, or they would get another port.
type Nudger struct{ socket net.PacketConn }

// NewNudger opens a raw socket.
func NewNudger(f Family) (Nudger, error) {
	network := fmt.Sprint("ip6:", unix.IPPROTO_RAW)
	if f == IPv4 {
		network = fmt.Sprint("ip4:", unix.IPPROTO_RAW)
	}
	socket, err := (&net.ListenConfig{Control: Privileged}).ListenPacket(context.Background(), network, "")
	if err != nil {
		return Nudger{}, fmt.Errorf("open a raw socket (this needs NET_RAW): %w", err)
	}
	// Packets for clients that do not answer ARP wait in the socket's buffer, and can fill it.
	_ = socket.SetWriteDeadline(time.Now().Add(Lifetime / 2))
	return Nudger{socket}, nil
}

// Close closes the socket.
func (n Nudger) Close() { _ = n.socket.Close() }

// Nudge sends the client a segment without data and with a wrong sequence number, in the name of
// the server. The client answers with an ACK (RFC 9293 section 3.10.7.4).
func (n Nudger) Nudge(client, server netip.AddrPort, flags byte) error {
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
	packet := slices.Concat(header, server.Addr().AsSlice(), client.Addr().AsSlice(), segment)
	_, err := n.socket.WriteTo(packet, &net.IPAddr{IP: client.Addr().AsSlice()})
	return err
}
