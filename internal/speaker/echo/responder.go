package echo

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/rawpacket"
	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// updatePause collects changes, because each table is built from all Services.
	updatePause = 50 * time.Millisecond
	// retryPause follows a failure of the socket.
	retryPause = 5 * time.Second
)

// Responder answers echo requests. Its setters do not wait for the network, and keep the slices that they get.
type Responder struct {
	logger  log.Logger
	changed wake.Signal
	table   atomic.Pointer[table]
	// counts has a fixed set of keys.
	counts map[result]*atomic.Uint64

	mu     sync.Mutex // guards inputs
	inputs inputs
}

// New returns the Responder of a node.
func New(l log.Logger, node lb.NodeName) *Responder {
	r := &Responder{logger: l, changed: wake.New(), counts: map[result]*atomic.Uint64{}}
	r.inputs = inputs{self: node, offers: map[lb.ServiceKey][]Offer{}}
	for _, result := range []result{answered, invalid, noEndpoint, forbidden, duplicate, limited, unsent} {
		r.counts[result] = new(atomic.Uint64)
	}
	return r
}

// SetService replaces the offers of a Service.
func (r *Responder) SetService(key lb.ServiceKey, offers []Offer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.EqualFunc(r.inputs.offers[key], offers, Offer.equal) {
		return
	}
	if len(offers) == 0 {
		delete(r.inputs.offers, key)
	} else {
		r.inputs.offers[key] = offers
	}
	r.changed.Notify()
}

// SetLayer2 sets the addresses for which this node answers ARP and NDP.
func (r *Responder) SetLayer2(all []lb.Announcement) { r.set(func(in *inputs) { in.layer2 = all }) }

// SetNodes sets the nodes of the cluster.
func (r *Responder) SetNodes(all []lb.Node) { r.set(func(in *inputs) { in.nodes = all }) }

// SetNeighbors sets the MAC addresses of the other nodes.
func (r *Responder) SetNeighbors(all []lb.Neighbor) { r.set(func(in *inputs) { in.neighbors = all }) }

// SetLinks sets the links of this node.
func (r *Responder) SetLinks(all []lb.Link) { r.set(func(in *inputs) { in.links = all }) }

func (r *Responder) set(change func(*inputs)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.inputs)
	if len(r.inputs.offers) > 0 {
		r.changed.Notify()
	}
}

// Requests returns the number of requests by what became of them.
func (r *Responder) Requests() map[string]uint64 {
	out := map[string]uint64{}
	for result, count := range r.counts {
		out[string(result)] = count.Load()
	}
	return out
}

// Start answers until ctx ends. A failure of the socket does not end it, because Services work without ping.
func (r *Responder) Start(ctx context.Context) {
	var current *listener
	defer func() { current.stop() }()
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.changed:
		}
		targets := r.updateTable()
		var err error
		switch {
		case len(targets) == 0:
			current.stop()
			current = nil
		case current == nil:
			current, err = r.listen(ctx, targets)
		default:
			err = current.changeFilter(func() { current.targets = targets })
		}
		if err != nil {
			level.Error(r.logger).Log("msg", "cannot answer ping", "error", err, "retry", retryPause)
			time.AfterFunc(retryPause, r.changed.Notify)
		}
		wake.Pause(ctx, updatePause)
	}
}

// updateTable builds the table without the lock, so that layer 2 does not wait for it.
func (r *Responder) updateTable() (targets []span) {
	r.mu.Lock()
	in := r.inputs
	in.offers = maps.Clone(in.offers)
	r.mu.Unlock()
	t := newTable(in)
	r.table.Store(t)
	return spansOf(slices.Collect(maps.Keys(t.targets)))
}

// listener is an open socket, and the goroutine that reads it.
type listener struct {
	*Responder
	socket  *socket
	cancel  context.CancelFunc
	reading sync.WaitGroup
	// Only that goroutine uses budget and history.
	budget  *budget
	history *history

	filtering sync.Mutex // guards the next two fields, and the filter that is made from them
	targets   []span
	flooders  []netip.Addr
}

func (r *Responder) listen(ctx context.Context, targets []span) (*listener, error) {
	s, err := openSocket(newFilter(targets, nil))
	if err != nil {
		return nil, err
	}
	l := &listener{Responder: r, socket: s, targets: targets, budget: newBudget(time.Now()), history: newHistory()}
	ctx, l.cancel = context.WithCancel(ctx)
	l.reading.Go(func() { l.read(ctx) })
	return l, nil
}

// stop accepts a nil listener.
func (l *listener) stop() {
	if l != nil {
		l.cancel()
		_ = l.socket.Close()
		l.reading.Wait()
	}
}

func (l *listener) changeFilter(change func()) error {
	l.filtering.Lock()
	defer l.filtering.Unlock()
	change()
	return rawpacket.SetConnFilter(l.socket, newFilter(l.targets, l.flooders))
}

func (l *listener) read(ctx context.Context) {
	buffer := make([]byte, maxPacket+1)
	for ctx.Err() == nil {
		packet, hop, err := l.socket.receive(buffer)
		now := time.Now()
		if !now.Before(l.budget.ends) {
			l.renewBudget(now)
		}
		switch {
		case err == nil:
			l.handle(packet, hop, now)
		case ctx.Err() == nil && !errors.Is(err, os.ErrDeadlineExceeded):
			level.Error(l.logger).Log("msg", "cannot answer ping", "error", err, "retry", retryPause)
			wake.Pause(ctx, retryPause)
		}
		if l.budget.packets >= maxPackets {
			wake.Pause(ctx, time.Until(l.budget.ends))
		}
	}
}

func (l *listener) renewBudget(now time.Time) {
	hadFlooders := len(l.budget.flooders) > 0
	l.budget = newBudget(now)
	if hadFlooders {
		l.dropFlooders(time.Time{})
	}
}

// dropFlooders puts the flooders of the budget into the filter. The goroutine wakes at "until", even if no other packet arrives.
func (l *listener) dropFlooders(until time.Time) {
	_ = l.socket.SetReadDeadline(until) // it fails only for a closed socket
	err := l.changeFilter(func() { l.flooders = l.budget.flooders })
	if err != nil {
		l.changed.Notify() // Start tries again, and reports the error
	}
}

func (l *listener) handle(packet []byte, hop *unix.SockaddrLinklayer, now time.Time) {
	r, valid := parse(packet)
	floods := l.budget.countPacket(senderOf(packet))
	if floods {
		l.dropFlooders(l.budget.ends)
	}
	result := invalid
	if valid {
		result = l.answer(r, hop, now)
	}
	if result != unrelated {
		l.counts[result].Add(1)
	}
}

func (l *listener) answer(r request, hop *unix.SockaddrLinklayer, now time.Time) result {
	at := arrival{link: hop.Ifindex}
	if int(hop.Halen) == len(at.from) {
		at.from = lb.MAC(hop.Addr[:])
	}
	switch verdict := l.table.Load().judge(r, at); {
	case verdict != answered:
		return verdict
	case l.history.isCopy(r, now):
		return duplicate
	case !l.budget.allowsAnswer(r.from):
		return limited
	}
	l.budget.countAnswer(r.from)
	l.history.add(r, now)
	if err := l.socket.send(r.reply(), hop); err != nil {
		return unsent
	}
	return answered
}
