package herald

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// Connections are open HTTP connections from one host. Each carries one request after the other.
type Connections struct {
	pause   time.Duration // between two requests
	stop    context.CancelFunc
	running sync.WaitGroup
	// requests is read-locked during each request, so that the method Broken can wait for the
	// running requests.
	requests sync.RWMutex

	mu     sync.Mutex
	broken []error
	// bySource has the counts for each source address that the pods see.
	bySource map[netip.Addr]Count
}

// Count says how many connections were opened, and how many of them broke.
type Count struct{ Opened, Broken int }

// OpenConnections opens the given number of connections to port 80 of each address. Each carries a
// request every 200 ms. The caller must call Stop.
func OpenConnections(ctx context.Context, l *lab.Lab, from lab.Host, addresses []netip.Addr, count int) (*Connections, error) {
	return openConnections(ctx, l, from, addresses, count, 200*time.Millisecond)
}

// OpenQuietConnections is like OpenConnections, with one request per second. Hundreds of them cost
// little CPU time.
func OpenQuietConnections(ctx context.Context, l *lab.Lab, from lab.Host, addresses []netip.Addr, count int) (*Connections, error) {
	return openConnections(ctx, l, from, addresses, count, time.Second)
}

func openConnections(ctx context.Context, l *lab.Lab, from lab.Host, addresses []netip.Addr, count int, pause time.Duration) (*Connections, error) {
	if err := awaitAnswers(ctx, l, from, addresses); err != nil {
		return nil, err
	}
	c := &Connections{pause: pause, bySource: map[netip.Addr]Count{}}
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
	source, err := request(conn, answers)
	c.record(source, Count{Opened: 1}, nil)
	if err != nil {
		c.record(source, Count{Broken: 1}, err)
	}
	for err == nil && ctx.Err() == nil {
		time.Sleep(c.pause)
		c.requests.RLock()
		if _, err = request(conn, answers); err != nil {
			c.record(source, Count{Broken: 1}, err)
		}
		c.requests.RUnlock()
	}
}

func (c *Connections) record(source netip.Addr, more Count, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bySource[source] = c.bySource[source].plus(more)
	if err != nil {
		c.broken = append(c.broken, err)
	}
}

func (c Count) plus(other Count) Count {
	return Count{c.Opened + other.Opened, c.Broken + other.Broken}
}

// request sends one HTTP request, and returns the source address that the pod sees. Its timeout is
// long enough for a busy machine, so that only a broken connection fails.
func request(conn net.Conn, answers *bufio.Reader) (netip.Addr, error) {
	if err := conn.SetDeadline(time.Now().Add(30 * time.Second)); err != nil {
		return netip.Addr{}, err
	}
	if _, err := fmt.Fprintf(conn, "GET /client HTTP/1.1\r\nHost: web\r\n\r\n"); err != nil {
		return netip.Addr{}, err
	}
	response, err := http.ReadResponse(answers, nil)
	if err != nil {
		return netip.Addr{}, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return netip.Addr{}, err
	}
	source, err := netip.ParseAddrPort(strings.TrimSpace(string(body)))
	return source.Addr().Unmap(), err
}

// Through counts the connections that go through a node, and separately all others. It recognizes
// the node by the source address that kube-proxy's source NAT sets. This works only if
// externalTrafficPolicy is Cluster.
func (c *Connections) Through(node lab.Host) (through, others Count) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for source, count := range c.bySource {
		if lab.IsAddressOf(node, source) {
			through = through.plus(count)
		} else {
			others = others.plus(count)
		}
	}
	return through, others
}

// Broken returns one error for each broken connection. It first waits for the result of the next
// request on each connection, because a connection whose packets are dropped fails only after a
// timeout.
func (c *Connections) Broken() []error {
	time.Sleep(2 * c.pause)
	c.requests.Lock()
	defer c.requests.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]error(nil), c.broken...)
}

// Stop closes the connections, and returns an error for each connection that broke earlier.
func (c *Connections) Stop() []error {
	c.stop()
	c.running.Wait()
	return c.broken
}
