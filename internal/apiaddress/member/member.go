package member

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/alive/gossip"
	"github.com/herald-lb/herald/internal/alive/liveness"
	"github.com/herald-lb/herald/internal/apiaddress"
	"github.com/herald-lb/herald/internal/apiaddress/redirect"
	"github.com/herald-lb/herald/internal/l2/driver"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/l2/responder"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/link"
	"github.com/herald-lb/herald/internal/net/nft"
	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// pingInterval is longer than a speaker's, to leave CPU time for the checks of the API server.
	pingInterval    = 70 * time.Millisecond
	refreshInterval = time.Minute
	// silenceTime is how long a member may be silent while its kernel answers pings. On a busy
	// node, that is no reason to move the address: the redirect works for longer than that.
	silenceTime = 2 * time.Second
	// renewPause is the time between two renewals of the redirect.
	renewPause = nft.Lifetime / 4
	// handoverTime limits how long a member that stops waits for the next owner.
	handoverTime = time.Second
)

// member takes part in the election from one place.
type member struct {
	options
	place
	logger log.Logger
	links  *link.Watcher
	report func(apiaddress.Status)

	driver   *driver.Driver
	redirect *redirect.Redirect
	watcher  *watcher
	changed  wake.Signal
	// rerouted signals that connections to the address may have lost their API server.
	rerouted wake.Signal

	// mu guards the next fields. "since" is the time at which the health last changed.
	mu      sync.Mutex
	finding finding
	since   time.Time
	rules   redirect.State

	// Only the goroutine of run uses the remaining fields.
	state    apiaddress.State
	assigned bool
	mac      lb.MAC
	status   apiaddress.Status
}

// run returns when ctx has ended, or this node has moved to another place.
func (m *member) run(ctx context.Context, key []byte) (err error) {
	level.Info(m.logger).Log("msg", "found the network of the address", "link", m.link, "nodeIP", m.addr)
	ports := append([]uint16{uint16(m.apiPort)}, m.extraPorts...)
	if m.redirect, err = redirect.Open(redirect.Config{Address: m.address, To: m.addr, Link: m.link, Ports: ports}); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.redirect.Close()) }()
	beacon, err := gossip.OpenBeacon(m.index, netip.AddrPortFrom(m.addr, uint16(m.gossipPort)), key)
	if err != nil {
		return err
	}
	members, err := gossip.New(m.logger, gossip.Config{
		NodeName: m.node, BindAddr: m.addr.String(), BindPort: m.gossipPort, SecretKey: key, Watched: true, Suspicion: silenceTime,
	}, beacon.Addresses)
	if err != nil {
		return err
	}
	announcer := responder.New(m.logger, responder.Config{
		Limit:    m.frameLimit,
		Refresh:  refreshInterval,
		Claimed:  func(a netip.Addr, mac net.HardwareAddr) { m.driver.Claimed(a, mac) },
		Outdated: func() bool { return m.driver.Outdated() },
	})
	m.changed = wake.New()
	m.rerouted = wake.New()
	m.finding = finding{apiaddress.Down, "not checked yet"}
	m.watcher = newWatcher(m, announcer)
	m.driver = driver.New(m.logger, driver.Config{
		Machine: ownership.Config{
			Self:     liveness.Contact{Name: lb.NodeName(m.node)},
			Interval: pingInterval,
			HangTime: silenceTime,
			Inputs:   apiaddress.Inputs(m.address, m.tolerance),
		},
		Members:   members,
		Announcer: announcer,
		Observe:   func(driver.Result) { m.changed.Notify() },
		Answering: m.answering,
	})

	// The parts outlive ctx, for the handover.
	parts, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	defer running.Wait()
	defer stop(nil)
	defer announcer.Quiet()
	running.Go(func() { stop(announcer.Start(parts)) })
	running.Go(func() { stop(m.driver.Start(parts)) })
	running.Go(func() { m.watcher.run(parts) })
	running.Go(func() { nudgeAfterMoves(parts, m.logger, m.rerouted, m.redirect.Nudge) })
	running.Go(func() { beacon.Start(parts, members) })
	running.Go(func() {
		(&check{server: netip.AddrPortFrom(m.addr, uint16(m.apiPort)), extraPorts: m.extraPorts, tokenFile: m.tokenFile}).run(parts, m.found)
	})
	return m.follow(ctx, parts)
}

// follow updates the member after each change. It hands over when ctx ends, and fails when "parts"
// ends.
func (m *member) follow(ctx, parts context.Context) error {
	renew := time.NewTicker(renewPause)
	defer renew.Stop()
	moved := m.setLinks()
	for !moved {
		if err := m.update(false); err != nil {
			return err
		}
		select {
		case <-parts.Done():
			return context.Cause(parts)
		case <-ctx.Done():
			return m.handOver()
		case <-m.links.Changed():
			moved = m.setLinks()
		case <-m.changed:
		case <-renew.C:
		}
	}
	return m.handOver()
}

