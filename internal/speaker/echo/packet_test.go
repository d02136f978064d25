package echo

import (
	"bytes"
	"encoding/binary"
	"net/netip"
	"slices"
	"testing"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"

	"github.com/herald-lb/herald/internal/net/rawpacket"
)

var addr = netip.MustParseAddr

// message is built by another implementation.
func message(t testing.TB, kind icmp.Type, from, to netip.Addr, seq int, data []byte) []byte {
	t.Helper()
	var pseudoHeader []byte
	if from.Is6() {
		pseudoHeader = icmp.IPv6PseudoHeader(from.AsSlice(), to.AsSlice())
	}
	out, err := (&icmp.Message{Type: kind, Body: &icmp.Echo{ID: 7, Seq: seq, Data: data}}).Marshal(pseudoHeader)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func requestPacket(t testing.TB, from, to netip.Addr, data []byte) []byte {
	t.Helper()
	if from.Is6() {
		m := message(t, ipv6.ICMPTypeEchoRequest, from, to, 1, data)
		return slices.Concat([]byte{0x60, 0, 0, 0, byte(len(m) >> 8), byte(len(m)), 58, 64}, from.AsSlice(), to.AsSlice(), m)
	}
	m := message(t, ipv4.ICMPTypeEcho, from, to, 1, data)
	p := slices.Concat([]byte{0x45, 0, 0, 0, 0, 0, 0, 0, 64, 1, 0, 0}, from.AsSlice(), to.AsSlice(), m)
	binary.BigEndian.PutUint16(p[2:], uint16(len(p)))
	return withHeaderByte(p, 0, 0x45)
}

// withHeaderByte changes an IPv4 header, and corrects its checksum.
func withHeaderByte(p []byte, at int, value byte) []byte {
	p = slices.Clone(p)
	p[at] = value
	clear(p[10:12])
	binary.BigEndian.PutUint16(p[10:], rawpacket.Checksum(p[:header4]))
	return p
}

func TestTheReplyMirrorsTheRequest(t *testing.T) {
	for _, tc := range []struct {
		from, to netip.Addr
		reply    icmp.Type
		header   int
	}{{client4, service4, ipv4.ICMPTypeEchoReply, header4}, {client6, service6, ipv6.ICMPTypeEchoReply, header6}} {
		for _, size := range []int{0, 1, 56, maxPacket - tc.header - echoHeader} {
			data := bytes.Repeat([]byte{0xfe}, size)
			packet := requestPacket(t, tc.from, tc.to, data)
			if size == 0 {
				packet = append(packet, 1, 2, 3) // the padding of a short frame
			}
			r, valid := parse(packet)
			if !valid {
				t.Fatalf("%s, %d bytes: refused", tc.to, size)
			}
			reply := r.reply()
			if senderOf(reply) != tc.to || !bytes.Equal(reply[tc.header:], message(t, tc.reply, tc.to, tc.from, 1, data)) {
				t.Errorf("%s, %d bytes: got %x", tc.to, size, reply)
			}
		}
	}
}

func TestInvalidRequests(t *testing.T) {
	good4, good6 := requestPacket(t, client4, service4, []byte("data")), requestPacket(t, client6, service6, []byte("data"))
	changed := func(p []byte, at int, value byte) []byte { return slices.Concat(p[:at], []byte{value}, p[at+1:]) }
	asRequest, _ := parse(good4)
	packets := map[string][]byte{
		"options":           withHeaderByte(good4, 0, 0x46),
		"a first fragment":  withHeaderByte(good4, 6, 0x20),
		"a later fragment":  withHeaderByte(good4, 7, 1),
		"UDP":               withHeaderByte(good4, 9, 17),
		"a short length":    withHeaderByte(good4, 3, 20),
		"a damaged header":  changed(good4, 8, 1),
		"damaged data":      changed(good4, len(good4)-1, 0),
		"damaged IPv6 data": changed(good6, len(good6)-1, 0),
		"an IPv6 fragment":  changed(good6, 6, 44),
		"cut off":           good4[:len(good4)-1],
		"cut off IPv6":      good6[:len(good6)-1],
		"too long":          requestPacket(t, client4, service4, make([]byte, 1473)),
		"a reply":           asRequest.reply(),
	}
	for _, from := range []string{"0.0.0.0", "0.1.2.3", "127.0.0.1", "224.0.0.1", "255.255.255.255", service4.String()} {
		packets["from "+from] = requestPacket(t, addr(from), service4, nil)
	}
	for _, from := range []string{"::", "::1", "ff02::1", "::ffff:192.0.2.9"} {
		packets["from "+from] = requestPacket(t, addr(from), service6, nil)
	}
	for name, p := range packets {
		if _, valid := parse(p); valid {
			t.Errorf("%s: accepted", name)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(requestPacket(f, client4, service4, []byte("data")))
	f.Add(requestPacket(f, client6, service6, []byte("odd")))
	f.Fuzz(func(t *testing.T, packet []byte) {
		sender := senderOf(packet)
		r, valid := parse(packet)
		if !valid {
			return
		}
		reply := r.reply()
		if sender != r.from || r.from.IsMulticast() || len(reply) > len(packet) {
			t.Errorf("%x gets the reply %x", packet, reply)
		}
		if messageChecksum(r.to, r.from, reply[len(reply)-len(r.message):]) != 0 {
			t.Errorf("the reply %x has a wrong checksum", reply)
		}
		if _, again := parse(reply); again {
			t.Errorf("the reply %x would be answered", reply)
		}
	})
}
