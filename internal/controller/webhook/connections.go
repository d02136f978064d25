package webhook

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

const (
	// maxConnections is how many open connections one client may have.
	maxConnections = 250
	// idleTime is how long a connection without requests stays open. Go's HTTP client uses the same
	// timeout.
	idleTime = 90 * time.Second
	// acceptRate is how many connections are accepted per second. acceptBurst is how many are
	// accepted before this limit applies.
	acceptRate  = 220
	acceptBurst = 1000
	// maxWaiting is how many connections may wait to be accepted. Linux allows thousands by
	// default: during a flood, a request from the API server would time out behind the waiting
	// connections.
	maxWaiting = 256
	// handshakeCost is the CPU time of a TLS handshake in milliseconds.
	handshakeCost = 3
)

// connections is a listener that limits the number of connections per client, and the CPU time of
// TLS handshakes.
type connections struct {
	net.Listener
	accepts *rate.Limiter
	limits  *limits
	// The field "open" counts the open connections of each client. A hash of the client's address
	// selects the entry, as in limits.clients.
	open [clientSlots]slots
}

func listen(ctx context.Context, address string) (*connections, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	if err := limitWaiting(l.(*net.TCPListener), maxWaiting); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	c := &connections{Listener: l, accepts: rate.NewLimiter(acceptRate, acceptBurst), limits: newLimits(handshakeShare)}
	for i := range c.open {
		c.open[i] = make(slots, maxConnections)
	}
	return c, nil
}

// Accept returns the next connection. If a client already has maxConnections connections, Accept
// closes the new one.
func (c *connections) Accept() (net.Conn, error) {
	for {
		_ = c.accepts.Wait(context.Background())
		accepted, err := c.Listener.Accept()
		if err != nil {
			return nil, err
		}
		client := c.limits.slotOf(accepted.RemoteAddr().String())
		select {
		case c.open[client] <- struct{}{}:
			return &connection{Conn: accepted, limits: c.limits, client: client, closed: sync.OnceFunc(c.open[client].release)}, nil
		default:
			_ = accepted.Close()
		}
	}
}

// connection delays its first read, which starts the TLS handshake, until the CPU limit allows a
// handshake.
type connection struct {
	net.Conn
	limits *limits
	client int
	begun  bool
	closed func()
}

func (c *connection) Read(b []byte) (int, error) {
	if !c.begun {
		c.begun = true
		if err := c.limits.awaitHandshake(c.client); err != nil {
			return 0, err
		}
	}
	return c.Conn.Read(b)
}

func (c *connection) Close() error {
	defer c.closed()
	return c.Conn.Close()
}
