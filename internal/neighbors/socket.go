package neighbors

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"

	"github.com/herald-lb/herald/internal/datagram"
)

// socket sends and receives ICMP messages of one family.
type socket struct {
	datagram.Socket
	conn net.PacketConn
	// id is in each request and its answer. Other processes on the node, such as ping, have other ids.
	id              int
	request, answer icmp.Type
	// packet is the encoded echo request.
	packet   []byte
	protocol int // as in the IP header
}

// sockets has a socket for each IP family that the node supports.
type sockets []*socket

const protocolICMP, protocolICMPv6 = 1, 58

func openSockets(l log.Logger) sockets {
	id := rand.IntN(1 << 16)
	var out sockets
	for _, s := range []*socket{
		{id: id, request: ipv4.ICMPTypeEcho, answer: ipv4.ICMPTypeEchoReply, protocol: protocolICMP},
		{id: id, request: ipv6.ICMPTypeEchoRequest, answer: ipv6.ICMPTypeEchoReply, protocol: protocolICMPv6},
	} {
		if err := s.open(); err != nil {
			level.Info(l).Log("msg", "cannot ping other nodes", "error", err)
			continue
		}
		out = append(out, s)
	}
	return out
}

// open opens the socket, and tells the kernel to drop all messages except echo replies.
func (s *socket) open() (err error) {
	network, address := "ip4:icmp", "0.0.0.0"
	if s.protocol == protocolICMPv6 {
		network, address = "ip6:ipv6-icmp", "::"
	}
	message := icmp.Message{Type: s.request, Body: &icmp.Echo{ID: s.id}}
	if s.packet, err = message.Marshal(nil); err != nil {
		return fmt.Errorf("build ICMP request: %w", err)
	}
	if s.conn, err = net.ListenPacket(network, address); err != nil {
		return fmt.Errorf("open ICMP socket: %w", err)
	}
	if s.protocol == protocolICMPv6 {
		var f ipv6.ICMPFilter
		f.SetAll(true)
		f.Accept(ipv6.ICMPTypeEchoReply)
		err = ipv6.NewPacketConn(s.conn).SetICMPFilter(&f)
	} else {
		var f ipv4.ICMPFilter
		f.SetAll(true)
		f.Accept(ipv4.ICMPTypeEchoReply)
		err = ipv4.NewPacketConn(s.conn).SetICMPFilter(&f)
	}
	if err == nil {
		s.Socket, err = datagram.New(s.conn.(*net.IPConn))
	}
	if err != nil {
		_ = s.conn.Close()
		return fmt.Errorf("set up ICMP socket: %w", err)
	}
	return nil
}

func (all sockets) close() {
	for _, s := range all {
		_ = s.conn.Close()
	}
}

// request sends a request. It ignores errors: a request that was not sent counts as unanswered.
func (all sockets) request(to netip.Addr) {
	for _, s := range all {
		if to.Is4() == (s.protocol == protocolICMP) {
			_ = s.Send(s.packet, netip.AddrPortFrom(to, 0))
		}
	}
}

// receiveWaiting passes the sender of each answer that has already arrived to the function "answered".
func (all sockets) receiveWaiting(answered func(netip.Addr)) {
	for _, s := range all {
		s.receive(s.ReceiveQueued, answered)
	}
}

// receive passes the sender of each answer to the function "answered", until the function "next" returns an error.
func (s *socket) receive(next func([]byte) (int, netip.AddrPort, error), answered func(netip.Addr)) {
	packet := make([]byte, 128) // an answer has 8 bytes after the IP header
	for {
		n, from, err := next(packet)
		if err != nil {
			return
		}
		payload := packet[:n]
		if s.protocol == protocolICMP {
			payload = payload[min(n, int(payload[0]&15)*4):] // after the IP header
		}
		message, err := icmp.ParseMessage(s.protocol, payload)
		if err != nil || message.Type != s.answer {
			continue
		}
		if echo, ok := message.Body.(*icmp.Echo); ok && echo.ID == s.id {
			answered(from.Addr())
		}
	}
}
