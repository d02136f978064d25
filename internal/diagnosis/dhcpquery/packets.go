package dhcpquery

import (
	"bytes"
	"encoding/binary"
	"net"
	"net/netip"

	"github.com/insomniacslk/dhcp/dhcpv4"
	"golang.org/x/net/bpf"
)

const (
	ipHeaderLength  = 20
	udpHeaderLength = 8
	protocolUDP     = 17
	maxPacket       = 1500
)

// toClients passes the IPv4 packets for the UDP port of DHCP clients.
var toClients = []bpf.Instruction{
	bpf.LoadAbsolute{Off: 9, Size: 1}, // the protocol
	bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: protocolUDP, SkipTrue: 4},
	bpf.LoadMemShift{Off: 0},          // the length of the header
	bpf.LoadIndirect{Off: 2, Size: 2}, // the destination port
	bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: dhcpv4.ClientPort, SkipTrue: 1},
	bpf.RetConstant{Val: maxPacket},
	bpf.RetConstant{Val: 0},
}

type offer struct{ address, server netip.Addr }

// newDiscover asks for an address on behalf of a client that does not exist: with the machine's own
// hardware address, a server would offer the machine's lease. Each address has a client of its own,
// because servers repeat their offer to a client. It is the same in each run, so that more runs
// hold no more addresses back. Only a broadcast reaches such a client.
func newDiscover(wanted netip.Addr) (*dhcpv4.DHCPv4, error) {
	client := append(net.HardwareAddr{0x02, 0x48}, wanted.AsSlice()...) // locally administered
	wish := dhcpv4.OptRequestedIPAddress(wanted.AsSlice())
	return dhcpv4.NewDiscovery(client, dhcpv4.WithBroadcast(true), dhcpv4.WithOption(wish))
}

// asBroadcast puts a message into a packet from 0.0.0.0 to all servers. The checksum of UDP is
// optional (RFC 768).
func asBroadcast(message []byte) []byte {
	headers := make([]byte, ipHeaderLength+udpHeaderLength)
	ip, udp := headers[:ipHeaderLength], headers[ipHeaderLength:]
	ip[0] = 4<<4 | ipHeaderLength/4
	binary.BigEndian.PutUint16(ip[2:], uint16(len(headers)+len(message)))
	ip[8] = 64 // the TTL
	ip[9] = protocolUDP
	copy(ip[16:], net.IPv4bcast.To4())
	binary.BigEndian.PutUint16(ip[10:], headerChecksum(ip))
	binary.BigEndian.PutUint16(udp[0:], dhcpv4.ClientPort)
	binary.BigEndian.PutUint16(udp[2:], dhcpv4.ServerPort)
	binary.BigEndian.PutUint16(udp[4:], uint16(len(udp)+len(message)))
	return append(headers, message...)
}

// headerChecksum follows RFC 1071. The package rawpacket has it too, but builds only for Linux.
func headerChecksum(header []byte) uint16 {
	var sum uint32
	for i := 0; i < len(header); i += 2 {
		sum += uint32(binary.BigEndian.Uint16(header[i:]))
		sum = sum>>16 + sum&0xffff
	}
	return ^uint16(sum)
}

// parseOffer returns false unless the IPv4 packet answers the DISCOVER with an address. The offers
// of PXE servers have none.
func parseOffer(packet []byte, discover *dhcpv4.DHCPv4) (offer, bool) {
	reply, err := dhcpv4.FromBytes(udpPayload(packet))
	if err != nil {
		return offer{}, false
	}
	isOffer := reply.OpCode == dhcpv4.OpcodeBootReply && reply.MessageType() == dhcpv4.MessageTypeOffer
	isOurs := reply.TransactionID == discover.TransactionID &&
		bytes.Equal(reply.ClientHWAddr, discover.ClientHWAddr)
	address, _ := netip.AddrFromSlice(reply.YourIPAddr.To4())
	server, _ := netip.AddrFromSlice(reply.ServerIdentifier().To4())
	isComplete := address.IsGlobalUnicast() && server.IsValid()
	return offer{address, server}, isOffer && isOurs && isComplete
}

// udpPayload returns nil if the lengths in the IPv4 header do not fit.
func udpPayload(packet []byte) []byte {
	if len(packet) < ipHeaderLength {
		return nil
	}
	start := int(packet[0]&0x0f)*4 + udpHeaderLength
	end := int(binary.BigEndian.Uint16(packet[2:]))
	if start > end || end > len(packet) {
		return nil
	}
	return packet[start:end]
}
