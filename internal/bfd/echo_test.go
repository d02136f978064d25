package bfd

import (
	"bytes"
	"net/netip"
	"testing"

	"golang.org/x/net/bpf"

	"github.com/herald-lb/herald/internal/net/rawpacket"
)

func ownEcho(own string) []byte {
	return appendEchoPacket(nil, netip.MustParseAddr(own), bytes.Repeat([]byte{7}, echoLength))
}

func TestEchoPacket(t *testing.T) {
	for _, own := range []string{"192.0.2.1", "2001:db8::1"} {
		b, ipv6 := ownEcho(own), netip.MustParseAddr(own).Is6()
		if !ipv6 && rawpacket.Checksum(b[:ipv4Length]) != 0 {
			t.Errorf("wrong header checksum: %x", b)
		}
		addresses := 2 * netip.MustParseAddr(own).BitLen() / 8
		if covered := b[ipLength(ipv6)-addresses:]; rawpacket.Checksum(append([]byte{0, 17, 0, udpLength + echoLength}, covered...)) != 0 {
			t.Errorf("wrong UDP checksum: %x", b)
		}
		if a := (arrival{payload: b}); !a.unwrapEcho(ipv6) || !bytes.Equal(a.payload, bytes.Repeat([]byte{7}, echoLength)) {
			t.Errorf("got %+v", a)
		}
		if a := (arrival{payload: b[:len(b)-1]}); a.unwrapEcho(ipv6) {
			t.Error("a truncated packet was accepted")
		}
	}
}

func TestEchoFilter(t *testing.T) {
	for _, tt := range []struct {
		name, own string
		at        int
		value     byte
		want      bool
	}{
		{"our own echo packet", "192.0.2.1", 0, 4<<4 | 5, true},
		{"our own echo packet, forwarded", "192.0.2.1", 8, 254, true},
		{"our own echo packet with Don't Fragment", "192.0.2.1", 6, 0x40, true},
		{"IPv4 options", "192.0.2.1", 0, 4<<4 | 6, false},
		{"first fragment", "192.0.2.1", 6, 0x20, false},
		{"later fragment", "192.0.2.1", 7, 1, false},
		{"TCP", "192.0.2.1", 9, 6, false},
		{"another port", "192.0.2.1", 23, 0xca, false},
		{"another source address", "192.0.2.1", 15, 2, false},
		{"our own IPv6 echo packet, forwarded", "2001:db8::1", 7, 254, true},
		{"our own IPv6 echo packet with another traffic class", "2001:db8::1", 1, 0, true},
		{"IPv6 extension header", "2001:db8::1", 6, 44, false},
		{"another port over IPv6", "2001:db8::1", 43, 0xca, false},
		{"IPv6 source in another network", "2001:db8::1", 8, 0x30, false},
		{"another IPv6 source address", "2001:db8::1", 23, 2, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			vm, err := bpf.NewVM(echoFilter(netip.MustParseAddr(tt.own).Is6()))
			if err != nil {
				t.Fatal(err)
			}
			b := ownEcho(tt.own)
			b[tt.at] = tt.value
			n, err := vm.Run(b)
			if err != nil {
				t.Fatal(err)
			}
			if (n > 0) != tt.want {
				t.Errorf("accepted: %t, want %t", n > 0, tt.want)
			}
		})
	}
}
