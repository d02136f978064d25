package transport

import (
	"context"
	"net"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// An API server that has lost power closes no connection, and client-go would go on waiting for it
// for 45 s. It also stays an endpoint of the Service "kubernetes" for a while, so a new connection
// can lead to it again.
const (
	// silenceLimit is how long the kernel of the API server may leave data or keepalive probes
	// unanswered. A busy API server does not reach it.
	silenceLimit = 2 * time.Second
	// dialPause is the time after which another connection is tried beside the unanswered ones, up
	// to maxDials.
	dialPause   = 100 * time.Millisecond
	maxDials    = 8
	dialTimeout = 30 * time.Second
)

var apiDialer = net.Dialer{
	KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second},
	Control: func(_, _ string, socket syscall.RawConn) error {
		return socket.Control(func(fd uintptr) { // without the option, only the health check of HTTP/2 is left
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(silenceLimit.Milliseconds()))
		})
	},
}

// shortenHealthCheck covers an API server behind a proxy, whose kernel goes on answering. client-go
// reads these settings only from the environment.
func shortenHealthCheck() {
	setDefault(pingPauseVariable, "5")
	setDefault("HTTP2_PING_TIMEOUT_SECONDS", "5")
}

const pingPauseVariable = "HTTP2_READ_IDLE_TIMEOUT_SECONDS"

// PingOften is for a program that learns of a dead node only from its watches. A connection notices
// a dead API server soon after it has sent something, so an idle one sends a ping of HTTP/2 each
// second. Call PingOften before [Config].
func PingOften() { setDefault(pingPauseVariable, "1") }

func setDefault(variable, value string) {
	if os.Getenv(variable) == "" {
		_ = os.Setenv(variable, value) // fails only for an invalid name
	}
}

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// dialInParallel returns a function that repeats an attempt while it is unanswered, and returns the
// first result.
func dialInParallel(dial dialFunc) dialFunc {
	type result struct {
		conn net.Conn
		err  error
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		first, done := make(chan result), make(chan struct{})
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		defer close(done)
		for dials := 1; ; dials++ {
			go func() {
				conn, err := dial(ctx, network, address)
				select {
				case first <- result{conn, err}:
				case <-done:
					if err == nil {
						conn.Close()
					}
				}
			}()
			var again <-chan time.Time
			if dials < maxDials {
				again = time.After(dialPause)
			}
			select {
			case r := <-first:
				return r.conn, r.err
			case <-again:
			}
		}
	}
}
