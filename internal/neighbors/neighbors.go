// Package neighbors notices within a tenth of a second that another node has failed. It also notices that this node is cut off from a
// network although its link has carrier: the switch behind the port has failed, the port is isolated, or a bridge has lost its uplink.
//
// The package sends ICMP echo requests (RFC 792, RFC 4443) to the other nodes. The kernel of a node answers, even if the node's speaker is busy.
// Unlike ARP and NDP, ICMP is the same for both IP families, and needs neither a socket on each link nor the MAC addresses of the nodes.
// A node that has never answered cannot count as failed: a firewall may drop the requests.
//
// Requests go out in rounds. While all nodes answer, there is a pause after each round, and each node is watched by only two other nodes.
// When a node does not answer, the next rounds follow without a pause, and the speaker asks the speakers of all other nodes to check
// the node as well. Each speaker decides for itself.
//
// A node has failed if it misses ten rounds in a row while another node answers. A few lost packets, or a broken link
// of this node, therefore do not make another node count as failed. A round does not count if it ended late because this process got no CPU time.
//
// If the suspected node answers another speaker, that speaker refutes the suspicion: only some paths to the node are broken. The speakers
// that get no answer from the node leave the decision to gossip. A refutation arrives within the ten rounds, so it delays no failover.
//
// With only two nodes, no third node can answer. In that case, fifty rounds without an answer count as a failure. Pings to some other hosts of the
// network show which of the two nodes is cut off.
//
// A node behind a bond also has to miss fifty rounds. When one port of a bond fails, the bond drops packets until it detects the failure,
// usually within 100 ms.
//
// Gossip corrects mistakes: if gossip still lists a failed node some seconds later, the node counts as working again.
package neighbors

import (
	"cmp"
	"context"
	"net/netip"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/wake"
)

const (
	// defaultInterval is used if Config has no interval.
	defaultInterval = 100 * time.Millisecond
	// roundsPerInterval is how many rounds fit into an interval if they follow each other without a pause.
	roundsPerInterval = 10
)

// Node is another node, or a host, in a network that the local node is connected to.
type Node struct {
	// Network has no host bits.
	Network netip.Prefix
	Addr    netip.Addr
	// Watched means that the node gets a request in every round. The other nodes get requests one after another, in different rounds.
	Watched bool
	// SpeakerGone means that gossip has lost the speaker of the node, which is a first sign of a failure. If the node then stops
	// answering pings, it counts as failed, even if no other node answers.
	SpeakerGone bool
	// Bonded means that the local node reaches the other node through a bond. The other node then probably has a bond, too.
	Bonded bool
	// Host means that Addr does not belong to a node of the cluster. Hosts are needed in networks with only one other node: while a host
	// answers, the local node is not cut off.
	Host bool
}

// Config configures a Watcher. All functions are required. They must not block or call the Watcher.
type Config struct {
	// Interval is the time between two requests to a watched node. If it is zero, gossip alone notices failed nodes, and the Watcher
	// only notices networks that this node is cut off from.
	Interval time.Duration
	// Heard returns when this node last heard from another node by gossip. If that was long ago, all other nodes may have failed, so
	// this node does not consider itself cut off from any network.
	Heard func() time.Time
	// Suspect asks the speakers of all other nodes to check a node. Those speakers call [Watcher.Check].
	Suspect func(netip.Addr)
	// Refute tells the speakers of all other nodes that a suspected node works. Those speakers call [Watcher.Refute].
	Refute func(netip.Addr)
	// Returned is called when a failed node answers again. That node's speaker may not know that other nodes have taken its addresses.
	Returned func(Node)
	// Reconnected is called instead of Returned in this case: all nodes were silent, gossip lost a speaker, and that speaker's node answers again.
	// The local node was then probably cut off from the network. See [Watcher.Reconnected].
	Reconnected func(network netip.Prefix)
}

