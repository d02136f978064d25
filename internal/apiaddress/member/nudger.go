package member

import (
	"context"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/process/wake"
)

// nudgePauses are the pauses before the nudges that follow a move. This node may know the next
// owner before its kernel has the MAC address, so one nudge is not enough. Linux answers at most
// one in 500 ms (net.ipv4.tcp_invalid_ratelimit).
var nudgePauses = []time.Duration{50 * time.Millisecond, 550 * time.Millisecond, 550 * time.Millisecond, time.Second, 2 * time.Second}

// nudgeAfterMoves calls nudge several times after each signal, until ctx ends.
func nudgeAfterMoves(ctx context.Context, l log.Logger, moved wake.Signal, nudge func() (int, error)) {
	var left []time.Duration
	for {
		var due <-chan time.Time
		if len(left) > 0 {
			due = time.After(left[0])
		}
		select {
		case <-ctx.Done():
			return
		case <-moved:
			left = nudgePauses
			continue
		case <-due:
		}
		isFirst := len(left) == len(nudgePauses)
		left = left[1:]
		count, err := nudge()
		switch {
		case !isFirst:
		case err != nil:
			level.Error(l).Log("msg", "idle connections from this node to the previous owner may last for 30 s", "error", err)
		case count > 0:
			level.Info(l).Log("msg", "checking the connections from this node to the address", "connections", count)
		}
	}
}
