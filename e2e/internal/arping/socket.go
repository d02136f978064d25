// Package arping sends ARP requests at a steady pace. It measures how long replies take, shows
// which hosts answer for an IPv4 or IPv6 address, and floods a network with requests. Its sockets
// belong to the network namespace of the process.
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

const (
	etherTypeARP = 0x0806
	frameLength  = 14 + 28
	opRequest    = 1
	opReply      = 2
)

// socket is a packet socket on one link.
type socket struct {
	fd      int
	mac     [6]byte
	receive uint32 // the ARP operation that the socket receives
}

// open opens a socket for sending. If the parameter "receive" is not 0, the socket also receives
// ARP packets with that operation. A read waits no longer than the timeout.
func open(link string, receive uint32, timeout time.Duration) (*socket, error) {
	ifi, err := net.InterfaceByName(link)
	if err != nil {
		return nil, fmt.Errorf("find link %s: %w", link, err)
	}
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open packet socket on %s: %w", link, err)
	}
	s := &socket{fd: fd, mac: [6]byte(ifi.HardwareAddr), receive: receive}
	to := &unix.SockaddrLinklayer{Ifindex: ifi.Index}
	if receive != 0 {
		to.Protocol = etherTypeARP>>8 | etherTypeARP&0xff<<8 // in network byte order: packet(7)
	}
	filter := only(receive)
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	limit := unix.NsecToTimeval(int64(timeout))
	err = errors.Join(
		unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &program),
		unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &limit),
		unix.Bind(fd, to))
	if err != nil {
		s.close()
		return nil, fmt.Errorf("set up packet socket on %s: %w", link, err)
	}
	return s, nil
}

// only(operation) returns a filter that accepts ARP packets with this operation, and drops all others.
func only(operation uint32) []unix.SockFilter {
	return []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_H | unix.BPF_ABS, K: 20},                       // load the operation
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, Jt: 0, Jf: 1, K: operation}, // if it differs, skip the next instruction
		{Code: unix.BPF_RET | unix.BPF_K, K: 1 << 16},
		{Code: unix.BPF_RET | unix.BPF_K, K: 0},
	}
}

func (s *socket) close() { _ = unix.Close(s.fd) }

// send sends a broadcast ARP request (RFC 826).
func (s *socket) send(sender, target netip.Addr) error {
	if _, err := unix.Write(s.fd, request(s.mac, sender, target)); err != nil {
		return fmt.Errorf("send ARP request: %w", err)
	}
	return nil
}

// read waits for a packet. It returns false after the timeout, or if the packet has another operation.
func (s *socket) read() (packet, bool, error) {
	frame := make([]byte, 256)
	n, err := unix.Read(s.fd, frame)
	for errors.Is(err, unix.EINTR) { // Go's scheduler sends signals
		n, err = unix.Read(s.fd, frame)
	}
	if errors.Is(err, unix.EAGAIN) {
		return packet{}, false, nil
	}
	if err != nil {
		return packet{}, false, fmt.Errorf("receive ARP reply: %w", err)
	}
	p, ok := parse(frame[:n], s.receive)
	return p, ok, nil
}

var broadcast = [6]byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}

func request(mac [6]byte, sender, target netip.Addr) []byte {
	return frame(opRequest, broadcast, packet{mac: mac, address: sender, receiver: target})
}

// frame returns an Ethernet frame with a packet. In a reply, the target hardware address is the
// destination MAC address.
func frame(operation byte, to [6]byte, p packet) []byte {
	frame := make([]byte, frameLength)
	copy(frame, to[:])
	copy(frame[6:], p.mac[:])
	binary.BigEndian.PutUint16(frame[12:], etherTypeARP)
	copy(frame[14:], []byte{0, 1, 8, 0, 6, 4, 0, operation})
	copy(frame[22:], p.mac[:])
	copy(frame[28:], p.address.AsSlice())
	if operation == opReply {
		copy(frame[32:], to[:])
	}
	copy(frame[38:], p.receiver.AsSlice())
	return frame
}

// packet is an ARP packet. The fields "mac" and "address" identify the sender, and the field
// "receiver" is the target IP address.
type packet struct {
	mac      [6]byte
	address  netip.Addr
	receiver netip.Addr
}

// isGratuitous reports whether the sender announces its own address, and neither asks nor answers.
func (p packet) isGratuitous() bool { return p.address == p.receiver }

func parse(frame []byte, operation uint32) (p packet, ok bool) {
	if len(frame) < frameLength || binary.BigEndian.Uint16(frame[12:]) != etherTypeARP || uint32(binary.BigEndian.Uint16(frame[20:])) != operation {
		return p, false
	}
	return packet{[6]byte(frame[22:28]), netip.AddrFrom4([4]byte(frame[28:32])), netip.AddrFrom4([4]byte(frame[38:42]))}, true
}
