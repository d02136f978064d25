package bfd

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/rawpacket"
)

// reflectedTTL is the TTL with which this process returns a peer's echo packets. FRR sends its echo
// packets to our address, and expects them back with this TTL. All versions of FRR do this over
// IPv6, and versions before 9 also over IPv4. We receive these packets on a UDP socket.
const reflectedTTL = 254

// echoSender is the echo socket of one session.
//
// The peer's kernel has to forward our echo packets back to us (RFC 5881 section 4). So the
// destination IP address is our own, and the destination MAC address is the peer's. With a UDP
// socket, our kernel would deliver the packet locally. Our kernel would also drop the returned
// packet, because the source is our own address. A packet socket avoids both problems.
//
// RFC 5881 prefers a source address from another subnet, which avoids ICMP redirects. We use our
// own address, because routers with reverse path filtering drop packets from another subnet.
type echoSender struct {
	kernel   *kernel
	own      *listener // receives our echo packets; nil without echoMode
	peer     *listener // receives the peer's echo packets
	address  netip.Addr
	local    netip.Addr
	link     int                     // the index of the link to the peer
	to       *unix.SockaddrLinklayer // the peer's MAC address
	resolved time.Time               // when the MAC address was looked up
	packet   [64]byte
}

func (k *kernel) openEcho(s lb.BFDSession, control controlSocket) (echoSocket, error) {
	address := s.Peer.WithZone("")
	peer, err := k.listen(listenerKey{kind: peerEcho, ipv6: address.Is6(), device: s.VRF}, address)
	if err != nil {
		return nil, err
	}
	e := &echoSender{kernel: k, peer: peer, address: address}
	if s.Profile.EchoMode {
		if err := e.openOwn(s, control.link()); err != nil {
			e.close()
			return nil, err
		}
	}
	return e, nil
}

// openOwn opens the socket for our own echo packets.
func (e *echoSender) openOwn(s lb.BFDSession, bound int) error {
	link, local, err := echoRoute(s, bound)
	if err != nil {
		return fmt.Errorf("find the link to %s for echo packets: %w", s.Peer, err)
	}
	e.local, e.link = local, link.Index
	e.own, err = e.kernel.listen(listenerKey{kind: returnedEcho, ipv6: e.address.Is6(), device: link.Name}, e.address)
	return err
}

// echoRoute returns the link that the peer is on, and our address on that link.
func echoRoute(s lb.BFDSession, bound int) (*net.Interface, netip.Addr, error) {
	routes, err := netlink.RouteGetWithOptions(s.Peer.AsSlice(), &netlink.RouteGetOptions{OifIndex: bound, VrfName: s.VRF})
	switch {
	case err != nil:
		return nil, netip.Addr{}, err
	case len(routes) == 0 || routes[0].Gw != nil:
		return nil, netip.Addr{}, errors.New("the peer is not directly connected")
	}
	local := s.Local
	if !local.IsValid() {
		local, _ = netip.AddrFromSlice(routes[0].Src)
	}
	link, err := net.InterfaceByIndex(routes[0].LinkIndex)
	return link, local.Unmap().WithZone(""), err
}

func (e *echoSender) send(payload []byte) error {
	if err := e.resolve(time.Now()); err != nil {
		return err
	}
	return sendTo(e.own.fd, appendEchoPacket(e.packet[:0], e.local, payload), e.to)
}

// resolveEvery is the interval between lookups of the peer's MAC address, which may change.
const resolveEvery = time.Second

// resolve looks up the peer's MAC address in the neighbor table. The session's control packets keep
// that entry from expiring.
func (e *echoSender) resolve(now time.Time) error {
	if now.Sub(e.resolved) < resolveEvery {
		return nil
	}
	family := unix.AF_INET
	if e.address.Is6() {
		family = unix.AF_INET6
	}
	neighbors, err := netlink.NeighList(e.link, family)
	if err != nil {
		return fmt.Errorf("list neighbors: %w", err)
	}
	for _, n := range neighbors {
		if addr, ok := netip.AddrFromSlice(n.IP); ok && addr.Unmap() == e.address && len(n.HardwareAddr) == 6 {
			e.to = rawpacket.Address(e.link, etherType(e.address.Is6()), n.HardwareAddr)
			e.resolved = now
			return nil
		}
	}
	return fmt.Errorf("the neighbor table has no MAC address for %s", e.address)
}

func (e *echoSender) reflect(payload []byte, to netip.AddrPort, link int) error {
	return sendTo(e.peer.fd, payload, sockaddr(to, link))
}

func (e *echoSender) close() {
	if e.own != nil {
		e.kernel.release(e.own, e.address)
	}
	e.kernel.release(e.peer, e.address)
}

