package responder

import (
	"errors"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// A switch with ARP inspection disables a port that sends too many frames: 15 a second by default.
// So every frame that nobody has asked for passes the budget of its link. ARP and NDP share it.
// Answers to requests do not pass it.
//
// Without a limit, the frames of a failover and the first probes of new Services never wait. The
// other frames keep the link within usualFrames. A single Service with two addresses has six frames
// in a second that do not wait: its probes, or the first two rounds of its burst. That leaves four
// frames for the work at rest. If one node probes and announces the Service, the burst waits for room.

const (
	// usualFrames is the budget for a second if no limit is set. restShare is the part of a budget
	// for the work at rest, in percent.
	usualFrames, restShare = 10, 40
	// second is the period of a budget. It has a margin, because a switch may see frames closer
	// together than they were sent.
	second = 1050 * time.Millisecond
	// pingFrames is the part of the budget that is left to pings, for pingTime after the last one.
	pingFrames = int(second/lb.ARPPingPause) + 1
	pingTime   = 5 * time.Second
	// newcomerTime is how long a burst may follow the probe of its address.
	newcomerTime = 10 * time.Second
)

// class says what a frame is for. If frames wait, the lowest class goes first.
type class int

const (
	// classFirst is the first frame of a burst.
	classFirst class = iota
	// classNewcomer is any frame of a burst for an address that this node has just probed for a
	// single Service.
	classNewcomer
	classPromptProbe
	classMeasuredProbe
	// classRepeat is any other frame that moves clients.
	classRepeat
	classIdleProbe
	// classIdle is a periodic gratuitous frame or query.
	classIdle
	classes
)

// neverWaits reports whether frames of this class wait only for a limit that the user has set.
func (c class) neverWaits() bool { return c == classFirst || c == classPromptProbe || c == classRepeat }

func (c class) atRest() bool { return c >= classIdleProbe }

// errObsolete is the result of a frame that is no longer needed when its turn comes.
var errObsolete = errors.New("the frame is obsolete")

// frameKey identifies a frame. A frame replaces a waiting one with the same key, so a queue cannot
// grow beyond the number of addresses.
type frameKey struct {
	// socket is the responder or the post that sends the frame.
	socket *endpoint
	// class selects the queue in which the frame waits.
	class class
	// address is the IP address that the frame announces, or asks for.
	address netip.Addr
	// reply tells a gratuitous ARP reply from the request for the same address.
	reply bool
}

// outgoing is a frame that waits for its turn.
type outgoing struct {
	// frameKey says which waiting frame this one replaces.
	frameKey
	// send builds and sends the frame when its turn comes, in any goroutine.
	send func(*frameBuffer) error
}

// window counts the frames of the last second.
type window struct {
	// times says when the last frames were written, oldest first. It keeps as many as the budget
	// has for a second.
	times []time.Time
	// sending counts the frames that are being written, and have no time yet.
	sending int
}

// wait returns how long it takes until the window has less than "limit" frames.
func (w *window) wait(limit int, now time.Time) time.Duration {
	room := limit - w.sending
	switch {
	case room <= 0:
		return second
	case len(w.times) < room:
		return 0
	}
	return max(0, w.times[len(w.times)-room].Add(second).Sub(now))
}

// add records a frame, and keeps only as many as the largest limit needs.
func (w *window) add(now time.Time, keep int) {
	w.times = append(w.times, now)
	w.times = w.times[max(0, len(w.times)-keep):]
}

// linkBudget is the budget of one link.
type linkBudget struct {
	// queues holds the waiting frames of each class, in the order of their arrival.
	queues [classes][]frameKey
	// waiting has the function that sends each frame in the queues. A newer frame with the same key
	// replaces it.
	waiting map[frameKey]func(*frameBuffer) error
	// all counts every frame, for the limit that the user has set.
	all window
	// pings counts the pings, which get at most half of that limit.
	pings window
	// queued counts the frames that have passed the queues, that is all but pings.
	queued window
	// rest counts the frames of the classes at rest, which get only the restShare.
	rest window
	// pingedAt is the time of the last attempt to ping. For the pingTime, other frames leave room
	// for pings.
	pingedAt time.Time
	// timer sends the waiting frames when there is room again. It is nil until a frame has had to
	// wait.
	timer *time.Timer
}

// budget decides when the unrequested frames of a process are sent.
type budget struct {
	// limit is the number of frames a second that the user allows on each link, or 0 for no limit.
	limit int

	// mu guards the remaining fields, and all linkBudgets.
	mu sync.Mutex
	// links holds the budget of each link by its index, from its first frame on. Idle ones are
	// dropped when a socket closes.
	links map[int]*linkBudget
	// newcomers are the addresses whose bursts get classNewcomer. Each round of probes replaces
	// them.
	newcomers []netip.Addr
	// newcomersEnd is when they stop counting: the newcomerTime after the last round.
	newcomersEnd time.Time
}

func newBudget(limit lb.FrameLimit) *budget {
	return &budget{limit: int(limit), links: map[int]*linkBudget{}}
}

// frames returns the budget for a second.
func (b *budget) frames() int {
	if b.limit > 0 {
		return b.limit
	}
	return usualFrames
}

func (b *budget) link(index int) *linkBudget {
	if b.links[index] == nil {
		b.links[index] = &linkBudget{waiting: map[frameKey]func(*frameBuffer) error{}}
	}
	return b.links[index]
}

// submit queues frames for a link, and sends what may be sent now. That blocks while the link's
// send queue is full.
func (b *budget) submit(index int, frames []outgoing) {
	if len(frames) == 0 {
		return
	}
	b.mu.Lock()
	l := b.link(index)
	expectsNewcomers := b.limit == 0 && time.Now().Before(b.newcomersEnd)
	for _, f := range frames {
		movesClients := f.class == classFirst || f.class == classRepeat
		if movesClients && expectsNewcomers && slices.Contains(b.newcomers, f.address) {
			f.class = classNewcomer
		}
		l.enqueue(f)
	}
	b.mu.Unlock()
	b.flush(l)
}

func (l *linkBudget) enqueue(f outgoing) {
	if l.waiting[f.frameKey] == nil {
		l.queues[f.class] = append(l.queues[f.class], f.frameKey)
	}
	l.waiting[f.frameKey] = f.send
}

// dequeue removes the first frame of a class.
func (l *linkBudget) dequeue(c class) outgoing {
	key := l.queues[c][0]
	f := outgoing{key, l.waiting[key]}
	l.queues[c] = l.queues[c][1:]
	delete(l.waiting, key)
	return f
}

// expect sets the addresses that this node probes for a single new Service. The frames of earlier
// ones stop waiting: that Service was not the only one.
func (b *budget) expect(newcomers []netip.Addr) {
	var released []*linkBudget
	b.mu.Lock()
	b.newcomers, b.newcomersEnd = newcomers, time.Now().Add(newcomerTime)
	for _, l := range b.links {
		for range len(l.queues[classNewcomer]) {
			f := l.dequeue(classNewcomer)
			if !slices.Contains(newcomers, f.address) {
				f.class = classRepeat
				released = append(released, l)
			}
			l.enqueue(f)
		}
	}
	b.mu.Unlock()
	for _, l := range released {
		b.flush(l)
	}
}

// wait returns how long the next frame of a class has to wait.
func (b *budget) wait(l *linkBudget, c class, now time.Time) (wait time.Duration) {
	if b.limit == 0 && c.neverWaits() {
		return 0
	}
	if b.limit > 0 {
		wait = l.all.wait(b.limit, now)
	}
	pings := 0
	if now.Sub(l.pingedAt) < pingTime {
		pings = pingFrames
	}
	if c != classFirst {
		wait = max(wait, l.queued.wait(b.frames()-pings, now))
	}
	if c.atRest() {
		wait = max(wait, l.rest.wait(max(1, b.frames()*restShare/100-pings), now))
	}
	return wait
}

// next takes the next frame that may be sent now. If frames are left but have to wait, it sets the
// timer.
func (b *budget) next(l *linkBudget) (f outgoing, found bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now, pause := time.Now(), second
	for c := range classes {
		if len(l.queues[c]) == 0 {
			continue
		}
		wait := b.wait(l, c, now)
		if wait == 0 {
			for _, w := range l.windows(c) {
				w.sending++
			}
			return l.dequeue(c), true
		}
		pause = min(pause, wait)
	}
	if l.timer != nil {
		l.timer.Stop()
	}
	if len(l.waiting) > 0 {
		l.timer = time.AfterFunc(pause, func() { b.flush(l) })
	}
	return outgoing{}, false
}

// windows returns the windows that count the frames of a class.
func (l *linkBudget) windows(c class) []*window {
	if c.atRest() {
		return []*window{&l.all, &l.queued, &l.rest}
	}
	return []*window{&l.all, &l.queued}
}

// flush sends the frames that may be sent now. Several goroutines may do that at once.
func (b *budget) flush(l *linkBudget) {
	var buf frameBuffer
	for f, found := b.next(l); found; f, found = b.next(l) {
		b.finish(l, f, f.send(&buf))
	}
}

// finish counts a frame at the end of its write, which may have taken long. If the link's send
// queue stays full, it drops the socket's other frames.
func (b *budget) finish(l *linkBudget, f outgoing, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, w := range l.windows(f.class) {
		w.sending--
		if err == nil {
			w.add(time.Now(), b.frames())
		}
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		l.drop(f.socket)
	}
}

func (l *linkBudget) drop(socket *endpoint) {
	for c := range classes {
		for range len(l.queues[c]) {
			if f := l.dequeue(c); f.socket != socket {
				l.enqueue(f)
			}
		}
	}
}

// forget drops the frames of a socket that is closed. The count of the link stays: its next socket
// uses the same port of the switch.
func (b *budget) forget(socket *endpoint) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.link(socket.index).drop(socket)
	for index, l := range b.links {
		if index != socket.index && len(l.waiting) == 0 && l.all.wait(1, time.Now()) == 0 {
			delete(b.links, index)
		}
	}
}

// ping calls "send" if the link has room for a ping now, and reports whether it has. A late ping
// would be useless. "send" must not block.
func (b *budget) ping(index int, send func()) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	l := b.link(index)
	l.pingedAt = time.Now()
	// Pings are frequent just before a failover, and must leave room for it.
	full := l.all.wait(b.limit, l.pingedAt) > 0 || l.pings.wait(b.limit/2, l.pingedAt) > 0
	if b.limit > 0 && (full || len(l.queues[classFirst]) > 0) {
		return false
	}
	send()
	l.pings.add(time.Now(), b.frames())
	l.all.add(time.Now(), b.frames())
	return true
}
