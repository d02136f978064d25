// Package rawpacket has what all code needs that reads and builds packets itself: packet sockets,
// socket filters and the Internet checksum.
//
// It works with descriptors, because its users wait in different ways: in the poller of the Go
// runtime, in a poll of their own, or not at all.
package rawpacket

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"syscall"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// AllLinks stands for the index of a link.
const AllLinks = 0

// Open returns the descriptor of a packet socket, which needs CAP_NET_RAW: see packet(7). No packet
// bypasses the filter.
//
// The kind is unix.SOCK_RAW for frames, or unix.SOCK_DGRAM for their payload. It may include
// unix.SOCK_NONBLOCK.
func Open(kind, link int, etherType uint16, filter []bpf.Instruction) (int, error) {
	fd, err := unix.Socket(unix.AF_PACKET, kind|unix.SOCK_CLOEXEC, 0) // without a protocol, it receives nothing until it is bound
	if err != nil {
		return -1, os.NewSyscallError("socket", err)
	}
	err = SetFilter(fd, filter)
	if err == nil {
		err = os.NewSyscallError("bind", unix.Bind(fd, Address(link, etherType, nil)))
	}
	if err != nil {
		return -1, errors.Join(err, unix.Close(fd))
	}
	return fd, nil
}

// Address returns the address of a machine on a link, for a packet socket.
func Address(link int, etherType uint16, mac []byte) *unix.SockaddrLinklayer {
	var inNetworkOrder [2]byte
	binary.BigEndian.PutUint16(inNetworkOrder[:], etherType)
	a := &unix.SockaddrLinklayer{Ifindex: link, Protocol: binary.NativeEndian.Uint16(inNetworkOrder[:])}
	a.Halen = uint8(copy(a.Addr[:], mac))
	return a
}

// SetFilter replaces the filter of any socket.
func SetFilter(fd int, filter []bpf.Instruction) error {
	assembled, err := bpf.Assemble(filter)
	if err != nil {
		return fmt.Errorf("assemble socket filter: %w", err)
	}
	raw := make([]unix.SockFilter, len(assembled))
	for i, in := range assembled {
		raw[i] = unix.SockFilter{Code: in.Op, Jt: in.Jt, Jf: in.Jf, K: in.K}
	}
	program := unix.SockFprog{Len: uint16(len(raw)), Filter: &raw[0]}
	return os.NewSyscallError("setsockopt", unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &program))
}

// SetConnFilter is like SetFilter, for a socket that another goroutine may close.
func SetConnFilter(c syscall.Conn, filter []bpf.Instruction) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	var failure error
	closed := raw.Control(func(fd uintptr) { failure = SetFilter(int(fd), filter) })
	return errors.Join(closed, failure)
}
