package gossip

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/hashicorp/memberlist"

	"github.com/herald-lb/herald/internal/net/datagram"
)

const (
	// maxPacket is the size of the largest UDP packet.
	maxPacket = 1 << 16
	// receiveBuffer is the size of the socket buffer, which holds the packets that arrive while the
	// process gets no CPU time.
	receiveBuffer = 2 << 20
	// acceptRetry is the pause after a connection could not be accepted, for example because too
	// many files are open.
	acceptRetry = 100 * time.Millisecond
)

// transport sends and receives for memberlist. The transport does the encryption, because
// memberlist cannot use a different key for each member. Messages that are not from a member never
// reach memberlist.
type transport struct {
	// keyring encrypts and decrypts all messages.
	*keyring
	// logger gets refused packets and connections, and the errors of sockets.
	logger log.Logger
	// config is the configuration of memberlist, for the address, the timeouts and the rules of
	// encryption.
	config *memberlist.Config
	// paths gets the results of attempts to reach other speakers.
	paths *paths

	// udp is the socket for packets. It is nil until open.
	udp *net.UDPConn
	// datagrams sends and receives on udp.
	datagrams datagram.Socket
	// tcp accepts the connections of other hosts. It is nil until open.
	tcp *net.TCPListener
	// packets hands each decrypted packet to memberlist.
	packets chan *memberlist.Packet
	// streams hands a connection to memberlist once its first message has been accepted.
	streams chan net.Conn
	// strangers limits the connections from addresses that have not used a key yet.
	strangers *connLimit
	// members limits the connections from addresses that have.
	members *connLimit
	// held counts the open connections from guards. Those above maxHeld are closed at once.
	held atomic.Int32
	// closed is canceled when memberlist calls Shutdown.
	closed context.Context
	// close cancels that context.
	close context.CancelFunc
	// listening counts the goroutines that read from sockets. Shutdown waits for them.
	listening sync.WaitGroup
}

var _ memberlist.NodeAwareTransport = (*transport)(nil)

func newTransport(l log.Logger, mc *memberlist.Config, secret []byte) *transport {
	t := &transport{
		keyring: newKeyring(secret), logger: l, config: mc, paths: newPaths(),
		packets: make(chan *memberlist.Packet), streams: make(chan net.Conn),
		strangers: newConnLimit(maxIncoming, maxFromOne), members: newConnLimit(maxFromMembers, maxFromMember),
	}
	t.closed, t.close = context.WithCancel(context.Background())
	return t
}

// open opens the sockets.
func (t *transport) open() (err error) {
	bind := netip.MustParseAddr(t.config.BindAddr) // memberlistConfig has checked it
	addr := netip.AddrPortFrom(bind, uint16(t.config.BindPort))
	if t.tcp, err = net.ListenTCP("tcp", net.TCPAddrFromAddrPort(addr)); err != nil {
		return err
	}
	if t.udp, err = net.ListenUDP("udp", net.UDPAddrFromAddrPort(addr)); err != nil {
		return errors.Join(err, t.tcp.Close())
	}
	if t.datagrams, err = datagram.New(t.udp); err != nil {
		return errors.Join(err, t.udp.Close(), t.tcp.Close())
	}
	datagram.MarkOpenAsControl(t.tcp)
	datagram.MarkOpenAsControl(t.udp)
	_ = t.udp.SetReadBuffer(receiveBuffer) // the kernel may permit less
	t.listening.Go(t.readPackets)
	t.listening.Go(t.acceptStreams)
	return nil
}

// FinalAdvertiseAddr returns the configured address.
func (t *transport) FinalAdvertiseAddr(ip string, port int) (net.IP, int, error) {
	addr, err := netip.ParseAddr(ip)
	return addr.Unmap().AsSlice(), port, err
}

// PacketCh returns the decrypted packets.
func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packets }

// StreamCh returns the connections on which a member has sent a message.
func (t *transport) StreamCh() <-chan net.Conn { return t.streams }

// Shutdown closes all sockets.
func (t *transport) Shutdown() error {
	t.close()
	err := errors.Join(t.tcp.Close(), t.udp.Close())
	t.listening.Wait()
	return err
}

func (t *transport) readPackets() {
	buffer := make([]byte, maxPacket)
	for {
		n, from, err := t.datagrams.Receive(buffer)
		received := time.Now()
		if t.closed.Err() != nil {
			return
		}
		if err != nil {
			level.Debug(t.logger).Log("msg", "cannot receive gossip", "error", err)
			continue
		}
		message, err := t.openPacket(from, buffer[:n])
		if err != nil {
			level.Debug(t.logger).Log("msg", "gossip packet refused", "from", from, "error", err)
			continue
		}
		select {
		case t.packets <- &memberlist.Packet{Buf: message, From: net.UDPAddrFromAddrPort(from), Timestamp: received}:
		case <-t.closed.Done():
			return
		}
	}
}

