package webhook

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestAClientWithTooManyConnectionsDoesNotBlockOthers(t *testing.T) {
	limited, err := listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer limited.Close()
	accepted := make(chan net.Conn, 1)
	go func() {
		for {
			c, err := limited.Accept()
			if err != nil {
				return
			}
			accepted <- c
		}
	}()
	connect := func(from string) net.Conn {
		t.Helper()
		c, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}).DialContext(t.Context(), "tcp", limited.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		return c
	}
	const flooding = "127.0.0.1"
	other := "127.0.0.2"
	for i := 3; limited.limits.slotOf(other+":1") == limited.limits.slotOf(flooding+":1"); i++ {
		other = fmt.Sprintf("127.0.0.%d", i)
	}
	var last net.Conn
	for range maxConnections {
		connect(flooding)
		last = <-accepted
	}
	if _, err := connect(flooding).Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("a connection above the limit: %v, want EOF", err)
	}
	connect(other)
	<-accepted
	_ = last.Close()
	_ = last.Close()
	connect(flooding)
	<-accepted
	if _, err := connect(flooding).Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("closing a connection twice must free only one slot: %v, want EOF", err)
	}
}

func TestAFloodOfHandshakesHardlyDelaysOtherClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		l, start := newLimits(handshakeShare), time.Now()
		var handshakes atomic.Int64
		for range maxConnections {
			running.Go(func() {
				for ctx.Err() == nil {
					if l.awaitHandshake(1) == nil {
						handshakes.Add(1)
					}
				}
			})
		}
		time.Sleep(time.Hour)
		if share := float64(handshakes.Load()*handshakeCost) / float64(time.Since(start).Milliseconds()); share < 0.02 || share > 0.04 {
			t.Errorf("handshakes used %.1f %% of a core, want 2 to 4 %%", 100*share)
		}
		start = time.Now()
		if err := l.awaitHandshake(2); err != nil || time.Since(start) > time.Second {
			t.Errorf("another client waited for %v: %v", time.Since(start), err)
		}
	})
}

// Without a limit, the kernel would queue thousands of connections that a flooding client closed
// long ago. A connection from the API server would have to wait behind them.
func TestFewConnectionsWaitToBeAccepted(t *testing.T) {
	l, err := listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	connected := 0
	for ; connected <= 2*maxWaiting; connected++ {
		c, err := (&net.Dialer{Timeout: 300 * time.Millisecond}).DialContext(t.Context(), "tcp", l.Addr().String())
		if err != nil {
			break
		}
		defer c.Close()
	}
	if connected < maxWaiting || connected > 2*maxWaiting {
		t.Errorf("%d connections wait, want about %d", connected, maxWaiting)
	}
}

// The API server opens a connection for each review.
func TestALongApplyWaitsForNoHandshake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var edits int64
		l, start := newLimits(handshakeShare), time.Now()
		l.edits = func() int64 { return edits }
		for ; edits < 5000; edits++ {
			if err := l.awaitHandshake(1); err != nil || time.Since(start) > 0 {
				t.Fatalf("change %d waited for %s: %v", edits, time.Since(start), err)
			}
		}
		for range cpuBurst/handshakeCost + 1 {
			_ = l.awaitHandshake(1)
		}
		if time.Since(start) == 0 {
			t.Error("a flood after the changes got more than a burst")
		}
	})
}
