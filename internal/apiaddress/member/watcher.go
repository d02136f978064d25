package member

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/herald-lb/herald/internal/apiaddress"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/l2/responder"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/nft"
	"github.com/herald-lb/herald/internal/process/wake"
)

// frameDelay is how long a frame may wait for the next update, so that a flood causes few of them.
const frameDelay = 10 * time.Millisecond

// watcher connects an [apiaddress.Watch] with the network.
type watcher struct {
	member    *member
	announcer *responder.Announcer
	lookout   *responder.Lookout
	checkNow  wake.Signal
	zero      time.Time

	// mu guards the next fields. The timer causes an update of the member. "urgent" means that a
	// frame causes one within frameDelay.
	mu     sync.Mutex
	watch  apiaddress.Watch
	timer  *time.Timer
	urgent bool
	round  uint64
}

func newWatcher(m *member, announcer *responder.Announcer) *watcher {
	w := &watcher{member: m, announcer: announcer, checkNow: wake.New(), zero: time.Now().Add(-time.Hour)}
	w.timer = time.AfterFunc(time.Hour, m.changed.Notify)
	// The driver's goroutine may send a query, while step waits for the driver.
	w.lookout = announcer.NewLookout(w.seen, func(uint64) { go w.record(w.watch.Asked) })
	addresses := []netip.Addr{m.address, m.addr}
	slices.SortFunc(addresses, netip.Addr.Compare)
	w.lookout.Listen(&lb.Listening{Addresses: addresses})
	return w
}

func (w *watcher) now() ownership.Time { return time.Since(w.zero) }

// run returns when ctx ends.
func (w *watcher) run(ctx context.Context) {
	var listening sync.WaitGroup
	listening.Go(func() { w.lookout.Start(ctx) })
	defer listening.Wait()
	defer w.timer.Stop()
	// This check sends no token: the outsider may be anybody.
	c := check{server: netip.AddrPortFrom(w.member.address, uint16(w.member.apiPort)), control: nft.Privileged}
	for wake.Pause(ctx, minPause) {
		select {
		case <-ctx.Done():
			return
		case <-w.checkNow:
		}
		health := c.ofOutsider(ctx)
		w.record(func(now ownership.Time) { w.watch.Checked(now, health) })
	}
}

// ofOutsider checks the API server of another machine. One that refuses anonymous requests counts
// as ready.
func (c *check) ofOutsider(ctx context.Context) apiaddress.Health {
	defer c.close()
	status, body, err := c.askReady(ctx)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED), errors.Is(err, errHangs):
		return apiaddress.Down
	case errors.Is(err, errSlow):
		return apiaddress.NotReady
	case err != nil:
		return apiaddress.Unknown
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		return apiaddress.Ready
	}
	return judge(status, body).health
}

// record passes an event to the Watch, and causes an update.
func (w *watcher) record(event func(now ownership.Time)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	event(w.now())
	w.member.changed.Notify()
}

func (w *watcher) seen(u responder.Use) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch u.Address {
	case w.member.addr:
		w.watch.HeardDecoy(u.MAC)
	case w.member.address:
		news := w.watch.Heard(w.now(), u.MAC)
		if news && !w.urgent {
			w.urgent = true
			time.AfterFunc(frameDelay, w.member.changed.Notify)
		}
	}
}

// step carries out the orders of the Watch. It returns the permit, and the MAC addresses of the
// outsiders.
func (w *watcher) step(s apiaddress.Situation, isMember func(lb.MAC) bool) (permit apiaddress.Permit, outsiders []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.urgent = false
	w.watch.Forget(isMember)
	orders := w.watch.Step(w.now(), s)
	w.timer.Reset(min(orders.Next-w.now(), time.Hour))
	if orders.Query {
		w.ask(orders.Decoy)
	}
	if orders.Check {
		w.checkNow.Notify()
	}
	if orders.Announce {
		w.announcer.Refresh(ownership.RefreshTimes[:]...)
	}
	for _, mac := range w.watch.Outsiders() {
		outsiders = append(outsiders, net.HardwareAddr(mac[:]).String())
	}
	return orders.Permit, outsiders
}

func (w *watcher) ask(decoy bool) {
	queries := []lb.Query{{Address: w.member.address, Link: w.member.link, InUse: true}}
	if decoy {
		queries = append(queries, lb.Query{Address: w.member.addr, Link: w.member.link, InUse: true})
	}
	w.round++
	w.lookout.Ask(&lb.Round{ID: w.round, Pace: lb.Measured, Queries: queries})
}