// The headers of an echo packet: IPv4 without options (RFC 791) or IPv6 without extensions (RFC
// 8200), and UDP (RFC 768).
const (
	ipv4Length = 20
	ipv6Length = 40
	udpLength  = 8
)

func ipLength(ipv6 bool) int {
	if ipv6 {
		return ipv6Length
	}
	return ipv4Length
}

// appendEchoPacket writes an echo packet into the empty buffer b. The source and the destination
// are both our own address.
func appendEchoPacket(b []byte, own netip.Addr, payload []byte) []byte {
	length := uint16(udpLength + len(payload))
	if own.Is6() {
		b = binary.BigEndian.AppendUint32(b, 6<<28|internetworkControl<<20)
		b = append(binary.BigEndian.AppendUint16(b, length), unix.IPPROTO_UDP, 255)
	} else {
		b = append(b, 4<<4|ipv4Length/4, internetworkControl)
		b = append(binary.BigEndian.AppendUint16(b, ipv4Length+length), 0, 0, 0, 0, 255, unix.IPPROTO_UDP, 0, 0)
	}
	b = append(append(b, own.AsSlice()...), own.AsSlice()...)
	if own.Is4() {
		binary.BigEndian.PutUint16(b[10:], rawpacket.Checksum(b))
	}
	udp := len(b)
	for _, field := range [...]uint16{echoPort, echoPort, length, 0} {
		b = binary.BigEndian.AppendUint16(b, field)
	}
	b = append(b, payload...)
	checksum := rawpacket.TransportChecksum(unix.IPPROTO_UDP, own, own, b[udp:])
	binary.BigEndian.PutUint16(b[udp+6:], cmp.Or(checksum, 0xffff)) // 0 would mean "no checksum"
	return b
}

// unwrapEcho removes the headers of a packet that has passed echoFilter.
func (a *arrival) unwrapEcho(ipv6 bool) bool {
	headers := ipLength(ipv6) + udpLength
	if len(a.payload) != headers+echoLength {
		return false
	}
	a.payload = a.payload[headers:]
	return true
}

// echoFilter accepts packets that look like our own echo packets. Such a packet goes to UDP port
// 3785, and its source equals its destination. It is not a fragment, and has no IPv4 options or
// IPv6 extension headers.
func echoFilter(ipv6 bool) []bpf.Instruction {
	// The offsets of the protocol and of the source address in the IP header.
	protocol, addresses := uint32(9), uint32(12)
	addressLength := uint32(4)
	if ipv6 {
		protocol, addresses = 6, 8
		addressLength = 16
	}
	drop := bpf.RetConstant{Val: 0}
	filter := []bpf.Instruction{
		bpf.LoadAbsolute{Off: protocol, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.IPPROTO_UDP, SkipTrue: 1},
		drop,
		bpf.LoadAbsolute{Off: uint32(ipLength(ipv6)) + 2, Size: 2},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: echoPort, SkipTrue: 1},
		drop,
	}
	if !ipv6 {
		filter = append(filter,
			bpf.LoadAbsolute{Off: 0, Size: 1},
			bpf.JumpIf{Cond: bpf.JumpEqual, Val: 4<<4 | ipv4Length/4, SkipTrue: 1}, drop,
			bpf.LoadAbsolute{Off: 6, Size: 2},
			bpf.JumpIf{Cond: bpf.JumpBitsNotSet, Val: 0x3fff, SkipTrue: 1}, drop)
	}
	for i := addresses; i < addresses+addressLength; i += 4 {
		filter = append(filter,
			bpf.LoadAbsolute{Off: i, Size: 4}, bpf.TAX{}, bpf.LoadAbsolute{Off: i + addressLength, Size: 4},
			bpf.JumpIfX{Cond: bpf.JumpEqual, SkipTrue: 1}, drop)
	}
	return append(filter, bpf.RetConstant{Val: 1 << 16})
}

// openEchoReceiver opens a packet socket on a link.
func openEchoReceiver(link string, ipv6 bool) (int, error) {
	ifi, err := net.InterfaceByName(link)
	if err != nil {
		return 0, fmt.Errorf("look up link %s for echo packets: %w", link, err)
	}
	fd, err := rawpacket.Open(unix.SOCK_DGRAM|unix.SOCK_NONBLOCK, ifi.Index, etherType(ipv6), echoFilter(ipv6))
	if err != nil {
		return 0, fmt.Errorf("open echo socket on %s: %w", link, err)
	}
	return fd, nil
}

func etherType(ipv6 bool) uint16 {
	if ipv6 {
		return unix.ETH_P_IPV6
	}
	return unix.ETH_P_IP
}
