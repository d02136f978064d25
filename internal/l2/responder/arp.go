package responder

import (
	"encoding/binary"
	"net/netip"

	"github.com/herald-lb/herald/internal/lb"
)

// An ARP packet for IPv4 over Ethernet (RFC 826) in its frame:
//
//	 0  destination, source, EtherType
//	14  hardware type, protocol type, their lengths, operation
//	22  sender hardware address, sender protocol address
//	32  target hardware address, target protocol address
const (
	arpLength  = 28
	arpRequest = 1
	arpReply   = 2
)

// arpPrefix is the start of every ARP packet for IPv4 over Ethernet: hardware type 1, protocol type
// IPv4, address lengths 6 and 4.
var arpPrefix = [6]byte{0, 1, 8, 0, 6, 4}

// replyARP answers a request for an address in the table, just like a host that has this address
// (RFC 826; probes: RFC 5227 section 2.1.1).
func replyARP(frame []byte, t table, p *endpoint, buf *frameBuffer) ([]byte, *entry, drop) {
	if len(frame) < ethernetLength+arpLength || [6]byte(frame[14:20]) != arpPrefix {
		return nil, nil, dropMalformed
	}
	if binary.BigEndian.Uint16(frame[20:22]) != arpRequest {
		return nil, nil, dropNotRequest
	}
	sender, target := mac(frame[22:28]), netip.AddrFrom4([4]byte(frame[38:42]))
	e, why := lookUp(frame, sender, target, t, p)
	if why != answered {
		return nil, nil, why
	}
	// If the sender address of a request equals its target address, another host announces that
	// address (RFC 5227 section 1.2.1). That host may be the new owner.
	senderIP := netip.AddrFrom4([4]byte(frame[28:32]))
	if senderIP == target {
		return nil, nil, dropOtherClaims
	}
	return putARP(buf, arpPacket{to: sender, op: arpReply, sender: p.mac, senderIP: target, target: sender, targetIP: senderIP}), e, answered
}

// checkAddresses checks that a frame is for this node, or a broadcast or multicast, and that its
// sender is another host with a unicast MAC address.
func checkAddresses(frame []byte, sender mac, p *endpoint) drop {
	to, from := mac(frame[0:6]), mac(frame[6:12])
	switch {
	case from == p.mac || sender == p.mac:
		return dropOwnFrame
	case !sender.unicast():
		return dropMalformed
	case to != p.mac && to.unicast():
		return dropOtherDestination
	case p.protocol == protocolARP && to != p.mac && to != broadcast:
		return dropOtherDestination
	}
	return answered
}

// lookUp returns the entry of the address that a frame asks for, or the reason why this node does
// not answer the frame.
func lookUp(frame []byte, sender mac, target netip.Addr, t table, p *endpoint) (*entry, drop) {
	if why := checkAddresses(frame, sender, p); why != answered {
		return nil, why
	}
	e := t.find(target)
	switch {
	case e == nil:
		return nil, dropUnknownAddress
	case !e.AllowsLink(p.link):
		return nil, dropNotOnLink
	case e.Role == lb.PreviousOwner && mac(frame[0:6]) != p.mac:
		return nil, dropOtherOwner
	}
	return e, answered
}

// gratuitousRequest is the ARP announcement of RFC 5227 section 2.3: a broadcast request for the
// sender's own address.
func gratuitousRequest(buf *frameBuffer, p *endpoint, addr netip.Addr) []byte {
	return putARP(buf, arpPacket{to: broadcast, op: arpRequest, sender: p.mac, senderIP: addr, targetIP: addr})
}

// gratuitousReply returns an ARP announcement in the form of a broadcast reply. Its sender and
// target hardware addresses are equal. If they differed, Linux would not update a neighbor entry
// that is less than a second old.
func gratuitousReply(buf *frameBuffer, p *endpoint, addr netip.Addr) []byte {
	return putARP(buf, arpPacket{to: broadcast, op: arpReply, sender: p.mac, senderIP: addr, target: p.mac, targetIP: addr})
}

// arpPacket holds the fields that vary between the ARP packets that this package sends.
type arpPacket struct {
	// to is the Ethernet destination.
	to mac
	// op is arpRequest or arpReply.
	op uint16
	// sender is the sender hardware address, and also the Ethernet source.
	sender mac
	// target is the target hardware address. It is zero in a request.
	target mac
	// senderIP is the sender protocol address. It is 0.0.0.0 in a probe.
	senderIP netip.Addr
	// targetIP is the target protocol address: in a request, the one that is asked for.
	targetIP netip.Addr
}

// putARP writes the frame into buf and returns it.
func putARP(buf *frameBuffer, p arpPacket) []byte {
	putEthernet(buf, p.to, p.sender, etherTypeARP)
	copy(buf[14:20], arpPrefix[:])
	binary.BigEndian.PutUint16(buf[20:22], p.op)
	senderIP, targetIP := p.senderIP.As4(), p.targetIP.As4()
	copy(buf[22:28], p.sender[:])
	copy(buf[28:32], senderIP[:])
	copy(buf[32:38], p.target[:])
	copy(buf[38:42], targetIP[:])
	return buf[:ethernetLength+arpLength]
}

func putEthernet(buf *frameBuffer, to, from mac, etherType uint16) {
	copy(buf[0:6], to[:])
	copy(buf[6:12], from[:])
	binary.BigEndian.PutUint16(buf[12:14], etherType)
}
