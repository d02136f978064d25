// Package probe measures outages as a client sees them. It opens connections at a steady pace, with
// a short timeout and without waiting for earlier connections, and reports for how long connections
// failed.
package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Dial opens a connection, for example from a host of the lab.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

// Options configure a probe. Dial and Address are required.
type Options struct {
	Dial    Dial
	Address netip.AddrPort
	Path    string        // request this path over HTTP instead of only connecting
	Host    string        // the header Host of that request; default: Address
	Every   time.Duration // time between attempts; default: 10 ms
	Timeout time.Duration // of one attempt; default: 250 ms, well below TCP's retransmission after 1 s
	// AllowSlow is for tests in which no connection may fail, even on a busy machine. Connections
	// may then take five seconds, but fail if the kernel had to retransmit a packet.
	AllowSlow bool
}

// Attempt is one attempt to open a connection.
type Attempt struct {
	Number int // 0 for the first attempt of a probe
	Start  time.Time
	Took   time.Duration
	Err    error  // nil if it succeeded
	Answer string // the body of the response, if Options.Path is set
}

// Probe is a running series of attempts.
type Probe struct {
	options Options
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu       sync.Mutex // guards attempts
	attempts []Attempt
}

// Start starts a probe. The caller must call Stop.
func Start(o Options) *Probe {
	o.Every = cmp.Or(o.Every, 10*time.Millisecond)
	if o.AllowSlow {
		o.Timeout = 5 * time.Second
	}
	o.Timeout = cmp.Or(o.Timeout, 250*time.Millisecond)
	ctx, cancel := context.WithCancel(context.Background())
	p := &Probe{options: o, cancel: cancel}
	p.running.Go(func() { p.run(ctx) })
	return p
}

// run starts attempts at a steady pace, without waiting for earlier ones.
func (p *Probe) run(ctx context.Context) {
	tick := time.NewTicker(p.options.Every)
	defer tick.Stop()
	for number := 0; ; number++ {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			p.running.Go(func() { p.attempt(number) })
		}
	}
}

func (p *Probe) attempt(number int) {
	a := Attempt{Number: number, Start: time.Now()}
	a.Answer, a.Err = p.options.try()
	a.Took = time.Since(a.Start)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.attempts = append(p.attempts, a)
}

func (o Options) try() (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), o.Timeout)
	defer cancel()
	conn, err := o.Dial(ctx, "tcp", o.Address.String())
	if err != nil {
		return "", err
	}
	defer conn.Close()
	if o.AllowSlow {
		err = checkNoneLost(conn)
	}
	if o.Path == "" || err != nil {
		return "", err
	}
	deadline, _ := ctx.Deadline()
	if err := conn.SetDeadline(deadline); err != nil {
		return "", err
	}
	return get(conn, o.Path, cmp.Or(o.Host, o.Address.String()))
}

// checkNoneLost returns an error if the kernel has retransmitted a packet, as it does after a
// second without an answer (RFC 6298, section 2).
func checkNoneLost(conn net.Conn) error {
	socket, err := conn.(syscall.Conn).SyscallConn()
	if err != nil {
		return err
	}
	var info *unix.TCPInfo
	var optionErr error
	err = socket.Control(func(fd uintptr) { info, optionErr = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO) })
	if err := errors.Join(err, optionErr); err != nil {
		return fmt.Errorf("read the state of the connection: %w", err)
	}
	if info.Total_retrans > 0 {
		return fmt.Errorf("lost %d packets", info.Total_retrans)
	}
	return nil
}

// get sends an HTTP/1.0 request on this connection. An http.Client could reuse another connection.
func get(conn io.ReadWriter, path, host string) (string, error) {
	if _, err := fmt.Fprintf(conn, "GET %s HTTP/1.0\r\nHost: %s\r\n\r\n", path, host); err != nil {
		return "", err
	}
	response, err := io.ReadAll(conn)
	if err != nil {
		return "", err
	}
	head, body, ok := strings.Cut(string(response), "\r\n\r\n")
	if !ok || !strings.Contains(head, " 200 ") {
		return "", fmt.Errorf("unexpected response %q", head)
	}
	return strings.TrimSpace(body), nil
}

// Attempts returns the attempts that have ended, in the order of their start.
func (p *Probe) Attempts() []Attempt {
	p.mu.Lock()
	defer p.mu.Unlock()
	attempts := slices.Clone(p.attempts)
	slices.SortFunc(attempts, func(a, b Attempt) int { return a.Start.Compare(b.Start) })
	return attempts
}

// AwaitSuccess waits until an attempt that started after the given time succeeds.
func (p *Probe) AwaitSuccess(ctx context.Context, after time.Time) error {
	for {
		for _, a := range p.Attempts() {
			if a.Err == nil && a.Start.After(after) {
				return nil
			}
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for %s to answer: %w", p.options.Address, ctx.Err())
		case <-time.After(p.options.Every):
		}
	}
}

// Stop stops the probe, waits for running attempts, and returns the report.
func (p *Probe) Stop() Report {
	p.cancel()
	p.running.Wait()
	return Summarize(p.Attempts())
}
