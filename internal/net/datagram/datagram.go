// Package datagram sends and receives datagrams with less CPU time than package net.
//
// For each system call of package net, the Go runtime may wake a thread. That thread then checks for a while whether the call blocks. In a process that is
// mostly idle, this check costs more than the call itself. The system calls of this package never block, so they can bypass the runtime.
// For the same reason, internal/l2/driver uses a timer of the kernel.
package datagram

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Socket is a UDP or raw socket. The zone of a link-local address is the index of its link.
type Socket struct {
	conn   syscall.RawConn
	family uint16
}

// New returns the Socket of a connection. c is a [net.UDPConn], or an [os.File]. Only Receive needs a non-blocking socket.
func New(c syscall.Conn) (Socket, error) {
	conn, err := c.SyscallConn()
	if err != nil {
		return Socket{}, err
	}
	var family int
	var failure error
	if err := conn.Control(func(fd uintptr) { family, failure = unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_DOMAIN) }); err != nil {
		return Socket{}, err
	}
	if failure != nil {
		return Socket{}, fmt.Errorf("read the family of a socket: %w", failure)
	}
	return Socket{conn, uint16(family)}, nil
}

// Send sends a datagram. For raw sockets, use port 0. Send returns an error if the send buffer is full. The error is a [net.OpError], as in package
// net, because memberlist suspects a member only after an error of this type.
func (s Socket) Send(datagram []byte, to netip.AddrPort) error {
	addr, failure := s.encode(to), syscall.Errno(0)
	err := s.conn.Control(func(fd uintptr) {
		_, _, failure = unix.RawSyscall6(unix.SYS_SENDTO, fd, uintptr(unsafe.Pointer(unsafe.SliceData(datagram))), uintptr(len(datagram)),
			unix.MSG_DONTWAIT, uintptr(unsafe.Pointer(&addr)), unsafe.Sizeof(addr))
	})
	if err == nil && failure != 0 {
		err = &net.OpError{Op: "write", Net: "udp", Addr: net.UDPAddrFromAddrPort(to), Err: failure}
	}
	return err
}

// Receive waits for the next datagram, and returns its length and sender.
func (s Socket) Receive(buffer []byte) (n int, from netip.AddrPort, err error) {
	closed := s.conn.Read(func(fd uintptr) bool {
		n, from, err = s.receive(fd, buffer)
		return !errors.Is(err, unix.EAGAIN)
	})
	return n, from, cmp.Or(closed, err)
}

// ReceiveQueued is like Receive, but does not block. It returns an error if no datagram is queued.
func (s Socket) ReceiveQueued(buffer []byte) (n int, from netip.AddrPort, err error) {
	closed := s.conn.Control(func(fd uintptr) { n, from, err = s.receive(fd, buffer) })
	return n, from, cmp.Or(closed, err)
}

func (s Socket) receive(fd uintptr, buffer []byte) (int, netip.AddrPort, error) {
	var addr sockaddr
	size := uint32(unsafe.Sizeof(addr))
	n, _, err := unix.RawSyscall6(unix.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(unsafe.SliceData(buffer))), uintptr(len(buffer)),
		unix.MSG_DONTWAIT, uintptr(unsafe.Pointer(&addr)), uintptr(unsafe.Pointer(&size)))
	if err != 0 {
		return 0, netip.AddrPort{}, os.NewSyscallError("recvfrom", err)
	}
	return int(n), s.decode(addr), nil
}

// sockaddr is a struct sockaddr_in or sockaddr_in6: see ip(7) and ipv6(7).
type sockaddr [unix.SizeofSockaddrInet6]byte

func (s Socket) encode(a netip.AddrPort) (out sockaddr) {
	binary.NativeEndian.PutUint16(out[:], s.family)
	binary.BigEndian.PutUint16(out[2:], a.Port())
	if s.family == unix.AF_INET {
		copy(out[4:8], a.Addr().Unmap().AsSlice())
	} else {
		ip := a.Addr().As16()
		copy(out[8:24], ip[:])
		if zone := a.Addr().Zone(); zone != "" {
			link, _ := strconv.ParseUint(zone, 10, 32)
			binary.NativeEndian.PutUint32(out[24:], uint32(link))
		}
	}
	return out
}

func (s Socket) decode(a sockaddr) netip.AddrPort {
	ip := netip.AddrFrom16([16]byte(a[8:24])).Unmap()
	if s.family == unix.AF_INET {
		ip = netip.AddrFrom4([4]byte(a[4:8]))
	} else if link := binary.NativeEndian.Uint32(a[24:]); link != 0 {
		ip = ip.WithZone(strconv.FormatUint(uint64(link), 10))
	}
	return netip.AddrPortFrom(ip, binary.BigEndian.Uint16(a[2:]))
}
