package responder

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// responder answers and announces on one link in one protocol. One goroutine answers requests,
// another sends gratuitous frames and maintains the filter and the multicast groups. A new
// responder starts with an empty table: on a link that is new or has come back, every address
// counts as newly gained.
type responder struct {
	// endpoint names the link and the protocol.
	endpoint
	// announcer has the desired state, the budget and the counters that all responders share.
	announcer *Announcer
	// logger adds the link and the protocol to each line.
	logger log.Logger
	// conn is the socket. If it fails, the Announcer replaces the whole responder.
	conn Conn
	// wake signals to maintain that the desired state has changed, or that Refresh or Defend was
	// called.
	wake wake.Signal
	// closed is closed to end maintain.
	closed chan struct{}
	// ended waits for both goroutines.
	ended sync.WaitGroup

	// failed holds the first error that needs a new socket, or nil.
	failed atomic.Pointer[error]
	// sendFailing means that the last frame could not be sent, so further errors are not logged.
	sendFailing atomic.Bool
	// refreshes is the argument of a call of Announcer.Refresh that this responder has not handled yet.
	refreshes atomic.Pointer[[]time.Duration]
	// attacked holds the addresses of Announcer.Defend that this responder has not handled yet.
	attacked chan netip.Addr

	// schedule says when gratuitous frames are due. Only maintain uses it.
	schedule schedule
	// table is the last desired table that maintain has seen. What a new one adds gets a burst.
	// Only maintain uses it.
	table table
	// targets are those that the socket's filter passes now. Only maintain uses it.
	targets []span
	// groups holds the joined multicast groups. Only maintain uses it.
	groups groups
	// joinError is nil unless a group cannot be joined.
	joinError atomic.Pointer[error]
}

func newResponder(a *Announcer, p endpoint, conn Conn) *responder {
	r := &responder{
		endpoint:  p,
		announcer: a,
		logger:    log.With(a.logger, "link", p.link, "protocol", p.protocol),
		conn:      conn,
		wake:      wake.New(),
		closed:    make(chan struct{}),
		attacked:  make(chan netip.Addr, lb.MaxConflicts),
		schedule:  newSchedule(a.config.Refresh, time.Now()),
		groups:    groups{},
		targets:   allTargets, // the filter of a new socket
	}
	r.ended.Go(r.answer)
	r.ended.Go(r.maintain)
	return r
}

// close ends both goroutines and closes the socket.
func (r *responder) close() {
	close(r.closed)
	if err := r.conn.Close(); err != nil {
		level.Debug(r.logger).Log("msg", "cannot close socket", "error", err)
	}
	r.ended.Wait()
	r.announcer.budget.forget(&r.endpoint)
}

// err returns why the responder has failed, or nil.
func (r *responder) err() error {
	if err := r.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// fail records the first error, and makes the Announcer reopen the socket.
func (r *responder) fail(err error) {
	if r.failed.CompareAndSwap(nil, &err) {
		r.announcer.wake.Notify()
	}
}

// answer answers requests until the socket is closed or fails.
func (r *responder) answer() {
	frame := make([]byte, 1514) // solicitations may carry unknown options
	var buf frameBuffer
	for {
		n, err := r.conn.Read(frame)
		if err != nil {
			r.fail(fmt.Errorf("read from socket on %s: %w", r.link, err))
			return
		}
		reply, e, why := r.reply(frame[:n], r.announcer.desired.Load().table, &buf)
		if why == answered && r.protocol == protocolNDP && r.announcer.forwards(frame[:n]) {
			why = dropForwarder
		}
		// A request that was sent directly to this node comes from a client that already uses this
		// node, and should keep using it.
		if why == answered && mac(frame[0:6]) != r.mac && !r.giveMACOf(e.StandInFor, reply) {
			why = dropUnknownMAC
		}
		if why != answered {
			r.announcer.drops[why].Add(1)
			if why == dropOtherClaims {
				r.announcer.config.Claimed(r.claimIn(frame[:n]))
			}
			continue
		}
		e.requests.Add(1)
		if !r.announcer.config.Outdated() && r.write(reply) == nil {
			e.responses.Add(1)
		}
	}
}

// groupRetry is the pause before the next attempt to join a multicast group.
const groupRetry = 5 * time.Second

// maintain sends gratuitous frames and keeps the filter and the multicast groups up to date, until
// the responder is closed. It sends a burst before it joins groups, because the burst ends the
// outage for clients that still use the previous owner.
func (r *responder) maintain() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	var last *desired
	joined := false
	for {
		now := time.Now()
		if want := r.announcer.desired.Load(); want != last { // this looks at all addresses
			last = want
			joined = false
			r.setFilter(want.table)
			r.schedule.add(want.table.notIn(r.table, r.draws), now)
			r.table = want.table
		}
		r.sendBurst(r.schedule.due(now))
		if !joined {
			joined = r.syncGroups()
		}
		if delays := r.refreshes.Swap(nil); delays != nil {
			r.schedule.addPasses(*delays, now)
		}
		r.sendRefresh(classRepeat, r.schedule.pass(r.table, now))
		r.sendRefresh(classIdle, r.schedule.refresh(r.table, now))
		r.defend()
		pause := time.Until(r.schedule.next(now))
		if !joined {
			pause = min(pause, groupRetry)
		}
		timer.Reset(pause)
		select {
		case <-r.closed:
			return
		case <-r.wake:
		case <-timer.C:
		}
	}
}

