package icmptap

import (
	"encoding/binary"
	"net/netip"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/rawpacket"
)

// The lengths of the headers of IPv4 without options (RFC 791), of IPv6 (RFC 8200), and of an ICMP
// message (RFC 792, RFC 4443).
const (
	Header4    = 20
	Header6    = 40
	HeaderICMP = 8
)

const (
	// maxPacket is the size of the largest message, with its IP header.
	maxPacket = 1500
	// fragmentBits are the flag "more fragments" and the offset of a fragment.
	fragmentBits = 0x3fff
)

// Kind has the first two bytes of an ICMP message in each IP family: its type and its code.
type Kind struct{ IPv4, IPv6 [2]byte }

// Message is an ICMP message with the fields of its IP header.
type Message struct {
	From, To netip.Addr
	// Hops is the TTL or the hop limit.
	Hops uint8
	// ICMP has at least the ICMP header. After parsing, it is a part of the received packet.
	ICMP []byte
}

// Parse accepts an IP packet with a whole message of this kind from one host. It accepts no IPv4
// options, and no IPv6 extension headers.
func (k Kind) Parse(packet []byte) (m Message, valid bool) {
	if len(packet) < Header4+HeaderICMP || len(packet) > maxPacket {
		return Message{}, false
	}
	if packet[0]>>4 == 6 {
		m, valid = k.parse6(packet)
	} else {
		m, valid = k.parse4(packet)
	}
	if !valid || !IsHost(m.From) || m.From == m.To {
		return Message{}, false
	}
	return m, m.checksum() == 0
}

func (k Kind) parse4(p []byte) (Message, bool) {
	const version4WithoutOptions = 0x45
	length := int(binary.BigEndian.Uint16(p[2:]))
	isFragment := binary.BigEndian.Uint16(p[6:])&fragmentBits != 0
	if p[0] != version4WithoutOptions || isFragment || length < Header4+HeaderICMP || length > len(p) {
		return Message{}, false
	}
	m := Message{From: netip.AddrFrom4([4]byte(p[12:])), To: netip.AddrFrom4([4]byte(p[16:])), Hops: p[8], ICMP: p[Header4:length]}
	return m, p[9] == unix.IPPROTO_ICMP && [2]byte(m.ICMP) == k.IPv4 && rawpacket.Checksum(p[:Header4]) == 0
}

func (k Kind) parse6(p []byte) (Message, bool) {
	length := Header6 + int(binary.BigEndian.Uint16(p[4:]))
	if length < Header6+HeaderICMP || length > len(p) {
		return Message{}, false
	}
	m := Message{From: netip.AddrFrom16([16]byte(p[8:])), To: netip.AddrFrom16([16]byte(p[24:])), Hops: p[7], ICMP: p[Header6:length]}
	return m, p[6] == unix.IPPROTO_ICMPV6 && [2]byte(m.ICMP) == k.IPv6
}

// IsHost reports whether an address can belong to a single other machine (RFC 1122 section 3.2.1.3,
// RFC 4291).
func IsHost(a netip.Addr) bool {
	isThisNetwork := a.Is4() && a.As4()[0] == 0
	isUnicast := a.IsGlobalUnicast() || a.IsLinkLocalUnicast()
	return isUnicast && !isThisNetwork && !a.Is4In6()
}

// Packet returns the message as a new IP packet with correct checksums.
func (m Message) Packet() []byte {
	header := m.header()
	packet := append(header, m.ICMP...)
	m.ICMP = packet[len(header):]
	clear(m.ICMP[2:4])
	binary.BigEndian.PutUint16(m.ICMP[2:], m.checksum())
	return packet
}

func (m Message) header() []byte {
	addresses := append(m.From.AsSlice(), m.To.AsSlice()...)
	if m.To.Is6() {
		header := append([]byte{0x60, 0, 0, 0, 0, 0, unix.IPPROTO_ICMPV6, m.Hops}, addresses...)
		binary.BigEndian.PutUint16(header[4:], uint16(len(m.ICMP)))
		return header
	}
	const dontFragment = 0x40 // such a packet needs no identification (RFC 6864)
	header := append([]byte{0x45, 0, 0, 0, 0, 0, dontFragment, 0, m.Hops, unix.IPPROTO_ICMP, 0, 0}, addresses...)
	binary.BigEndian.PutUint16(header[2:], uint16(Header4+len(m.ICMP)))
	binary.BigEndian.PutUint16(header[10:], rawpacket.Checksum(header))
	return header
}

// checksum covers the addresses too for IPv6 (RFC 8200 section 8.1).
func (m Message) checksum() uint16 {
	if m.From.Is4() {
		return rawpacket.Checksum(m.ICMP)
	}
	return rawpacket.TransportChecksum(unix.IPPROTO_ICMPV6, m.From, m.To, m.ICMP)
}

// senderOf returns the source address of an IP packet that need not be valid, or the zero Addr.
func senderOf(packet []byte) netip.Addr {
	switch {
	case len(packet) >= Header6 && packet[0]>>4 == 6:
		return netip.AddrFrom16([16]byte(packet[8:]))
	case len(packet) >= Header4:
		return netip.AddrFrom4([4]byte(packet[12:]))
	}
	return netip.Addr{}
}
