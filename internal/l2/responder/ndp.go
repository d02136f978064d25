package responder

import (
	"encoding/binary"
	"net/netip"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/rawpacket"
)

// A neighbor solicitation or advertisement (RFC 4861 sections 4.3, 4.4) in its frame:
//
//	 0  destination, source, EtherType
//	14  IPv6: version, payload length, next header, hop limit
//	22  IPv6: source
//	38  IPv6: destination
//	54  ICMPv6: type, code, checksum, flags
//	62  target address
//	78  options: type, length in units of 8 octets, value
const (
	ipv6Length          = 40
	solicitationLength  = 24     // without options
	advertisementLength = 24 + 8 // with the target link-layer address
	protocolICMPv6      = 58
	hopLimit            = 255 // proves that no router forwarded the packet (RFC 4861 section 7.1)

	typeSolicitation  = 135
	typeAdvertisement = 136

	optionSourceLinkLayer = 1
	optionTargetLinkLayer = 2

	flagSolicited = 0x40
	flagOverride  = 0x20
)

var allNodes = netip.MustParseAddr("ff02::1")

// replyNDP answers a solicitation for an address in the table (RFC 4861 section 7.2.4). It sets the
// override flag: this node owns the address, and a neighbor's cache may still point to the previous
// owner.
func replyNDP(frame []byte, t table, p *endpoint, buf *frameBuffer) ([]byte, *entry, drop) {
	ns, why := parseSolicitation(frame)
	if why != answered {
		return nil, nil, why
	}
	e, why := lookUp(frame, ns.from, ns.target, t, p)
	if why != answered {
		return nil, nil, why
	}
	if ns.claims {
		return nil, nil, dropOtherClaims
	}
	na := advertisement{target: ns.target, to: ns.from, toIP: ns.source, flags: flagOverride | flagSolicited}
	if ns.source.IsUnspecified() {
		// Duplicate address detection: the sender has no address yet.
		na = unsolicited(ns.target)
		if e.Role != lb.Owner {
			na.flags = 0 // all hosts receive the answer, and the clients of other nodes must stay there
		}
	}
	return putAdvertisement(buf, p, na), e, answered
}

// unsolicitedAdvertisement returns the packet of RFC 4861 section 7.2.6.
func unsolicitedAdvertisement(buf *frameBuffer, p *endpoint, addr netip.Addr) []byte {
	return putAdvertisement(buf, p, unsolicited(addr))
}

// solicitation holds the fields of a neighbor solicitation that are needed for the reply.
type solicitation struct {
	// source is the IPv6 source. It is unspecified in duplicate address detection.
	source netip.Addr
	// target is the address that the packet asks for, or advertises.
	target netip.Addr
	// from is the address in the source link-layer option, or else the frame's source.
	from mac
	// claims means that the packet is an advertisement: another host has the target address.
	claims bool
}

// parseSolicitation parses and validates a neighbor solicitation (RFC 4861 section 7.1.1). It also
// accepts neighbor advertisements.
func parseSolicitation(frame []byte) (solicitation, drop) {
	const fixed = ethernetLength + ipv6Length + solicitationLength
	if len(frame) < fixed || frame[20] != protocolICMPv6 || frame[54] != typeSolicitation && frame[54] != typeAdvertisement {
		return solicitation{}, dropNotRequest
	}
	length := int(binary.BigEndian.Uint16(frame[18:20]))
	if length < solicitationLength || len(frame) < ethernetLength+ipv6Length+length {
		return solicitation{}, dropMalformed
	}
	frame = frame[:ethernetLength+ipv6Length+length] // without the padding of Ethernet
	if frame[14]>>4 != 6 || frame[21] != hopLimit || frame[55] != 0 || checksum(frame) != 0 {
		return solicitation{}, dropMalformed
	}
	ns := solicitation{
		source: netip.AddrFrom16([16]byte(frame[22:38])),
		target: netip.AddrFrom16([16]byte(frame[62:78])),
		from:   mac(frame[6:12]),
		claims: frame[54] == typeAdvertisement,
	}
	option, ok := sourceLinkLayer(frame[78:])
	if !ok || ns.target.IsMulticast() || ns.source.IsMulticast() {
		return solicitation{}, dropMalformed
	}
	if ns.source.IsUnspecified() && (len(option) > 0 || netip.AddrFrom16([16]byte(frame[38:54])) != solicitedNode(ns.target)) {
		return solicitation{}, dropMalformed
	}
	if len(option) > 0 {
		ns.from = mac(option)
	}
	return ns, answered
}

