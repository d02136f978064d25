package connect

import (
	"context"
	"time"

	"github.com/herald-lb/herald/internal/diagnosis/reach"
)

// maxBacklog limits the connections whose replies are not reported yet.
const maxBacklog = 1024

// Repeat opens a connection at each interval until ctx ends. It reports them in the order of their
// start. A report may take seconds without delaying the next connections. A connection fails if
// its first packet is lost, because a second one would hide a short outage.
func Repeat(ctx context.Context, t *reach.Target, interval time.Duration, report func(time.Time, reach.Reply)) {
	type attempt struct {
		start time.Time
		reply chan reach.Reply
	}
	attempts := make(chan attempt, maxBacklog)
	go func() {
		defer close(attempts)
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}
			a := attempt{time.Now(), make(chan reach.Reply, 1)}
			// An interrupted connection would look like an outage.
			go func() { a.reply <- once(context.WithoutCancel(ctx), t, onTime).reply }()
			attempts <- a
		}
	}()
	for a := range attempts {
		report(a.start, <-a.reply)
	}
}
