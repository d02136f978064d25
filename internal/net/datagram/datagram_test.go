package datagram

import (
	"errors"
	"net"
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"
)

func TestDatagramsArriveWithTheirSender(t *testing.T) {
	for network, addrs := range map[string][]string{"udp4": {"127.0.0.1"}, "udp6": {"::1"}, "udp": {"127.0.0.1", "::1"}} {
		t.Run(network, func(t *testing.T) {
			conn, err := net.ListenUDP(network, nil)
			if err != nil {
				t.Skip(err) // this machine has no IPv6
			}
			s, err := New(conn)
			if err != nil {
				t.Fatal(err)
			}
			port := uint16(conn.LocalAddr().(*net.UDPAddr).Port)
			for _, addr := range addrs {
				own := netip.AddrPortFrom(netip.MustParseAddr(addr), port)
				if _, _, err := s.raw.Receive(nil); !errors.Is(err, unix.EAGAIN) {
					t.Errorf("nothing was sent: error %v, want EAGAIN", err)
				}
				if err := s.Send([]byte("ping"), own); err != nil {
					t.Fatal(err)
				}
				buffer := make([]byte, 100)
				n, from, err := s.Receive(buffer)
				if err != nil || string(buffer[:n]) != "ping" || from != own {
					t.Errorf("received %q from %v, error %v; want ping from %v", buffer[:n], from, err, own)
				}
			}
			err = s.Send(make([]byte, 1<<16), netip.AddrPortFrom(netip.MustParseAddr(addrs[0]), port))
			if failure, ok := err.(*net.OpError); !ok || failure.Op != "write" || failure.Net != "udp" { //nolint:errorlint // memberlist does not unwrap errors
				t.Errorf("the datagram is too long: error %#v, want a *net.OpError for a UDP write", err)
			}
			if err := conn.Close(); err != nil {
				t.Fatal(err)
			}
			if _, _, err := s.Receive(nil); err == nil {
				t.Error("no error after the connection was closed")
			}
		})
	}
}
