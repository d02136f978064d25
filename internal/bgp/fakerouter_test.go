package bgp

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/herald-lb/herald/internal/lb"
)

// startFakeRouter accepts connections on a loopback address, and calls the function "serve" for
// each connection.
func startFakeRouter(t testing.TB, address string, serve func(net.Conn)) netip.AddrPort {
	t.Helper()
	l, err := net.Listen("tcp", net.JoinHostPort(address, "0"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			if err == nil {
				go func() {
					defer conn.Close()
					serve(conn)
				}()
			}
		}
	}()
	return l.Addr().(*net.TCPAddr).AddrPort()
}

// peerAt returns the speaker's configuration for a fake router.
func peerAt(name lb.PeerName, router netip.AddrPort) lb.Peer {
	return lb.Peer{
		Name: name, ASNumbers: lb.ASNumbers{MyASN: 64500, ASN: 64512},
		Remote: lb.Remote{Address: router.Addr(), Port: router.Port()}, Timers: lb.Timers{HoldTime: 90 * time.Second, ConnectTime: time.Second},
		RouterID: netip.MustParseAddr("192.0.2.99"),
	}
}

// routerOpen is the OPEN of a fake router.
var routerOpen = openParams{
	asn: 64512, routerID: netip.MustParseAddr("192.0.2.1"), holdTime: 90 * time.Second,
	families: []bgp.Family{bgp.RF_IPv4_UC},
}

// routerOpenWith returns routerOpen with a change.
func routerOpenWith(change func(*openParams)) openParams {
	o := routerOpen
	change(&o)
	return o
}

func encodeOpen(o openParams) []byte {
	b, err := o.bytes()
	if err != nil {
		panic(err)
	}
	return b
}

// establish is the router's side of the handshake.
func establish(conn net.Conn, o openParams) (*bufio.Reader, error) {
	if _, err := conn.Write(append(encodeOpen(o), keepalive...)); err != nil {
		return nil, err
	}
	from := bufio.NewReader(conn)
	for range 2 {
		if _, _, err := readMessage(from); err != nil {
			return nil, err
		}
	}
	return from, nil
}

// readMessage reads a message from the speaker.
func readMessage(from io.Reader) (kind uint8, body []byte, err error) {
	header := make([]byte, headerLength)
	if _, err := io.ReadFull(from, header); err != nil {
		return 0, nil, err
	}
	body = make([]byte, int(binary.BigEndian.Uint16(header[16:]))-headerLength)
	_, err = io.ReadFull(from, body)
	return header[18], body, err
}

// readOnly establishes a session, and reads until the session ends.
func readOnly(conn net.Conn) {
	if from, err := establish(conn, routerOpen); err == nil {
		_, _ = io.Copy(io.Discard, from)
	}
}

// sends returns a router that sends the messages without waiting for the speaker.
func sends(messages ...[]byte) func(net.Conn) {
	return func(conn net.Conn) {
		for _, m := range messages {
			if _, err := conn.Write(m); err != nil {
				return
			}
		}
	}
}

// rawMessage returns a message with a body of n bytes: the given bytes, padded with zeros.
func rawMessage(kind uint8, n int, body ...byte) []byte {
	m := append(slices.Repeat([]byte{0xff}, 16), byte((headerLength+n)>>8), byte(headerLength+n), kind)
	return append(append(m, body...), make([]byte, n-len(body))...)
}

// lastNotification reads until the connection ends, and returns the code of the speaker's
// NOTIFICATION, or 0.
func lastNotification(from io.Reader) (code uint8) {
	for {
		kind, body, err := readMessage(from)
		if err != nil {
			return code
		}
		if kind == bgp.BGP_MSG_NOTIFICATION {
			code = body[0]
		}
	}
}
