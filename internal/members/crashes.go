package members

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/wake"
)

const (
	// guards is the number of guards per member. A guard is another member that keeps a TCP connection open to detect a crash.
	guards = 2
	// guardPause is the pause before a guard opens a new connection. It is also how often the guard checks which member is next in the ring.
	guardPause = time.Second
	// refusedPause is the pause after a connection has ended or was refused. It is long, because older speaker versions close every guard connection.
	refusedPause = 5 * time.Second
	// pingPause is the pause between two pings to the next speaker. A pause of 150 ms would double the CPU time of idle speakers.
	pingPause = 500 * time.Millisecond
	// decisive is the number of unanswered pings in a row after which a speaker counts as hanging. The pings are
	// decisivePause apart. With 10% packet loss, a healthy speaker misses that many pings once in ten million checks.
	decisive      = 10
	decisivePause = 30 * time.Millisecond
	// busyTime is how long the guards stop checking a speaker for hangs after a false alarm. The speaker's node may be too busy to answer in time.
	// Meanwhile, only gossip can detect that the speaker hangs.
	busyTime = 10 * time.Minute
	// confirmTime is how long gossip may take to confirm that a speaker has crashed. Without a confirmation, endDoubt checks the speaker.
	confirmTime = 3 * time.Second
	// doubtTime is the longest wait for gossip to confirm a crash. After this time, the speaker counts as alive again.
	doubtTime = 30 * time.Second
	// hangCheck is the pause between two pings to a hanging speaker. If the speaker resumes, two nodes may answer for
	// its addresses until the next ping.
	hangCheck = 500 * time.Millisecond
)

// Crashes counts the speakers that crashed or hung while their nodes kept working.
type Crashes struct {
	Crashed, Hung uint64
	// Silent is the time from the first unanswered ping to the detection of a hang, summed over all hangs.
	Silent time.Duration
}

// Crashes returns the counters.
func (r *ring) Crashes() Crashes {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.crashes
}

// guard keeps a connection to another member. When the speaker of that member crashes, the kernel of its node closes the connection
// immediately. Gossip would need several probes to notice the crash. One guard of each member also pings the speaker, to detect a hang.
type guard struct {
	*Members
	// place is the position of the guarded member in the ring (sorted by name), counted from this member. 0 is the next member.
	place int
}

// run guards the member at position g.place until ctx ends.
func (g guard) run(ctx context.Context) {
	pause := guardPause
	for wake.Pause(ctx, pause) {
		pause = guardPause
		if other := g.next(); other.Name != "" && g.hold(ctx, other) {
			pause = refusedPause
		}
	}
}

// next returns the member at position g.place, if there is one. Speakers of MetalLB do not count.
func (g guard) next() Member {
	all := slices.DeleteFunc(g.Alive(), func(o Member) bool { return o.Usable && o.Networks == nil && o.Name != g.config.Name })
	own := slices.IndexFunc(all, func(o Member) bool { return o.Name == g.config.Name })
	if own < 0 || g.place+1 >= len(all) {
		return Member{}
	}
	return all[(own+g.place+1)%len(all)]
}

