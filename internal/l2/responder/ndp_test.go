package responder

import (
	"bytes"
	"encoding/binary"
	"net"
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/mdlayher/ndp"
)

var (
	vip6       = netip.MustParseAddr("2001:db8::100")
	eth1Only6  = netip.MustParseAddr("2001:db8::101")
	client6    = netip.MustParseAddr("fe80::2")
	foreign6   = netip.MustParseAddr("2001:db8::9")
	noAddr6    = netip.IPv6Unspecified()
	vip6Group  = netip.MustParseAddr("ff02::1:ff00:100")
	vip6GroupM = mac{0x33, 0x33, 0xff, 0x00, 0x01, 0x00}
	allNodesM  = mac{0x33, 0x33, 0, 0, 0, 1}
)

func ndpEndpoint() *endpoint {
	return &endpoint{protocol: protocolNDP, link: "eth0", index: 2, mac: ownMAC}
}

// ndpFrame encodes a message with mdlayher's package, and adds the IPv6 and Ethernet headers.
func ndpFrame(t testing.TB, from, to mac, source, destination netip.Addr, m ndp.Message) []byte {
	t.Helper()
	message, err := ndp.MarshalMessageChecksum(m, source, destination)
	if err != nil {
		t.Fatal(err)
	}
	return ipv6Frame(from, to, source, destination, message)
}

func ipv6Frame(from, to mac, source, destination netip.Addr, message []byte) []byte {
	var b bytes.Buffer
	b.Write(to[:])
	b.Write(from[:])
	b.Write([]byte{0x86, 0xdd, 0x60, 0, 0, 0})
	b.Write(binary.BigEndian.AppendUint16(nil, uint16(len(message))))
	b.Write([]byte{58, 255})
	b.Write(source.AsSlice())
	b.Write(destination.AsSlice())
	b.Write(message)
	return b.Bytes()
}

func solicit(target netip.Addr, options ...ndp.Option) ndp.Message {
	return &ndp.NeighborSolicitation{TargetAddress: target, Options: options}
}

func sourceOption(m mac) ndp.Option {
	return &ndp.LinkLayerAddress{Direction: ndp.Source, Addr: m[:]}
}

func solicitFrame(t testing.TB, target netip.Addr) []byte {
	return ndpFrame(t, clientMAC, vip6GroupM, client6, vip6Group, solicit(target, sourceOption(clientMAC)))
}

// rawSolicitation returns a solicitation with raw options and a correct checksum.
func rawSolicitation(t testing.TB, options ...byte) []byte {
	t.Helper()
	frame := ndpFrame(t, clientMAC, vip6GroupM, client6, vip6Group, solicit(vip6))
	frame = append(frame, options...)
	binary.BigEndian.PutUint16(frame[18:20], uint16(len(frame)-54))
	frame[56], frame[57] = 0, 0
	binary.BigEndian.PutUint16(frame[56:58], checksum(frame))
	return frame
}

