package sequences

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/herald-lb/herald/e2e/internal/arping"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// darkLimit is how long a sequence waits for the end of an outage. It is shorter than the periodic
// refresh, which would end some. With a stacked control plane, Kubernetes itself can need much longer.
func (w *World) darkLimit() time.Duration {
	if w.Stacked() {
		return 90 * time.Second
	}
	return 10 * time.Second
}

// outage lets both clients open a connection every 10 ms, runs the steps of "before", and measures
// the outage that the fault causes.
func (w *World) outage(ctx context.Context, s service, fault func() error, before ...func() error) (r Result, err error) {
	from := []lab.Host{lab.Client, lab.Router}
	if lab.NetworkOf(s.addresses[0]) != lab.LAN {
		from = from[:1]
	}
	var clients herald.Clients
	defer func() { clients.Stop() }()
	for _, host := range from {
		more, err := herald.StartClients(ctx, w.Lab, host, s.addresses)
		if err != nil {
			return r, err
		}
		clients = append(clients, more...)
	}
	if err := steps(before...); err != nil {
		return r, err
	}
	began := time.Now()
	if err := fault(); err != nil {
		return r, err
	}
	limited, cancel := context.WithTimeout(ctx, w.darkLimit())
	defer cancel()
	_ = clients.AwaitSteady(limited, time.Now()) // the reports show if the outage has not ended
	clients.Stop()
	for _, c := range clients {
		report := c.ReportSince(began)
		r.Outage = max(r.Outage, min(report.Outage, w.darkLimit()))
		r.Failed += report.Failed
		r.Reset += report.Reset
	}
	return r, nil
}

// openConnections is the number of connections that stay open in total.
const openConnections = 100

// disturbance runs steps that should disturb nobody. The router keeps connections open, and both
// clients open new ones.
func (w *World) disturbance(ctx context.Context, s service, all ...func() error) (r Result, err error) {
	open, err := herald.OpenConnections(ctx, w.Lab, lab.Router, s.addresses, (openConnections-1)/len(s.addresses)+1)
	if err != nil {
		return r, err
	}
	defer open.Stop()
	var clients herald.Clients
	defer func() { clients.Stop() }()
	for _, host := range []lab.Host{lab.Client, lab.Router} {
		more, err := herald.StartSlowClients(ctx, w.Lab, host, s.addresses[:1])
		if err != nil {
			return r, err
		}
		clients = append(clients, more...)
	}
	if err := steps(append(all, sleep(time.Second))...); err != nil {
		return r, err
	}
	r.Broken = len(open.Broken())
	for _, report := range clients.Stop() {
		r.Failed, r.Reset = r.Failed+report.Failed, r.Reset+report.Reset
	}
	return r, nil
}

// watchAnswers is like disturbance. In addition, the second router asks for each address ten times
// a second.
func (w *World) watchAnswers(ctx context.Context, s service, all ...func() error) (Result, error) {
	watching, stop := context.WithCancel(ctx)
	defer stop()
	replies := make([][]arping.Reply, len(s.addresses))
	var watchers errgroup.Group
	for i, a := range s.addresses {
		watchers.Go(func() error { return w.Inside(lab.Router2, func() error { return watch(watching, a, &replies[i]) }) })
	}
	r, err := w.disturbance(ctx, s, all...)
	stop()
	err = errors.Join(err, watchers.Wait())
	for _, list := range replies {
		moved, unanswered := false, len(list) == 0
		for i := 1; i < len(list); i++ {
			moved, unanswered = moved || list[i].MAC != list[0].MAC, unanswered || list[i].Sent.Sub(list[i-1].Sent) > time.Second
		}
		if moved {
			r.Moved++
		}
		if unanswered {
			r.Unanswered++
		}
	}
	return r, err
}

func watch(ctx context.Context, a netip.Addr, replies *[]arping.Reply) (err error) {
	*replies, err = arping.WatchOwners(ctx, arping.OwnerWatch{Link: "eth0", Sender: lab.AddressesOf(lab.Router2).V4, Target: a, Interval: 100 * time.Millisecond})
	return err
}
