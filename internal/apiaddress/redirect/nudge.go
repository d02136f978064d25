package redirect

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/rawpacket"
)

// Nudge makes each connection from this node to the address send one packet, and returns their number. A new owner resets a connection that it
// does not know, but only if it gets a packet. An idle watch of kube-proxy would send the next one after 30 s.
//
// The socket gets a segment without data and with a wrong sequence number, and answers with an ACK (RFC 9293 section 3.10.7.4). So a connection
// that still works takes no harm. The kernel could also destroy the socket, but after that error, client-go waits and lists all objects again.
func (r *Redirect) Nudge() (int, error) {
	all, err := r.connections()
	if err != nil || len(all) == 0 {
		return 0, err
	}
	network := fmt.Sprint("ip6:", unix.IPPROTO_RAW)
	if r.Address.Is4() {
		network = fmt.Sprint("ip4:", unix.IPPROTO_RAW)
	}
	socket, err := (&net.ListenConfig{Control: Privileged}).ListenPacket(context.Background(), network, "")
	if err != nil {
		return 0, fmt.Errorf("open a raw socket (this needs NET_RAW): %w", err)
	}
	defer socket.Close()
	for _, c := range all {
		_, failure := socket.WriteTo(c.strayAck(), &net.IPAddr{IP: c.client.Addr().AsSlice()})
		if failure != nil {
			err = failure
		}
	}
	return len(all), err
}

// connection is a TCP connection as its client sees it.
type connection struct{ client, server netip.AddrPort }

// connections returns the established connections to the delivered ports. It does not see those of pods that have their own network.
func (r *Redirect) connections() (all []connection, err error) {
	sockets, err := netlink.SocketDiagTCP(r.family().socket)
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return nil, fmt.Errorf("list the TCP sockets: %w", err)
	}
	for _, s := range sockets {
		c := connection{endpoint(s.ID.Source, s.ID.SourcePort), endpoint(s.ID.Destination, s.ID.DestinationPort)}
		delivered := c.server.Addr() == r.Address && slices.Contains(r.Ports, c.server.Port())
		if delivered && s.State == netlink.TCP_ESTABLISHED {
			all = append(all, c)
		}
	}
	return all, nil
}

func endpoint(ip net.IP, port uint16) netip.AddrPort {
	address, _ := netip.AddrFromSlice(ip) // an invalid address matches no connection
	return netip.AddrPortFrom(address.Unmap(), port)
}

// strayAck returns an IP packet from the server to the client. The kernel fills in the length and the checksum of an IPv4 header.
func (c connection) strayAck() []byte {
	const length, ackFlag, hops = 20, 0x10, 64
	addresses := slices.Concat(c.server.Addr().AsSlice(), c.client.Addr().AsSlice())
	segment := make([]byte, length)
	binary.BigEndian.PutUint16(segment[0:], c.server.Port())
	binary.BigEndian.PutUint16(segment[2:], c.client.Port())
	binary.BigEndian.PutUint64(segment[4:], rand.Uint64()) // the sequence and acknowledgment numbers
	segment[12] = length / 4 << 4
	segment[13] = ackFlag
	binary.BigEndian.PutUint16(segment[16:], rawpacket.TransportChecksum(unix.IPPROTO_TCP, c.server.Addr(), c.client.Addr(), segment))
	header := []byte{0x60, 0, 0, 0, 0, length, unix.IPPROTO_TCP, hops}
	if c.server.Addr().Is4() {
		header = []byte{0x45, 0, 0, 0, 0, 0, 0, 0, hops, unix.IPPROTO_TCP, 0, 0}
	}
	return slices.Concat(header, addresses, segment)
}
