package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// The defaults of a Load. A higher rate gives the same delay, and needs more CPU time.
const (
	DefaultMegabits = 20
	DefaultQueue    = 160 * time.Millisecond
)

// Load describes a busy switch port.
type Load struct {
	// Megabits is the rate of the port in Mbit/s.
	Megabits int
	// Queue is how long a packet waits if the queue is full.
	Queue time.Duration
	// Bursts fills the queue about once a second, and lets it run empty in between.
	Bursts bool
}

func (l Load) bytesPerSecond() int { return l.Megabits * 1_000_000 / 8 }

func (l Load) queueBytes() int { return int(l.Queue.Seconds() * float64(l.bytesPerSecond())) }

// Delays say how long packets had to wait in a queue. Only the time with the cable in counts.
type Delays struct {
	// Longest is the delay behind the largest backlog.
	Longest time.Duration
	// Seconds is the length of the measurement.
	Seconds int
	// BusySeconds counts the seconds in which the queue reached half of its size.
	BusySeconds int
}

func (d Delays) String() string {
	return fmt.Sprintf("a delay of up to %d ms; the queue reached half of its size in %d of %d seconds",
		d.Longest.Milliseconds(), d.BusySeconds, d.Seconds)
}

// BusyLink is a switch port with a queue that TCP fills.
type BusyLink struct {
	load    Load
	kernel  *netlink.Handle // in the namespace of the switch
	port    netlink.Link
	cancel  context.CancelFunc
	running sync.WaitGroup
	stopped sync.Once
	// delays and err belong to the method watch until it returns.
	delays Delays
	err    error
}

const (
	// fillTimeout only ends the wait for a queue that never fills.
	fillTimeout = time.Minute
	// samplesPerSecond is high enough to see each burst.
	samplesPerSecond = 40
)

// LoadLink limits the rate at which the switch sends to eth0 of a node, and fills the queue of that
// port with TCP. It returns when the queue has reached three quarters of its size. The context
// limits only that. The caller must call Stop.
func (l *Lab) LoadLink(ctx context.Context, node Host, load Load) (*BusyLink, error) {
	load.Megabits = cmp.Or(load.Megabits, DefaultMegabits)
	load.Queue = cmp.Or(load.Queue, DefaultQueue)
	if load.Megabits < 0 || load.Megabits > 10_000 || load.Queue < 0 || load.Queue > time.Second {
		return nil, errors.New("want a rate of 1 to 10000 Mbit/s, and a queue of up to 1s")
	}
	if err := l.checkNode(node); err != nil {
		return nil, err
	}
	b := &BusyLink{load: load}
	err := inNamespace(lanNamespace(l.Name), func() (err error) {
		b.kernel, err = netlink.NewHandle(unix.NETLINK_ROUTE)
		return err
	})
	if err != nil {
		return nil, err
	}
	if err := b.addQueue(Home(node).port(node)); err != nil {
		b.kernel.Close()
		return nil, fmt.Errorf("add a queue to the port of %s: %w", node, err)
	}
	if err := b.fill(ctx, l, node); err != nil {
		_, stopErr := b.Stop()
		return nil, errors.Join(fmt.Errorf("fill the queue of %s: %w", node, err), stopErr)
	}
	return b, nil
}

func (b *BusyLink) addQueue(port string) (err error) {
	b.port, err = b.kernel.LinkByName(port)
	if err != nil {
		return err
	}
	return b.kernel.QdiscReplace(b.queue())
}

func (b *BusyLink) queue() *netlink.Tbf {
	rate := uint64(b.load.bytesPerSecond())
	bucket := uint32(max(rate/500, 4096)) // 2 ms, or a few frames
	return &netlink.Tbf{
		QdiscAttrs: netlink.QdiscAttrs{LinkIndex: b.port.Attrs().Index, Parent: netlink.HANDLE_ROOT},
		Rate:       rate,
		Limit:      uint32(b.load.queueBytes()),
		Buffer:     netlink.Xmittime(rate, bucket),
	}
}

func (b *BusyLink) fill(ctx context.Context, l *Lab, node Host) error {
	lifetime, cancel := context.WithCancel(context.WithoutCancel(ctx))
	b.cancel = cancel
	traffic, err := l.newTransfer(ctx, node, b.load)
	if err != nil {
		return err
	}
	b.running.Go(func() { traffic.run(lifetime) })
	if err := b.awaitFull(ctx); err != nil {
		return err
	}
	b.running.Go(func() { b.err = b.watch(lifetime) })
	return nil
}

func (b *BusyLink) awaitFull(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, fillTimeout)
	defer cancel()
	for b.delays.Longest < b.load.Queue*3/4 {
		if !pause(ctx, time.Second/samplesPerSecond) {
			return fmt.Errorf("the delay is at most %v: %w", b.delays.Longest, ctx.Err())
		}
		delay, err := b.delay()
		if err != nil {
			return err
		}
		b.delays.Longest = max(b.delays.Longest, delay)
	}
	return nil
}

// watch counts samples instead of time, so that a stall of the machine is no idle second.
func (b *BusyLink) watch(ctx context.Context) error {
	for {
		var longest time.Duration
		for range samplesPerSecond {
			if !pause(ctx, time.Second/samplesPerSecond) {
				return nil
			}
			delay, err := b.delay()
			if err != nil {
				return err
			}
			longest = max(longest, delay)
		}
		port, err := b.kernel.LinkByIndex(b.port.Attrs().Index)
		if err != nil {
			return err
		}
		if port.Attrs().RawFlags&unix.IFF_UP == 0 {
			continue
		}
		b.delays.Longest = max(b.delays.Longest, longest)
		b.delays.Seconds++
		if longest >= b.load.Queue/2 {
			b.delays.BusySeconds++
		}
	}
}

// delay returns the time that the port needs to send its backlog.
func (b *BusyLink) delay() (time.Duration, error) {
	queues, err := b.kernel.QdiscList(b.port)
	if err != nil {
		return 0, fmt.Errorf("read the backlog: %w", err)
	}
	for _, q := range queues {
		if q.Type() == "tbf" {
			backlog := time.Duration(q.Attrs().Statistics.Queue.Backlog)
			return backlog * time.Second / time.Duration(b.load.bytesPerSecond()), nil
		}
	}
	return 0, fmt.Errorf("the port of %s has lost its queue", b.port.Attrs().Name)
}

// Stop ends the traffic, and removes the queue. It fails if the link was idle for most of the
// time. Further calls return the same result.
func (b *BusyLink) Stop() (Delays, error) {
	b.stopped.Do(func() {
		b.cancel()
		b.running.Wait()
		b.drain()
		b.err = errors.Join(b.err, b.kernel.QdiscDel(b.queue()))
		b.kernel.Close()
		if b.delays.BusySeconds < b.delays.Seconds/2 {
			idle := fmt.Errorf("the link of %s was mostly idle: %v", b.port.Attrs().Name, b.delays)
			b.err = errors.Join(b.err, idle)
		}
	})
	return b.delays, b.err
}

// drain lets the port send its backlog, which the removal of the queue would drop.
func (b *BusyLink) drain() { time.Sleep(2 * b.load.Queue) }

// pause reports false if the context ends first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
