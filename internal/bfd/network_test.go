package bfd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// network connects the transports of several speakers, for tests in a synctest bubble.
type network struct {
	random *rand.Rand
	// Each packet is delayed by a time from n.delay to n.delay+n.jitter, so packets may overtake
	// each other.
	delay, jitter time.Duration
	// loss is the share of lost packets. At most maxBurst packets in a row are lost in one direction.
	loss     float64
	maxBurst int
	// granularity is the resolution of all timers.
	granularity time.Duration

	mu            sync.Mutex // guards everything below, and the nodes
	nodes         map[netip.Addr]*node
	lostInRow     map[direction]int
	cut           map[direction]bool
	dropAllEchoes bool
}

type direction struct{ from, to netip.Addr }

func newNetwork(seed uint64) *network {
	return &network{
		random:    rand.New(rand.NewPCG(seed, seed)),
		delay:     ms,
		nodes:     map[netip.Addr]*node{},
		lostInRow: map[direction]int{},
		cut:       map[direction]bool{},
	}
}

func (n *network) addNode(addr string) *node {
	out := &node{network: n, addr: netip.MustParseAddr(addr), wakeup: wake.New()}
	n.nodes[out.addr] = out
	return out
}

func (n *network) setCut(cut bool, directions ...direction) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, d := range directions {
		n.cut[d] = cut
	}
}

func (n *network) send(d direction, a arrival) {
	n.mu.Lock()
	defer n.mu.Unlock()
	lost := n.random.Float64() < n.loss && n.lostInRow[d] < n.maxBurst
	n.lostInRow[d]++
	if !lost {
		n.lostInRow[d] = 0
	}
	if lost || n.cut[d] || n.dropAllEchoes && a.kind == returnedEcho {
		return
	}
	delay := n.delay + time.Duration(n.random.Float64()*float64(n.jitter))
	time.AfterFunc(delay, func() { n.deliver(d.to, a) })
}

func (n *network) deliver(to netip.Addr, a arrival) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if node := n.nodes[to]; node != nil && node.sockets > 0 && node.listening == node.links {
		node.queue = append(node.queue, a)
		node.wakeup.Notify()
	}
}

// node is the transport of one speaker.
type node struct {
	network *network
	addr    netip.Addr
	wakeup  wake.Signal

	queue     []arrival
	sockets   int           // open control sockets
	openError error         // returned by openControl
	echoError error         // returned by openEcho
	opened    int           // control sockets opened so far
	echoes    int           // echo sockets opened so far
	links     int           // how often the link was replaced
	listening int           // the value of node.links when the latest control socket was opened
	sendError error         // returned by sockets that were opened before the link was replaced
	noRoute   error         // returned by all sockets
	suspend   time.Duration // how late the next call of node.wait returns
}

func (n *node) filtered() uint64 { return 0 }

func (n *node) wake() { n.wakeup.Notify() }

func (n *node) wait(until time.Time) {
	var timer <-chan time.Time
	if !until.IsZero() {
		if g := n.network.granularity; g > 0 {
			until = until.Add(g - 1).Truncate(g)
		}
		timer = time.After(time.Until(until))
	}
	select {
	case <-timer:
	case <-n.wakeup:
	}
	n.network.mu.Lock()
	suspend := n.suspend
	n.suspend = 0
	n.network.mu.Unlock()
	time.Sleep(suspend)
}

func (n *node) receive(handle func(*arrival)) {
	n.network.mu.Lock()
	queue := n.queue
	n.queue = nil
	n.network.mu.Unlock()
	for i := range queue {
		handle(&queue[i])
	}
}

func (n *node) openControl(s lb.BFDSession) (controlSocket, error) {
	n.network.mu.Lock()
	defer n.network.mu.Unlock()
	if n.openError != nil {
		return nil, n.openError
	}
	n.sockets++
	n.opened++
	n.listening = n.links
	return &nodeSocket{node: n, session: s, opened: n.links}, nil
}