// sourceLinkLayer returns the source link-layer address option, if there is one, and whether all
// options are well formed.
func sourceLinkLayer(options []byte) (address []byte, ok bool) {
	for len(options) > 0 {
		if len(options) < 8 || options[1] == 0 || len(options) < 8*int(options[1]) {
			return nil, false
		}
		if options[0] == optionSourceLinkLayer && options[1] == 1 {
			address = options[2:8]
		}
		options = options[8*int(options[1]):]
	}
	return address, true
}

// solicitedNode returns the multicast group for solicitations of an address: ff02::1:ff00:0/104
// followed by the last 24 bits of the address (RFC 4291 section 2.7.1).
func solicitedNode(addr netip.Addr) netip.Addr {
	a := addr.As16()
	return netip.AddrFrom16([16]byte{0: 0xff, 1: 0x02, 11: 0x01, 12: 0xff, 13: a[13], 14: a[14], 15: a[15]})
}

// groupMAC returns the Ethernet address of an IPv6 multicast group (RFC 2464 section 7).
func groupMAC(group netip.Addr) mac {
	g := group.As16()
	return mac{0x33, 0x33, g[12], g[13], g[14], g[15]}
}

// advertisement holds the fields that vary between the neighbor advertisements that this package sends.
type advertisement struct {
	// target is the address that is advertised, and also the IPv6 source.
	target netip.Addr
	// to is the Ethernet destination.
	to mac
	// toIP is the IPv6 destination.
	toIP netip.Addr
	// flags combines flagSolicited and flagOverride.
	flags byte
}

func unsolicited(addr netip.Addr) advertisement {
	return advertisement{target: addr, to: groupMAC(allNodes), toIP: allNodes, flags: flagOverride}
}

// putAdvertisement writes the frame into buf and returns it. The IPv6 source is the target address,
// because some neighbors ignore an advertisement for a global address from a link-local source.
func putAdvertisement(buf *frameBuffer, p *endpoint, na advertisement) []byte {
	*buf = frameBuffer{}
	putEthernet(buf, na.to, p.mac, etherTypeIPv6)
	buf[14] = 6 << 4
	binary.BigEndian.PutUint16(buf[18:20], advertisementLength)
	buf[20], buf[21] = protocolICMPv6, hopLimit
	to, target := na.toIP.As16(), na.target.As16()
	copy(buf[22:38], target[:])
	copy(buf[38:54], to[:])
	buf[54], buf[58] = typeAdvertisement, na.flags
	copy(buf[62:78], target[:])
	buf[78], buf[79] = optionTargetLinkLayer, 1
	copy(buf[80:86], p.mac[:])
	binary.BigEndian.PutUint16(buf[56:58], checksum(buf[:]))
	return buf[:]
}

// putSolicitation writes the frame into buf and returns it. With the unspecified source, it is
// duplicate address detection (RFC 4862 section 5.4.2).
func putSolicitation(buf *frameBuffer, p *endpoint, target, source netip.Addr) []byte {
	*buf = frameBuffer{}
	frame, group := buf[:], solicitedNode(target)
	if source.IsUnspecified() {
		frame = buf[:ethernetLength+ipv6Length+solicitationLength]
	}
	putEthernet(buf, groupMAC(group), p.mac, etherTypeIPv6)
	buf[14] = 6 << 4 // version
	buf[19] = byte(len(frame) - ethernetLength - ipv6Length)
	buf[20] = protocolICMPv6
	buf[21] = hopLimit
	copy(buf[22:38], source.AsSlice())
	copy(buf[38:54], group.AsSlice())
	buf[54] = typeSolicitation
	copy(buf[62:78], target.AsSlice())
	buf[78], buf[79] = optionSourceLinkLayer, 1
	copy(buf[80:86], p.mac[:])
	binary.BigEndian.PutUint16(buf[56:58], checksum(frame))
	return frame
}

// checksum returns the ICMPv6 checksum of a frame (RFC 4443 section 2.3). It is zero for a message
// with a correct checksum.
func checksum(frame []byte) uint16 {
	from, to := netip.AddrFrom16([16]byte(frame[22:38])), netip.AddrFrom16([16]byte(frame[38:54]))
	return rawpacket.TransportChecksum(protocolICMPv6, from, to, frame[54:])
}