// setFilter makes the kernel's filter pass requests for the addresses of this protocol's IP family.
// The filter also passes requests for addresses that are announced only on other links, so that the
// responder can count these requests.
func (r *responder) setFilter(t table) {
	keys := make([]uint32, 0, len(t))
	for _, e := range t {
		if r.carries(e.Address) {
			keys = append(keys, key(e.Address))
		}
	}
	targets := spansOf(keys)
	if slices.Equal(targets, r.targets) {
		return
	}
	if err := r.conn.SetFilter(targets); err != nil {
		r.fail(fmt.Errorf("set filter of socket on %s: %w", r.link, err))
		return
	}
	r.targets = targets
}

// sendBurst sends the next frames of bursts. Over ARP, the replies follow after all requests,
// because a request ends the outage of most clients.
func (r *responder) sendBurst(first, repeats []*entry) {
	var requests, replies []outgoing
	for i, e := range slices.Concat(first, repeats) {
		wanted := func(now *entry) bool { return now.continues(e) && r.draws(now) }
		if r.current(e.Address, wanted) == nil {
			continue // it must not replace a waiting frame of a newer burst
		}
		key := frameKey{class: classRepeat, address: e.Address}
		if i < len(first) {
			key.class = classFirst
		}
		requests = append(requests, r.gratuitous(key, wanted))
		if r.protocol == protocolARP {
			replies = append(replies, r.gratuitous(frameKey{class: classRepeat, address: e.Address, reply: true}, wanted))
		}
	}
	r.announcer.budget.submit(r.index, append(requests, replies...))
}

// sendRefresh sends one gratuitous frame for each entry that has the role lb.Owner and is announced
// on this link.
func (r *responder) sendRefresh(c class, entries []*entry) {
	var frames []outgoing
	for _, e := range entries {
		if r.draws(e) {
			frames = append(frames, r.gratuitous(frameKey{class: c, address: e.Address}, r.draws))
		}
	}
	r.announcer.budget.submit(r.index, frames)
}

// defend sends one gratuitous frame for each attacked address (RFC 5227 section 2.4). It also moves
// the clients of a previous owner, but so has the attack.
func (r *responder) defend() {
	answers := func(e *entry) bool { return r.announces(e) && e.Role != lb.PreviousOwner }
	var frames []outgoing
	for len(r.attacked) > 0 {
		frames = append(frames, r.gratuitous(frameKey{class: classRepeat, address: <-r.attacked}, answers))
	}
	r.announcer.budget.submit(r.index, frames)
}

// current returns the present entry of an address if it is wanted, and otherwise nil.
func (r *responder) current(a netip.Addr, wanted func(*entry) bool) *entry {
	if e := r.announcer.desired.Load().table.find(a); e != nil && wanted(e) {
		return e
	}
	return nil
}

// gratuitous returns a gratuitous frame. It is sent only if the entry of its address is still
// wanted when its turn comes.
func (r *responder) gratuitous(key frameKey, wanted func(*entry) bool) outgoing {
	key.socket = &r.endpoint
	return outgoing{key, func(buf *frameBuffer) error {
		e := r.current(key.address, wanted)
		switch {
		case e == nil:
			return errObsolete
		case r.protocol == protocolNDP:
			return r.send(e, unsolicitedAdvertisement(buf, &r.endpoint, e.Address))
		case key.reply:
			return r.send(e, gratuitousReply(buf, &r.endpoint, e.Address))
		}
		return r.send(e, gratuitousRequest(buf, &r.endpoint, e.Address))
	}}
}

// send sends a gratuitous frame, unless the Announcer is quiet or outdated.
func (r *responder) send(e *entry, frame []byte) error {
	if r.announcer.quiet.Load() || r.announcer.config.Outdated() || !r.giveMACOf(e.StandInFor, frame) {
		return errObsolete
	}
	err := r.write(frame)
	if err == nil && e.gratuitous.Add(1) == 1 {
		r.announcer.config.Gained(e.Address)
	}
	return err
}

// write sends a frame. It counts all errors, but logs only the first of consecutive errors.
func (r *responder) write(frame []byte) error {
	_, err := r.conn.Write(frame)
	if err == nil {
		r.sendFailing.Store(false)
		return nil
	}
	r.announcer.drops[dropSendError].Add(1)
	if !r.sendFailing.Swap(true) && !errors.Is(err, os.ErrClosed) {
		level.Error(r.logger).Log("msg", "cannot send on link", "error", err)
	}
	return err
}

// syncGroups joins the solicited-node groups of the addresses that this node owns, and leaves all
// other groups. It returns false if a group could not be joined.
func (r *responder) syncGroups() bool {
	if r.protocol != protocolNDP {
		return true
	}
	needed := groups{}
	for _, e := range r.table {
		if r.announces(e) && e.Role != lb.PreviousOwner {
			needed[solicitedNode(e.Address)] = true
		}
	}
	failure := r.groups.sync(r.conn, needed)
	switch {
	case failure == nil:
		r.joinError.Store(nil)
	case errors.Is(failure, os.ErrClosed):
	case r.joinError.CompareAndSwap(nil, &failure):
		level.Error(r.logger).Log("msg", "cannot join multicast group; some IPv6 addresses get no answer", "error", failure)
	}
	return failure == nil
}
