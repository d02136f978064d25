package simulator

import "net/netip"

// The last byte of an address says what has it.
const (
	routerHost    = 1
	firstNodeHost = 10
	firstPoolHost = 100
	strangerHost  = 200
	furtherHost   = 205
	lastPoolHost  = 209
)

var linkNames = [...]string{"eth0", "eth1"}

// address returns an address in the network of a link.
func (w *world) address(link, host int) netip.Addr {
	if w.IPv6 {
		return netip.AddrFrom16([16]byte{0: 0xfd, 3: byte(link), 15: byte(host)})
	}
	return netip.AddrFrom4([4]byte{10, byte(link), 0, byte(host)})
}

// partsOf returns the arguments of world.address for an address. A link-local address has no link.
func partsOf(a netip.Addr) (link, host int) {
	b := a.As16()
	if a.Is4() {
		return int(b[13]), int(b[15])
	}
	return int(b[3]), int(b[15])
}

func (w *world) addressOf(n *node, link int) netip.Addr {
	return w.address(link, firstNodeHost+n.index)
}

func (w *world) hasAddress(link int) bool { return link == 0 || w.Topology != PlainLink }

// prefixesOf returns all addresses of a link of a node.
func (w *world) prefixesOf(n *node, link int) (out []netip.Prefix) {
	bits := 24
	if w.IPv6 {
		bits = 64
	}
	if w.hasAddress(link) {
		out = append(out, netip.PrefixFrom(w.addressOf(n, link), bits))
	}
	if w.IPv6 {
		linkLocal := netip.AddrFrom16([16]byte{0: 0xfe, 1: 0x80, 14: byte(link), 15: byte(firstNodeHost + n.index)})
		out = append(out, netip.PrefixFrom(linkLocal, bits))
	}
	return out
}
