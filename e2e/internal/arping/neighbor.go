package arping

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"
)

// Types of ICMPv6 messages and their options (RFC 4861 section 4).
const (
	neighborSolicitation  = 135
	neighborAdvertisement = 136
	solicited             = 0x40
	sourceLinkAddress     = 1
	targetLinkAddress     = 2
)

// ndpSocket sends neighbor solicitations on one link, and receives the answers.
type ndpSocket struct {
	fd   int
	link *net.Interface
}

// openNDP opens a socket. A read on the socket waits no longer than the timeout.
func openNDP(link string, timeout time.Duration) (*ndpSocket, error) {
	ifi, err := net.InterfaceByName(link)
	if err != nil {
		return nil, fmt.Errorf("find link %s: %w", link, err)
	}
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.IPPROTO_ICMPV6)
	if err != nil {
		return nil, fmt.Errorf("open ICMPv6 socket: %w", err)
	}
	s := &ndpSocket{fd, ifi}
	limit := unix.NsecToTimeval(int64(timeout))
	err = errors.Join(
		unix.BindToDevice(fd, link),
		unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_HOPS, 255),
		unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &limit))
	if err != nil {
		s.close()
		return nil, fmt.Errorf("set up ICMPv6 socket on %s: %w", link, err)
	}
	return s, nil
}

func (s *ndpSocket) close() { _ = unix.Close(s.fd) }

// send sends a neighbor solicitation. The kernel chooses the source address, and writes the checksum.
func (s *ndpSocket) send(_, target netip.Addr) error {
	to := &unix.SockaddrInet6{ZoneId: uint32(s.link.Index), Addr: solicitedNode(target)}
	if err := unix.Sendto(s.fd, solicitation(target, s.link.HardwareAddr), 0, to); err != nil {
		return fmt.Errorf("send neighbor solicitation: %w", err)
	}
	return nil
}

// read waits for a packet. It returns false after the timeout, or if the packet is not an answer.
func (s *ndpSocket) read() (packet, bool, error) {
	message := make([]byte, 256)
	n, err := unix.Read(s.fd, message)
	switch {
	case errors.Is(err, unix.EAGAIN), errors.Is(err, unix.EINTR): // Go's scheduler sends signals
		return packet{}, false, nil
	case err != nil:
		return packet{}, false, fmt.Errorf("receive neighbor advertisement: %w", err)
	}
	p, ok := parseAdvertisement(message[:n])
	return p, ok, nil
}

// solicitedNode returns the solicited-node multicast address for a unicast address (RFC 4291
// section 2.7.1).
func solicitedNode(a netip.Addr) [16]byte {
	group := netip.MustParseAddr("ff02::1:ff00:0").As16()
	own := a.As16()
	copy(group[13:], own[13:])
	return group
}

func solicitation(target netip.Addr, mac net.HardwareAddr) []byte {
	message := append([]byte{neighborSolicitation, 0, 0, 0, 0, 0, 0, 0}, target.AsSlice()...)
	return append(append(message, sourceLinkAddress, 1), mac...)
}

// parseAdvertisement returns false if the message is not an answer to a solicitation. The answer to
// a multicast solicitation has the MAC address as its first option.
func parseAdvertisement(message []byte) (p packet, ok bool) {
	if len(message) < 32 || message[0] != neighborAdvertisement || message[4]&solicited == 0 || binary.BigEndian.Uint16(message[24:]) != targetLinkAddress<<8|1 {
		return p, false
	}
	return packet{mac: [6]byte(message[26:32]), address: netip.AddrFrom16([16]byte(message[8:24]))}, true
}
