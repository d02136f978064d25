package layer2

import (
	"encoding/binary"
	"maps"
	"net/netip"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// nodeMemory is how long the Announcer remembers the hardware address of another node after SetNodes last received that address. The Announcer
// must remember it, because the kernel forgets its neighbors while a link is down.
const nodeMemory = time.Hour

// neighbor is the hardware address of another node on a link, in comparable form.
type neighbor struct {
	node lb.NodeName
	link int
	mac  mac
}

// SetNodes sets the hardware addresses of the other nodes. Another node may receive a client's packet for a connection that its kube-proxy does not know.
// That node's kernel then tries to forward the packet, and sends a neighbor solicitation for the packet's IPv6 destination. The Announcer does not
// answer these solicitations.
//
// If that kernel got an answer, it would redirect the client to this node with an ICMPv6 Redirect (RFC 4861 section 8). It would keep sending
// Redirects even after this node has failed and the other node owns the address. The client would then keep using the failed node.
//
// SetNodes must be called from one goroutine.
func (a *Announcer) SetNodes(neighbors []lb.Neighbor) {
	nodes := maps.Clone(*a.nodes.Load())
	now := time.Now()
	for _, n := range neighbors {
		if len(n.MAC) == len(mac{}) {
			nodes[neighbor{n.Node, n.Link, mac(n.MAC)}] = now
		}
	}
	maps.DeleteFunc(nodes, func(_ neighbor, seen time.Time) bool { return now.Sub(seen) > nodeMemory })
	a.nodes.Store(&nodes)
}

// forwards reports whether the kernel of another node may have sent the solicitation in order to forward a packet. Such a solicitation has
// the link-local address of that node as its source. In contrast, when that node sends a packet of its own, the solicitation has the source
// address of that packet. The Announcer ignores solicitations for which forwards returns true.
//
// That node's kernel also uses its link-local address when it checks that a cached neighbor is still reachable, so the Announcer ignores these checks, too.
// The kernel then resolves the neighbor again from the start.
func (a *Announcer) forwards(frame []byte) bool {
	if len(frame) < ethernetLength+ipv6Length || !netip.AddrFrom16([16]byte(frame[22:38])).IsLinkLocalUnicast() {
		return false
	}
	for n := range *a.nodes.Load() {
		if n.mac == mac(frame[6:12]) {
			return true
		}
	}
	return false
}

// macOf returns the last known hardware address of another node on a local link. The result "known" is false if that node has no address
// on the link, or if several of its addresses were last seen at the same time.
func (a *Announcer) macOf(node lb.NodeName, link int) (last mac, known bool) {
	var newest time.Time
	for n, seen := range *a.nodes.Load() {
		if n.node == node && n.link == link && !seen.Before(newest) {
			last, known, newest = n.mac, seen.After(newest), seen
		}
	}
	return last, known
}

// replaceMAC puts the hardware address of the previous owner, whose speaker is absent, into a reply. The clients then keep using the owner's node, and no
// connection breaks. The Ethernet source is still this node, so that switches do not learn the owner's address on the wrong port. If the request comes
// from the owner's node itself, the reply keeps the hardware address of this node.
func (r *responder) replaceMAC(reply []byte, owner lb.NodeName) {
	m, known := r.announcer.macOf(owner, r.index)
	if !known || m == mac(reply[0:6]) {
		return
	}
	if r.protocol == protocolARP {
		copy(reply[22:28], m[:]) // sender hardware address
		return
	}
	copy(reply[80:86], m[:]) // target link-layer address
	reply[56], reply[57] = 0, 0
	binary.BigEndian.PutUint16(reply[56:58], checksum(reply))
}
