package herald

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// Connections are open HTTP connections from one host. Each carries a request every 200 ms.
type Connections struct {
	stop    context.CancelFunc
	running sync.WaitGroup

	mu     sync.Mutex
	broken []error
}

// OpenConnections opens the given number of connections to port 80 of each address. The caller must call Stop.
func OpenConnections(ctx context.Context, l *lab.Lab, from lab.Host, addresses []netip.Addr, count int) (*Connections, error) {
	if err := awaitAnswers(ctx, l, from, addresses); err != nil {
		return nil, err
	}
	c := &Connections{}
	ctx, c.stop = context.WithCancel(ctx)
	for _, a := range addresses {
		for range count {
			conn, err := l.DialFrom(from)(ctx, "tcp", netip.AddrPortFrom(a, 80).String())
			if err != nil {
				c.Stop()
				return nil, fmt.Errorf("open a connection to %s: %w", a, err)
			}
			c.running.Go(func() { c.use(ctx, conn) })
		}
	}
	return c, nil
}

func (c *Connections) use(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	answers := bufio.NewReader(conn)
	for ctx.Err() == nil {
		if err := request(conn, answers); err != nil {
			c.mu.Lock()
			c.broken = append(c.broken, err)
			c.mu.Unlock()
			return
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// request sends one HTTP request. Its timeout is long enough for a busy machine, so that only a broken connection fails.
func request(conn net.Conn, answers *bufio.Reader) error {
	if err := conn.SetDeadline(time.Now().Add(30 * time.Second)); err != nil {
		return err
	}
	if _, err := fmt.Fprintf(conn, "GET /hostname HTTP/1.1\r\nHost: web\r\n\r\n"); err != nil {
		return err
	}
	response, err := http.ReadResponse(answers, nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	return err
}

// Broken returns why connections broke, one error for each.
func (c *Connections) Broken() []error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]error(nil), c.broken...)
}

// Stop closes the connections, and returns an error for each connection that broke earlier.
func (c *Connections) Stop() []error {
	c.stop()
	c.running.Wait()
	return c.Broken()
}
