package sessions

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/go-kit/log"
	"golang.org/x/time/rate"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/process/wake"
)

// BGP maintains BGP sessions.
type BGP interface {
	// Set replaces all sessions. It does not block. It retains the slice, so the caller must not change the slice.
	Set([]lb.Session)
	// States returns the states of the sessions from the last call of Set.
	States() []lb.SessionState
	// Changed signals that the result of States has changed.
	Changed() <-chan struct{}
}

// BFD maintains BFD sessions.
type BFD interface {
	// Set replaces all sessions. It does not block.
	Set([]lb.BFDSession)
	// States returns the states of the sessions from the last call of Set.
	States() map[lb.BFDKey]lb.BFDState
	// Changed signals that the result of States has changed.
	Changed() <-chan struct{}
}

// Sessions maintains the BGP sessions of this node, and the BFD sessions that monitor the paths to their routers.
type Sessions struct {
	bgp      BGP
	bfd      BFD
	paths    *Paths
	reporter *sessionReporter
	changed  wake.Signal

	mu     sync.Mutex
	isSet  bool
	wanted []lb.Session
	links  []lb.Link
	// problems describes the BGPPeers with a problem or a notice. Each such peer is represented by the state of an unopened session.
	problems []lb.SessionState
}

// Settings identify the speaker.
type Settings struct {
	Namespace string
	Node      lb.NodeName
}

// Dependencies are the parts of the speaker that [Sessions] work with. The caller starts them.
type Dependencies struct {
	BGP   BGP
	BFD   BFD
	Paths *Paths
	// Cache has the BGPPeers, on which the events are recorded.
	Cache  client.Reader
	Events kube.Recorder
	States *kube.BGPSessionStates
}

// New returns Sessions that report nothing before the first call of Set.
func New(l log.Logger, s Settings, d Dependencies) *Sessions {
	reporter := &sessionReporter{
		logger: l, node: s.Node, namespace: s.Namespace,
		cache: d.Cache, events: d.Events, objects: d.States,
		reported: map[lb.PeerName]*reportedSession{},
	}
	return &Sessions{bgp: d.BGP, bfd: d.BFD, paths: d.Paths, reporter: reporter, changed: wake.New()}
}

// Set replaces the wanted sessions and the links of this node.
func (s *Sessions) Set(wanted []lb.Session, links []lb.Link) {
	s.bgp.Set(wanted)
	s.mu.Lock()
	s.isSet = true
	s.wanted = wanted
	s.links = links
	s.mu.Unlock()
	s.changed.Notify()
}

// Opening reports whether any session is still in its first connection attempt.
func (s *Sessions) Opening() bool {
	return slices.ContainsFunc(s.bgp.States(), func(state lb.SessionState) bool {
		return state.Status != lb.Established && state.DownReason == lb.Connecting
	})
}

// reportBurst is the number of changes that are reported immediately. It covers the state changes of a session that goes down and up again. Further
// changes are reported in batches, one per reportInterval, because thousands of nodes may report a failure of the same router at once.
const (
	reportBurst    = 10
	reportInterval = 500 * time.Millisecond
)

// Start updates the BFD sessions and reports the BGP sessions whenever their states change, until ctx ends.
func (s *Sessions) Start(ctx context.Context) error {
	limiter := rate.NewLimiter(rate.Every(reportInterval), reportBurst)
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-s.changed:
		case <-s.bgp.Changed():
		case <-s.bfd.Changed():
		}
		s.update(ctx)
		_ = limiter.Wait(ctx) // it fails only when ctx ends
	}
}

func (s *Sessions) update(ctx context.Context) {
	s.mu.Lock()
	isSet := s.isSet
	wanted := s.wanted
	links := s.links
	problems := s.problems
	s.mu.Unlock()
	if !isSet {
		return
	}
	states := s.bgp.States()
	s.bfd.Set(s.paths.set(wanted, states, links))
	s.reporter.report(ctx, s.paths.addBFD(states, s.bfd.States), problems)
}

// Metrics returns the metrics of the BGP sessions.
func (s *Sessions) Metrics() []metrics.Session {
	var out []metrics.Session
	for _, state := range s.bgp.States() {
		m := state.Messages
		out = append(out, metrics.Session{
			Peer: fmt.Sprintf("%s:%d", routerOf(state), state.Port), VRF: state.VRF,
			Up: state.Status == lb.Established, Announced: state.Advertised, Pending: state.Pending,
			OpensSent: m.OpensSent, OpensReceived: m.OpensReceived, NotificationsSent: m.NotificationsSent,
			UpdatesSent: m.UpdatesSent, UpdatesReceived: m.UpdatesReceived,
			KeepalivesSent: m.KeepalivesSent, KeepalivesReceived: m.KeepalivesReceived,
			RouteRefreshSent: m.RouteRefreshSent, TotalSent: m.TotalSent, TotalReceived: m.TotalReceived,
		})
	}
	return out
}