// openPacket returns the message in a packet. Plain text is accepted if gossip is not encrypted, or
// if GossipVerifyIncoming is false.
func (t *transport) openPacket(from netip.AddrPort, packet []byte) ([]byte, error) {
	if !t.encrypted() {
		return bytes.Clone(packet), nil
	}
	message, _, err := t.decrypt(from.Addr(), packet, nil)
	if err != nil && !t.config.GossipVerifyIncoming {
		return bytes.Clone(packet), nil
	}
	t.paths.recordKey(from, err == nil)
	return message, err
}

// WriteTo sends a packet.
func (t *transport) WriteTo(message []byte, addr string) (time.Time, error) {
	return t.WriteToAddress(message, memberlist.Address{Addr: addr})
}

// WriteToAddress sends a packet, encrypted so that the member can read it.
func (t *transport) WriteToAddress(message []byte, a memberlist.Address) (time.Time, error) {
	to, err := netip.ParseAddrPort(a.Addr)
	if err != nil {
		return time.Time{}, fmt.Errorf("send gossip: %w", err)
	}
	if !t.encrypted() || !t.config.GossipVerifyOutgoing {
		err = t.datagrams.Send(message, to)
		return time.Now(), err
	}
	for _, k := range t.packetKeys(to.Addr().Unmap()) {
		if err = t.datagrams.Send(k.encrypt(message, nil), to); err != nil {
			break
		}
	}
	return time.Now(), err
}

// DialTimeout opens a connection.
func (t *transport) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	return t.DialAddressTimeout(memberlist.Address{Addr: addr}, timeout)
}

// DialAddressTimeout opens a connection to a member, for one message and its answer.
func (t *transport) DialAddressTimeout(a memberlist.Address, timeout time.Duration) (net.Conn, error) {
	to, err := netip.ParseAddrPort(a.Addr)
	if err != nil {
		return nil, fmt.Errorf("connect to a member: %w", err)
	}
	ctx, cancel := context.WithTimeout(t.closed, timeout)
	defer cancel()
	dialer := net.Dialer{Control: datagram.MarkAsControl, LocalAddr: t.sourceFor(a.Addr)}
	conn, err := dialer.DialContext(ctx, "tcp", a.Addr)
	if t.closed.Err() == nil {
		t.paths.record(netip.AddrPortFrom(to.Addr().Unmap(), to.Port()), TCP, err == nil)
	}
	if err != nil {
		return nil, err
	}
	return t.newStream(conn, to.Addr()), nil
}

// sourceFor returns the address from which to connect to a member, or nil to let the kernel choose.
// It is the address at which the others reach this speaker. With another source, a node that has
// lost the link with that address would still hear them over a second uplink. It would refute each
// suspicion, and they would go on sending clients to its pods.
func (t *transport) sourceFor(member string) net.Addr {
	bind := netip.MustParseAddr(t.config.BindAddr) // memberlistConfig has checked it
	to, err := netip.ParseAddrPort(member)
	sameFamily := err == nil && to.Addr().Unmap().Is4() == bind.Is4()
	if bind.IsUnspecified() || !sameFamily {
		return nil
	}
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(bind, 0))
}

// hold opens a connection to a member. The connection stays open as long as that member's process runs.
func (t *transport) hold(member netip.AddrPort) (*stream, error) {
	conn, err := t.DialTimeout(member.String(), t.config.TCPTimeout)
	if err != nil {
		return nil, err
	}
	if _, err = conn.Write([]byte{holdMessage}); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn.(*stream), nil
}

func (t *transport) acceptStreams() {
	for {
		conn, err := t.tcp.AcceptTCP()
		if t.closed.Err() != nil {
			if err == nil {
				_ = conn.Close()
			}
			return
		}
		if err != nil {
			level.Info(t.logger).Log("msg", "cannot accept a gossip connection", "error", err, "retry", acceptRetry)
			time.Sleep(acceptRetry)
			continue
		}
		from := conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap()
		limit := t.strangers
		if t.isMember(from) { // other hosts must not use up the connections of members
			limit = t.members
		}
		release, ok := limit.acquire(from)
		if !ok {
			level.Debug(t.logger).Log("msg", "gossip connection refused: too many are open", "from", from)
			_ = conn.Close()
			continue
		}
		s := t.newStream(conn, from)
		s.release = release
		t.listening.Go(func() { t.receiveStream(s) })
	}
}

// receiveStream passes a connection to memberlist as soon as the first message has arrived and can
// be decrypted.
func (t *transport) receiveStream(s *stream) {
	defer context.AfterFunc(t.closed, func() { _ = s.Conn.Close() })()
	err := s.SetDeadline(time.Now().Add(t.config.TCPTimeout))
	if err == nil {
		err = s.receive()
	}
	if err == nil && s.kind == holdMessage {
		s.release()
		if t.held.Add(1) <= maxHeld {
			s.hold()
		}
		t.held.Add(-1)
		_ = s.Close()
		return
	}
	if err == nil {
		select {
		case t.streams <- s:
			return
		case <-t.closed.Done():
		}
	}
	if errors.Is(err, errUnknownKey) {
		t.paths.recordKey(netip.AddrPortFrom(s.remote, uint16(t.config.BindPort)), false)
	}
	level.Debug(t.logger).Log("msg", "gossip connection refused", "from", s.remote, "error", err)
	_ = s.Close()
}
