package rawpacket

import (
	"encoding/binary"
	"net/netip"
)

// Checksum returns the Internet checksum (RFC 1071), as the IPv4 header and ICMP have it. It is 0
// for data that contains its correct checksum.
func Checksum(data []byte) uint16 { return complement(sum(data)) }

// TransportChecksum is like Checksum, for a message of TCP, UDP or ICMPv6. It also covers the
// pseudo-header, whose sum has the same terms in both IP families (RFC 768, RFC 8200 section 8.1).
func TransportChecksum(protocol uint8, from, to netip.Addr, message []byte) uint16 {
	pseudoHeader := sum(from.AsSlice()) + sum(to.AsSlice()) + uint32(protocol) + uint32(len(message))
	return complement(pseudoHeader + sum(message))
}

func sum(data []byte) (total uint32) {
	for ; len(data) >= 2; data = data[2:] {
		total += uint32(binary.BigEndian.Uint16(data))
	}
	if len(data) == 1 {
		total += uint32(data[0]) << 8
	}
	return total
}

func complement(total uint32) uint16 {
	for total > 0xffff {
		total = total>>16 + total&0xffff
	}
	return ^uint16(total)
}
