package bgp

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
)

// The speaker cannot send a NOTIFICATION after a partly sent message. If no byte of the message was
// sent, a NOTIFICATION is still possible.
func TestTruncatedMessage(t *testing.T) {
	speakerEnd, routerEnd := net.Pipe()
	defer routerEnd.Close()
	transport := newTransport(speakerEnd, newStatus(nil, nil, lb.Session{}))
	ctx, stop := context.WithCancelCause(t.Context())
	stop(errRemoved)
	if err := transport.send(ctx, bgp.BGP_MSG_KEEPALIVE, keepalive, 1); err != errRemoved || transport.truncated {
		t.Errorf("before the first byte: %v, truncated %t", err, transport.truncated)
	}
	go func() { _, _ = routerEnd.Read(make([]byte, 1)); routerEnd.Close() }()
	if err := transport.send(t.Context(), bgp.BGP_MSG_KEEPALIVE, keepalive, 1); err == nil || !transport.truncated {
		t.Errorf("after one byte: %v, truncated %t", err, transport.truncated)
	}
}

// The source address is also the next hop of the routes, so it must be stable. Temporary addresses
// disappear after some hours (RFC 8981).
func TestIPv6ConnectionsDoNotUseTemporaryAddresses(t *testing.T) {
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Skip(err) // a host without IPv6
	}
	defer unix.Close(fd)
	if err := setHopOptions(fd, false, maxTTL, 0); err != nil {
		t.Fatal(err)
	}
	const preferPublic = 2 // IPV6_PREFER_SRC_PUBLIC, linux/in6.h
	if got, err := unix.GetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_ADDR_PREFERENCES); got&preferPublic == 0 || err != nil {
		t.Errorf("the address preferences are %#x (%v)", got, err)
	}
}

func TestOnlyExternalRoutersGetATTLOf1(t *testing.T) {
	for name, c := range map[string]struct {
		numbers lb.ASNumbers
		want    int
	}{
		"external":                           {lb.ASNumbers{MyASN: 64512, ASN: 64513}, 1},
		"external, with localASN":            {lb.ASNumbers{MyASN: 64512, ASN: 64513, LocalASN: 64600}, 1},
		"dynamic external, with localASN":    {lb.ASNumbers{MyASN: 64512, DynamicASN: lb.ExternalASN, LocalASN: 64600}, 1},
		"internal":                           {lb.ASNumbers{MyASN: 64512, ASN: 64512}, maxTTL},
		"internal by localASN":               {lb.ASNumbers{MyASN: 64512, ASN: 64513, LocalASN: 64513}, maxTTL},
		"in myASN, but external by localASN": {lb.ASNumbers{MyASN: 64512, ASN: 64512, LocalASN: 64600}, maxTTL},
	} {
		if got := ttl(lb.Peer{ASNumbers: c.numbers}); got != c.want {
			t.Errorf("%s: the TTL is %d, want %d", name, got, c.want)
		}
	}
}

// With a hold time of 0, only the kernel can detect that a router is dead.
func TestTCPKeepaliveReplacesTheHoldTimer(t *testing.T) {
	for holdTime, want := range map[time.Duration]int{0: 1, 90 * time.Second: 0} {
		router := startFakeRouter(t, "127.0.0.9", readOnly)
		s := newSpeaker(t)
		connections := make(chan net.Conn, 1)
		s.kernel.dial = func(ctx context.Context, p lb.Peer, router netip.AddrPort) (net.Conn, error) {
			conn, err := dial(ctx, p, router)
			connections <- conn
			return conn, err
		}
		p := peerAt("tor", router)
		p.HoldTime = holdTime
		s.Set([]lb.Session{{Peer: p}})
		run(t, s)
		awaitState(t, s, "tor", established(0))
		socket, err := (<-connections).(*net.TCPConn).SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		err = socket.Control(func(fd uintptr) {
			if got, err := unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_KEEPALIVE); got != want || err != nil {
				t.Errorf("hold time %s: SO_KEEPALIVE is %d (%v), want %d", holdTime, got, err, want)
			}
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// bytesConn is a connection that reads from a bytes.Reader.
type bytesConn struct {
	net.Conn
	*bytes.Reader
}

func (c bytesConn) Read(b []byte) (int, error) { return c.Reader.Read(b) }

// FuzzMessages checks that the transport either refuses a message, or returns it with a valid
// length and an unchanged body.
func FuzzMessages(f *testing.F) {
	f.Add(slices.Concat(encodeOpen(routerOpen), keepalive, rawMessage(bgp.BGP_MSG_UPDATE, 100), rawMessage(bgp.BGP_MSG_NOTIFICATION, 2, 6, 2)))
	f.Add(rawMessage(bgp.BGP_MSG_ROUTE_REFRESH, 4, 0, 1, 0, 1))
	f.Fuzz(func(t *testing.T, b []byte) {
		transport := newTransport(bytesConn{Reader: bytes.NewReader(b)}, nil)
		for read := 0; ; {
			m, err := transport.next()
			if refused, ok := errors.AsType[*sessionError](err); ok && (refused.notify == nil || refused.reason != lb.ProtocolError) {
				t.Fatalf("refused without a NOTIFICATION: %+v", refused)
			}
			if err != nil {
				return
			}
			length := int(binary.BigEndian.Uint16(b[read+16:]))
			if l := messageTypes[m.kind]; length < l.min || length > l.max {
				t.Fatalf("a message of type %d has %d bytes", m.kind, length)
			}
			if m.kind != bgp.BGP_MSG_UPDATE && !bytes.Equal(m.body, b[read+headerLength:read+length]) {
				t.Fatal("the body differs from the input")
			}
			read += length
		}
	})
}
