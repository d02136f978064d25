package bgp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
)

// dialTimeout is enough for three SYNs, which the kernel sends after 0, 1 and 3 s.
const dialTimeout = 5 * time.Second

// dial opens a connection with the peer's socket options. It sets the options before the first
// packet, because the router would refuse a SYN that has no MD5 signature or comes from the wrong
// device.
func dial(ctx context.Context, p lb.Peer, router netip.AddrPort) (net.Conn, error) {
	d := net.Dialer{
		Timeout:   dialTimeout,
		KeepAlive: -1, // BGP has its own keepalives
		Control: func(_, _ string, c syscall.RawConn) error {
			return withRawFD(c, func(fd int) error { return setOptions(fd, p, router.Addr()) })
		},
	}
	if p.SourceAddress.IsValid() && p.Interface == "" {
		d.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(p.SourceAddress, 0))
	}
	if p.Interface != "" {
		link, err := net.InterfaceByName(p.Interface)
		if err != nil {
			return nil, fmt.Errorf("find interface %s: %w", p.Interface, err)
		}
		router = netip.AddrPortFrom(router.Addr().WithZone(withIndexAsName(link).Name), router.Port())
	}
	return d.DialContext(ctx, "tcp", router.String())
}

// withRawFD calls the function "use" with the file descriptor of a socket.
func withRawFD(socket syscall.RawConn, use func(fd int) error) error {
	var useErr error
	err := socket.Control(func(fd uintptr) { useErr = use(int(fd)) })
	return errors.Join(err, useErr)
}

// withFD is like withRawFD, for an open connection.
func withFD(conn *net.TCPConn, use func(fd int) error) error {
	socket, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	return withRawFD(socket, use)
}

func setOptions(fd int, p lb.Peer, router netip.Addr) error {
	if err := setDeviceAndPasswords(fd, device(p), caller{address: router, password: p.Password}); err != nil {
		return err
	}
	return setHopOptions(fd, router.Is4(), ttl(p), minTTL(p))
}

// setDeviceAndPasswords binds a socket to the device, and sets the passwords of the routers. It
// skips an empty device and empty passwords.
func setDeviceAndPasswords(fd int, device string, routers ...caller) error {
	if device != "" {
		if err := unix.BindToDevice(fd, device); err != nil {
			return fmt.Errorf("bind to device %s: %w", device, err)
		}
	}
	for _, r := range routers {
		if r.password == "" {
			continue
		}
		if err := setPassword(fd, r.password, r.address); err != nil {
			return fmt.Errorf("set TCP MD5 password of %d bytes: %w", len(r.password), err)
		}
	}
	return nil
}

// device returns the device to bind the socket to. Binding a socket to a VRF device puts the socket
// into that VRF.
func device(p lb.Peer) string { return cmp.Or(p.VRF, p.Interface) }

// internetworkControl is the traffic class of routing protocols (RFC 4594, section 3.2).
const internetworkControl = 0xc0

// setHopOptions sets the traffic class, the TTL of sent packets, and the minimum TTL of received
// packets (0 accepts all). Over IPv6, it also avoids temporary source addresses (RFC 8981). The
// source address is also the next hop, so it must not expire after a few hours.
func setHopOptions(fd int, ipv4 bool, ttl, minTTL int) error {
	options := []socketOption{
		{"traffic class", unix.IPPROTO_IP, unix.IP_TOS, internetworkControl},
		{"TTL", unix.IPPROTO_IP, unix.IP_TTL, ttl},
		{"minimum TTL", unix.IPPROTO_IP, unix.IP_MINTTL, minTTL},
	}
	if !ipv4 {
		const minHopCount, preferPublic = 73, 2 // IPV6_MINHOPCOUNT and IPV6_PREFER_SRC_PUBLIC, linux/in6.h
		options[0].level, options[0].name = unix.IPPROTO_IPV6, unix.IPV6_TCLASS
		options[1].level, options[1].name = unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS
		options[2].level, options[2].name = unix.IPPROTO_IPV6, minHopCount
		options = append(options, socketOption{"address preference", unix.IPPROTO_IPV6, unix.IPV6_ADDR_PREFERENCES, preferPublic})
	}
	for _, o := range options {
		if err := unix.SetsockoptInt(fd, o.level, o.name, o.value); err != nil {
			return fmt.Errorf("set %s: %w", o.what, err)
		}
	}
	return nil
}

type socketOption struct {
	what               string
	level, name, value int
}

const maxTTL = 255

// ttl returns the TTL of the packets to the router. TTL security needs the maximum (RFC 5082,
// section 3).
func ttl(p lb.Peer) int {
	if singleHop(p) {
		return 1
	}
	return maxTTL
}

// minTTL returns the lowest TTL that is accepted in packets from the router.
func minTTL(p lb.Peer) int {
	if p.TTLSecurity {
		return maxTTL
	}
	return 0
}

// singleHop reports whether the session sends with a TTL of 1, the default for eBGP. The router
// must then be in the same network.
func singleHop(p lb.Peer) bool {
	return !p.InOwnAS() && !p.MultiHop && !p.TTLSecurity
}

// setPassword sets the key of the TCP MD5 signatures (RFC 2385) for the router's address.
func setPassword(fd int, password lb.Secret, router netip.Addr) error {
	key := unix.TCPMD5Sig{Keylen: uint16(len(password))}
	if copy(key.Key[:], password) < len(password) {
		return unix.EINVAL // the maximum is 80 bytes, see tcp(7)
	}
	if router.Is4() {
		key.Addr.Family = unix.AF_INET
		copy(key.Addr.Data[2:], router.AsSlice()) // after the port in a sockaddr_in
	} else {
		key.Addr.Family = unix.AF_INET6
		copy(key.Addr.Data[6:], router.AsSlice()) // after the port and the flow label in a sockaddr_in6
	}
	return unix.SetsockoptTCPMD5Sig(fd, unix.IPPROTO_TCP, unix.TCP_MD5SIG, &key)
}
