package transport

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"

	"github.com/herald-lb/herald/internal/process/wake"
)

// quietConn takes all data, and records when it was closed.
type quietConn struct {
	net.Conn
	closed atomic.Pointer[time.Time]
}

func (c *quietConn) Write(data []byte) (int, error) { return len(data), nil }

func (c *quietConn) Close() error {
	c.closed.Store(new(time.Now()))
	return nil
}

func TestWhenAConnectionIsLeft(t *testing.T) {
	const never, forever = -1, time.Hour
	for name, tc := range map[string]struct {
		// acknowledged is how long the other end needs for that, and "dial" how long a new
		// connection does.
		acknowledged, dial time.Duration
		urgent             bool
		young              bool
		left               time.Duration
	}{
		"a dead API server":                {acknowledged: forever, left: patience},
		"the same, with an urgent request": {acknowledged: forever, urgent: true, left: urgentPatience},
		"the same, and a slow new one":     {acknowledged: forever, dial: time.Second, left: patience + time.Second},
		"a busy API server":                {acknowledged: 40 * time.Millisecond, urgent: true, left: never},
		"one lost packet":                  {acknowledged: 250 * time.Millisecond, left: never},
		"a distant API server":             {acknowledged: 600 * time.Millisecond, dial: 600 * time.Millisecond, urgent: true, left: never},
		"the only API server pauses":       {acknowledged: time.Second, dial: time.Second, left: never},
		"this node is cut off":             {acknowledged: forever, dial: forever, left: never},
		"lost packets soon after a change": {acknowledged: time.Second, young: true, left: never},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var dials atomic.Int32
				var written time.Time
				first := new(quietConn)
				c := connector{logger: log.NewNopLogger(), hurried: func() bool { return tc.urgent }, left: wake.New()}
				c.dial = func(ctx context.Context, _, _ string) (net.Conn, error) {
					if dials.Add(1) == 1 {
						return first, nil
					}
					select {
					case <-ctx.Done():
						return nil, ctx.Err()
					case <-time.After(tc.dial):
						return new(quietConn), nil
					}
				}
				c.silence = func(net.Conn) time.Duration {
					if time.Since(written) >= tc.acknowledged {
						return 0
					}
					return time.Since(written)
				}
				conn, _ := c.connect(t.Context(), "tcp", "")
				if !tc.young {
					time.Sleep(youth)
				}
				written = time.Now()
				_, _ = conn.Write([]byte("request"))
				time.Sleep(time.Minute)
				left := time.Duration(never)
				if at := first.closed.Load(); at != nil {
					left = at.Sub(written)
				}
				if left != tc.left {
					t.Errorf("left after %s, want %s", left, tc.left)
				}
				if told := len(c.left) > 0; told != (tc.left != never) {
					t.Errorf("the signal says that the connection was left: %t", told)
				}
			})
		})
	}
}

// Some data always wait for their acknowledgment.
func TestAConnectionWithSteadyUploadsIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first := new(quietConn)
		conn, _ := connector{
			logger: log.NewNopLogger(), hurried: func() bool { return false },
			dial:    func(context.Context, string, string) (net.Conn, error) { return first, nil },
			silence: func(net.Conn) time.Duration { return 30 * time.Millisecond },
		}.connect(t.Context(), "tcp", "")
		for range 1000 {
			_, _ = conn.Write([]byte("request"))
			time.Sleep(30 * time.Millisecond)
		}
		if first.closed.Load() != nil {
			t.Error("the connection was closed, or another one was tried")
		}
	})
}
