package members

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/hashicorp/memberlist"
)

// Members is this speaker's membership in the ring.
type Members struct {
	*ring // what this speaker knows about all members
	*self // the state of this member

	discover  func(context.Context) ([]string, error)
	delegate  *delegate
	transport *transport
	outbox    outbox
	// These functions are Config.Returns and Config.Leaving.
	returns func() (bool, error)
	leaving func()

	// The Start method sets the remaining fields.
	list    *memberlist.Memberlist
	running sync.WaitGroup
}

// New checks the configuration and returns a member that is not started yet. The function discover lists the addresses of the speakers' pods,
// with or without a port. That function may wait for the API server, and is called from one goroutine.
func New(logger log.Logger, cfg Config, discover func(context.Context) ([]string, error)) (*Members, error) {
	mc, err := cfg.memberlistConfig()
	if err != nil {
		return nil, err
	}
	r := newRing(logger, mc)
	r.restartTime = cfg.RestartTime
	m := &Members{
		ring:      r,
		self:      newSelf(r),
		discover:  discover,
		transport: newTransport(logger, mc, cfg.SecretKey),
		outbox:    make(outbox, 16),
		returns:   cfg.Returns,
		leaving:   cfg.Leaving,
	}
	m.delegate = &delegate{ring: r, self: m.self, paths: m.transport.paths, crashed: m.recordCrash, send: m.outbox.add}
	mc.Events, mc.Delegate, mc.Ping, mc.DisableTcpPingsForNode = m.delegate, m.delegate, m.delegate, m.delegate.isSilent
	mc.Transport = m.transport
	mc.UDPBufferSize -= overhead // memberlist does not know that its transport encrypts
	mc.Logger = newLogAdapter(logger)
	return m, nil
}

// Alive returns the members that are alive, sorted by name. After Start has opened the sockets, the list includes this member.
// This member's entry has the current state, even if gossip has not published that state yet.
func (m *Members) Alive() []Member {
	m.mu.Lock()
	defer m.mu.Unlock()
	alive := make([]Member, 0, len(m.members))
	for _, member := range m.members {
		if m.absent[member.Name].unconfirmed {
			continue
		}
		if member.Name == m.config.Name {
			member.set(m.describe(State.takesAddresses))
		}
		alive = append(alive, member)
	}
	slices.SortFunc(alive, func(a, b Member) int { return strings.Compare(a.Name, b.Name) })
	return alive
}

// Addr returns the address at which the others reach this member.
func (m *Members) Addr() netip.Addr {
	addr, _ := netip.ParseAddr(m.config.AdvertiseAddr) // memberlistConfig has checked it
	return addr.Unmap()
}

// leaveTimeout limits the wait until the ring learns that this member has changed or left.
const leaveTimeout = time.Second

// Start joins the ring, and leaves it when ctx ends. When Start returns, the others know that this
// member has left. If pinger is nil, this member ignores requests to check a suspected node.
func (m *Members) Start(ctx context.Context, pinger Pinger) error {
	m.delegate.pinger = pinger
	err := m.transport.open()
	if err != nil {
		return fmt.Errorf("listen for memberlist on %s port %d: %w", m.config.BindAddr, m.config.BindPort, err)
	}
	if m.list, err = memberlist.Create(m.config); err != nil {
		return errors.Join(fmt.Errorf("start memberlist: %w", err), m.transport.Shutdown())
	}
	m.running.Go(func() { m.publishMetadata(ctx) })
	m.running.Go(func() { m.sendMessages(ctx) })
	m.running.Go(func() { m.transport.testPaths(ctx, m.list, m.Alive) })
	for place := range guards {
		m.running.Go(func() { guard{m, place}.run(ctx) })
	}
	(&search{Members: m}).run(ctx)
	m.leave()
	return nil
}

// publishRetry is the pause before the next attempt if an update of the metadata did not reach the ring.
const publishRetry = 100 * time.Millisecond

// publishMetadata sends this member's metadata to the others after each change, until ctx ends.
func (m *Members) publishMetadata(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.metadataChanged:
		}
		if ctx.Err() != nil || m.isPublished() {
			continue
		}
		if err := m.list.UpdateNode(leaveTimeout); err != nil {
			level.Info(m.logger).Log("msg", "cannot update gossip metadata", "error", err)
		}
		// If this member refutes a report of its death during the update, memberlist sends the old
		// metadata and drops the update.
		if !m.isPublished() {
			time.AfterFunc(publishRetry, m.metadataChanged.Notify)
		}
	}
}

// mayReturn reports whether the other members should wait for a new speaker on this node. Waiting keeps client connections open. Normally,
// the API server knows whether a new speaker will start. If the API server does not answer in time, mayReturn returns true only if another node
// answers pings. Without working pings, the waiting members would not notice a shutdown of this node.
func (m *Members) mayReturn() bool {
	if m.returns == nil {
		return false
	}
	returns, err := m.returns()
	if err != nil {
		level.Info(m.logger).Log("msg", "cannot find out whether this speaker will be replaced", "error", err)
		return slices.ContainsFunc(m.Alive(), func(o Member) bool { return o.Name != m.config.Name && m.delegate.nodeAnswers(o) })
	}
	return returns
}

// leave announces to the others that this member leaves, and closes all sockets.
func (m *Members) leave() {
	m.handle(stop, everywhere)
	m.send(outgoing{message: message{Leaving: m.config.Name, Returns: m.mayReturn()}})
	if m.leaving != nil {
		m.leaving()
	}
	if err := m.list.Leave(leaveTimeout); err != nil {
		level.Info(m.logger).Log("msg", "not all members learned that this speaker is leaving", "error", err)
	}
	if err := m.list.Shutdown(); err != nil {
		level.Info(m.logger).Log("msg", "cannot close the sockets of memberlist", "error", err)
	}
	m.running.Wait()
}
