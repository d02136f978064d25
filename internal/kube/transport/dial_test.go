package transport

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestADialLeavesADeadAPIServer(t *testing.T) {
	for name, tc := range map[string]struct {
		dead, dials int32
		took        time.Duration
		err         error
	}{
		"the first answers": {0, 1, 0, nil},
		"the third answers": {2, 3, 2 * dialPause, nil},
		"none answers":      {100, maxDials, dialTimeout, context.DeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var dials atomic.Int32
				began := time.Now()
				_, err := dialInParallel(func(ctx context.Context, _, _ string) (net.Conn, error) {
					if dials.Add(1) <= tc.dead {
						<-ctx.Done()
						return nil, ctx.Err()
					}
					conn, _ := net.Pipe()
					return conn, nil
				})(t.Context(), "tcp", "")
				if !errors.Is(err, tc.err) || dials.Load() != tc.dials || time.Since(began) != tc.took {
					t.Errorf("error %v after %s and %d dials, want %+v", err, time.Since(began), dials.Load(), tc)
				}
			})
		})
	}
}
