// Package datagram sends and receives datagrams with less CPU time than package net.
//
// For each system call of package net, the Go runtime may wake a thread. That thread then checks
// for a while whether the call blocks. In a process that is mostly idle, this check costs more than
// the call itself. The system calls of this package never block, so they can bypass the runtime.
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

// Socket is a UDP socket that the runtime polls. The zone of a link-local address is the index of
// its link.
type Socket struct {
	conn syscall.RawConn
	// raw is valid only in the callbacks of conn.
	raw Raw
}

// New returns the Socket of a [net.UDPConn].
func New(c syscall.Conn) (Socket, error) {
	conn, err := c.SyscallConn()
	if err != nil {
		return Socket{}, err
	}
	s := Socket{conn: conn}
	var failure error
	closed := conn.Control(func(fd uintptr) { s.raw, failure = NewRaw(fd) })
	return s, cmp.Or(closed, failure)
}

// Send sends a datagram. It returns an error if the send buffer is full. The error is a
// [net.OpError], as in package net, because memberlist suspects a member only after an error of
// this type.
func (s Socket) Send(datagram []byte, to netip.AddrPort) error {
	var failure error
	closed := s.conn.Control(func(uintptr) { failure = s.raw.Send(datagram, to) })
	if failure != nil {
		return &net.OpError{Op: "write", Net: "udp", Addr: net.UDPAddrFromAddrPort(to), Err: failure}
	}
	return closed
}

// Receive waits for the next datagram, and returns its length and sender.
func (s Socket) Receive(buffer []byte) (n int, from netip.AddrPort, err error) {
	closed := s.conn.Read(func(uintptr) bool {
		n, from, err = s.raw.Receive(buffer)
		return !errors.Is(err, unix.EAGAIN)
	})
	return n, from, cmp.Or(closed, os.NewSyscallError("recvfrom", err))
}

// Raw is the descriptor of a UDP or raw socket, which the caller keeps open. Its methods neither
// block nor allocate memory.
type Raw struct {
	fd     uintptr
	family uint16
}

// NewRaw returns the Raw of a descriptor.
func NewRaw(fd uintptr) (Raw, error) {
	family, err := unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_DOMAIN)
	if err != nil {
		return Raw{}, fmt.Errorf("read the family of a socket: %w", err)
	}
	return Raw{fd, uint16(family)}, nil
}

// Send sends a datagram. For raw sockets, use port 0.
func (s Raw) Send(datagram []byte, to netip.AddrPort) error {
	addr := s.encode(to)
	_, _, err := unix.RawSyscall6(unix.SYS_SENDTO, s.fd, uintptr(unsafe.Pointer(unsafe.SliceData(datagram))), uintptr(len(datagram)),
		unix.MSG_DONTWAIT, uintptr(unsafe.Pointer(&addr)), unsafe.Sizeof(addr))
	if err != 0 {
		return err
	}
	return nil
}

// Receive returns the length and the sender of the next datagram, or [unix.EAGAIN] if none is queued.
func (s Raw) Receive(buffer []byte) (int, netip.AddrPort, error) {
	var addr sockaddr
	size := uint32(unsafe.Sizeof(addr))
	n, _, err := unix.RawSyscall6(unix.SYS_RECVFROM, s.fd, uintptr(unsafe.Pointer(unsafe.SliceData(buffer))), uintptr(len(buffer)),
		unix.MSG_DONTWAIT, uintptr(unsafe.Pointer(&addr)), uintptr(unsafe.Pointer(&size)))
	if err != 0 {
		return 0, netip.AddrPort{}, err
	}
	return int(n), s.decode(addr), nil
}

// sockaddr is a struct sockaddr_in or sockaddr_in6: see ip(7) and ipv6(7).
type sockaddr [unix.SizeofSockaddrInet6]byte

func (s Raw) encode(a netip.AddrPort) (out sockaddr) {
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

func (s Raw) decode(a sockaddr) netip.AddrPort {
	ip := netip.AddrFrom16([16]byte(a[8:24])).Unmap()
	if s.family == unix.AF_INET {
		ip = netip.AddrFrom4([4]byte(a[4:8]))
	} else if link := binary.NativeEndian.Uint32(a[24:]); link != 0 {
		ip = ip.WithZone(strconv.FormatUint(uint64(link), 10))
	}
	return netip.AddrPortFrom(ip, binary.BigEndian.Uint16(a[2:]))
}
