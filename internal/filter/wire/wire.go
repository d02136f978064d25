// Package wire connects the speaker with the filter. Each job of the filter has a Unix socket, on
// which a request and its answer are one line of JSON each.
package wire

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"net"
	"os"
	"time"
)

// MaxLine limits the bytes of a message.
const MaxLine = 1 << 19

// AnswerTime lets the filter read a connection tracking table with millions of entries.
const AnswerTime = 10 * time.Second

// Serve passes the connection of one speaker at a time to a function, until ctx ends.
func Serve(ctx context.Context, socket string, serve func(requests *bufio.Scanner, answers *json.Encoder)) error {
	_ = os.Remove(socket) // an earlier process may have left it
	listener, err := new(net.ListenConfig).Listen(ctx, "unix", socket)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = listener.Close() })()
	for {
		conn, err := listener.Accept()
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
		serve(linesOf(conn), json.NewEncoder(conn))
		stop()
		_ = conn.Close()
	}
}

func linesOf(conn net.Conn) *bufio.Scanner {
	lines := bufio.NewScanner(conn)
	lines.Buffer(nil, MaxLine)
	return lines
}

// Client is the speaker's end of a socket. It is not safe for concurrent use.
type Client[Request, Answer any] struct {
	// Socket is the path of the filter's socket.
	Socket string

	conn  net.Conn
	lines *bufio.Scanner
}

// Apply sends a request. An error means that the filter does not answer.
func (c *Client[Request, Answer]) Apply(ctx context.Context, r Request) (answer Answer, err error) {
	if c.conn != nil {
		answer, err := c.exchange(ctx, r)
		if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			return answer, err
		}
		// The filter may have restarted since the last request.
	}
	conn, err := new(net.Dialer).DialContext(ctx, "unix", c.Socket)
	if err != nil {
		return answer, err
	}
	c.conn = conn
	c.lines = linesOf(conn)
	return c.exchange(ctx, r)
}

func (c *Client[Request, Answer]) exchange(ctx context.Context, r Request) (answer Answer, err error) {
	conn := c.conn
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_ = conn.SetDeadline(time.Now().Add(AnswerTime))
	err = json.NewEncoder(conn).Encode(r)
	switch {
	case err != nil:
	case c.lines.Scan():
		err = json.Unmarshal(c.lines.Bytes(), &answer)
	case c.lines.Err() != nil:
		err = c.lines.Err()
	default:
		err = errors.New("the filter has closed the connection")
	}
	if err != nil {
		c.Close()
	}
	return answer, err
}

// Close closes the connection.
func (c *Client[Request, Answer]) Close() {
	if c.conn != nil {
		_ = c.conn.Close()
		c.conn = nil
	}
}
