package relay

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/filter/passing"
	"github.com/herald-lb/herald/internal/speaker/icmptap"
)

// tooBig is "fragmentation needed" (RFC 1191 section 4) and "packet too big" (RFC 4443 section 3.2).
var tooBig = icmptap.Kind{IPv4: [2]byte{3, 4}, IPv6: [2]byte{2, 0}}

// copyHops is the TTL of a copy. It is just enough for the node that tracks the connection, the
// node of the pod, and the pod.
//
// A node without the connection may forward its copy to the router, which passes it to a node once
// more. There the TTL ends, and nobody answers an ICMP error (RFC 1812 section 4.3.2.7, RFC 4443
// section 2.4). The TTL also marks a copy on all its ways, because it can only fall.
const copyHops = 3

const (
	// The smallest MTUs of a link (RFC 791, RFC 8200 section 5).
	minMTU4, minMTU6 = 68, 1280
	// minPayload is the part of a packet's payload that each error quotes (RFC 792). It begins with
	// the ports.
	minPayload, portsLength = 8, 4
)

// isCopy also knows the copies of the second chance, which all nodes of a ring get.
func isCopy(m icmptap.Message) bool { return m.Hops <= copyHops || m.Hops == passing.OfferTTL }

func copyOf(m icmptap.Message) icmptap.Message {
	m.Hops = copyHops
	return m
}

// quote is the beginning of the packet that was too big.
type quote struct {
	from, to netip.Addr
	payload  []byte
}

// subjectOf accepts an error with a possible MTU, about a packet that the receiver of the error has
// sent to a host. It returns the MTU and the connection: each packet of a burst causes an error,
// but the pod needs only one.
func subjectOf(m icmptap.Message) (subject []byte, valid bool) {
	mtu, quoted := m.ICMP[4:icmptap.HeaderICMP], m.ICMP[icmptap.HeaderICMP:]
	var q quote
	var possible bool
	if m.To.Is4() {
		q = quote4(quoted)
		possible = binary.BigEndian.Uint16(mtu[2:]) >= minMTU4
	} else {
		q = quote6(quoted)
		possible = binary.BigEndian.Uint32(mtu) >= minMTU6
	}
	if !possible || q.from != m.To || !icmptap.IsHost(q.to) || len(q.payload) < minPayload {
		return nil, false
	}
	return slices.Concat(mtu, q.to.AsSlice(), q.payload[:portsLength]), true
}

// quote4 and quote6 return the zero quote if p does not begin with a whole header of their family.
func quote4(p []byte) quote {
	if len(p) < icmptap.Header4 || p[0]>>4 != 4 {
		return quote{}
	}
	header := 4 * int(p[0]&0xf)
	if header < icmptap.Header4 || header > len(p) {
		return quote{}
	}
	return quote{from: netip.AddrFrom4([4]byte(p[12:])), to: netip.AddrFrom4([4]byte(p[16:])), payload: p[header:]}
}

func quote6(p []byte) quote {
	if len(p) < icmptap.Header6 || p[0]>>4 != 6 {
		return quote{}
	}
	return quote{from: netip.AddrFrom16([16]byte(p[8:])), to: netip.AddrFrom16([16]byte(p[24:])), payload: p[icmptap.Header6:]}
}
