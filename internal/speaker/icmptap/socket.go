package icmptap

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/rawpacket"
)

// socket is one packet socket for all links and protocols.
//
// The kernel runs the filter of such a socket before it handles a packet, and copies only what
// passes. A socket for IP alone may get its turn after the IP layer, which then has to copy each
// packet that it forwards.
type socket struct {
	*os.File
	raw syscall.RawConn
}

func openSocket(filter []bpf.Instruction) (*socket, error) {
	fd, err := rawpacket.Open(unix.SOCK_DGRAM|unix.SOCK_NONBLOCK, rawpacket.AllLinks, unix.ETH_P_ALL, filter)
	if err != nil {
		return nil, err
	}
	// The option saves a copy of each packet that is sent. Before Linux 4.20, the filter drops
	// these copies.
	_ = unix.SetsockoptInt(fd, unix.SOL_PACKET, unix.PACKET_IGNORE_OUTGOING, 1)
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, 1<<20) // the default works, too
	s := &socket{File: os.NewFile(uintptr(fd), "packet:icmp")}
	if s.raw, err = s.SyscallConn(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// receive waits for an IP packet.
func (s *socket) receive(buffer []byte) ([]byte, Arrival, error) {
	var n int
	var from unix.Sockaddr
	var receiveErr error
	err := s.raw.Read(func(fd uintptr) (done bool) {
		n, from, receiveErr = unix.Recvfrom(int(fd), buffer, 0)
		return !errors.Is(receiveErr, unix.EAGAIN)
	})
	if err != nil || receiveErr != nil {
		return nil, Arrival{}, errors.Join(err, receiveErr)
	}
	hop, isLink := from.(*unix.SockaddrLinklayer)
	if !isLink {
		return nil, Arrival{}, fmt.Errorf("a packet has a sender of type %T", from)
	}
	length := min(int(hop.Halen), len(hop.Addr))
	return buffer[:n], Arrival{Link: hop.Ifindex, From: hop.Addr[:length]}, nil
}

// send does not wait for a link whose queue is full.
func (s *socket) send(m Message, link int, machines []net.HardwareAddr) error {
	etherType := uint16(unix.ETH_P_IP)
	if m.To.Is6() {
		etherType = unix.ETH_P_IPV6
	}
	packet := m.Packet()
	var sendErr error
	err := s.raw.Control(func(fd uintptr) {
		for _, mac := range machines {
			failure := unix.Sendto(int(fd), packet, 0, rawpacket.Address(link, etherType, mac))
			sendErr = cmp.Or(sendErr, failure)
		}
	})
	return errors.Join(err, sendErr)
}

// span is a range of the last 32 bits of addresses.
type span struct{ first, last uint32 }

// maxSpans limits the length of the filter.
const maxSpans = 64

func lastWord(a netip.Addr) uint32 {
	bytes := a.As16()
	return binary.BigEndian.Uint32(bytes[12:])
}

// spansOf covers the addresses. If they are scattered, it covers some of the gaps, too.
func spansOf(addresses []netip.Addr) []span {
	words := make([]uint32, len(addresses))
	for i, a := range addresses {
		words[i] = lastWord(a)
	}
	slices.Sort(words)
	for gap := uint32(1); ; gap *= 2 {
		var spans []span
		for _, w := range words {
			if n := len(spans); n > 0 && w-spans[n-1].last <= gap {
				spans[n-1].last = w
			} else {
				spans = append(spans, span{w, w})
			}
		}
		if len(spans) <= maxSpans {
			return spans
		}
	}
}

// newFilter passes the messages of a kind for the targets that were sent to this node's MAC
// address. It ends for TCP and UDP after five instructions, or six with IPv6.
func newFilter(kind Kind, targets []span, flooders []netip.Addr) []bpf.Instruction {
	const vlanID = 0xfff
	drop := bpf.RetConstant{}
	ipv4 := familyFilter(layout{protocol: 9, source: 12, target: 16, message: Header4}, unix.IPPROTO_ICMP, kind.IPv4)
	ipv6 := familyFilter(layout{protocol: 6, source: 20, target: 36, message: Header6}, unix.IPPROTO_ICMPV6, kind.IPv6)
	program := slices.Concat(
		[]bpf.Instruction{
			bpf.LoadExtension{Num: bpf.ExtProto},
			bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.ETH_P_IP, SkipFalse: uint8(len(ipv4) + 1)},
		},
		ipv4,
		[]bpf.Instruction{bpf.Jump{Skip: uint32(len(ipv6) + 2)}},
		require(unix.ETH_P_IPV6),
		ipv6,
	)
	for _, a := range flooders {
		program = append(program, bpf.JumpIf{Cond: bpf.JumpEqual, Val: lastWord(a), SkipFalse: 1}, drop)
	}
	program = append(program, bpf.LoadExtension{Num: bpf.ExtType})
	program = append(program, require(unix.PACKET_HOST)...)
	// A packet with the tag of a VLAN comes again on the link of that VLAN, if the node has one.
	// Old kernels leave the ID in place then.
	program = append(program,
		bpf.LoadExtension{Num: bpf.ExtVLANTagPresent},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: 0, SkipTrue: 3},
		bpf.LoadExtension{Num: bpf.ExtVLANTag},
		bpf.JumpIf{Cond: bpf.JumpBitsSet, Val: vlanID, SkipFalse: 1},
		drop,
		bpf.TXA{},
	)
	for _, s := range targets {
		program = append(program,
			bpf.JumpIf{Cond: bpf.JumpGreaterThan, Val: s.last, SkipTrue: 2},
			bpf.JumpIf{Cond: bpf.JumpGreaterOrEqual, Val: s.first, SkipFalse: 1},
			bpf.RetConstant{Val: maxPacket + 1}, // one more shows that a packet is too long
		)
	}
	return append(program, drop)
}

// layout has offsets in an IP packet. Those of the addresses point to their last 32 bits.
type layout struct{ protocol, source, target, message uint32 }

// familyFilter drops all but one kind of message. It leaves the target in the register X, and the
// source in A.
func familyFilter(at layout, icmp uint32, typeAndCode [2]byte) []bpf.Instruction {
	return slices.Concat(
		[]bpf.Instruction{bpf.LoadAbsolute{Off: at.protocol, Size: 1}},
		require(icmp),
		[]bpf.Instruction{bpf.LoadAbsolute{Off: at.message, Size: 2}},
		require(uint32(binary.BigEndian.Uint16(typeAndCode[:]))),
		[]bpf.Instruction{bpf.LoadAbsolute{Off: at.target, Size: 4}, bpf.TAX{}, bpf.LoadAbsolute{Off: at.source, Size: 4}},
	)
}

// require drops the packet unless the register A has a value.
func require(value uint32) []bpf.Instruction {
	return []bpf.Instruction{bpf.JumpIf{Cond: bpf.JumpEqual, Val: value, SkipTrue: 1}, bpf.RetConstant{}}
}
