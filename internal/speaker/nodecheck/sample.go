package nodecheck

import (
	"encoding/binary"
	"net/netip"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/rawpacket"
)

const (
	// maxSampled limits the addresses of a sample. A jump in a socket filter can skip 255 instructions.
	maxSampled = 250
	// maxArrivals limits the packets that are read from a sample.
	maxArrivals = 256

	// These are offsets in the IPv4 header (RFC 791) and in the TCP header (RFC 9293).
	ipProtocol, ipSource, ipDestination, ipHeaderLength = 9, 12, 16, 20
	tcpFlags, tcpSYN                                    = 13, 0x02
)

// sample collects the IPv4 headers of the first packets for some addresses. They wait in a socket,
// and wake no thread.
type sample struct{ fd int }

// arrival is one packet of a sample. "link" is the index of the link.
type arrival struct {
	client, to netip.Addr
	link       int
}

// openSample returns nil if there is nothing to collect, or if the socket cannot be opened. The
// responder reports a missing permission.
func openSample(addresses []netip.Addr) *sample {
	if len(addresses) == 0 {
		return nil
	}
	filter := sampleFilter(addresses[:min(len(addresses), maxSampled)])
	fd, err := rawpacket.Open(unix.SOCK_DGRAM, rawpacket.AllLinks, unix.ETH_P_IP, filter)
	if err != nil {
		return nil
	}
	return &sample{fd}
}

// sampleFilter passes the IP header of packets for the addresses. Of a TCP connection, it passes
// only the first packet.
func sampleFilter(addresses []netip.Addr) []bpf.Instruction {
	drop := bpf.RetConstant{}
	program := []bpf.Instruction{
		bpf.LoadAbsolute{Off: ipProtocol, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.IPPROTO_TCP, SkipFalse: 4},
		bpf.LoadMemShift{},
		bpf.LoadIndirect{Off: tcpFlags, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpBitsSet, Val: tcpSYN, SkipTrue: 1},
		drop,
		bpf.LoadAbsolute{Off: ipDestination, Size: 4},
	}
	for i, a := range addresses {
		program = append(program, bpf.JumpIf{Cond: bpf.JumpEqual, Val: binary.BigEndian.Uint32(a.AsSlice()), SkipTrue: uint8(len(addresses) - i)})
	}
	return append(program, drop, bpf.RetConstant{Val: ipHeaderLength})
}

// read returns the packets that were sent to this node's MAC addresses.
func (s *sample) read() (out []arrival) {
	var header [ipHeaderLength]byte
	for range maxArrivals {
		n, from, err := unix.Recvfrom(s.fd, header[:], unix.MSG_DONTWAIT)
		if err != nil {
			break
		}
		link, isLink := from.(*unix.SockaddrLinklayer)
		if isLink && n == ipHeaderLength && link.Pkttype == unix.PACKET_HOST {
			client := netip.AddrFrom4([4]byte(header[ipSource:]))
			to := netip.AddrFrom4([4]byte(header[ipDestination:]))
			out = append(out, arrival{client: client, to: to, link: link.Ifindex})
		}
	}
	return out
}

func (s *sample) close() { _ = unix.Close(s.fd) }
