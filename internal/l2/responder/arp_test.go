package responder

import (
	"bytes"
	"net"
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/mdlayher/arp"
	"github.com/mdlayher/ethernet"

	"github.com/herald-lb/herald/internal/lb"
)

var (
	ownMAC     = mac{2, 0, 0, 0, 0, 1}
	clientMAC  = mac{2, 0, 0, 0, 0, 2}
	otherMAC   = mac{2, 0, 0, 0, 0, 3}
	groupedMAC = mac{3, 0, 0, 0, 0, 3}
	vip4       = netip.MustParseAddr("192.0.2.100")
	eth1Only4  = netip.MustParseAddr("192.0.2.101")
	client4    = netip.MustParseAddr("192.0.2.2")
	foreign4   = netip.MustParseAddr("192.0.2.9")
	noAddr4    = netip.IPv4Unspecified()
)

// testTable announces two addresses of each family: one on all links, and one only on eth1.
func testTable() table {
	return table(nil).with([]lb.Announcement{
		{Address: vip4},
		{Address: eth1Only4, Links: []string{"eth1"}},
		{Address: vip6},
		{Address: eth1Only6, Links: []string{"eth1"}},
	})
}

func arpEndpoint() *endpoint {
	return &endpoint{protocol: protocolARP, link: "eth0", index: 2, mac: ownMAC}
}

// arpFrame returns an ARP frame, encoded by mdlayher's packages.
func arpFrame(t testing.TB, op arp.Operation, from, to, senderMAC mac, sender netip.Addr, targetMAC mac, target netip.Addr) []byte {
	t.Helper()
	p, err := arp.NewPacket(op, senderMAC[:], sender, targetMAC[:], target)
	if err != nil {
		t.Fatal(err)
	}
	payload, err := p.MarshalBinary()
	if err != nil {
		t.Fatal(err)
	}
	f := ethernet.Frame{Destination: to[:], Source: from[:], EtherType: ethernet.EtherTypeARP, Payload: payload}
	frame, err := f.MarshalBinary()
	if err != nil {
		t.Fatal(err)
	}
	return frame
}

func requestFrame(t testing.TB, to mac, sender, target netip.Addr) []byte {
	return arpFrame(t, arp.OperationRequest, clientMAC, to, clientMAC, sender, mac{}, target)
}

func TestReplyARP(t *testing.T) {
	reply := func(target, asker netip.Addr) []byte {
		return arpFrame(t, arp.OperationReply, ownMAC, clientMAC, ownMAC, target, clientMAC, asker)[:42]
	}
	changed := func(frame []byte, at int, value byte) []byte {
		frame = bytes.Clone(frame)
		frame[at] = value
		return frame
	}
	usual := requestFrame(t, broadcast, client4, vip4)
	tests := map[string]struct {
		frame []byte
		reply []byte
		entry netip.Addr
		drop  drop
	}{
		"broadcast request":                         {frame: usual, reply: reply(vip4, client4), entry: vip4},
		"unicast request":                           {frame: requestFrame(t, ownMAC, client4, vip4), reply: reply(vip4, client4), entry: vip4},
		"probe, which has no sender address":        {frame: requestFrame(t, broadcast, noAddr4, vip4), reply: reply(vip4, noAddr4), entry: vip4},
		"address that is not announced":             {frame: requestFrame(t, broadcast, client4, foreign4), drop: dropUnknownAddress},
		"address that is announced on another link": {frame: requestFrame(t, broadcast, client4, eth1Only4), drop: dropNotOnLink},
		"request to the MAC of another host":        {frame: requestFrame(t, otherMAC, client4, vip4), drop: dropOtherDestination},
		"request to a multicast group":              {frame: requestFrame(t, groupedMAC, client4, vip4), drop: dropOtherDestination},
		"reply":                                     {frame: arpFrame(t, arp.OperationReply, clientMAC, ownMAC, clientMAC, client4, ownMAC, vip4), drop: dropNotRequest},
		"announcement of another host":              {frame: requestFrame(t, broadcast, vip4, vip4), drop: dropOtherClaims},
		"frame from our own MAC":                    {frame: arpFrame(t, arp.OperationRequest, ownMAC, broadcast, clientMAC, client4, mac{}, vip4), drop: dropOwnFrame},
		"request with our own MAC as sender":        {frame: arpFrame(t, arp.OperationRequest, clientMAC, broadcast, ownMAC, client4, mac{}, vip4), drop: dropOwnFrame},
		"multicast MAC as sender":                   {frame: arpFrame(t, arp.OperationRequest, clientMAC, broadcast, groupedMAC, client4, mac{}, vip4), drop: dropMalformed},
		"zero MAC as sender":                        {frame: arpFrame(t, arp.OperationRequest, clientMAC, broadcast, mac{}, client4, mac{}, vip4), drop: dropMalformed},
		"truncated frame":                           {frame: usual[:41], drop: dropMalformed},
		"empty frame":                               {frame: nil, drop: dropMalformed},
		"other hardware type":                       {frame: changed(usual, 15, 6), drop: dropMalformed},
		"other protocol":                            {frame: changed(usual, 16, 0x86), drop: dropMalformed},
		"longer hardware addresses":                 {frame: changed(usual, 18, 8), drop: dropMalformed},
		"longer protocol addresses":                 {frame: changed(usual, 19, 16), drop: dropMalformed},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			var buf frameBuffer
			reply, e, why := replyARP(tt.frame, testTable(), arpEndpoint(), &buf)
			if diff := cmp.Diff(tt.reply, reply); diff != "" {
				t.Errorf("reply (-want +got):\n%s", diff)
			}
			if why != tt.drop || (e != nil) != tt.entry.IsValid() || e != nil && e.Address != tt.entry {
				t.Errorf("got entry %v, drop %q; want entry %v, drop %q", e, why, tt.entry, tt.drop)
			}
		})
	}
}