func TestReplyNDP(t *testing.T) {
	reply := func(to mac, destination netip.Addr, solicited bool) []byte {
		return ndpFrame(t, ownMAC, to, vip6, destination, &ndp.NeighborAdvertisement{
			Solicited: solicited, Override: true, TargetAddress: vip6,
			Options: []ndp.Option{&ndp.LinkLayerAddress{Direction: ndp.Target, Addr: ownMAC[:]}},
		})
	}
	changed := func(frame []byte, at int, value byte) []byte {
		frame = bytes.Clone(frame)
		frame[at] = value
		return frame
	}
	usual := solicitFrame(t, vip6)
	toClient := reply(clientMAC, client6, true)
	nonce := ndp.Option(&ndp.RawOption{Type: 14, Length: 1, Value: []byte{1, 2, 3, 4, 5, 6}})
	tests := map[string]struct {
		frame []byte
		reply []byte
		drop  drop
	}{
		"multicast solicitation":                                                 {frame: usual, reply: toClient},
		"unicast solicitation to the address itself":                             {frame: ndpFrame(t, clientMAC, ownMAC, client6, vip6, solicit(vip6, sourceOption(clientMAC))), reply: toClient},
		"solicitation without a source option is answered to the frame's source": {frame: ndpFrame(t, clientMAC, ownMAC, client6, vip6, solicit(vip6)), reply: toClient},
		"the source option takes precedence over the frame's source":             {frame: ndpFrame(t, clientMAC, vip6GroupM, client6, vip6Group, solicit(vip6, sourceOption(otherMAC))), reply: reply(otherMAC, client6, true)},
		"duplicate address detection is answered to all nodes":                   {frame: ndpFrame(t, clientMAC, vip6GroupM, noAddr6, vip6Group, solicit(vip6)), reply: reply(allNodesM, allNodes, false)},
		"duplicate address detection with a nonce (RFC 7527)":                    {frame: ndpFrame(t, clientMAC, vip6GroupM, noAddr6, vip6Group, solicit(vip6, nonce)), reply: reply(allNodesM, allNodes, false)},
		"unknown options are ignored":                                            {frame: ndpFrame(t, clientMAC, vip6GroupM, client6, vip6Group, solicit(vip6, nonce, sourceOption(clientMAC))), reply: toClient},
		"padding after the packet is ignored":                                    {frame: append(bytes.Clone(usual), 1, 2, 3), reply: toClient},
		"address that is not announced":                                          {frame: solicitFrame(t, foreign6), drop: dropUnknownAddress},
		"address that is announced on another link":                              {frame: solicitFrame(t, eth1Only6), drop: dropNotOnLink},
		"solicitation to the MAC of another host":                                {frame: ndpFrame(t, clientMAC, otherMAC, client6, vip6, solicit(vip6)), drop: dropOtherDestination},
		"own advertisement":                                                      {frame: reply(clientMAC, client6, true), drop: dropOwnFrame},
		"advertisement of another host": {
			frame: ndpFrame(t, otherMAC, allNodesM, vip6, allNodes, &ndp.NeighborAdvertisement{TargetAddress: vip6}), drop: dropOtherClaims,
		},
		"other next header":                                {frame: changed(usual, 20, 17), drop: dropNotRequest},
		"frame from our own MAC":                           {frame: ndpFrame(t, ownMAC, vip6GroupM, client6, vip6Group, solicit(vip6, sourceOption(clientMAC))), drop: dropOwnFrame},
		"solicitation with our own MAC as source option":   {frame: ndpFrame(t, clientMAC, vip6GroupM, client6, vip6Group, solicit(vip6, sourceOption(ownMAC))), drop: dropOwnFrame},
		"multicast MAC as source option":                   {frame: ndpFrame(t, clientMAC, vip6GroupM, client6, vip6Group, solicit(vip6, sourceOption(groupedMAC))), drop: dropMalformed},
		"packet that a router has forwarded":               {frame: changed(usual, 21, 254), drop: dropMalformed},
		"other IP version":                                 {frame: changed(usual, 14, 0x40), drop: dropMalformed},
		"other ICMP code":                                  {frame: changed(usual, 55, 1), drop: dropMalformed},
		"wrong checksum":                                   {frame: changed(usual, 57, usual[57]+1), drop: dropMalformed},
		"duplicate address detection with a source option": {frame: ndpFrame(t, clientMAC, vip6GroupM, noAddr6, vip6Group, solicit(vip6, sourceOption(clientMAC))), drop: dropMalformed},
		"duplicate address detection by unicast":           {frame: ndpFrame(t, clientMAC, ownMAC, noAddr6, vip6, solicit(vip6)), drop: dropMalformed},
		"multicast target":                                 {frame: ndpFrame(t, clientMAC, vip6GroupM, client6, vip6Group, solicit(netip.MustParseAddr("ff02::1"))), drop: dropMalformed},
		"multicast source":                                 {frame: ndpFrame(t, clientMAC, vip6GroupM, allNodes, vip6Group, solicit(vip6)), drop: dropMalformed},
		"option of length 0":                               {frame: rawSolicitation(t, 1, 0, 2, 0, 0, 0, 0, 2), drop: dropMalformed},
		"truncated option":                                 {frame: rawSolicitation(t, 1, 2, 2, 0, 0, 0, 0, 2), drop: dropMalformed},
		"option shorter than 8 bytes":                      {frame: rawSolicitation(t, 1, 1, 2), drop: dropMalformed},
		"packet longer than its frame":                     {frame: usual[:len(usual)-1], drop: dropMalformed},
		"truncated frame":                                  {frame: usual[:77], drop: dropNotRequest},
		"empty frame":                                      {frame: nil, drop: dropNotRequest},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			var buf frameBuffer
			reply, e, why := replyNDP(tt.frame, testTable(), ndpEndpoint(), &buf)
			if diff := cmp.Diff(tt.reply, reply); diff != "" {
				t.Errorf("reply (-want +got):\n%s", diff)
			}
			if why != tt.drop || (e != nil) != (tt.reply != nil) {
				t.Errorf("got entry %v, drop %q; want drop %q", e, why, tt.drop)
			}
		})
	}
}

