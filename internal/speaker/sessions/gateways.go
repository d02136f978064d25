package sessions

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// watchRetry is the pause after the routes could not be read.
const watchRetry = time.Second

// knownGateways remembers the default gateways of this node, including those that have lost their
// routes but still have a session. A default route goes when the network service restarts, or when
// a router withdraws it. The session itself notices if the router is gone.
type knownGateways struct {
	byRouter map[routerKey]knownGateway
	// added counts the gateways that have appeared.
	added int
}

type routerKey struct {
	address netip.Addr
	vrf     string
}

type knownGateway struct {
	lb.Gateway
	// rank is lower for gateways that appeared earlier.
	rank int
	// lost means that the route has vanished.
	lost bool
}

// uplink is the place of a gateway that another one can take.
type uplink struct {
	link string
	ipv4 bool
}

func uplinkOf(g lb.Gateway) uplink { return uplink{g.Link, g.Address.Is4()} }

// set records the gateways that have a route now. A new gateway replaces those of its link and IP
// family that have none.
func (k *knownGateways) set(found []lb.Gateway) {
	next := map[routerKey]knownGateway{}
	replaced := map[uplink]bool{}
	for _, g := range found {
		key := routerKey{g.Address, g.VRF}
		if _, repeated := next[key]; repeated {
			continue
		}
		before, known := k.byRouter[key]
		if !known {
			k.added++
			before.rank = k.added
			replaced[uplinkOf(g)] = true
		}
		next[key] = knownGateway{Gateway: g, rank: before.rank}
	}
	for key, g := range k.byRouter {
		_, hasRoute := next[key]
		if hasRoute || replaced[uplinkOf(g.Gateway)] {
			continue
		}
		g.lost = true
		next[key] = g
	}
	k.byRouter = next
}

// forgetUnused forgets the gateways that have neither a route nor an established session. It
// reports whether there was one.
func (k *knownGateways) forgetUnused(states []lb.SessionState) bool {
	before := len(k.byRouter)
	maps.DeleteFunc(k.byRouter, func(key routerKey, g knownGateway) bool {
		usesIt := func(s lb.SessionState) bool { return s.Status == lb.Established && routerKey{s.Address, s.VRF} == key }
		return g.lost && !slices.ContainsFunc(states, usesIt)
	})
	return len(k.byRouter) < before
}

// list returns the gateways in the order of their appearance, so that a flood of new ones ends no
// session.
func (k *knownGateways) list() []lb.Gateway {
	var out []lb.Gateway
	for _, g := range slices.SortedFunc(maps.Values(k.byRouter), func(a, b knownGateway) int { return cmp.Compare(a.rank, b.rank) }) {
		out = append(out, g.Gateway)
	}
	return out
}

// gatewayView is what the sessions know about the gateways.
type gatewayView struct {
	known knownGateways
	// read means that the routes have been read. Until then, problem may say why they cannot be read.
	read    bool
	problem string
}

// followGateways watches the routes while a peer needs them, until ctx ends.
func (s *Sessions) followGateways(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.needChanged:
		}
		if !s.needsGateways() {
			continue
		}
		s.trackGateways(ctx)
		if ctx.Err() != nil {
			return // with the gateways in place: removing their sessions would defeat graceful restart
		}
		s.setGateways(func(v *gatewayView) { *v = gatewayView{} })
	}
}

// trackGateways applies each change of the gateways, until no peer needs them or ctx ends.
func (s *Sessions) trackGateways(ctx context.Context) {
	ctx, stop := context.WithCancel(ctx)
	found := make(chan []lb.Gateway)
	var reader sync.WaitGroup
	defer reader.Wait()
	defer stop()
	reader.Go(func() { s.readGateways(ctx, found) })
	for s.needsGateways() {
		select {
		case <-s.needChanged:
		case <-ctx.Done():
			return
		case gateways := <-found:
			s.setGateways(func(v *gatewayView) {
				v.known.set(gateways)
				v.known.forgetUnused(s.bgp.States())
				v.read = true
				v.problem = ""
			})
		}
	}
}

// forgetUnusedGateways has to be called when a session may have ended.
func (s *Sessions) forgetUnusedGateways() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.gateways.known.forgetUnused(s.bgp.States()) {
		s.apply()
	}
}

// readGateways sends the gateways after each change, until ctx ends. While the routes cannot be
// read, the sessions stay as they are.
func (s *Sessions) readGateways(ctx context.Context, found chan<- []lb.Gateway) {
	send := func(gateways []lb.Gateway) {
		select {
		case found <- gateways:
		case <-ctx.Done():
		}
	}
	var lastError string
	for ctx.Err() == nil {
		err := s.watchGateways(ctx, send)
		if err != nil && err.Error() != lastError {
			lastError = err.Error()
			level.Error(s.reporter.logger).Log("msg", "cannot watch the default routes", "error", err, "retryAfter", watchRetry)
			s.setGateways(func(v *gatewayView) { v.problem = lastError })
		}
		wake.Pause(ctx, watchRetry)
	}
}

func (s *Sessions) needsGateways() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return findsRouters(s.configured)
}

func findsRouters(sessions []lb.Session) bool {
	return slices.ContainsFunc(sessions, func(s lb.Session) bool { return s.Peer.Gateways != nil })
}

func (s *Sessions) setGateways(change func(*gatewayView)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.gateways)
	s.apply()
}