func TestGratuitousARP(t *testing.T) {
	var request, reply frameBuffer
	want := [][]byte{
		arpFrame(t, arp.OperationRequest, ownMAC, broadcast, ownMAC, vip4, mac{}, vip4)[:42],
		arpFrame(t, arp.OperationReply, ownMAC, broadcast, ownMAC, vip4, ownMAC, vip4)[:42],
	}
	got := [][]byte{
		gratuitousRequest(&request, arpEndpoint(), vip4),
		gratuitousReply(&reply, arpEndpoint(), vip4),
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// FuzzReplyARP checks replyARP against mdlayher's parser: each frame that gets a reply must be a
// valid request for the announced address, and the reply must be valid.
func FuzzReplyARP(f *testing.F) {
	f.Add(requestFrame(f, broadcast, client4, vip4))
	f.Add(requestFrame(f, ownMAC, noAddr4, vip4))
	f.Add(requestFrame(f, broadcast, client4, eth1Only4))
	f.Add(arpFrame(f, arp.OperationReply, clientMAC, ownMAC, clientMAC, client4, ownMAC, vip4))
	table := testTable()
	f.Fuzz(func(t *testing.T, frame []byte) {
		var buf frameBuffer
		reply, e, why := replyARP(frame, table, arpEndpoint(), &buf)
		if (why == answered) != (reply != nil) || (why == answered) != (e != nil) {
			t.Fatalf("reply %x, entry %v, drop %q", reply, e, why)
		}
		if why != answered {
			return
		}
		var request, response arp.Packet
		if err := request.UnmarshalBinary(frame[14:]); err != nil {
			t.Fatal(err)
		}
		if err := response.UnmarshalBinary(reply[14:]); err != nil {
			t.Fatal(err)
		}
		want := arp.Packet{
			HardwareType: 1, ProtocolType: uint16(ethernet.EtherTypeIPv4), HardwareAddrLength: 6, IPLength: 4,
			Operation:          arp.OperationReply,
			SenderHardwareAddr: net.HardwareAddr(ownMAC[:]), SenderIP: request.TargetIP,
			TargetHardwareAddr: request.SenderHardwareAddr, TargetIP: request.SenderIP,
		}
		if diff := cmp.Diff(want, response, cmp.Comparer(func(a, b netip.Addr) bool { return a == b })); diff != "" {
			t.Errorf("reply (-want +got):\n%s", diff)
		}
		if request.Operation != arp.OperationRequest || request.TargetIP != vip4 || e.Address != vip4 || mac(reply[:6]) != mac(request.SenderHardwareAddr) {
			t.Errorf("answered %+v", request)
		}
	})
}

func BenchmarkReplyARP(b *testing.B) {
	frame, table, p := requestFrame(b, broadcast, client4, vip4), largeTable(), arpEndpoint()
	var buf frameBuffer
	b.ReportAllocs()
	for b.Loop() {
		if _, _, why := replyARP(frame, table, p, &buf); why != answered {
			b.Fatal(why)
		}
	}
}

func BenchmarkDropARP(b *testing.B) {
	frame, table, p := requestFrame(b, broadcast, client4, foreign4), largeTable(), arpEndpoint()
	var buf frameBuffer
	b.ReportAllocs()
	for b.Loop() {
		if _, _, why := replyARP(frame, table, p, &buf); why != dropUnknownAddress {
			b.Fatal(why)
		}
	}
}
