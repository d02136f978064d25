package router

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// Script handles a connection to a Peer. The connection is closed when the script returns.
type Script func(*Connection)

// Peer is a BGP router that follows a script, and records all messages that it receives.
type Peer struct {
	listener net.Listener
	script   Script
	running  sync.WaitGroup

	mu          sync.Mutex // guards connections
	connections []*Connection
}

// Connection is a connection that a Peer has accepted.
type Connection struct {
	At   time.Time
	conn net.Conn

	mu       sync.Mutex // guards the fields below
	received []Message
	idle     bool
}

// Listen starts a Peer on a host of the lab. The caller has to close the Peer.
func Listen(ctx context.Context, l *lab.Lab, host lab.Host, at netip.AddrPort, script Script) (*Peer, error) {
	listener, err := l.Listen(ctx, host, "tcp", at.String())
	if err != nil {
		return nil, fmt.Errorf("listen for BGP on %s: %w", host, err)
	}
	return Serve(listener, script), nil
}

// Connect opens a connection from a host to a neighbour, and returns when the session is
// established. The caller has to end the session with Reset.
func Connect(ctx context.Context, l *lab.Lab, host lab.Host, neighbour netip.AddrPort, o Open) (*Connection, error) {
	conn, err := l.Dial(ctx, host, "tcp", neighbour.String())
	if err != nil {
		return nil, fmt.Errorf("connect from %s: %w", host, err)
	}
	c := &Connection{At: time.Now(), conn: conn}
	if err := c.Establish(o); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	go c.KeepAlive()
	return c, nil
}

// Serve starts a Peer that accepts connections from the listener. The caller has to close the Peer.
func Serve(listener net.Listener, script Script) *Peer {
	p := &Peer{listener: listener, script: script}
	p.running.Go(p.accept)
	return p
}

func (p *Peer) accept() {
	for {
		conn, err := p.listener.Accept()
		if err != nil {
			return // closed
		}
		c := &Connection{At: time.Now(), conn: conn}
		p.mu.Lock()
		p.connections = append(p.connections, c)
		p.mu.Unlock()
		p.running.Go(func() {
			defer conn.Close()
			p.script(c)
		})
	}
}

// Connections returns all connections, including closed ones.
func (p *Peer) Connections() []*Connection {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.connections)
}

// Last returns the latest connection, or nil.
func (p *Peer) Last() *Connection {
	all := p.Connections()
	if len(all) == 0 {
		return nil
	}
	return all[len(all)-1]
}

// Close closes the listener and all connections.
func (p *Peer) Close() {
	_ = p.listener.Close()
	for _, c := range p.Connections() {
		_ = c.conn.Close()
	}
	p.running.Wait()
}

// Received returns the messages that the connection has received.
func (c *Connection) Received() []Message {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.received)
}

// Idle reports whether the script has sent all its messages and now sends nothing but keepalives.
func (c *Connection) Idle() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.idle
}

// Open returns the OPEN message that was received.
func (c *Connection) Open() (Open, error) {
	for _, m := range c.Received() {
		if m.Type == OpenMessage {
			return m.Open()
		}
	}
	return Open{}, errors.New("no OPEN was received")
}

// Updates returns the UPDATE messages that were received. It fails if one of them is invalid.
func (c *Connection) Updates() (all []Update, err error) {
	for _, m := range c.Received() {
		if m.Type != UpdateMessage {
			continue
		}
		u, err := m.Update()
		if err != nil {
			return nil, err
		}
		all = append(all, u)
	}
	return all, nil
}

// Notification returns the NOTIFICATION message that was received.
func (c *Connection) Notification() (Notification, error) {
	for _, m := range c.Received() {
		if m.Type == NotificationMessage {
			return m.Notification()
		}
	}
	return Notification{}, errors.New("no NOTIFICATION was received")
}

// Read receives and records the next message.
func (c *Connection) Read() (Message, error) {
	m, err := readMessage(c.conn)
	if err == nil {
		c.mu.Lock()
		c.received = append(c.received, m)
		c.mu.Unlock()
	}
	return m, err
}

// ReadAll reads until the connection is closed, and sends nothing.
func (c *Connection) ReadAll() {
	for {
		if _, err := c.Read(); err != nil {
			return
		}
	}
}

// Send sends the bytes.
func (c *Connection) Send(b []byte) error {
	_, err := c.conn.Write(b)
	return err
}

// Notify sends a NOTIFICATION message.
func (c *Connection) Notify(n Notification) error {
	return c.Send(encode(NotificationMessage, append([]byte{n.Code, n.Subcode}, n.Data...)))
}

// Reset closes the connection with a TCP reset.
func (c *Connection) Reset() error {
	return errors.Join(c.conn.(*net.TCPConn).SetLinger(0), c.conn.Close())
}

var keepalive = encode(KeepaliveMessage, nil)

// Establish exchanges OPEN and KEEPALIVE messages.
func (c *Connection) Establish(o Open) error {
	if _, err := c.Read(); err != nil {
		return err
	}
	if err := errors.Join(c.Send(o.encode()), c.Send(keepalive)); err != nil {
		return err
	}
	_, err := c.Read()
	return err
}

// KeepAlive reads messages and sends keepalives until the connection is closed.
func (c *Connection) KeepAlive() {
	c.mu.Lock()
	c.idle = true
	c.mu.Unlock()
	closed := make(chan struct{})
	go func() {
		tick := time.NewTicker(time.Second)
		defer tick.Stop()
		for {
			select {
			case <-closed:
				return
			case <-tick.C:
				_ = c.Send(keepalive) // if the connection is broken, ReadAll returns
			}
		}
	}()
	defer close(closed)
	c.ReadAll()
}
