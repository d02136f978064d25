package responder

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"golang.org/x/time/rate"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// A Lookout reads framesPerSecond from each socket, after a burst of frameBurst. The kernel
	// drops the rest.
	framesPerSecond, frameBurst = 5000, 2000
	// maxQueries limits the periodic queries that wait for the goroutine of Start.
	maxQueries = 1 << 16
	// reopenPause is the pause before another attempt to open a socket.
	reopenPause = 5 * time.Second
)

// Use is a frame in which another machine uses an address.
type Use struct {
	// Address is the IP address that the machine uses.
	Address netip.Addr
	// Link names the link of this node on which the frame has arrived.
	Link string
	// MAC is the address that the frame gives out.
	MAC [6]byte
	// Source is the frame's Ethernet source.
	Source [6]byte
	// Broadcast means that the frame went to a broadcast or multicast address, so clients got it,
	// too.
	Broadcast bool
}

// Lookout asks who has an address, and listens for other machines that use one. It has its own
// sockets, so that a flood of claims does not delay the answers of the [Announcer].
type Lookout struct {
	// logger gets the errors of filters and multicast groups.
	logger log.Logger
	// budget paces the queries. It is that of the Announcer.
	budget *budget
	// open opens a socket. Tests replace it.
	open func(lb.Link, protocol) (Conn, error)
	// seen is called for each frame in which another machine uses an address.
	seen func(Use)
	// asked is called when all queries of a round have left the node.
	asked func(round uint64)
	// wake signals to Start that an input has changed, or that a socket has failed.
	wake wake.Signal

	// listening is the argument of the last Listen.
	listening atomic.Pointer[lb.Listening]
	// current is the ID of the last round. Waiting queries of earlier rounds are dropped.
	current atomic.Uint64
	// mu guards links, queries and round.
	mu sync.Mutex
	// links is the argument of the last SetLinks.
	links []lb.Link
	// queries collects the arguments of Sweep until Start takes them.
	queries []lb.Query
	// round is the argument of the last Ask, and nil once Start has taken it.
	round *lb.Round

	// posts has an entry for each endpoint with an open socket. Only the goroutine of Start uses
	// it.
	posts map[endpoint]*post
}

// post is the socket of a Lookout on one link for one protocol.
type post struct {
	// endpoint names the link and the protocol.
	endpoint
	// conn is the socket. It stays the same for the life of the post.
	conn Conn
	// linkLocal is the link's present link-local address, the source of solicitations for addresses
	// in use.
	linkLocal netip.Addr
	// listening is the value for which the filter and the groups are set.
	listening *lb.Listening
	// targets are those that the filter passes.
	targets []span
	// deaf means that the filter is out of date.
	deaf bool
	// groups holds the joined multicast groups: those of the reserved IPv6 addresses.
	groups groups
	// ended is closed when the goroutine that reads the socket has returned. Start then replaces
	// the post.
	ended chan struct{}
}

// NewLookout returns a Lookout that shares the budget of this Announcer. It calls "seen" and
// "asked" from several goroutines, and they must not block. "seen" may get other addresses than
// were asked for.
func (a *Announcer) NewLookout(seen func(Use), asked func(round uint64)) *Lookout {
	o := &Lookout{logger: a.logger, budget: a.budget, open: openLookout, seen: seen, asked: asked, wake: wake.New(), posts: map[endpoint]*post{}}
	o.listening.Store(&lb.Listening{})
	return o
}

// SetLinks sets the links of this node. Like the next methods, it does not block.
func (o *Lookout) SetLinks(links []lb.Link) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.links = links
	o.wake.Notify()
}

// Listen sets the addresses to listen for. The caller must not change them afterwards.
func (o *Lookout) Listen(l *lb.Listening) {
	o.listening.Store(l)
	o.wake.Notify()
}

// Ask sends a round after the last call of Listen has taken effect, and ends the previous round. It
// calls "asked" when all queries have left the node. It never does if one of them cannot be sent,
// or if its answer could not be received.
func (o *Lookout) Ask(round *lb.Round) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.round = round
	o.current.Store(round.ID)
	o.wake.Notify()
}

// Sweep sends queries whenever the budget has room, unless their addresses are no longer listened for.
func (o *Lookout) Sweep(queries []lb.Query) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.queries) < maxQueries {
		o.queries = append(o.queries, queries...)
	}
	o.wake.Notify()
}

// Start runs until ctx ends.
func (o *Lookout) Start(ctx context.Context) {
	defer o.openPosts(nil)
	for retry := (<-chan time.Time)(nil); ; {
		select {
		case <-ctx.Done():
			return
		case <-o.wake:
		case <-retry:
		}
		o.mu.Lock()
		links := o.links
		queries := o.queries
		round := o.round
		o.queries, o.round = nil, nil
		o.mu.Unlock()
		retry = nil
		complete := o.openPosts(links)
		if !complete {
			retry = time.After(reopenPause)
		}
		for _, p := range o.posts {
			err := p.listen(o.listening.Load())
			p.deaf = err != nil
			if err != nil {
				level.Debug(o.logger).Log("msg", "cannot listen for conflicts", "link", p.link, "error", err)
				retry = time.After(reopenPause)
			}
		}
		if round != nil {
			o.ask(round)
		}
		o.sweep(queries)
	}
}

