package signs

import (
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/rawpacket"
)

const (
	// The source ports lie above the usual ephemeral ones. They take turns, because connection
	// tracking remembers the translation of a port for two minutes, also without the rules.
	firstSourcePort = 61000
	sourcePorts     = 4000
	synLength       = 20
	// neighborTime is how long the packet may wait for ARP or NDP.
	neighborTime = 50 * time.Millisecond
)

var errNotTraced = errors.New("no packet has reached a link")

// kernelTracer sends a TCP SYN, and asks for the timestamp of the moment in which it reaches a link.
// With that, the kernel returns the packet as netfilter has left it (SOF_TIMESTAMPING_TX_SCHED in
// Documentation/networking/timestamping.rst). So nothing has to answer. The packet goes one hop at
// most, and opens no connection.
type kernelTracer struct{ turn uint16 }

func newKernelTracer() *kernelTracer { return &kernelTracer{turn: rand.N[uint16](sourcePorts)} }

func (k *kernelTracer) trace(target netip.AddrPort) (netip.Addr, error) {
	if !target.IsValid() {
		return netip.Addr{}, errNotTraced
	}
	conn, err := net.DialIP("ip:6", nil, &net.IPAddr{IP: target.Addr().AsSlice()})
	if err != nil {
		return netip.Addr{}, err
	}
	defer conn.Close()
	raw, err := conn.SyscallConn()
	if err != nil {
		return netip.Addr{}, err
	}
	source, err := netip.ParseAddr(conn.LocalAddr().String())
	if err != nil {
		return netip.Addr{}, err
	}
	k.turn = (k.turn + 1) % sourcePorts
	segment := syn(netip.AddrPortFrom(source, firstSourcePort+k.turn), target)
	var sentTo netip.Addr
	controlErr := raw.Control(func(fd uintptr) { sentTo, err = send(int(fd), segment, target.Addr()) })
	return sentTo, errors.Join(controlErr, err)
}

// syn returns a TCP header without options (RFC 9293, section 3.1).
func syn(from, to netip.AddrPort) []byte {
	segment := make([]byte, synLength)
	binary.BigEndian.PutUint16(segment[0:], from.Port())
	binary.BigEndian.PutUint16(segment[2:], to.Port())
	segment[12] = synLength / 4 << 4
	segment[13] = 0x02 // SYN
	checksum := rawpacket.TransportChecksum(unix.IPPROTO_TCP, from.Addr(), to.Addr(), segment)
	binary.BigEndian.PutUint16(segment[16:], checksum)
	return segment
}

// send writes a segment to a connected raw socket, and returns its destination on the link.
func send(fd int, segment []byte, to netip.Addr) (netip.Addr, error) {
	level, hopLimit := unix.IPPROTO_IP, unix.IP_TTL
	if to.Is6() {
		level, hopLimit = unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS
	}
	err := errors.Join(
		unix.SetsockoptInt(fd, level, hopLimit, 1),
		unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPING, unix.SOF_TIMESTAMPING_TX_SCHED),
	)
	if err != nil {
		return netip.Addr{}, err
	}
	if _, err := unix.Write(fd, segment); err != nil {
		return netip.Addr{}, err
	}
	// If the wait fails, so does the read.
	_, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd)}}, int(neighborTime.Milliseconds()))
	frame := make([]byte, 256)
	n, _, err := unix.Recvfrom(fd, frame, unix.MSG_ERRQUEUE)
	if err != nil {
		return netip.Addr{}, err
	}
	// The header of the link has any length. Both IP headers end with the destination.
	end := n - len(segment)
	start := end - to.BitLen()/8
	if start < 0 {
		return netip.Addr{}, errNotTraced
	}
	sentTo, _ := netip.AddrFromSlice(frame[start:end])
	return sentTo, nil
}

func (*kernelTracer) connects(ctx context.Context, target netip.AddrPort) bool {
	dialer := net.Dialer{Timeout: connectTime}
	conn, err := dialer.DialContext(ctx, "tcp", target.String())
	if err != nil {
		return false
	}
	_ = conn.Close()
	return true
}