// Watcher watches other nodes.
type Watcher struct {
	logger  log.Logger
	config  Config
	changed wake.Signal
	needed  wake.Signal // there is a node to watch

	mu sync.Mutex
	rounds
	ports ports
	stats Stats
}

// New returns a Watcher that watches nothing yet.
func New(l log.Logger, c Config) *Watcher {
	interval := cmp.Or(c.Interval, defaultInterval)
	w := &Watcher{logger: l, config: c, changed: wake.New(), needed: wake.New()}
	w.rounds = rounds{networks: networks{}, evaluate: w.evaluate, interval: interval, timeout: interval / roundsPerInterval}
	w.ports = ports{links: map[string]*port{}, removed: map[netip.Addr]time.Time{}, changed: w.changed}
	return w
}

// Changed signals that the result of CutOff, Blocked, Failed or Reconnected may have changed.
func (w *Watcher) Changed() <-chan struct{} { return w.changed }

// Set replaces the nodes to watch.
func (w *Watcher) Set(nodes []Node) {
	w.mu.Lock()
	defer w.mu.Unlock()
	byNetwork, isNew := map[netip.Prefix][]Node{}, false
	for _, n := range nodes {
		if w.networks[n.Network] == nil {
			w.networks[n.Network] = &network{nodes: map[netip.Addr]*node{}, detects: w.config.Interval > 0}
			isNew = true
		}
		byNetwork[n.Network] = append(byNetwork[n.Network], n)
	}
	for key, n := range w.networks {
		if n.set(byNetwork[key]); len(n.nodes) == 0 {
			delete(w.networks, key)
		}
	}
	if w.ports.unblock(w.networks.haveNobodyBehind); isNew {
		w.checkNow()
	}
}

// CutOff reports whether this node is cut off from a network: it reaches no other node there. The network must have no host bits.
func (w *Watcher) CutOff(network netip.Prefix) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := w.networks[network]
	return n != nil && n.cutOff
}

// memory is how long a Watcher remembers interruptions.
const memory = 10 * time.Second

// Interrupted reports whether this node briefly lost contact with all other nodes of the network in the last few
// seconds. The other nodes may have considered this node dead. The network must have no host bits.
func (w *Watcher) Interrupted(network netip.Prefix) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := w.networks[network]
	return n != nil && !n.interrupted.IsZero() && time.Since(n.interrupted) < memory
}

// Failed reports whether the node with this address has failed, and since when. The time is accurate to one interval.
func (w *Watcher) Failed(a netip.Addr) (since time.Time, failed bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, n := range w.networks {
		if o := n.nodes[a]; o != nil && o.failed {
			return o.failedSince(w.interval), true
		}
	}
	return time.Time{}, false
}

// Answers reports whether the node with this address answers pings.
func (w *Watcher) Answers(a netip.Addr) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	answered, answers := w.networks.pings(a)
	return answered && answers
}

// Stopped reports whether the node with this address used to answer, but no longer does. It returns false for a node
// that has never answered, for example behind a firewall.
func (w *Watcher) Stopped(a netip.Addr) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	answered, answers := w.networks.pings(a)
	return answered && !answers
}

// Check checks a node that another speaker suspects. If the node answers, Check calls refute, which must not block or call the Watcher. Check also
// calls refute if the local node had this address until recently: the other speaker pings an old address of the local node,
// and will soon learn the current addresses.
func (w *Watcher) Check(a netip.Addr, refute func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if at, had := w.ports.removed[a]; had && time.Since(at) < memory {
		refute()
	}
	for _, n := range w.networks {
		if o := n.nodes[a]; o != nil && !o.failed && n.detects {
			o.checks, o.alerted = checkRounds, time.Now()
			if o.refuted { // the node may have failed after the refutation, so this speaker asks the others again
				o.refuted, o.refute = false, nil
			} else {
				o.refute = append(o.refute, refute)
			}
			w.checkNow()
		}
	}
}

