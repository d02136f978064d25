package dhcpquery

import (
	"bytes"
	"net"
	"net/netip"
	"testing"

	"github.com/insomniacslk/dhcp/dhcpv4"
)

var example = offer{netip.MustParseAddr("192.0.2.150"), netip.MustParseAddr("192.0.2.1")}

// exampleExchange returns a DISCOVER, and a packet with its offer after some changes.
func exampleExchange(t testing.TB, changes ...dhcpv4.Modifier) (*dhcpv4.DHCPv4, []byte) {
	t.Helper()
	discover, err := newDiscover(example.address)
	if err != nil {
		t.Fatal(err)
	}
	discover.TransactionID = dhcpv4.TransactionID{1, 2, 3, 4}
	reply, err := dhcpv4.NewReplyFromRequest(discover,
		dhcpv4.WithMessageType(dhcpv4.MessageTypeOffer),
		dhcpv4.WithYourIP(example.address.AsSlice()),
		dhcpv4.WithOption(dhcpv4.OptServerIdentifier(example.server.AsSlice())))
	if err != nil {
		t.Fatal(err)
	}
	for _, change := range changes {
		change(reply)
	}
	return discover, asBroadcast(reply.ToBytes())
}

func TestOnlyAnOfferForTheDiscoverCounts(t *testing.T) {
	discover, packet := exampleExchange(t)
	if got, ok := parseOffer(packet, discover); !ok || got != example {
		t.Errorf("got %v, %t, want %v", got, ok, example)
	}
	for length := range packet {
		if _, ok := parseOffer(packet[:length], discover); ok {
			t.Errorf("the first %d bytes count as an offer", length)
		}
	}
	for name, change := range map[string]dhcpv4.Modifier{
		"another transaction": dhcpv4.WithTransactionID(dhcpv4.TransactionID{9}),
		"another client":      dhcpv4.WithHwAddr(net.HardwareAddr{2, 0, 0, 0, 0, 1}),
		"another type":        dhcpv4.WithMessageType(dhcpv4.MessageTypeNak),
		"no address":          dhcpv4.WithYourIP(net.IPv4zero),
		"no server":           dhcpv4.WithoutOption(dhcpv4.OptionServerIdentifier),
	} {
		discover, packet := exampleExchange(t, change)
		if _, ok := parseOffer(packet, discover); ok {
			t.Errorf("a reply with %s counts as an offer", name)
		}
	}
}

func FuzzParseOffer(f *testing.F) {
	discover, seed := exampleExchange(f)
	f.Add(seed)
	f.Fuzz(func(t *testing.T, packet []byte) {
		o, ok := parseOffer(packet, discover)
		if !ok {
			return
		}
		if !o.address.Is4() || !o.server.Is4() {
			t.Errorf("the offer %v lacks an IPv4 address", o)
		}
		for _, part := range [][]byte{discover.TransactionID[:], discover.ClientHWAddr, o.address.AsSlice()} {
			if !bytes.Contains(packet, part) {
				t.Errorf("got %v from a packet without %x", o, part)
			}
		}
	})
}
