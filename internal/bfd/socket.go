package bfd

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/rawpacket"
)

// openSender opens the socket that sends the control packets of one session. It also returns the
// index of the session's link, or 0 if the session names no link.
func openSender(s lb.BFDSession) (fd, link int, err error) {
	device, local := s.VRF, s.Local
	if name := cmp.Or(s.Interface, s.Peer.Zone()); name != "" {
		device = name
		ifi, err := net.InterfaceByName(name)
		if err != nil {
			return 0, 0, fmt.Errorf("look up link %s: %w", name, err)
		}
		link = ifi.Index
	}
	if !local.IsValid() {
		local = unspecified(s.Peer.Is6())
	}
	fd, err = openUDP(s.Peer.Is6())
	if err != nil {
		return 0, 0, err
	}
	err = errors.Join(setOptions(fd, senderOptions(s.Peer.Is6())), bindToDevice(fd, device), bindSourcePort(fd, local, link))
	if err != nil {
		_ = unix.Close(fd)
		return 0, 0, err
	}
	return fd, link, nil
}

// bindSourcePort binds a socket to a free port from 49152 to 65535 (RFC 5881 section 4).
func bindSourcePort(fd int, local netip.Addr, link int) error {
	const lowest, count = 49152, 16384
	first, err := rand.IntN(count), error(unix.EADDRINUSE)
	for i := 0; i < count && errors.Is(err, unix.EADDRINUSE); i++ {
		err = unix.Bind(fd, sockaddr(netip.AddrPortFrom(local, uint16(lowest+(first+i)%count)), link))
	}
	if err != nil {
		return fmt.Errorf("bind to %s: %w", local, err)
	}
	return nil
}

func sendTo(fd int, b []byte, to unix.Sockaddr) error {
	if err := unix.Sendto(fd, b, unix.MSG_DONTWAIT, to); err != nil {
		return fmt.Errorf("send BFD packet: %w", err)
	}
	return nil
}

// option is a socket option with its value.
type option struct{ level, name, value int }

// internetworkControl is the traffic class of routing protocols (RFC 4594 section 3.2).
const internetworkControl = 6 << 5

// preferPublic is IPV6_PREFER_SRC_PUBLIC (linux/in6.h). BGP sets this option too, and the router
// expects BFD and BGP from the same source address.
const preferPublic = 2

// senderOptions returns the options of a socket for control packets, which need a TTL of 255 (RFC
// 5881 section 5). The socket only sends, so its receive buffer is minimal.
func senderOptions(ipv6 bool) []option {
	if ipv6 {
		return []option{
			{unix.SOL_SOCKET, unix.SO_RCVBUF, 0},
			{unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS, 255},
			{unix.IPPROTO_IPV6, unix.IPV6_TCLASS, internetworkControl},
			{unix.IPPROTO_IPV6, unix.IPV6_ADDR_PREFERENCES, preferPublic},
		}
	}
	return []option{
		{unix.SOL_SOCKET, unix.SO_RCVBUF, 0},
		{unix.IPPROTO_IP, unix.IP_TTL, 255},
		{unix.IPPROTO_IP, unix.IP_TOS, internetworkControl},
	}
}

func receiverOptions(ipv6 bool) []option {
	if ipv6 {
		return []option{
			{unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, 1},
			{unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO, 1},
			{unix.IPPROTO_IPV6, unix.IPV6_RECVHOPLIMIT, 1},
			{unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS, reflectedTTL}, // this socket sends nothing but the peer's own echo packets
		}
	}
	return []option{
		{unix.IPPROTO_IP, unix.IP_PKTINFO, 1},
		{unix.IPPROTO_IP, unix.IP_RECVTTL, 1},
		{unix.IPPROTO_IP, unix.IP_TTL, reflectedTTL},
	}
}

// openReceiver opens a listener's socket, with a filter that accepts packets from the given
// routers. The caller binds the socket afterwards, so that no packet arrives before the filter is
// attached.
func openReceiver(key listenerKey, routers []netip.Addr) (int, error) {
	fd, err := openUDP(key.ipv6)
	if err != nil {
		return 0, err
	}
	if err := errors.Join(setOptions(fd, receiverOptions(key.ipv6)), rawpacket.SetFilter(fd, receiveFilter(key, routers))); err != nil {
		_ = unix.Close(fd)
		return 0, err
	}
	return fd, nil
}

// receiveBuffer is the size of the receive buffer in bytes. The buffer holds the packets of
// thousands of sessions if this process stalls.
const receiveBuffer = 4 << 20

func openUDP(ipv6 bool) (int, error) {
	family := unix.AF_INET
	if ipv6 {
		family = unix.AF_INET6
	}
	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.IPPROTO_UDP)
	if err != nil {
		return 0, os.NewSyscallError("socket", err)
	}
	// With CAP_NET_ADMIN, the buffer may exceed net.core.rmem_max.
	if unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, receiveBuffer) != nil {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, receiveBuffer)
	}
	return fd, nil
}

func setOptions(fd int, options []option) error {
	for _, o := range options {
		if err := unix.SetsockoptInt(fd, o.level, o.name, o.value); err != nil {
			return fmt.Errorf("set socket option %d of level %d: %w", o.name, o.level, err)
		}
	}
	return nil
}

func bindToDevice(fd int, device string) error {
	if device == "" {
		return nil
	}
	if err := unix.BindToDevice(fd, device); err != nil {
		return fmt.Errorf("bind to link %s: %w", device, err)
	}
	return nil
}

func unspecified(ipv6 bool) netip.Addr {
	if ipv6 {
		return netip.IPv6Unspecified()
	}
	return netip.IPv4Unspecified()
}

// sockaddr converts an address to a socket address. link is the interface index, which only
// link-local IPv6 addresses need.
func sockaddr(a netip.AddrPort, link int) unix.Sockaddr {
	if a.Addr().Is4() {
		return &unix.SockaddrInet4{Port: int(a.Port()), Addr: a.Addr().As4()}
	}
	out := &unix.SockaddrInet6{Port: int(a.Port()), Addr: a.Addr().As16()}
	if a.Addr().IsLinkLocalUnicast() {
		out.ZoneId = uint32(link)
	}
	return out
}