func TestUnsolicitedAdvertisement(t *testing.T) {
	var buf frameBuffer
	want := ndpFrame(t, ownMAC, allNodesM, vip6, allNodes, &ndp.NeighborAdvertisement{
		Override: true, TargetAddress: vip6,
		Options: []ndp.Option{&ndp.LinkLayerAddress{Direction: ndp.Target, Addr: ownMAC[:]}},
	})
	if diff := cmp.Diff(want, unsolicitedAdvertisement(&buf, ndpEndpoint(), vip6)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestSolicitedNode(t *testing.T) {
	addr := netip.MustParseAddr("2001:db8:1:2:3:4:5678:9abc")
	want, err := ndp.SolicitedNodeMulticast(addr)
	if err != nil {
		t.Fatal(err)
	}
	if got := solicitedNode(addr); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got, want := groupMAC(want), (mac{0x33, 0x33, 0xff, 0x78, 0x9a, 0xbc}); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// FuzzReplyNDP checks replyNDP against mdlayher's parser: each frame that gets a reply must be a
// valid solicitation for the announced address, and the reply must be valid.
func FuzzReplyNDP(f *testing.F) {
	f.Add(solicitFrame(f, vip6))
	f.Add(solicitFrame(f, foreign6))
	f.Add(ndpFrame(f, clientMAC, vip6GroupM, noAddr6, vip6Group, solicit(vip6)))
	f.Add(rawSolicitation(f, 1, 0, 2, 0, 0, 0, 0, 2))
	f.Add(rawSolicitation(f, 14, 1, 2, 0, 0, 0, 0, 2, 1, 1, 2, 0, 0, 0, 0, 2))
	table := testTable()
	f.Fuzz(func(t *testing.T, frame []byte) {
		frame = withChecksum(frame)
		var buf frameBuffer
		reply, e, why := replyNDP(frame, table, ndpEndpoint(), &buf)
		if (why == answered) != (reply != nil) || (why == answered) != (e != nil) {
			t.Fatalf("reply %x, entry %v, drop %q", reply, e, why)
		}
		if why != answered {
			return
		}
		m, err := ndp.ParseMessage(frame[54 : 54+int(binary.BigEndian.Uint16(frame[18:20]))])
		if err != nil {
			t.Skip("mdlayher rejects an option")
		}
		if ns, ok := m.(*ndp.NeighborSolicitation); !ok || ns.TargetAddress != vip6 || e.Address != vip6 {
			t.Errorf("answered %+v", m)
		}
		response, err := ndp.ParseMessage(reply[54:])
		if err != nil {
			t.Fatal(err)
		}
		want := &ndp.NeighborAdvertisement{
			Solicited: netip.AddrFrom16([16]byte(frame[22:38])) != noAddr6, Override: true, TargetAddress: vip6,
			Options: []ndp.Option{&ndp.LinkLayerAddress{Direction: ndp.Target, Addr: net.HardwareAddr(ownMAC[:])}},
		}
		if diff := cmp.Diff(want, response, cmp.Comparer(func(a, b netip.Addr) bool { return a == b })); diff != "" {
			t.Errorf("reply (-want +got):\n%s", diff)
		}
	})
}

// withChecksum corrects the checksum, because a fuzzer would not find the correct value.
func withChecksum(frame []byte) []byte {
	if len(frame) < 78 {
		return frame
	}
	frame = bytes.Clone(frame)
	end := 54 + int(binary.BigEndian.Uint16(frame[18:20]))
	if end < 78 || end > len(frame) {
		return frame
	}
	frame[56], frame[57] = 0, 0
	binary.BigEndian.PutUint16(frame[56:58], checksum(frame[:end]))
	return frame
}

func BenchmarkReplyNDP(b *testing.B) {
	frame, table, p := solicitFrame(b, vip6), largeTable(), ndpEndpoint()
	var buf frameBuffer
	b.ReportAllocs()
	for b.Loop() {
		if _, _, why := replyNDP(frame, table, p, &buf); why != answered {
			b.Fatal(why)
		}
	}
}