// setLinks passes on the link, and reports whether this node has moved to another place. A node
// without any place waits where it is.
func (m *member) setLinks() (moved bool) {
	all := m.links.Links()
	var own []lb.Link
	own, m.assigned = m.only(all, m.address)
	m.driver.SetLinks(own)
	m.watcher.lookout.SetLinks(own)
	if len(own) > 0 {
		m.mac = lb.MACOf(own[0].MAC)
	}
	now := places(all, m.address)
	return len(now) > 0 && !slices.Contains(now, m.place)
}

// handOver returns when another node has the address, or none takes it.
func (m *member) handOver() error {
	limit := time.After(handoverTime)
	for {
		err := m.update(true)
		if err != nil || !m.state.Owns || len(m.status.Members) < 2 {
			return err
		}
		select {
		case <-limit:
			return nil
		case <-m.changed:
		}
	}
}

// found gets each result of the check.
func (m *member) found(f finding) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if f.health != m.finding.health || m.since.IsZero() {
		level.Info(m.logger).Log("msg", "API server checked", "health", f.health, "reason", f.why)
		m.since = time.Now()
		m.changed.Notify()
	}
	m.finding = f
}

// answering starts the redirect before clients get the MAC address of this node. update repeats it,
// and handles errors.
func (m *member) answering(all []lb.Announcement) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.rules.Deliver = len(all) > 0 && all[0].StandInFor == ""
	_ = m.redirect.Set(m.rules)
}

// update publishes the state and the status, and renews the redirect.
func (m *member) update(leaving bool) error {
	var (
		all       []apiaddress.Member
		connected bool
		status    = apiaddress.Status{Link: m.link, Assigned: m.assigned}
	)
	m.driver.Inspect(func(machine *ownership.Machine) {
		all = apiaddress.Members(machine.Participants())
		connected = machine.Connected(m.address)
		for _, verdict := range machine.Verdicts() {
			status.Owner = verdict.Owner(m.address)
		}
		for _, c := range machine.Status().Conflicts {
			status.Conflicts = append(status.Conflicts, c.MAC)
		}
	})
	for _, o := range all {
		if o.SpeakerUp {
			status.Members = append(status.Members, o.Name)
		}
	}
	slices.Sort(status.Members)

	m.mu.Lock()
	f := m.finding
	steady := time.Since(m.since) >= apiaddress.SteadyTime
	m.rules.HideRefusals = slices.ContainsFunc(all[1:], func(o apiaddress.Member) bool { return o.SpeakerUp && o.Health > apiaddress.Down })
	m.rules.Unassigned = !m.assigned
	// Clients may stay with an API server that works, or has just begun to shut down.
	elsewhere := status.Owner != lb.NodeName(m.node) && (status.Owner != "" || len(m.status.Outsiders) > 0)
	evict := steady && f.health != apiaddress.Ready && elsewhere
	if evict && !m.rules.Evict {
		m.rerouted.Notify()
	}
	m.rules.Evict = evict
	m.mu.Unlock()
	if leaving {
		f = finding{health: apiaddress.Leaving}
	}
	state := m.state.Elected(status.Owner == lb.NodeName(m.node), connected, all[1:])
	state.Health = f.health
	state.Steady = steady
	state.Assigned = m.assigned
	all[0].State = state
	situation := apiaddress.Situation{Self: all[0], Others: all[1:], MAC: m.mac, Elected: status.Owner != ""}
	state.Permit, status.Outsiders = m.watcher.step(situation, m.isMember)
	if !slices.Equal(status.Outsiders, m.status.Outsiders) {
		level.Info(m.logger).Log("msg", "machines that answer for the address and are no members", "ip", m.address, "macs", strings.Join(status.Outsiders, ","))
	}
	if state != m.state {
		m.driver.Post(state.Payload())
	}
	status.APIServer = f.health.String()
	status.Why = f.why
	if status.Owner != m.status.Owner {
		level.Info(m.logger).Log("msg", "owner changed", "ip", m.address, "owner", status.Owner, "previous", m.status.Owner)
		m.rerouted.Notify()
	}
	m.state = state
	m.status = status
	m.report(status)
	return m.renew()
}

func (m *member) isMember(mac lb.MAC) (is bool) {
	m.driver.Inspect(func(machine *ownership.Machine) { is = machine.Participates(mac) })
	return is
}

func (m *member) renew() error {
	set := func() error {
		m.mu.Lock()
		defer m.mu.Unlock()
		return m.redirect.Set(m.rules)
	}
	err := set()
	if !errors.Is(err, nft.ErrMissing) {
		return err
	}
	level.Error(m.logger).Log("msg", "another program has deleted the nftables table; installing it again")
	if err := m.redirect.Repair(); err != nil {
		return err
	}
	return set()
}