func (n *node) openEcho(s lb.BFDSession, _ controlSocket) (echoSocket, error) {
	n.network.mu.Lock()
	defer n.network.mu.Unlock()
	if n.echoError != nil {
		return nil, n.echoError
	}
	n.echoes++
	return &nodeSocket{node: n, session: s, echo: true, opened: n.links}, nil
}

// set changes how the node behaves from now on.
func (n *node) set(change func(*node)) {
	n.network.mu.Lock()
	defer n.network.mu.Unlock()
	change(n)
}

// errorOfSocket returns why a socket cannot send, or nil. The argument is the value of n.links when
// the socket was opened.
func (n *node) errorOfSocket(opened int) error {
	n.network.mu.Lock()
	defer n.network.mu.Unlock()
	if opened != n.links && n.sendError != nil {
		return n.sendError
	}
	return n.noRoute
}

type nodeSocket struct {
	node    *node
	session lb.BFDSession
	echo    bool
	opened  int // the value of node.links when the socket was opened
}

func (s *nodeSocket) send(b []byte) error {
	if err := s.node.errorOfSocket(s.opened); err != nil {
		return err
	}
	from, to := s.node.addr, s.session.Peer
	a := arrival{payload: bytes.Clone(b), source: from, destination: to, ttl: 255}
	switch {
	case s.echo:
		a.kind, to = returnedEcho, from
	case s.session.MultiHop:
		a.kind, a.ttl = multiHop, 254
	}
	s.node.network.send(direction{from, to}, a)
	return nil
}

func (s *nodeSocket) reflect([]byte, netip.AddrPort, int) error { return errors.ErrUnsupported }

func (s *nodeSocket) link() int { return 0 }

func (s *nodeSocket) close() {
	s.node.network.mu.Lock()
	defer s.node.network.mu.Unlock()
	if !s.echo {
		s.node.sockets--
	}
}

// runner is a running speaker. The Process receives the speaker's reports directly, without a child
// process.
type runner struct {
	*Process
	speaker *speaker
	node    *node
	stop    func() // returns when the speaker has ended

	mu      sync.Mutex
	changes []change
}

// change is a call of onChange.
type change struct {
	key   lb.BFDKey
	state lb.BFDState
	at    time.Time
}

func (c change) String() string {
	return fmt.Sprintf("%s with %q at %s", c.state.Status, c.state.Diagnostic, c.at.Format("15:04:05.000"))
}

func (n *network) start(t *testing.T, addr string, seed uint64) *runner {
	t.Helper()
	r := &runner{node: n.addNode(addr)}
	r.speaker = newSpeaker(r.node, rand.New(rand.NewPCG(seed, 1)))
	r.Process = NewProcess(log.NewNopLogger(), nil, r.recordChange)
	ctx, cancel := context.WithCancel(t.Context())
	go r.speaker.run(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for report := range r.speaker.reports {
			r.apply(report)
		}
	}()
	r.stop = func() {
		cancel()
		<-ended
	}
	t.Cleanup(r.stop)
	return r
}

func (r *runner) Set(sessions []lb.BFDSession) { r.speaker.set(sessions) }

func (r *runner) recordChange(key lb.BFDKey, state lb.BFDState) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.changes = append(r.changes, change{key, state, time.Now()})
}

// newChanges returns the changes since the last call.
func (r *runner) newChanges() []change {
	synctest.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	out := r.changes
	r.changes = nil
	return out
}

// state returns the state of the only session.
func (r *runner) state(t *testing.T) lb.BFDState {
	t.Helper()
	synctest.Wait()
	for _, state := range r.States() {
		return state
	}
	t.Fatal("there is no session")
	return lb.BFDState{}
}

func sessionTo(peer *node, profile lb.BFDProfile) []lb.BFDSession {
	return []lb.BFDSession{{Peer: peer.addr, Profile: profile}}
}
