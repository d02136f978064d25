package bgp

import (
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// status is the observed state of a session. It signals and logs changes.
type status struct {
	logger         log.Logger
	changed        wake.Signal
	sent, received messageCounters

	mu    sync.Mutex
	state lb.SessionState
	// routes is the number of routes that the router should have.
	routes int
	// pathDown is set while BFD reports that the path is down. During that time, the state is Idle,
	// whatever the connection does.
	pathDown *sessionError
	// explanation is the text of the error that state.DownReason comes from. vagueErrors counts the
	// vague errors since then.
	explanation string
	vagueErrors int
	// loss is the failure that ended the last established session, until the router gives another
	// reason.
	loss loss
	// everEstablished is true once this process has established a session with the router.
	everEstablished bool
}

func newStatus(logger log.Logger, changed wake.Signal, desired lb.Session) *status {
	p, routes := desired.Peer, len(desired.Routes)
	s := &status{logger: log.With(logger, "peer", p.Name), changed: changed, routes: routes, state: lb.SessionState{
		Peer: p.Name, Remote: p.Remote,
		Status: lb.Idle, Since: time.Now(), DownReason: lb.Connecting, Pending: routes,
		Withheld: p.Interface == "", // an unnumbered session may need BFD to choose its router
	}}
	s.pathDown = initialPathError(p)
	if s.pathDown != nil {
		s.state.DownReason, s.state.LastError = s.pathDown.reason, s.pathDown.text
	}
	return s
}

// inherit copies state from the previous session of the same peer. It copies the router's address
// only if the router is the same. It copies pathDown and the last error only if bfdStrict is
// unchanged too.
func (s *status) inherit(previous *status, sameRouter, sameStrict bool) {
	previous.mu.Lock()
	defer previous.mu.Unlock()
	s.everEstablished = previous.everEstablished
	if !sameRouter {
		return
	}
	s.state.Address = previous.state.Address
	s.state.Withheld = s.state.Withheld && previous.state.Withheld
	if !sameStrict {
		return
	}
	s.pathDown, s.state.LastError = previous.pathDown, previous.state.LastError
	s.state.DownReason = lb.Connecting
	if s.pathDown != nil {
		s.state.DownReason = s.pathDown.reason
	}
}

func (s *status) snapshot() lb.SessionState {
	s.mu.Lock()
	defer s.mu.Unlock()
	state := s.state
	state.Messages = s.messages()
	return state
}

// update calls the function change on the state. If the state differs afterwards, update notifies
// s.changed and logs the change.
func (s *status) update(change func(*lb.SessionState)) {
	s.mu.Lock()
	before := s.state
	change(&s.state)
	if s.pathDown != nil && !s.state.Withheld {
		setIdle(&s.state, s.pathDown.reason, s.pathDown.text)
	}
	if s.state.Status != before.Status {
		s.state.Since = time.Now()
	}
	if s.state.Status != lb.Established {
		s.state.Advertised = 0
		s.state.Pending = s.routes
		s.state.OmittedFamily = ""
		s.state.Negotiated = lb.Negotiated{}
	}
	after := s.state
	s.mu.Unlock()
	if after != before {
		s.changed.Notify()
		s.log(before, after)
	}
}

// log writes a message when the session is established, when it ends, and when it is down for a new
// reason.
func (s *status) log(before, after lb.SessionState) {
	wasEstablished, isEstablished := before.Status == lb.Established, after.Status == lb.Established
	logger := log.With(level.Info(s.logger), "address", after.Address)
	switch {
	case isEstablished && !wasEstablished:
		logger.Log("msg", "BGP session established", "routes", after.Pending)
	case wasEstablished && !isEstablished:
		logger.Log("msg", "BGP session ended", "reason", after.DownReason, "error", after.LastError)
	case !isEstablished && after.DownReason != lb.Connecting && (after.DownReason != before.DownReason || after.LastError != before.LastError):
		logger.Log("msg", "BGP session is down", "reason", after.DownReason, "error", after.LastError)
	}
}

// enter records the next state of a connection that is not established yet.
func (s *status) enter(status lb.SessionStatus) {
	s.update(func(state *lb.SessionState) { state.Status = status })
}

// establish records that the session is established.
func (s *status) establish(n lb.Negotiated) {
	s.update(func(state *lb.SessionState) {
		state.Status = lb.Established
		state.Negotiated = n
		state.DownReason = ""
		s.everEstablished = true
		s.loss = loss{}
	})
}

// wait records why the session is not trying to connect yet.
func (s *status) wait(reason lb.Reason, text string) {
	s.update(func(state *lb.SessionState) { setIdle(state, reason, text) })
}

func setIdle(state *lb.SessionState, reason lb.Reason, text string) {
	state.Status = lb.Idle
	state.DownReason = reason
	state.LastError = text
}

// fail records why a connection ended, or could not be opened. A router often gives its reason only
// once, for example when its prefix limit is exceeded. Afterwards, it refuses or closes each
// connection without a reason. These vague errors do not replace the reason that the router gave,
// but follow it: the cause may have changed since.
func (s *status) fail(err *sessionError) {
	s.update(func(state *lb.SessionState) {
		switch {
		case s.loss.explains(err):
			state.DownReason, state.LastError = s.loss.followedBy(err)
		case err.vague && isExplained(state.DownReason):
			s.vagueErrors++
			state.LastError = s.explanation + presentFailure(err, s.vagueErrors)
		default:
			state.DownReason, state.LastError = err.reason, err.Error()
			s.explanation = err.Error()
			s.vagueErrors = 0
			s.loss = lossOf(*state, err)
		}
		state.Status = lb.Active
	})
}

const nowRefuses = "; the router now refuses connections"

// presentFailure returns the text that follows the router's last reason. Routers close a connection
// or two before they repeat their reason, and each change of the text is a write to Kubernetes. So
// such errors count only if they go on.
func presentFailure(err *sessionError, vagueErrors int) string {
	const persistent = 3
	switch {
	case err.reason == lb.ConnectionRefused:
		return nowRefuses
	case vagueErrors >= persistent:
		return "; now: " + err.Error()
	}
	return ""
}

// isExplained reports whether the reason comes from a message of the router: a NOTIFICATION, a
// wrong ASN or a protocol error.
func isExplained(r lb.Reason) bool {
	return r == lb.NotificationReceived || r == lb.WrongASN || r == lb.ProtocolError
}

func (s *status) setRouterAddress(address netip.Addr) {
	s.update(func(state *lb.SessionState) { state.Address = address })
}

// setRoutes records how many routes the router should have.
func (s *status) setRoutes(routes int) {
	s.update(func(*lb.SessionState) { s.routes = routes })
}

// setAdvertised records how many routes the router has, and how many are pending. If omittedFamily
// is set, the router gets no routes of that family.
func (s *status) setAdvertised(advertised, pending int, omittedFamily string) {
	s.update(func(state *lb.SessionState) {
		state.Advertised = advertised
		state.Pending = pending
		state.OmittedFamily = omittedFamily
	})
}

// setPathDown records why the path is down; nil means that it is up.
func (s *status) setPathDown(err *sessionError) {
	s.update(func(state *lb.SessionState) {
		s.pathDown = err
		if err != nil && state.Status == lb.Established {
			s.loss = lossOf(*state, err)
		}
	})
}

// setListenProblem records why this node cannot accept connections from the router. Pass "" if
// listening works or is not needed.
func (s *status) setListenProblem(problem string) {
	if problem != "" && problem != s.snapshot().ListenProblem {
		level.Error(s.logger).Log("msg", "cannot accept connections from the router", "error", problem)
	}
	s.update(func(state *lb.SessionState) { state.ListenProblem = problem })
}

// pathError returns why the path is down, or nil.
func (s *status) pathError() *sessionError {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pathDown
}

// routerHasStopped reports whether the last established session ended because the router stopped
// BGP for this node.
func (s *status) routerHasStopped() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.loss.cause != nil && s.loss.cause.routerStops
}

