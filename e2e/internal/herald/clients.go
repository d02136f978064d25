package herald

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
)

// Clients run on one host, one client per address. Each client opens a new connection to port 80
// every 10 ms.
type Clients []*probe.Probe

// StartClients starts clients and returns when each address has answered. The caller must call Stop.
func StartClients(ctx context.Context, l *lab.Lab, from lab.Host, addresses []netip.Addr) (Clients, error) {
	return startClients(ctx, l, from, addresses, false)
}

// StartSlowClients is like StartClients, but allows each connection 5 s, so that a busy machine
// causes no failures. A connection that loses a packet still counts as failed. Use it in tests that
// expect no failed connections.
func StartSlowClients(ctx context.Context, l *lab.Lab, from lab.Host, addresses []netip.Addr) (Clients, error) {
	return startClients(ctx, l, from, addresses, true)
}

func startClients(ctx context.Context, l *lab.Lab, from lab.Host, addresses []netip.Addr, slow bool) (clients Clients, err error) {
	if err := awaitAnswers(ctx, l, from, addresses); err != nil {
		return nil, err
	}
	start := time.Now()
	for _, address := range addresses {
		clients = append(clients, probe.Start(probe.Options{
			Dial: l.DialFrom(from), Address: netip.AddrPortFrom(address, 80), AllowSlow: slow,
		}))
	}
	for _, p := range clients {
		if err := p.AwaitSuccess(ctx, start); err != nil {
			clients.Stop()
			return nil, err
		}
	}
	return clients, nil
}

// awaitAnswers waits until each address has accepted a connection. A node may announce a new
// Service before kube-proxy has rules for the Service.
func awaitAnswers(ctx context.Context, l *lab.Lab, from lab.Host, addresses []netip.Addr) error {
	for _, a := range addresses {
		err := Await(ctx, fmt.Sprintf("%s to accept a connection from %s", a, from), func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			conn, err := l.Dial(ctx, from, "tcp", netip.AddrPortFrom(a, 80).String())
			if err != nil {
				return err
			}
			return conn.Close()
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// steadyTime is how long all connections must succeed before an outage counts as over. It is longer
// than the connection timeout of StartClients, because a failure is known only after that timeout.
const steadyTime = 1500 * time.Millisecond

// AwaitSteady waits until all connections to each address have succeeded for 1.5 s after the given
// time.
func (c Clients) AwaitSteady(ctx context.Context, since time.Time) error {
	return Await(ctx, "connections to succeed again", func(context.Context) error {
		for _, p := range c {
			if attempts := p.Attempts(); !steady(attempts, since) {
				return fmt.Errorf("%s", probe.Summarize(attempts))
			}
		}
		return nil
	})
}

func steady(attempts []probe.Attempt, since time.Time) bool {
	lastFailure := since
	for _, a := range attempts {
		if a.Err != nil && a.Start.After(since) {
			lastFailure = a.Start
		}
	}
	return len(attempts) > 0 && attempts[len(attempts)-1].Start.Sub(lastFailure) > steadyTime
}

// Stop stops the clients and returns one report per address.
func (c Clients) Stop() (reports []probe.Report) {
	for _, p := range c {
		reports = append(reports, p.Stop())
	}
	return reports
}

// Failures stops the clients and returns the failed connections. Connections that were reset
// because the address moved to another node are not included: Herald moves addresses, not connections.
func (c Clients) Failures() (failed []probe.Attempt) {
	c.Stop()
	for _, p := range c {
		for _, a := range p.Attempts() {
			if a.Err != nil && !a.Reset() {
				failed = append(failed, a)
			}
		}
	}
	return failed
}

// LastFailure stops the clients, and returns how long after the given time the last failed
// connection began.
func (c Clients) LastFailure(since time.Time) (last time.Duration) {
	c.Stop()
	for _, p := range c {
		for _, a := range p.Attempts() {
			if a.Err != nil {
				last = max(last, a.Start.Sub(since))
			}
		}
	}
	return last
}
