package members

import (
	"net/netip"
	"slices"
	"time"

	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/wake"
)

// self is the state of this member.
type self struct {
	ring            *ring
	rejoin          wake.Signal // this node is connected to a network again, and has to find the other speakers
	metadataChanged wake.Signal // the metadata of this member may have changed
	// recovery is how long the other nodes keep the addresses of this node after a link is back.
	recovery time.Duration

	// The lock of the ring guards all fields below.

	// searched is true when the first search for the other speakers has ended.
	searched bool
	// networks holds the networks of this node. The keys have no host bits. The map is nil until SetNetworks is called.
	networks map[lb.Network]network
	// omitted is the value that [self.Omitted] returns.
	omitted   []lb.Network
	proxyDown bool
}

// network is the state of this member on a network.
type network struct {
	lb.Network
	state State
	// recovers is the time when the Recovering state ends.
	recovers time.Time
}

// recovery is the time that the kernel needs to reach its neighbors again. While a node was cut off, its kernel may have failed to
// resolve the neighbors' addresses. The kernel retries only once per second (RFC 4861 section 10, RETRANS_TIMER).
const recovery = 1500 * time.Millisecond

func newSelf(r *ring) *self {
	return &self{ring: r, rejoin: wake.New(), metadataChanged: wake.New(), recovery: recovery}
}

// Ready reports whether the first search for the other speakers has ended. The search ends even if some speakers do not answer.
func (s *self) Ready() bool {
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	return s.searched
}

// SetNetworks sets the networks in which this node can announce addresses. The node stops announcing in all other networks. When a
// network is back, the node goes through the Recovering state before it announces there.
//
// Gossip metadata has room for about 15 networks. All nodes, including this node, ignore the networks that do not fit: see [Members.Omitted].
func (s *self) SetNetworks(networks []lb.Network) {
	fits := fitting(networks)
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	s.omitted = slices.DeleteFunc(slices.Clone(networks), func(n lb.Network) bool { return n.Addr.Bits() == 0 || slices.Contains(fits, n) })
	first := s.networks == nil
	if first {
		s.networks = map[lb.Network]network{}
	}
	for _, n := range fits {
		known := s.networks[n.Masked()]
		known.Network = n
		s.networks[n.Masked()] = known
	}
	s.apply(disconnected, func(n network) bool { return !slices.Contains(fits, n.Network) })
	if first {
		s.apply(connected, everywhere)
		if s.searched {
			s.apply(searched, everywhere)
		}
	} else if s.apply(reconnected, everywhere) {
		s.rejoin.Notify()
	}
	s.metadataChanged.Notify() // this node may have another address in a network
}

// Omitted returns the networks of this node for which gossip metadata has no room.
func (s *self) Omitted() []lb.Network {
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	return s.omitted
}

// Recovering returns the networks where this node is connected but does not announce yet.
func (s *self) Recovering() []lb.Network {
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	return s.describe(func(s State) bool { return !s.takesAddresses() }).Networks
}

// SetProxyDown sets whether kube-proxy has failed on this node.
func (s *self) SetProxyDown(down bool) {
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	s.proxyDown = down
	s.metadataChanged.Notify()
	s.ring.changed.Notify()
}

// SetInPlace records that this node answers for all addresses that it owns on these networks. This node then lists these networks in its gossip
// metadata, so that the other members know that it announces there.
func (s *self) SetInPlace(networks []lb.Network) {
	s.handle(inPlace, func(n network) bool { return slices.Contains(networks, n.Network) })
}

// endSearch records that each other speaker has either been reached or failed to answer. Each reconnected network then enters the Recovering state.
func (s *self) endSearch() {
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	if s.apply(searched, everywhere) || !s.searched {
		s.ring.changed.Notify()
	}
	s.searched = true
	for key, n := range s.networks {
		if n.state != Recovering || !n.recovers.IsZero() {
			continue
		}
		pause := s.recovery
		if !s.ring.othersServe(key) {
			pause = 0 // no other node announces there, so a pause would only prolong the outage
		}
		n.recovers = time.Now().Add(pause)
		s.networks[key] = n
		time.AfterFunc(pause, s.endRecovery)
	}
}

func (s *self) endRecovery() {
	if s.handle(recovered, func(n network) bool { return !time.Now().Before(n.recovers) }) {
		s.ring.changed.Notify()
	}
}

// interrupted is called when this member did not answer in a network for a moment, and other nodes have taken over its addresses there.
// The member leaves this network and all other networks on the same link. At the next call of SetNetworks, the member rejoins
// those networks as it does after a link failure.
func (s *self) interrupted(in netip.Prefix) {
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	links := map[string]bool{}
	for _, n := range s.networks {
		links[n.Link] = links[n.Link] || n.Addr.Masked() == in
	}
	if s.apply(disconnected, func(n network) bool { return links[n.Link] && n.state.takesAddresses() }) {
		s.ring.changed.Notify()
	}
}

// handle takes the lock and applies an event.
func (s *self) handle(e event, concerns func(network) bool) (changed bool) {
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	return s.apply(e, concerns)
}

// apply applies an event to each network n for which concerns(n) is true, and publishes the changes. The caller holds the lock.
func (s *self) apply(e event, concerns func(network) bool) (changed bool) {
	for key, n := range s.networks {
		if !concerns(n) || n.state.after(e) == n.state {
			continue
		}
		n.state, changed = n.state.after(e), true
		s.networks[key] = n
		if n.state == CutOff {
			delete(s.networks, key)
		}
		level.Info(s.ring.logger).Log("msg", "membership changed", "network", key, "state", n.state, "event", e)
	}
	if changed {
		s.metadataChanged.Notify()
	}
	return changed
}

func everywhere(network) bool { return true }

// metadata returns what this member publishes.
func (s *self) metadata() metadata {
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	return s.describe(State.serves)
}

// isPublished reports whether gossip has the current metadata of this member.
func (s *self) isPublished() bool {
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	gossiped, entered := s.ring.members[s.ring.config.Name]
	now := gossiped
	now.set(s.describe(State.serves))
	return !entered || gossiped.Usable == now.Usable && gossiped.ProxyDown == now.ProxyDown && slices.Equal(gossiped.Networks, now.Networks)
}

// describe returns the metadata of this member. It lists a network only if included(state) is true. The caller holds the lock.
func (s *self) describe(included func(State) bool) metadata {
	out := metadata{ProxyDown: s.proxyDown}
	for _, n := range s.networks {
		if included(n.state) {
			out.Networks = append(out.Networks, n.Network)
		}
	}
	slices.SortFunc(out.Networks, compareNetworks)
	out.Unusable = len(out.Networks) == 0
	return out
}
