package bfd

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/rawpacket"
)

// The UDP ports of RFC 5881 section 4 and RFC 5883 section 5.
const (
	singleHopPort = 3784
	echoPort      = 3785
	multiHopPort  = 4784
)

// kernel is the transport used in production. One thread polls all sockets, so that an arriving
// packet wakes that thread directly.
type kernel struct {
	wakeup    int // an eventfd, open until the process ends
	listeners map[listenerKey]*listener
	polled    []unix.PollFd // first the eventfd, then the sockets of the listeners

	closedDrops uint64 // packets that the kernel dropped for listeners that are now closed
}

func newKernel() (*kernel, error) {
	wakeup, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	if err != nil {
		return nil, fmt.Errorf("open eventfd: %w", err)
	}
	k := &kernel{wakeup: wakeup, listeners: map[listenerKey]*listener{}}
	k.updatePolled()
	return k, nil
}

func (k *kernel) wake() {
	_, _ = unix.Write(k.wakeup, binary.NativeEndian.AppendUint64(nil, 1))
}

func (k *kernel) wait(until time.Time) {
	var timeout *unix.Timespec
	if !until.IsZero() {
		t := unix.NsecToTimespec(max(0, time.Until(until).Nanoseconds()))
		timeout = &t
	}
	_, _ = unix.Ppoll(k.polled, timeout, nil) // an error is harmless: it causes a round with nothing to do
	if k.polled[0].Revents != 0 {
		var count [8]byte
		_, _ = unix.Read(k.wakeup, count[:])
	}
}

func (k *kernel) receive(handle func(*arrival)) {
	for _, l := range k.listeners {
		l.receive(handle)
	}
}

func (k *kernel) filtered() uint64 {
	drops := k.closedDrops
	for _, l := range k.listeners {
		drops += l.kernelDrops()
	}
	return drops
}

// listenerKey identifies a listener. There is one listener for each kind, IP family and device. For
// our own echo packets, the device is a link. For all other packets, it is a VRF.
type listenerKey struct {
	kind   kind
	ipv6   bool
	device string
}

func (k listenerKey) port() uint16 {
	return [...]uint16{singleHop: singleHopPort, multiHop: multiHopPort, returnedEcho: echoPort, peerEcho: echoPort}[k.kind]
}

// listener is a socket that receives the packets of all sessions that have the same listenerKey.
type listener struct {
	listenerKey
	fd int
	// routers holds the router address of each session that uses the listener.
	routers []netip.Addr
	payload [128]byte
	control [256]byte
	arrival arrival
}

// listen returns the listener for the packets of a router. It opens the listener if no session uses
// it yet. If the device of an open listener was replaced, the listener gets a new socket, which all
// its sessions use from then on.
func (k *kernel) listen(key listenerKey, router netip.Addr) (*listener, error) {
	l := k.listeners[key]
	if l == nil {
		l = &listener{listenerKey: key}
	}
	renewed := &listener{listenerKey: key, fd: l.fd, routers: append(slices.Clone(l.routers), router)}
	if len(l.routers) > 0 && !l.isStale() {
		if err := renewed.updateFilter(); err != nil {
			return nil, err
		}
		l.routers = renewed.routers
		return l, nil
	}
	if err := renewed.open(k.samePort(key)); err != nil {
		return nil, err
	}
	if len(l.routers) > 0 {
		k.close(l)
	}
	l.fd = renewed.fd
	l.routers = renewed.routers
	k.listeners[key] = l
	k.updatePolled()
	return l, nil
}

// release removes a session from a listener. It closes the listener when no session is left.
func (k *kernel) release(l *listener, router netip.Addr) {
	i := slices.Index(l.routers, router)
	l.routers = slices.Delete(l.routers, i, i+1)
	if len(l.routers) > 0 {
		_ = l.updateFilter() // if this fails, the old filter still accepts all remaining routers
		return
	}
	k.close(l)
	delete(k.listeners, l.listenerKey)
	k.updatePolled()
}