// hold keeps a connection to another member while that member is at g.place in the ring. It returns true if the connection has ended, or was refused.
// If the other side closes a connection that has been open for at least guardPause, the other speaker has crashed. In a normal shutdown,
// a speaker leaves the ring before it closes its connections.
// hold reports a crash or a hang to all members.
func (g guard) hold(ctx context.Context, other Member) (ended bool) {
	conn, err := g.transport.hold(other.Addr)
	if err != nil {
		return true
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	defer func() { _ = conn.Close() }()
	pause := guardPause
	if g.place == 0 {
		pause = pingPause
	}
	opened, pinged := time.Now(), false // pinged: the speaker has answered a ping (a firewall may drop pings)
	for current := other; current.Addr == other.Addr; current = g.next() {
		if err = conn.SetReadDeadline(time.Now().Add(pause)); err == nil {
			_, err = conn.Conn.Read(make([]byte, 1)) // nothing arrives
		}
		switch {
		case !errors.Is(err, os.ErrDeadlineExceeded):
			closed := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
			if closed && time.Since(opened) >= guardPause && ctx.Err() == nil {
				g.reportCrash(other, 0)
			}
			return true
		case g.place > 0 || !g.delegate.nodeAnswers(current) || g.isBusy(current):
		case !pinged:
			pinged = g.ping(other)
		default:
			if silent := g.hangs(current); silent > 0 && ctx.Err() == nil {
				g.reportCrash(other, silent)
				return true
			}
		}
	}
	return false
}

// ping reports whether the speaker of a member answers a ping.
func (m *Members) ping(other Member) bool {
	_, err := m.list.Ping(other.Name, net.UDPAddrFromAddrPort(other.Addr))
	return err == nil
}

// hangs returns how long the speaker of a member has not answered pings, or 0 if it does not hang. A speaker counts as hanging only while its node
// answers: otherwise, the node or the network has failed. The result is 0 if this process itself was delayed.
func (g guard) hangs(other Member) (silent time.Duration) {
	began, answered := time.Now(), wake.New()
	var pings sync.WaitGroup
	defer pings.Wait()
	for range decisive {
		pings.Go(func() {
			if g.ping(other) {
				answered.Notify()
			}
		})
		select {
		case <-answered:
			return 0
		case <-time.After(decisivePause):
		}
		if !g.delegate.nodeAnswers(other) {
			return 0
		}
	}
	pings.Wait()
	silent = time.Since(began)
	if late := silent > (decisive*decisivePause+g.config.ProbeTimeout)*9/8; late || len(answered) > 0 {
		return 0
	}
	return silent
}

// nodeAnswers reports whether the node of a member answers pings on the link that the member uses for gossip.
func (d *delegate) nodeAnswers(other Member) bool {
	own := slices.IndexFunc(other.Networks, func(n lb.Network) bool { return n.Addr.Addr() == other.Addr.Addr() })
	return d.pinger != nil && own >= 0 && slices.ContainsFunc(other.Networks, func(n lb.Network) bool {
		return n.Link == other.Networks[own].Link && d.pinger.Answers(n.Addr.Addr())
	})
}

// isBusy reports whether a speaker recently caused a false alarm: it seemed to hang or crash, but still works.
func (r *ring) isBusy(m Member) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return time.Since(r.busy[m.Name]) < busyTime
}

// reportCrash tells all members that a speaker has crashed or hangs.
func (m *Members) reportCrash(other Member, silent time.Duration) {
	m.outbox.add(outgoing{message: message{Crashed: other.Name, Silent: silent}})
	m.recordCrash(other.Name, silent)
}

// recordCrash records that the speaker of a member has crashed or hangs, before gossip detects it. If the report is about the local member, this speaker
// did not answer for a moment, and other nodes have taken over its addresses.
func (m *Members) recordCrash(name string, silent time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if name == m.config.Name {
		m.replaced = true
		m.changed.Notify()
		return
	}
	crashed, ok := m.members[name]
	if _, known := m.absent[name]; !ok || known || !crashed.Usable {
		return
	}
	a := absence{Member: crashed, since: time.Now(), unconfirmed: true, hangs: silent > 0}
	if m.absent[name] = a; a.hangs {
		m.crashes.Hung++
		m.crashes.Silent += silent
	} else {
		m.crashes.Crashed++
	}
	ended := time.Now().Add(-silent)
	m.lastSeen[name] = LastSeen{Time: ended, Failed: ended, Hangs: silent > 0}
	m.doubt(a)
	m.lost.Notify()
	m.changed.Notify()
	level.Info(m.logger).Log("msg", "speaker has crashed or hangs", "member", name, "silent", silent)
}

// doubt schedules a check of whether the speaker has really crashed.
func (m *Members) doubt(a absence) {
	pause := confirmTime
	if a.hangs {
		pause = hangCheck
	}
	time.AfterFunc(pause, func() { m.endDoubt(a) })
}

// endDoubt lets a member count as alive again if gossip has not confirmed that its speaker has crashed. Because gossip may be slow, endDoubt
// first probes the speaker directly, and keeps waiting if the speaker still seems to be down. After doubtTime without a confirmation, the member
// counts as alive even if the probe fails: gossip still lists it, so other nodes can probably reach it.
func (m *Members) endDoubt(a absence) {
	doubted := func() bool {
		now := m.absent[a.Name]
		return now.unconfirmed && now.since.Equal(a.since)
	}
	m.mu.Lock()
	still := doubted()
	m.mu.Unlock()
	if !still {
		return
	}
	gone := a.hangs && !m.ping(a.Member) || !a.hangs && isGone(a.Addr, m.config.TCPTimeout)
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case !doubted():
	case gone && time.Since(a.since) < doubtTime:
		m.doubt(a)
	default:
		delete(m.absent, a.Name)
		m.busy[a.Name] = a.since
		m.changed.Notify()
	}
}

// isGone reports whether the node of a member refuses a TCP connection, which means that no speaker listens there.
func isGone(member netip.AddrPort, timeout time.Duration) bool {
	conn, err := net.DialTimeout("tcp", member.String(), timeout)
	if err == nil {
		_ = conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}