// Refute records that a suspected node answers another speaker. Until the node answers this speaker too, only gossip can declare it failed.
// If this speaker has asked the others to check the node, it forwards the refutation to them: their pings may be lost, too.
func (w *Watcher) Refute(a netip.Addr) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, n := range w.networks {
		if o := n.nodes[a]; o != nil && o.checks > 0 && !o.failed && !o.refuted {
			if o.refuted, o.missed, o.checks = true, 0, 0; o.reported {
				w.config.Refute(a)
			}
		}
	}
}

// Stats counts events since the start.
type Stats struct {
	// Suspicions counts how often a node did not answer while other nodes did. Failures counts how often a node failed. Detection is the total
	// time that the nodes were silent before they counted as failed.
	Suspicions, Failures uint64
	Detection            time.Duration
	// FalseFailures counts how often a failed node answered again within a second, or was still known to gossip.
	FalseFailures uint64
	// Late counts the rounds that were ignored, because this process got no CPU time.
	Late uint64
}

// Stats returns the counters.
func (w *Watcher) Stats() Stats {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.stats
}

// Start watches until ctx ends. It opens its sockets as soon as there is a node to watch.
func (w *Watcher) Start(ctx context.Context) error {
	select {
	case <-w.needed:
	case <-ctx.Done():
		return nil
	}
	timer, err := newTimer()
	if err != nil {
		return err
	}
	sockets := openSockets(w.logger)
	var running sync.WaitGroup
	running.Go(func() {
		timer.run(func() {
			sockets.receiveWaiting(w.answered) // if this process is late, there are answers that it has not read yet
			w.tick()
		})
	})
	for _, s := range sockets {
		running.Go(func() { s.receive(s.Receive, w.answered) })
	}
	w.startRounds(timer.set, sockets.request)
	<-ctx.Done()
	timer.close()
	sockets.close()
	running.Wait()
	return nil
}

// answered records an answer. If it is the last answer that the round waits for, the round ends.
func (w *Watcher) answered(from netip.Addr) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now, complete := time.Now(), !w.began.IsZero()
	w.ports.answered(from)
	for _, n := range w.networks {
		if o := n.nodes[from]; o != nil {
			if o.reported {
				w.config.Refute(from)
			}
			o.answer(now)
		}
		complete = complete && n.isAnswered(w.began)
	}
	if complete {
		w.end(now)
	}
}

// evaluate evaluates a round, and reports the resulting events. It returns whether the next round has to follow immediately.
func (w *Watcher) evaluate(began, now time.Time, late bool) (urgent bool) {
	w.ports.unblock(func(p *port) bool { return now.Sub(p.back) >= forwardingTime })
	if late {
		w.stats.Late++
	}
	for key, n := range w.networks {
		before := n.cutOff
		events, soon := n.evaluate(began, now, late, func() time.Time { return w.networks.lastAnswerOutside(key, w.config.Heard()) })
		for _, e := range events {
			w.report(key, e)
		}
		if urgent = urgent || soon; n.cutOff != before {
			level.Info(w.logger).Log("msg", "connection to network changed", "network", key, "connected", !n.cutOff)
			w.changed.Notify()
		}
	}
	return urgent
}

func (w *Watcher) report(network netip.Prefix, e event) {
	if e.wasFalse {
		w.stats.FalseFailures++
	}
	switch e.kind {
	case suspected:
		w.stats.Suspicions++
		w.config.Suspect(e.addr)
	case failed:
		w.stats.Failures++
		w.stats.Detection += time.Since(w.networks[network].nodes[e.addr].failedSince(w.interval))
		level.Info(w.logger).Log("msg", "node does not answer", "network", network, "addr", e.addr)
		w.changed.Notify()
	case returned:
		level.Info(w.logger).Log("msg", "node answers again", "network", network, "addr", e.addr)
		w.config.Returned(Node{Network: network, Addr: e.addr})
	case reconnected:
		level.Info(w.logger).Log("msg", "node answers again", "network", network, "addr", e.addr)
		w.config.Reconnected(network)
		w.changed.Notify()
	case restored:
		w.changed.Notify()
	}
}