func (s *status) wasEstablished() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.everEstablished
}

// messageCounters holds one counter for each BGP message type. IANA has assigned types 1 to 5.
// Higher types share the counter of type 5.
type messageCounters [6]atomic.Uint64

func (c *messageCounters) add(kind uint8, n int) { c[min(int(kind), len(c)-1)].Add(uint64(n)) }

func (c *messageCounters) total() (n uint64) {
	for i := range c {
		n += c[i].Load()
	}
	return n
}

func (s *status) messages() lb.SessionMessages {
	in, out := &s.received, &s.sent
	return lb.SessionMessages{
		OpensSent: out[bgp.BGP_MSG_OPEN].Load(), OpensReceived: in[bgp.BGP_MSG_OPEN].Load(),
		NotificationsSent: out[bgp.BGP_MSG_NOTIFICATION].Load(),
		UpdatesSent:       out[bgp.BGP_MSG_UPDATE].Load(), UpdatesReceived: in[bgp.BGP_MSG_UPDATE].Load(),
		KeepalivesSent: out[bgp.BGP_MSG_KEEPALIVE].Load(), KeepalivesReceived: in[bgp.BGP_MSG_KEEPALIVE].Load(),
		RouteRefreshSent: out[bgp.BGP_MSG_ROUTE_REFRESH].Load(),
		TotalSent:        out.total(), TotalReceived: in.total(),
	}
}