func (k *kernel) close(l *listener) {
	k.closedDrops += l.kernelDrops()
	_ = unix.Close(l.fd)
}

// samePort returns the sockets of our listeners that use the same port as key.
func (k *kernel) samePort(key listenerKey) []int {
	var out []int
	for _, l := range k.listeners {
		if l.kind == key.kind && l.ipv6 == key.ipv6 {
			out = append(out, l.fd)
		}
	}
	return out
}

func (k *kernel) updatePolled() {
	k.polled = append(k.polled[:0], unix.PollFd{Fd: int32(k.wakeup), Events: unix.POLLIN})
	for _, l := range k.listeners {
		k.polled = append(k.polled, unix.PollFd{Fd: int32(l.fd), Events: unix.POLLIN})
	}
}

// isStale reports whether the listener's device was deleted. A new device with the same name does
// not help, because the kernel does not bind the socket to the new device.
func (l *listener) isStale() bool {
	if l.device == "" {
		return false
	}
	device, err := net.InterfaceByName(l.device)
	return err != nil || device.Index != l.boundTo()
}

// boundTo returns the index of the device that the socket is bound to.
func (l *listener) boundTo() int {
	if l.kind != returnedEcho {
		index, _ := unix.GetsockoptInt(l.fd, unix.SOL_SOCKET, unix.SO_BINDTOIFINDEX)
		return index
	}
	address, _ := unix.Getsockname(l.fd)
	if link, ok := address.(*unix.SockaddrLinklayer); ok {
		return link.Ifindex
	}
	return 0
}

func (l *listener) open(samePort []int) (err error) {
	if l.kind == returnedEcho {
		l.fd, err = openEchoReceiver(l.device, l.ipv6)
		return err
	}
	l.fd, err = openReceiver(l.listenerKey, l.routers)
	if err != nil {
		return fmt.Errorf("open BFD socket: %w", err)
	}
	err = errors.Join(
		bindToDevice(l.fd, l.device),
		bindShared(l.fd, samePort, netip.AddrPortFrom(unspecified(l.ipv6), l.port())))
	if err == nil {
		return nil
	}
	_ = unix.Close(l.fd)
	if errors.Is(err, unix.EADDRINUSE) {
		err = errors.New("the port is in use, probably by another BFD daemon on this node")
	}
	return fmt.Errorf("listen on UDP port %d: %w", l.port(), err)
}

// bindShared binds a socket to a port that our listeners on other devices already use. Linux allows
// this only if all these sockets have SO_REUSEADDR. The option is set only during the bind, so that
// another daemon cannot share the port later and silently take our packets.
func bindShared(fd int, samePort []int, address netip.AddrPort) error {
	share := func(value int) (err error) {
		if len(samePort) == 0 {
			return nil
		}
		for _, fd := range append(samePort, fd) {
			err = errors.Join(err, setOptions(fd, []option{{unix.SOL_SOCKET, unix.SO_REUSEADDR, value}}))
		}
		return err
	}
	return errors.Join(share(1), unix.Bind(fd, sockaddr(address, 0)), share(0))
}

// maxQueued is the number of packets that fit into the receive buffer. The kernel allocates twice
// the requested size, and a short packet takes 768 bytes. listener.receive reads at most maxQueued
// packets per call, so that we keep sending during a flood.
const maxQueued = 2 * receiveBuffer / 768

func (l *listener) receive(handle func(*arrival)) {
	for range maxQueued {
		n, controls, _, from, err := unix.Recvmsg(l.fd, l.payload[:], l.control[:], unix.MSG_DONTWAIT)
		if err != nil {
			return // the queue is empty
		}
		a := &l.arrival
		*a = arrival{kind: l.kind, vrf: l.device, payload: l.payload[:n]}
		a.setSource(from)
		a.readControls(l.control[:controls])
		if l.kind != returnedEcho || a.unwrapEcho(l.ipv6) {
			handle(a)
		}
	}
}

