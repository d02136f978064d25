package layer2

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
	"github.com/herald-lb/herald/internal/wake"
)

const (
	// A Lookout reads framesPerSecond from each socket, after a burst of frameBurst. The kernel drops the rest.
	framesPerSecond, frameBurst = 5000, 2000
	// maxQueries limits the queries that wait for the socket.
	maxQueries = 4096
	// reopenPause is the pause before another attempt to open a socket.
	reopenPause = 5 * time.Second
)

// Use is a frame in which another machine uses an address.
type Use struct {
	Address netip.Addr
	Link    string
	// MAC is the address that the frame gives out, and Source the address from which it comes.
	MAC, Source [6]byte
	Broadcast   bool
}

// Lookout asks who has an address, and listens for other machines that use one. It has its own sockets, so that a flood of claims does not delay
// the answers of the [Announcer].
type Lookout struct {
	logger log.Logger
	seen   func(Use)
	wake   wake.Signal

	listening atomic.Pointer[lb.Listening]
	mu        sync.Mutex // guards the next two fields
	links     []lb.Link
	queries   []lb.Query

	// Only the goroutine of Start uses posts.
	posts map[endpoint]*post
}

// post is the socket of a Lookout on one link for one protocol.
type post struct {
	endpoint
	conn      Conn
	linkLocal netip.Addr
	// listening is the value for which the filter and the groups are set.
	listening *lb.Listening
	groups    groups
	ended     chan struct{}
}

// NewLookout returns a Lookout. It calls "seen" from several goroutines. That function must not block, and may get other addresses than were asked for.
func NewLookout(l log.Logger, seen func(Use)) *Lookout {
	o := &Lookout{logger: l, seen: seen, wake: wake.New(), posts: map[endpoint]*post{}}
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

// Ask sends the queries, after the last call of Listen has taken effect.
func (o *Lookout) Ask(queries []lb.Query) {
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
		links, queries := o.links, o.queries
		o.queries = nil
		o.mu.Unlock()
		if retry = nil; !o.openPosts(links) {
			retry = time.After(reopenPause)
		}
		for _, p := range o.posts {
			if err := p.listen(o.listening.Load()); err != nil {
				level.Debug(o.logger).Log("msg", "cannot listen for conflicts", "link", p.link, "error", err)
				retry = time.After(reopenPause)
			}
			p.ask(queries)
		}
	}
}

// openPosts makes the sockets match the links, and reports whether that has worked. The Announcer reports links without sockets.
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
		return true
	})
	for at, link := range wanted {
		if o.posts[at] == nil {
			conn, err := openLookout(link, at.protocol)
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
	err := p.conn.SetFilter(spansOf(keys))
	if err == nil {
		err = p.groups.sync(p.conn, needed)
	}
	if err == nil {
		p.listening = l
	}
	return err
}

// ask sends the queries for this link and protocol. It gives up if the link's queue stays full.
func (p *post) ask(queries []lb.Query) {
	var buf frameBuffer
	for _, q := range queries {
		if q.Link != p.link || !p.carries(q.Address) {
			continue
		}
		if _, err := p.conn.Write(p.query(&buf, q, p.linkLocal)); err != nil {
			return
		}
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
