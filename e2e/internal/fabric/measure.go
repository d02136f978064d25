package fabric

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	// openPerKind is the number of open connections for each address and kind of client.
	openPerKind = 15
	// newEvery is the time between two new connections to an address.
	newEvery = 200 * time.Millisecond
	// hangLimit is how long an open connection may take to work or end, after the watch.
	hangLimit = 30 * time.Second
	// eventLimit ends an event that has no effect.
	eventLimit = 6 * time.Minute
)

// Result is what the clients of one Service have seen during an event.
type Result struct {
	Policy corev1.ServiceExternalTrafficPolicy
	// New counts the connections that began after the grace of the row.
	New patient.Tally
	// Open has the open connections whose pod and entry node stay in reach. Broken and Hanging are
	// among them.
	Open, Broken, Hanging patient.Connections
}

func (r Result) String() string {
	return fmt.Sprintf("policy %s: of %d new connections, %d fail and %d are slow; of %d open ones, %d break and %d hang",
		r.Policy, r.New.Tried, len(r.New.Failures), r.New.Slow, len(r.Open), len(r.Broken), len(r.Hanging))
}

// Measure repairs the previous event, and returns a result for each Service.
func (c *Cluster) Measure(ctx context.Context, row Row, e Event) ([]Result, error) {
	ctx, cancel := context.WithTimeout(ctx, eventLimit)
	defer cancel()
	if err := c.prepare(ctx, e); err != nil {
		return nil, fmt.Errorf("before the event: %w", err)
	}
	var all []*clients
	for _, s := range Services {
		some, err := c.connect(ctx, s)
		if err != nil {
			return nil, err
		}
		defer some.close()
		all = append(all, some)
	}

	began := time.Now()
	c.repair = e.repair
	if err := e.happen(c, ctx); err != nil {
		return nil, err
	}
	wake(all)
	select {
	case <-time.After(row.watch):
	case <-ctx.Done():
	}

	// Each open connection must now work once more, or have ended.
	watched := time.Now()
	wake(all)
	var fresh patient.New
	for _, some := range all {
		fresh = append(fresh, some.fresh...)
	}
	fresh.Stop()
	var results []Result
	for _, some := range all {
		results = append(results, some.result(ctx, e, began.Add(row.Grace), watched))
	}
	return results, ctx.Err()
}

func (c *Cluster) prepare(ctx context.Context, e Event) error {
	if c.repair != nil {
		if err := c.repair(c, ctx); err != nil {
			return err
		}
		c.repair = nil
	}
	if err := c.restore(ctx); err != nil {
		return err
	}
	if e.prepare == nil {
		return nil
	}
	return e.prepare(c, ctx)
}

// clients are those of one Service.
type clients struct {
	service Service
	open    *patient.Clients
	fresh   patient.New
}

func (c *Cluster) connect(ctx context.Context, s Service) (*clients, error) {
	// kube-proxy may learn of a pod later than the routers.
	steady, err := herald.StartClients(ctx, c.lab, lab.Far, s.Addresses)
	if err != nil {
		return nil, err
	}
	err = steady.AwaitSteady(ctx, time.Now())
	steady.Stop()
	if err != nil {
		return nil, err
	}
	dial := c.lab.DialFrom(lab.Far)
	addresses := patient.Port80(s.Addresses...)
	open, err := patient.Open(ctx, patient.Options{
		Dial: dial, Addresses: addresses, Kinds: patient.Kinds, Count: openPerKind,
	})
	if err != nil {
		return nil, err
	}
	return &clients{service: s, open: open, fresh: patient.StartNewToAll(dial, addresses, newEvery)}, nil
}

func wake(all []*clients) {
	for _, some := range all {
		some.open.Wake()
	}
}

// result waits until no open connection hangs, or until the limit for that is over.
func (c *clients) result(ctx context.Context, e Event, newSince, watched time.Time) Result {
	r := Result{Policy: c.service.Policy, New: c.fresh.Since(newSince)}
	for {
		r.Open = c.open.Connections().Where(e.staysInReach)
		r.Broken = r.Open.Ended()
		r.Hanging = r.Open.Hanging(watched)
		over := time.Since(watched) > hangLimit || ctx.Err() != nil
		if over || len(r.Hanging) == 0 {
			return r
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// staysInReach also works for the policy Local, where the entry node is that of the pod.
func (e Event) staysInReach(c patient.Connection) bool {
	return !slices.ContainsFunc(e.lost, func(node lab.Host) bool { return c.Node == node || c.Through(node) })
}

func (c *clients) close() {
	c.fresh.Stop()
	c.open.Close()
}