// updateFilter sets the socket's filter so that it accepts packets from l.routers.
func (l *listener) updateFilter() error {
	if l.kind == returnedEcho {
		return nil // returned echo packets have our own source address
	}
	return rawpacket.SetFilter(l.fd, receiveFilter(l.listenerKey, l.routers))
}

// kernelDrops returns how many packets the kernel has dropped, nearly all because of receiveFilter:
// see SK_MEMINFO_DROPS in linux/sock_diag.h.
func (l *listener) kernelDrops() uint64 {
	var info [unix.SK_MEMINFO_VARS]uint32
	if l.kind != returnedEcho {
		size := uint32(unsafe.Sizeof(info))
		_, _, _ = unix.Syscall6(unix.SYS_GETSOCKOPT, uintptr(l.fd), unix.SOL_SOCKET, unix.SO_MEMINFO,
			uintptr(unsafe.Pointer(&info)), uintptr(unsafe.Pointer(&size)), 0)
	}
	return uint64(info[unix.SK_MEMINFO_DROPS])
}

func (a *arrival) setSource(from unix.Sockaddr) {
	switch from := from.(type) {
	case *unix.SockaddrInet4:
		a.source, a.sourcePort = netip.AddrFrom4(from.Addr), uint16(from.Port)
	case *unix.SockaddrInet6:
		a.source, a.sourcePort = netip.AddrFrom16(from.Addr), uint16(from.Port)
	}
}

// readControls reads the control messages of a packet: see ip(7) and ipv6(7).
func (a *arrival) readControls(b []byte) {
	for len(b) > 0 {
		header, data, rest, err := unix.ParseOneSocketControlMessage(b)
		if err != nil {
			return
		}
		b = rest
		switch {
		case header.Level == unix.IPPROTO_IP && header.Type == unix.IP_TTL,
			header.Level == unix.IPPROTO_IPV6 && header.Type == unix.IPV6_HOPLIMIT:
			a.ttl = int(binary.NativeEndian.Uint32(data))
		case header.Level == unix.IPPROTO_IP && header.Type == unix.IP_PKTINFO:
			a.link = int(binary.NativeEndian.Uint32(data))
			a.destination = netip.AddrFrom4([4]byte(data[8:12]))
		case header.Level == unix.IPPROTO_IPV6 && header.Type == unix.IPV6_PKTINFO:
			a.destination = netip.AddrFrom16([16]byte(data[:16]))
			a.link = int(binary.NativeEndian.Uint32(data[16:]))
		}
	}
}

// openControl opens the socket that sends the session's control packets, and adds the session to
// the matching listener.
func (k *kernel) openControl(s lb.BFDSession) (controlSocket, error) {
	key := listenerKey{kind: singleHop, ipv6: s.Peer.Is6(), device: s.VRF}
	if s.MultiHop {
		key.kind = multiHop
	}
	l, err := k.listen(key, s.Peer.WithZone(""))
	if err != nil {
		return nil, err
	}
	fd, link, err := openSender(s)
	if err != nil {
		k.release(l, s.Peer.WithZone(""))
		return nil, fmt.Errorf("open BFD socket to %s: %w", s.Peer, err)
	}
	return &sender{kernel: k, listener: l, peer: s.Peer.WithZone(""), fd: fd, device: link, to: sockaddr(netip.AddrPortFrom(s.Peer, key.port()), link)}, nil
}

// sender is the control socket of one session.
type sender struct {
	kernel   *kernel
	listener *listener
	peer     netip.Addr
	fd       int
	device   int // the index of the link; 0 means any link
	to       unix.Sockaddr
}

func (s *sender) send(b []byte) error { return sendTo(s.fd, b, s.to) }

func (s *sender) link() int { return s.device }

func (s *sender) close() {
	_ = unix.Close(s.fd)
	s.kernel.release(s.listener, s.peer)
}
