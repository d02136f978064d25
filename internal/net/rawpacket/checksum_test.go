package rawpacket

import (
	"encoding/binary"
	"net/netip"
	"testing"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"
)

// FuzzChecksums compares the checksums with those of golang.org/x/net/icmp.
func FuzzChecksums(f *testing.F) {
	f.Add([]byte{})
	f.Add([]byte("odd"))
	f.Add([]byte{0xff, 0xff, 0xff, 0xff, 0x08, 0x00}) // the sum for ICMP carries twice
	from, to := netip.MustParseAddr("2001:db8::1"), netip.MustParseAddr("ff02::1:ff00:2")
	f.Fuzz(func(t *testing.T, data []byte) {
		check := func(kind icmp.Type, pseudoHeader []byte, checksum func([]byte) uint16) {
			echo := icmp.Message{Type: kind, Body: &icmp.Echo{ID: 0xf000, Data: data[:min(len(data), 9000)]}}
			message, err := echo.Marshal(pseudoHeader)
			if err != nil {
				t.Fatal(err)
			}
			if got := checksum(message); got != 0 {
				t.Errorf("%v: a correct message has the checksum %#x", kind, got)
			}
			want := binary.BigEndian.Uint16(message[2:])
			clear(message[2:4])
			if got := checksum(message); got != want {
				t.Errorf("%v: got %#x, want %#x", kind, got, want)
			}
		}
		check(ipv4.ICMPTypeEcho, nil, Checksum)
		check(ipv6.ICMPTypeEchoRequest, icmp.IPv6PseudoHeader(from.AsSlice(), to.AsSlice()), func(message []byte) uint16 {
			return TransportChecksum(unix.IPPROTO_ICMPV6, from, to, message)
		})
	})
}

func TestThePseudoHeaderOfIPv4(t *testing.T) {
	pseudoHeader := []byte{192, 0, 2, 1, 192, 0, 2, 2, 0, unix.IPPROTO_UDP, 0, 9}
	datagram := []byte{0x0e, 0xc9, 0x0e, 0xc9, 0, 9, 0, 0, 7}
	got := TransportChecksum(unix.IPPROTO_UDP, netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2"), datagram)
	if want := Checksum(append(pseudoHeader, datagram...)); got != want {
		t.Errorf("got %#x, want %#x", got, want)
	}
}
