// Package patient has clients of the lab's web server that wait as long as their kernel does, like
// those of databases, MQTT or SSH. Their open connections have no timeout and no TCP keepalive.
// The clients of the package probe, in contrast, give up at once, and so measure outages.
package patient

import (
	"context"
	"fmt"
	"net/netip"
	"sync"

	"github.com/herald-lb/herald/e2e/internal/probe"
)

// Port80 returns port 80 of each address.
func Port80(addresses ...netip.Addr) []netip.AddrPort {
	var ports []netip.AddrPort
	for _, a := range addresses {
		ports = append(ports, netip.AddrPortFrom(a, 80))
	}
	return ports
}

// Kind says what a client does with its open connection.
type Kind string

// The kinds of clients.
const (
	Busy        Kind = "busy"         // sends a request every 250 ms
	Idle        Kind = "idle"         // sends a request at each call of Wake
	ReceiveOnly Kind = "receive-only" // gets a line every 250 ms, and sends no data
	// Silent waits for data that never comes, as a watch without events does. Only a reset ends that.
	Silent Kind = "silent"
)

// Kinds has all kinds of clients that get data.
var Kinds = []Kind{Busy, Idle, ReceiveOnly}

// Options say which connections Open opens.
type Options struct {
	// Dial opens a TCP connection.
	Dial probe.Dial
	// Addresses lead to the web server, and must answer already.
	Addresses []netip.AddrPort
	// Kinds are the kinds of clients.
	Kinds []Kind
	// Count is the number of connections for each address and kind.
	Count int
	// Keep selects connections, for example by their pod. Open replaces the others. Nil keeps all.
	Keep func(Connection) bool
}

// Clients hold open connections.
type Clients struct {
	all     []*client
	stop    context.CancelFunc
	running sync.WaitGroup
}

// Open opens the connections. The context limits only that. The caller must call Close.
func Open(ctx context.Context, o Options) (*Clients, error) {
	lifetime, stop := context.WithCancel(context.Background())
	clients := &Clients{stop: stop}
	for _, address := range o.Addresses {
		for _, kind := range o.Kinds {
			for range o.Count {
				c, err := o.openWanted(ctx, address, kind)
				if err != nil {
					clients.Close()
					return nil, fmt.Errorf("open a connection to %s: %w", address, err)
				}
				clients.all = append(clients.all, c)
				clients.running.Go(func() { c.run(lifetime) })
			}
		}
	}
	return clients, nil
}

// maxTries is so high that Open gives up only if no way leads to a wanted connection.
const maxTries = 500

func (o Options) openWanted(ctx context.Context, address netip.AddrPort, kind Kind) (*client, error) {
	for range maxTries {
		c, err := connect(ctx, o.Dial, address, kind)
		if err != nil {
			return nil, err
		}
		if o.Keep == nil || o.Keep(c.state) {
			return c, nil
		}
		c.conn.Close()
	}
	return nil, fmt.Errorf("none of %d connections took the wanted way", maxTries)
}

// Wake makes each idle client send one request. It does not wait for the answers.
func (c *Clients) Wake() {
	for _, client := range c.all {
		select {
		case client.wake <- struct{}{}:
		default:
		}
	}
}

// Connections returns what the clients have seen so far.
func (c *Clients) Connections() Connections {
	var all Connections
	for _, client := range c.all {
		all = append(all, client.snapshot())
	}
	return all
}

// Close closes the connections. That does not count as their end.
func (c *Clients) Close() {
	c.stop()
	c.running.Wait()
}