// openPosts makes the sockets match the links, and reports whether that has worked. The Announcer
// reports links without sockets.
func (o *Lookout) openPosts(links []lb.Link) (complete bool) {
	wanted := endpoints(links)
	maps.DeleteFunc(o.posts, func(at endpoint, p *post) bool {
		select {
		case <-p.ended:
		default:
			if _, stays := wanted[at]; stays {
				return false
			}
		}
		_ = p.conn.Close()
		<-p.ended
		o.budget.forget(&p.endpoint)
		return true
	})
	for at, link := range wanted {
		if o.posts[at] == nil {
			conn, err := o.open(link, at.protocol)
			if err != nil {
				continue
			}
			o.posts[at] = &post{endpoint: at, conn: conn, groups: groups{}, ended: make(chan struct{})}
			go o.read(o.posts[at])
		}
		o.posts[at].linkLocal = link.LinkLocal()
	}
	return len(o.posts) == len(wanted)
}

func (p *post) listen(l *lb.Listening) error {
	if p.listening == l {
		return nil
	}
	var keys []uint32
	for _, a := range l.Addresses {
		if p.carries(a) {
			keys = append(keys, key(a))
		}
	}
	needed := groups{}
	for _, a := range l.Reserved {
		if a.Is6() && p.carries(a) {
			needed[solicitedNode(a)] = true
		}
	}
	err := p.setFilter(spansOf(keys))
	if err == nil {
		err = p.groups.sync(p.conn, needed)
	}
	if err == nil {
		p.listening = l
	}
	return err
}

func (p *post) setFilter(targets []span) error {
	if p.listening != nil && slices.Equal(targets, p.targets) {
		return nil
	}
	if err := p.conn.SetFilter(targets); err != nil {
		return err
	}
	p.targets = targets
	return nil
}

// classOf maps each pace to the class of its queries.
var classOf = map[lb.Pace]class{lb.Prompt: classPromptProbe, lb.Measured: classMeasuredProbe, lb.AtRest: classIdleProbe}

func (o *Lookout) ask(round *lb.Round) {
	o.budget.expect(round.Newcomers)
	var left atomic.Int64
	left.Store(int64(len(round.Queries)))
	wanted := func(lb.Query) bool { return o.current.Load() == round.ID }
	o.submit(classOf[round.Pace], round.Queries, wanted, func() {
		if left.Add(-1) == 0 {
			o.asked(round.ID)
		}
	})
}

func (o *Lookout) sweep(queries []lb.Query) {
	wanted := func(q lb.Query) bool {
		_, found := slices.BinarySearchFunc(o.listening.Load().Addresses, q.Address, netip.Addr.Compare)
		return found
	}
	o.submit(classIdle, queries, wanted, func() {})
}

// submit passes queries to the budget. It sends those that are still wanted when their turn comes,
// and calls "sent" after each of them.
func (o *Lookout) submit(c class, queries []lb.Query, wanted func(lb.Query) bool, sent func()) {
	for _, p := range o.posts {
		var frames []outgoing
		linkLocal := p.linkLocal
		for _, q := range queries {
			if p.deaf || q.Link != p.link || !p.carries(q.Address) {
				continue
			}
			frames = append(frames, outgoing{frameKey{socket: &p.endpoint, class: c, address: q.Address}, func(buf *frameBuffer) error {
				if !wanted(q) {
					return errObsolete
				}
				_, err := p.conn.Write(p.query(buf, q, linkLocal))
				if err == nil {
					sent()
				}
				return err
			}})
		}
		o.budget.submit(p.index, frames)
	}
}

// read reads frames until the socket is closed or fails.
func (o *Lookout) read(p *post) {
	defer o.wake.Notify()
	defer close(p.ended)
	limit, frame := rate.NewLimiter(framesPerSecond, frameBurst), make([]byte, 1514)
	var buf frameBuffer
	for {
		n, err := p.conn.Read(frame)
		if err != nil {
			time.Sleep(firstRetry) // a link that is down fails again at once
			return
		}
		use, isProbe := p.useIn(frame[:n])
		_, reserved := slices.BinarySearchFunc(o.listening.Load().Reserved, use.Address, netip.Addr.Compare)
		switch {
		case isProbe && reserved:
			_, _ = p.conn.Write(p.refusal(&buf, use))
		case !isProbe && use.Address.IsValid():
			o.seen(use)
		}
		if !limit.Allow() {
			time.Sleep(100 * time.Second / framesPerSecond) // one pause for 100 frames saves wake-ups
		}
	}
}
