package responder

import (
	"bytes"
	"encoding/binary"
	"net"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// SetNodes sets the hardware addresses of the other nodes. Another node may receive a client's
// packet for a connection that its kube-proxy does not know. That node's kernel then tries to
// forward the packet, and sends a neighbor solicitation for the packet's IPv6 destination. The
// Announcer does not answer these solicitations.
//
// If that kernel got an answer, it would redirect the client to this node with an ICMPv6 Redirect
// (RFC 4861 section 8). It would keep sending Redirects even after this node has failed and the
// other node owns the address. The client would then keep using the failed node.
//
// The caller must not change the slice afterwards.
func (a *Announcer) SetNodes(neighbors []lb.Neighbor) { a.nodes.Store(&neighbors) }

// forwards reports whether the kernel of another node may have sent the solicitation in order to
// forward a packet. Such a solicitation has the link-local address of that node as its source. In
// contrast, when that node sends a packet of its own, the solicitation has the source address of
// that packet. The Announcer ignores solicitations for which forwards returns true.
//
// That node's kernel also uses its link-local address when it checks that a cached neighbor is
// still reachable, so the Announcer ignores these checks, too. The kernel then resolves the
// neighbor again from the start.
func (a *Announcer) forwards(frame []byte) bool {
	if len(frame) < ethernetLength+ipv6Length || !netip.AddrFrom16([16]byte(frame[22:38])).IsLinkLocalUnicast() {
		return false
	}
	return slices.ContainsFunc(*a.nodes.Load(), func(n lb.Neighbor) bool { return bytes.Equal(n.MAC, frame[6:12]) })
}

// giveMACOf makes a reply or a gratuitous frame give out the hardware address of another node,
// unless the name is empty. It returns false if that address is unknown. The Ethernet source is
// still this node, so that switches do not learn the other address on the wrong port. A reply to
// the other node itself keeps the hardware address of this node.
func (r *responder) giveMACOf(node lb.NodeName, frame []byte) bool {
	if node == "" {
		return true
	}
	nodes := *r.announcer.nodes.Load()
	i := slices.IndexFunc(nodes, func(n lb.Neighbor) bool { return n.Node == node && n.Link == r.index && len(n.MAC) == len(mac{}) })
	switch {
	case i < 0:
		return false
	case mac(nodes[i].MAC) == mac(frame[0:6]):
	case r.protocol == protocolARP:
		if mac(frame[32:38]) == r.mac { // in a gratuitous reply, the target hardware address equals that of the sender
			copy(frame[32:38], nodes[i].MAC)
		}
		copy(frame[22:28], nodes[i].MAC)
	default:
		copy(frame[80:86], nodes[i].MAC) // target link-layer address
		frame[56], frame[57] = 0, 0
		binary.BigEndian.PutUint16(frame[56:58], checksum(frame))
	}
	return true
}

// claimIn returns the address that a valid gratuitous frame announces, and the hardware address
// that it gives out.
func (r *responder) claimIn(frame []byte) (netip.Addr, net.HardwareAddr) {
	if r.protocol == protocolARP {
		return netip.AddrFrom4([4]byte(frame[38:42])), frame[22:28]
	}
	return netip.AddrFrom16([16]byte(frame[62:78])), advertisedMAC(frame)
}
