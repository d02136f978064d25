package responder

import (
	"net"
	"net/netip"

	"github.com/herald-lb/herald/internal/lb"
)

// useIn returns the address that another machine uses or, if the frame is a probe, wants to use.
// The address is invalid for other frames.
func (p *endpoint) useIn(frame []byte) (u Use, isProbe bool) {
	if p.protocol == protocolARP {
		if len(frame) < ethernetLength+arpLength || [6]byte(frame[14:20]) != arpPrefix {
			return Use{}, false
		}
		u.Address, u.MAC = netip.AddrFrom4([4]byte(frame[28:32])), mac(frame[22:28])
		isProbe = u.Address.IsUnspecified() && frame[21] == arpRequest
		if isProbe {
			u.Address = netip.AddrFrom4([4]byte(frame[38:42]))
		}
	} else {
		ns, why := parseSolicitation(frame)
		isProbe = !ns.claims
		isLookup := isProbe && !ns.source.IsUnspecified() // a probe has no source address
		if why != answered || isLookup {
			return Use{}, false
		}
		u.Address, u.MAC = ns.target, mac(advertisedMAC(frame))
	}
	if checkAddresses(frame, u.MAC, p) != answered {
		return Use{}, false
	}
	u.Link = p.link
	u.Source = mac(frame[6:12])
	u.Broadcast = !mac(frame[0:6]).unicast()
	return u, isProbe
}

// query returns an ARP probe (RFC 5227 section 2.1.1), or a neighbor solicitation.
func (p *endpoint) query(buf *frameBuffer, q lb.Query, linkLocal netip.Addr) []byte {
	if p.protocol == protocolARP {
		return putARP(buf, arpPacket{to: broadcast, op: arpRequest, sender: p.mac, senderIP: netip.IPv4Unspecified(), targetIP: q.Address})
	}
	if !q.InUse {
		linkLocal = netip.IPv6Unspecified()
	}
	return putSolicitation(buf, p, q.Address, linkLocal)
}

// refusal returns the answer to a probe for a reserved address. It changes no cache of a client.
func (p *endpoint) refusal(buf *frameBuffer, probe Use) []byte {
	if p.protocol == protocolARP {
		return putARP(buf, arpPacket{to: probe.MAC, op: arpReply, sender: p.mac, senderIP: probe.Address, target: probe.MAC, targetIP: netip.IPv4Unspecified()})
	}
	na := unsolicited(probe.Address)
	na.flags = 0
	return putAdvertisement(buf, p, na)
}

// advertisedMAC returns the hardware address that a valid neighbor advertisement gives out.
func advertisedMAC(frame []byte) net.HardwareAddr {
	if len(frame) >= len(frameBuffer{}) && frame[78] == optionTargetLinkLayer {
		return frame[80:86]
	}
	return frame[6:12]
}
