package icmptap

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/herald-lb/herald/internal/net/rawpacket"
	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// updatePause collects changes, because each update may look at all Services.
	updatePause = 50 * time.Millisecond
	// retryPause follows a failure of the socket.
	retryPause = 5 * time.Second
)

// Result is what became of a message. It is the label of a metric.
type Result string

// The results that all users of a Tap have.
const (
	Invalid Result = "invalid"
	// Duplicate means that this node or another gets the same message at another point of its way,
	// and responds there.
	Duplicate Result = "duplicate"
	Limited   Result = "limited"
	Unsent    Result = "unsent"
	// Unrelated means that the message is for another address. It is not counted.
	Unrelated Result = ""
)

// Config says what a Tap reads, and how it responds.
type Config struct {
	Kind Kind
	// MaxSent limits the packets that are sent in one second.
	MaxSent int
	// Results lists the results of Decide, besides those of this package.
	Results []Result
	// Update is called after [Tap.Changed]. It returns the addresses whose messages are read.
	Update func() []netip.Addr
	// Decide gets each valid message, also some for other addresses. It may run at the same time as
	// Update, and must not keep the message.
	Decide func(Message, Arrival) Decision
	// Failed reports a failure of the socket, and the time until the next attempt.
	Failed func(err error, retry time.Duration)
}

// Arrival says how a packet has reached this node.
type Arrival struct {
	// Link is the index of the link.
	Link int
	// From is the hardware address of the last hop. It is empty on a link without such addresses.
	From net.HardwareAddr
}

// Decision says what to do with a message, limits aside.
type Decision struct {
	Result Result
	// Response is sent to each of the machines, on the link on which the message has arrived.
	// Without machines, only the Result counts.
	Response Message
	Machines []net.HardwareAddr
	// Subject is the same for those messages between two addresses that need only one response.
	Subject []byte
}

// Tap reads messages, and sends the responses.
type Tap struct {
	config  Config
	changed wake.Signal
	// counts has a fixed set of keys.
	counts map[Result]*atomic.Uint64
}

// New returns a Tap without addresses.
func New(c Config) *Tap {
	t := &Tap{config: c, changed: wake.New(), counts: map[Result]*atomic.Uint64{}}
	for _, result := range append([]Result{Invalid, Duplicate, Limited, Unsent}, c.Results...) {
		t.counts[result] = new(atomic.Uint64)
	}
	return t
}

// Changed asks for a call of Config.Update. It does not block.
func (t *Tap) Changed() { t.changed.Notify() }

// Counts returns the number of messages by what became of them.
func (t *Tap) Counts() map[string]uint64 {
	out := map[string]uint64{}
	for result, count := range t.counts {
		out[string(result)] = count.Load()
	}
	return out
}

// Start runs until ctx ends. A failure of the socket does not end it, because Services work without
// a Tap.
func (t *Tap) Start(ctx context.Context) {
	var current *listener
	defer func() { current.stop() }()
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.changed:
		}
		targets := spansOf(t.config.Update())
		var err error
		switch {
		case len(targets) == 0:
			current.stop()
			current = nil
		case current == nil:
			current, err = t.listen(ctx, targets)
		default:
			err = current.changeFilter(func() { current.targets = targets })
		}
		if err != nil {
			t.config.Failed(err, retryPause)
			time.AfterFunc(retryPause, t.Changed)
		}
		wake.Pause(ctx, updatePause)
	}
}

// listener is an open socket, and the goroutine that reads it.
type listener struct {
	*Tap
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

func (t *Tap) listen(ctx context.Context, targets []span) (*listener, error) {
	s, err := openSocket(newFilter(t.config.Kind, targets, nil))
	if err != nil {
		return nil, err
	}
	l := &listener{Tap: t, socket: s, targets: targets, budget: newBudget(time.Now(), t.config.MaxSent), history: newHistory()}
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
	return rawpacket.SetConnFilter(l.socket, newFilter(l.config.Kind, l.targets, l.flooders))
}

func (l *listener) read(ctx context.Context) {
	buffer := make([]byte, maxPacket+1)
	for ctx.Err() == nil {
		packet, at, err := l.socket.receive(buffer)
		now := time.Now()
		if !now.Before(l.budget.ends) {
			l.renewBudget(now)
		}
		switch {
		case err == nil:
			l.handle(packet, at, now)
		case ctx.Err() == nil && !errors.Is(err, os.ErrDeadlineExceeded):
			l.config.Failed(err, retryPause)
			wake.Pause(ctx, retryPause)
		}
		if l.budget.packets >= maxPackets {
			wake.Pause(ctx, time.Until(l.budget.ends))
		}
	}
}

func (l *listener) renewBudget(now time.Time) {
	hadFlooders := len(l.budget.flooders) > 0
	l.budget = newBudget(now, l.config.MaxSent)
	if hadFlooders {
		l.dropFlooders(time.Time{})
	}
}

// dropFlooders puts the flooders of the budget into the filter. The goroutine wakes at "until",
// even if no other packet arrives.
func (l *listener) dropFlooders(until time.Time) {
	_ = l.socket.SetReadDeadline(until) // it fails only for a closed socket
	err := l.changeFilter(func() { l.flooders = l.budget.flooders })
	if err != nil {
		l.Changed() // Start tries again, and reports the error
	}
}

func (l *listener) handle(packet []byte, at Arrival, now time.Time) {
	m, valid := l.config.Kind.Parse(packet)
	floods := l.budget.countPacket(senderOf(packet))
	if floods {
		l.dropFlooders(l.budget.ends)
	}
	result := Invalid
	if valid {
		result = l.respond(m, at, now)
	}
	if result != Unrelated {
		l.counts[result].Add(1)
	}
}

func (l *listener) respond(m Message, at Arrival, now time.Time) Result {
	d := l.config.Decide(m, at)
	switch {
	case len(d.Machines) == 0:
		return d.Result
	case l.history.isCopy(m, d.Subject, now):
		return Duplicate
	case !l.budget.allowsResponse(m.From, len(d.Machines)):
		return Limited
	}
	l.budget.countResponse(m.From, len(d.Machines))
	l.history.add(m, d.Subject, now)
	if err := l.socket.send(d.Response, at.Link, d.Machines); err != nil {
		return Unsent
	}
	return d.Result
}
