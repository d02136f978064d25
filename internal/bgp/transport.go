package bgp

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
)

// transport sends and receives BGP messages over a TCP connection.
type transport struct {
	conn   net.Conn
	status *status // counts the messages
	from   *bufio.Reader
	buffer [maxMessageLength]byte
	// sendHoldTime limits how long a write may block when the router stops reading (RFC 9687).
	sendHoldTime time.Duration
	// truncated is true if only a part of a message was sent. No other message can follow in that case.
	truncated bool
}

const (
	headerLength = 19
	// maxMessageLength does not include extended messages (RFC 8654), which we do not offer.
	maxMessageLength = 4096
	// minSendHoldTime is the default that RFC 9687 recommends.
	minSendHoldTime = 8 * time.Minute
	// closeTimeout limits the total time for sending the last message and waiting for the router to
	// read it.
	closeTimeout = 500 * time.Millisecond
)

func newTransport(conn net.Conn, status *status) *transport {
	return &transport{conn: conn, status: status, from: bufio.NewReaderSize(conn, 16<<10), sendHoldTime: minSendHoldTime}
}

// interruptAfter makes reads and writes fail when ctx ends. The returned channel is closed after
// this interruption.
func (t *transport) interruptAfter(ctx context.Context) <-chan struct{} {
	interrupted := make(chan struct{})
	context.AfterFunc(ctx, func() {
		_ = t.conn.SetDeadline(time.Unix(1, 0)) // in the past
		close(interrupted)
	})
	return interrupted
}

// enableTCPKeepalive lets the kernel detect a dead router within a minute. Sessions with a hold
// time of 0 need this.
func (t *transport) enableTCPKeepalive() error {
	tcp, ok := t.conn.(*net.TCPConn)
	if !ok {
		return nil // a pipe in a test
	}
	const idle, interval, count = 30 * time.Second, 10 * time.Second, 3
	// The kernel sends no keepalives while it waits for the acknowledgment of data.
	// TCP_USER_TIMEOUT covers that case.
	err := withFD(tcp, func(fd int) error {
		return unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int((idle + count*interval).Milliseconds()))
	})
	return errors.Join(err, tcp.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: idle, Interval: interval, Count: count}))
}

// hasUnacknowledged reports whether some sent data still waits for a TCP acknowledgment from the
// router.
func (t *transport) hasUnacknowledged() bool {
	tcp, ok := t.conn.(*net.TCPConn)
	if !ok {
		return false // a pipe in a test
	}
	unacknowledged := 0
	err := withFD(tcp, func(fd int) (err error) {
		unacknowledged, err = unix.IoctlGetInt(fd, unix.SIOCOUTQ)
		return err
	})
	return err == nil && unacknowledged > 0
}

// message is a message from the router.
type message struct {
	kind uint8
	body []byte // valid until the next message is read; empty for an UPDATE
}

// receive returns the next message. A timeout of 0 means no timeout.
func (t *transport) receive(ctx context.Context, timeout time.Duration) (message, *sessionError) {
	var deadline time.Time
	if timeout > 0 {
		deadline = time.Now().Add(timeout)
	}
	err := t.conn.SetReadDeadline(deadline)
	if ctx.Err() != nil { // the new deadline may have replaced the deadline from interruptAfter
		return message{}, cause(ctx)
	}
	var m message
	if err == nil {
		m, err = t.next()
	}
	switch {
	case err == nil:
		t.status.received.add(m.kind, 1)
		return m, nil
	case ctx.Err() != nil:
		return m, cause(ctx)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return m, errHoldTimer(timeout)
	}
	return m, connectionError("read from the router", err)
}

