package patient

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
)

// busyPause is the time between an answer and the next request of a busy client.
const busyPause = 250 * time.Millisecond

// client uses one connection.
type client struct {
	conn   *net.TCPConn
	reader *bufio.Reader
	// wake makes an idle client send a request.
	wake chan struct{}
	// clock has the lines that a receive-only client gets.
	clock *bufio.Reader

	mu    sync.Mutex // guards state
	state Connection
}

// connect opens a connection, and learns which way it takes.
func connect(ctx context.Context, dial probe.Dial, address netip.AddrPort, kind Kind) (*client, error) {
	conn, err := dial(ctx, "tcp", address.String())
	if err != nil {
		return nil, err
	}
	c := &client{
		conn:   conn.(*net.TCPConn),
		reader: bufio.NewReader(conn),
		wake:   make(chan struct{}, 1),
		state:  Connection{Kind: kind, Address: address},
	}
	keep := context.AfterFunc(ctx, func() { conn.Close() })
	defer keep()
	if err := c.begin(); err != nil {
		conn.Close()
		return nil, err
	}
	return c, nil
}

func (c *client) begin() error {
	// Go turns keepalives on. The kernel, and most programs, do not.
	if err := c.conn.SetKeepAlive(false); err != nil {
		return err
	}
	node, err := c.get("/node")
	if err != nil {
		return err
	}
	c.state.Node = lab.Host(node)

	peer, err := c.get("/client")
	if err != nil {
		return err
	}
	source, err := netip.ParseAddrPort(peer)
	if err != nil {
		return err
	}
	c.state.Source = source.Addr().Unmap()

	if c.state.Kind == ReceiveOnly {
		body, err := c.request("/clock")
		if err != nil {
			return err
		}
		c.clock = bufio.NewReader(body)
	}
	return nil
}

// run uses the connection until it ends, or the context does.
func (c *client) run(ctx context.Context) {
	defer c.conn.Close()
	context.AfterFunc(ctx, func() { c.conn.Close() })
	for {
		began, err := c.next(ctx)
		if ctx.Err() != nil {
			return
		}
		c.record(began, err)
		if err != nil {
			return
		}
	}
}

// next waits for the next answer, and returns when its exchange began.
func (c *client) next(ctx context.Context) (time.Time, error) {
	var due <-chan time.Time
	var woken <-chan struct{}
	switch c.state.Kind {
	case Silent:
		_, err := c.conn.Read(make([]byte, 1))
		return time.Now(), err
	case ReceiveOnly:
		return c.readClock()
	case Busy:
		due = time.After(busyPause)
	case Idle:
		woken = c.wake
	}
	select {
	case <-due:
	case <-woken:
	case <-ctx.Done():
	}
	began := time.Now()
	_, err := c.get("/node")
	return began, err
}

// readClock returns when the server sent the next line. All hosts of a lab share one clock.
func (c *client) readClock() (time.Time, error) {
	line, err := c.clock.ReadString('\n')
	if err != nil {
		return time.Time{}, err
	}
	return time.Parse(time.RFC3339Nano, strings.TrimSpace(line))
}

func (c *client) get(path string) (string, error) {
	body, err := c.request(path)
	if err != nil {
		return "", err
	}
	defer body.Close()
	text, err := io.ReadAll(body)
	return strings.TrimSpace(string(text)), err
}

// request returns the body of the response, which ends with the connection at the latest.
func (c *client) request(path string) (io.ReadCloser, error) {
	if _, err := fmt.Fprintf(c.conn, "GET %s HTTP/1.1\r\nHost: web\r\n\r\n", path); err != nil {
		return nil, err
	}
	response, err := http.ReadResponse(c.reader, nil)
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

func (c *client) record(began time.Time, err error) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		c.state.Ended = now
		c.state.Err = err
		return
	}
	c.state.answers = append(c.state.answers, answer{began: began, arrived: now})
}

func (c *client) snapshot() Connection {
	c.mu.Lock()
	defer c.mu.Unlock()
	state := c.state
	state.answers = slices.Clip(state.answers)
	return state
}
