package echo

import (
	"encoding/binary"
	"net/netip"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/rawpacket"
)

const (
	// maxPacket is the size of the largest request, with its IP header.
	maxPacket = 1500
	replyHops = 64

	// The lengths of the headers of IPv4 without options (RFC 791), of IPv6 (RFC 8200), and of an echo message (RFC 792, RFC 4443).
	header4, header6, echoHeader = 20, 40, 8

	request4, reply4 = 8, 0
	request6, reply6 = 128, 129
	// fragmentBits are the flag "more fragments" and the offset of a fragment.
	fragmentBits = 0x3fff
)

// request is a valid echo request.
type request struct {
	from, to netip.Addr
	// hops is the TTL or the hop limit.
	hops uint8
	// message begins with the ICMP header. It is a part of the received packet.
	message []byte
}

// parse accepts an IP packet with a whole echo request from one host. It accepts no IPv4 options, and no IPv6 extension headers.
func parse(packet []byte) (r request, valid bool) {
	if len(packet) < header4+echoHeader || len(packet) > maxPacket {
		return request{}, false
	}
	if packet[0]>>4 == 6 {
		r, valid = parse6(packet)
	} else {
		r, valid = parse4(packet)
	}
	if !valid || r.message[1] != 0 || !isHost(r.from) || r.from == r.to {
		return request{}, false
	}
	return r, messageChecksum(r.from, r.to, r.message) == 0
}

func parse4(p []byte) (request, bool) {
	const version4WithoutOptions = 0x45
	length := int(binary.BigEndian.Uint16(p[2:]))
	isFragment := binary.BigEndian.Uint16(p[6:])&fragmentBits != 0
	if p[0] != version4WithoutOptions || isFragment || length < header4+echoHeader || length > len(p) {
		return request{}, false
	}
	r := request{from: netip.AddrFrom4([4]byte(p[12:])), to: netip.AddrFrom4([4]byte(p[16:])), hops: p[8], message: p[header4:length]}
	return r, p[9] == unix.IPPROTO_ICMP && r.message[0] == request4 && rawpacket.Checksum(p[:header4]) == 0
}

func parse6(p []byte) (request, bool) {
	length := header6 + int(binary.BigEndian.Uint16(p[4:]))
	if length < header6+echoHeader || length > len(p) {
		return request{}, false
	}
	r := request{from: netip.AddrFrom16([16]byte(p[8:])), to: netip.AddrFrom16([16]byte(p[24:])), hops: p[7], message: p[header6:length]}
	return r, p[6] == unix.IPPROTO_ICMPV6 && r.message[0] == request6
}

// isHost reports whether an address can belong to a single other machine (RFC 1122 section 3.2.1.3, RFC 4291).
func isHost(a netip.Addr) bool {
	isThisNetwork := a.Is4() && a.As4()[0] == 0
	isUnicast := a.IsGlobalUnicast() || a.IsLinkLocalUnicast()
	return isUnicast && !isThisNetwork && !a.Is4In6()
}

// reply returns the IP packet that answers the request. It is as long as the request.
func (r request) reply() []byte {
	var header []byte
	var kind byte
	if r.to.Is4() {
		const dontFragment = 0x40 // such a packet needs no identification (RFC 6864)
		kind = reply4
		header = []byte{0x45, 0, 0, 0, 0, 0, dontFragment, 0, replyHops, unix.IPPROTO_ICMP, 0, 0}
		binary.BigEndian.PutUint16(header[2:], uint16(header4+len(r.message)))
	} else {
		kind = reply6
		header = []byte{0x60, 0, 0, 0, 0, 0, unix.IPPROTO_ICMPV6, replyHops}
		binary.BigEndian.PutUint16(header[4:], uint16(len(r.message)))
	}
	header = append(header, r.to.AsSlice()...)
	header = append(header, r.from.AsSlice()...)
	if r.to.Is4() {
		binary.BigEndian.PutUint16(header[10:], rawpacket.Checksum(header))
	}
	message := append([]byte{kind, 0, 0, 0}, r.message[4:]...)
	binary.BigEndian.PutUint16(message[2:], messageChecksum(r.to, r.from, message))
	return append(header, message...)
}

// messageChecksum covers the addresses too for IPv6 (RFC 8200 section 8.1).
func messageChecksum(from, to netip.Addr, message []byte) uint16 {
	if from.Is4() {
		return rawpacket.Checksum(message)
	}
	return rawpacket.TransportChecksum(unix.IPPROTO_ICMPV6, from, to, message)
}

// senderOf returns the source address of an IP packet that need not be valid, or the zero Addr.
func senderOf(packet []byte) netip.Addr {
	switch {
	case len(packet) >= header6 && packet[0]>>4 == 6:
		return netip.AddrFrom16([16]byte(packet[8:]))
	case len(packet) >= header4:
		return netip.AddrFrom4([4]byte(packet[12:]))
	}
	return netip.Addr{}
}
