//go:build e2e

package ingress

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"golang.org/x/net/websocket"

	"github.com/herald-lb/herald/e2e/internal/ingress"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// The paths of the lab's web server for the two kinds of streams.
const (
	downloadPath  = "/download"
	webSocketPath = "/socket"
)

// hangLimit is how long a stream may be silent. TCP backs off while a node is away.
const hangLimit = 10 * time.Second

// stream is a WebSocket or a download. Both get a line every 250 ms.
type stream struct {
	target target
	path   string
	way    ingress.Way
	conn   net.Conn
	lines  *bufio.Reader
	// socket is nil for a download.
	socket *websocket.Conn
}

// openStreams opens both kinds of streams to each pod of each target. The result closes them,
// and reports those that broke or hang.
func openStreams(ctx context.Context, t *testing.T) (finish func() error) {
	t.Helper()
	var all []*stream
	for _, to := range targets() {
		for _, path := range []string{downloadPath, webSocketPath} {
			for reached := map[lab.Host]bool{}; len(reached) < len(nodes); {
				conn := must.Get(cluster.Dial(ctx, to.From, "tcp", to.Address.String()))(t)
				t.Cleanup(func() { conn.Close() })
				s := &stream{target: to, path: path, conn: conn}
				must.Succeed(t, s.begin())
				if reached[s.way.Backend] {
					conn.Close()
					continue
				}
				reached[s.way.Backend] = true
				all = append(all, s)
			}
		}
	}

	stop, results := make(chan struct{}), make(chan error, len(all))
	for _, s := range all {
		go func() { results <- s.follow(stop) }()
	}
	return func() (err error) {
		close(stop)
		for range all {
			err = errors.Join(err, <-results)
		}
		return err
	}
}

// begin sends the request, and learns the way from the first line.
func (s *stream) begin() error {
	if err := s.conn.SetDeadline(time.Now().Add(hangLimit)); err != nil {
		return err
	}
	body, err := s.request()
	if err != nil {
		return fmt.Errorf("request %s of %s: %w", s.path, s.target, err)
	}
	s.lines = bufio.NewReader(body)
	line, err := s.next()
	if err != nil {
		return err
	}
	s.way, err = ingress.ParseWay(line)
	return err
}

// request returns the body of the response, which ends with the connection.
func (s *stream) request() (io.ReadCloser, error) {
	host := s.target.Host()
	if s.path == webSocketPath {
		config, err := websocket.NewConfig("ws://"+host+s.path, "http://"+host)
		if err != nil {
			return nil, err
		}
		s.socket, err = websocket.NewClient(config, s.conn)
		return s.socket, err
	}
	if _, err := fmt.Fprintf(s.conn, "GET %s HTTP/1.1\r\nHost: %s\r\n\r\n", s.path, host); err != nil {
		return nil, err
	}
	response, err := http.ReadResponse(bufio.NewReader(s.conn), nil)
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

func (s *stream) next() (string, error) {
	if err := s.conn.SetDeadline(time.Now().Add(hangLimit)); err != nil {
		return "", err
	}
	if s.socket != nil {
		if _, err := fmt.Fprintln(s.socket); err != nil {
			return "", err
		}
	}
	return s.lines.ReadString('\n')
}

// follow stops only after a line, so a stream that hangs at the end fails, too.
func (s *stream) follow(stop <-chan struct{}) error {
	defer s.conn.Close()
	for {
		if s.socket != nil {
			time.Sleep(250 * time.Millisecond)
		}
		if _, err := s.next(); err != nil {
			return fmt.Errorf("%s of %s, %+v: %w", s.path, s.target, s.way, err)
		}
		select {
		case <-stop:
			return nil
		default:
		}
	}
}
