package datagram

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// networkControl is the traffic class CS6 (RFC 4594 section 3.2).
const networkControl = 6 << 5

// MarkAsControl gives the packets of a socket the class of routing protocols, so that a switch may
// let them pass a queue. Unmarked packets work, too, so errors are ignored. A network that drops
// the class cuts pings and gossip together. It suits net.Dialer.Control.
func MarkAsControl(_, _ string, socket syscall.RawConn) error {
	_ = socket.Control(func(fd uintptr) { // an IPv6 socket can carry IPv4, too
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_TOS, networkControl)
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_IPV6, unix.IPV6_TCLASS, networkControl)
	})
	return nil
}

// MarkOpenAsControl is [MarkAsControl] for a socket that is open. A listener passes the class on to
// its connections.
func MarkOpenAsControl(socket syscall.Conn) {
	if raw, err := socket.SyscallConn(); err == nil {
		_ = MarkAsControl("", "", raw)
	}
}