// next reads one message. The error is a *sessionError if the bytes are not a BGP message.
//
// The content of an UPDATE is discarded, because a speaker accepts no routes. If a router sends its
// full table, the only cost is the time to read the bytes.
func (t *transport) next() (message, error) {
	header := t.buffer[:headerLength]
	if _, err := io.ReadFull(t.from, header); err != nil {
		return message{}, err
	}
	m := message{kind: header[18]}
	length := int(binary.BigEndian.Uint16(header[16:18]))
	if err := checkHeader(header, length); err != nil {
		return m, err
	}
	if m.kind == bgp.BGP_MSG_UPDATE {
		_, err := t.from.Discard(length - headerLength)
		return m, err
	}
	m.body = t.buffer[headerLength:length]
	_, err := io.ReadFull(t.from, m.body)
	return m, err
}

// checkHeader validates a message header (RFC 4271, section 6.1).
func checkHeader(header []byte, length int) error {
	for _, b := range header[:16] {
		if b != 0xff {
			return errProtocol(bgp.BGP_ERROR_MESSAGE_HEADER_ERROR, bgp.BGP_ERROR_SUB_CONNECTION_NOT_SYNCHRONIZED, nil, "data that is not BGP")
		}
	}
	limits, ok := messageTypes[header[18]]
	if !ok {
		return errProtocol(bgp.BGP_ERROR_MESSAGE_HEADER_ERROR, bgp.BGP_ERROR_SUB_BAD_MESSAGE_TYPE, header[18:19],
			"a message of unknown type %d", header[18])
	}
	if length < limits.min || length > limits.max {
		return errProtocol(bgp.BGP_ERROR_MESSAGE_HEADER_ERROR, bgp.BGP_ERROR_SUB_BAD_MESSAGE_LENGTH, header[16:18],
			"a message of type %d with a length of %d bytes", header[18], length)
	}
	return nil
}

// messageTypes holds the name and the valid lengths of each type of message. The lengths include
// the header.
var messageTypes = map[uint8]struct {
	name     string
	min, max int
}{
	bgp.BGP_MSG_OPEN:          {"OPEN", 29, maxMessageLength},
	bgp.BGP_MSG_UPDATE:        {"UPDATE", 23, maxMessageLength},
	bgp.BGP_MSG_NOTIFICATION:  {"NOTIFICATION", 21, maxMessageLength},
	bgp.BGP_MSG_KEEPALIVE:     {"KEEPALIVE", headerLength, headerLength},
	bgp.BGP_MSG_ROUTE_REFRESH: {"ROUTE-REFRESH", 23, maxMessageLength}, // longer than 23 bytes only with filters (RFC 5291), which we do not offer
}

// send writes one or more messages of the same type.
func (t *transport) send(ctx context.Context, kind uint8, messages []byte, count int) *sessionError {
	err := t.conn.SetWriteDeadline(time.Now().Add(t.sendHoldTime))
	if ctx.Err() != nil { // the new deadline may have replaced the deadline from interruptAfter
		return cause(ctx)
	}
	written := 0
	if err == nil {
		written, err = t.conn.Write(messages)
	}
	t.truncated = written > 0 && written < len(messages)
	switch {
	case err == nil:
		t.status.sent.add(kind, count)
		return nil
	case ctx.Err() != nil:
		return cause(ctx)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return &sessionError{reason: lb.HoldTimerExpired, text: fmt.Sprintf("the router read nothing for %s", t.sendHoldTime)}
	}
	return connectionError("write to the router", err)
}

// sendAndClose sends a last message, and waits until the router closes the connection. If the
// speaker closed first and still had unread data, the kernel would send a reset, and the router
// could lose the message.
func (t *transport) sendAndClose(n *notification) {
	b, err := bgp.NewBGPNotificationMessage(n.code, n.subcode, n.data).Serialize()
	if err != nil || t.truncated {
		return
	}
	_ = t.conn.SetDeadline(time.Now().Add(closeTimeout))
	if _, err := t.conn.Write(b); err != nil {
		return
	}
	t.status.sent.add(bgp.BGP_MSG_NOTIFICATION, 1)
	if tcp, ok := t.conn.(interface{ CloseWrite() error }); ok && tcp.CloseWrite() == nil {
		_, _ = io.Copy(io.Discard, t.conn)
	}
}
