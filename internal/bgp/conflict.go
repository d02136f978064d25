package bgp

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// conflictInterval is how often a waiting session looks at the other program.
	conflictInterval = time.Second
	// predecessorOverlap is how long the previous speaker may outlive the start of this one. A pod
	// that is deleted without a grace period is replaced at once, while its processes still run.
	predecessorOverlap = 10 * time.Second
)

// mayHavePredecessor reports whether the sockets of another process may be those of the previous
// speaker. The speaker does not remember what it sees in that time, as if it had started later.
func (s *Speaker) mayHavePredecessor() bool { return time.Since(s.created) < predecessorOverlap }

// checkConflict returns an error if the session with the router belongs to another program, such as
// a network plugin or frr-k8s. A router accepts only one session from each address. It would refuse
// one of the two, or replace the older one (RFC 4724, section 5).
//
// The session belongs to that program even after it has ended. Nothing on the node tells a removed
// program from one that restarts, or that waits minutes for its next attempt.
//
// The speaker can still keep the other program out:
//   - if that has no session at some time in the speaker's first 10 s, as after a reboot, or when
//     the BGPPeer is created;
//   - if it uses another address of the same router, or accepts the session on another port than 179;
//   - with passive or BFD, by opening their ports first;
//   - with BFD on an unnumbered session, because the router ends the program's session when the
//     speaker stops.
func (c *connector) checkConflict(p lb.Peer, router netip.AddrPort) *sessionError {
	const see = `see "Plugins that speak BGP" or "Retire frr-k8s" in the documentation`
	s := c.session
	from, isOpen := s.speaker.kernel.otherSession(p, router)
	var text string
	switch {
	case isOpen && s.speaker.mayHavePredecessor():
		text = fmt.Sprintf("the previous speaker or another program on this node "+
			"is connected to the router, from %s: %s", from, see)
	case isOpen:
		s.rivalAddress = from
		text = fmt.Sprintf("another program on this node has a session with the router, from %s: %s",
			from, see)
	case s.rivalAddress.IsValid():
		text = fmt.Sprintf("another program on this node had a session with the router, from %s: "+
			"if it no longer peers with this router, restart the speaker", s.rivalAddress)
	default:
		return nil
	}
	return &sessionError{reason: lb.ConflictingSession, text: text}
}

// awaitFreeRouter waits while the session is withheld.
func (c *connector) awaitFreeRouter() {
	s := c.session
	for s.status.snapshot().Withheld && s.ctx.Err() == nil {
		p := s.peer()
		conflict := c.checkConflict(p, netip.AddrPortFrom(p.Address.Unmap(), p.Port))
		if conflict != nil {
			c.giveWay(conflict)
			continue
		}
		s.status.update(func(state *lb.SessionState) { state.Withheld = false })
	}
}

// giveWay keeps the session idle until the next look at the other program. A connection that the
// router has opened is meant for that program.
func (c *connector) giveWay(conflict *sessionError) {
	s := c.session
	s.status.wait(conflict.reason, conflict.text)
	s.endIncoming()
	wake.Pause(s.ctx, conflictInterval)
}

// otherSession looks for a connection of another process that takes the same way to the router as
// the peer's session, and returns its local address. Errors count as no connection: the next
// attempt reports a missing route, and reportDoubts an unreadable list of sockets.
//
// Only a connection that has carried an OPEN counts. A port check sends nothing, and a router ends
// a connection after 19 bytes that are no BGP header (RFC 4271, section 6.1), such as a typed line.
func (k kernel) otherSession(p lb.Peer, router netip.AddrPort) (from netip.Addr, found bool) {
	local, err := k.localAddressTo(p, router.Addr())
	if err != nil {
		return netip.Addr{}, false
	}
	outgoing, outgoingErr := k.otherSockets(socketQuery{states: connected, remotePort: router.Port()})
	incoming, incomingErr := k.otherSockets(socketQuery{states: connected, localPort: bgpPort})
	sockets := slices.Concat(outgoing, incoming)
	if outgoingErr != nil || incomingErr != nil || len(sockets) == 0 {
		return netip.Addr{}, false
	}
	interfaces, err := k.interfaces()
	if err != nil {
		return netip.Addr{}, false
	}
	return local, slices.ContainsFunc(sockets, func(s tcpSocket) bool {
		return !s.sentNoOpen && s.joins(local, router) && s.sharesLinks(p, interfaces)
	})
}

// localAddressTo returns this node's address for a connection to the router: the configured source
// address, or else the address that the kernel chooses.
func (k kernel) localAddressTo(p lb.Peer, router netip.Addr) (netip.Addr, error) {
	if p.SourceAddress.IsValid() && p.Interface == "" {
		return p.SourceAddress, nil
	}
	path, err := k.pathTo(p, router)
	return path.local, err
}

// joins reports whether a socket is a BGP connection between the local address and the router. A
// connection that the router has opened does not show which of its daemons has dialed. It counts
// for the daemon on the usual port.
func (s tcpSocket) joins(local netip.Addr, router netip.AddrPort) bool {
	sameAddresses := s.local.Addr() == local && s.remote.Addr() == router.Addr().WithZone("")
	openedByNode := s.remote.Port() == router.Port()
	openedByRouter := s.local.Port() == bgpPort && router.Port() == bgpPort
	return sameAddresses && (openedByNode || openedByRouter)
}

// sharesLinks reports whether a socket is in the VRF of a peer, and on the link of an unnumbered
// peer. Elsewhere, the same addresses belong to another router.
func (s tcpSocket) sharesLinks(p lb.Peer, interfaces []interfaceAddresses) bool {
	i := slices.IndexFunc(interfaces, func(i interfaceAddresses) bool { return i.index == s.link })
	switch {
	case i < 0:
		return device(p) == ""
	case p.Interface != "":
		return interfaces[i].name == p.Interface || interfaces[i].name == p.VRF
	}
	return interfaces[i].vrf == p.VRF
}

// doubtInterval is how often the speaker looks for a program that has started later.
const doubtInterval = 10 * time.Second

// reportDoubts tells the sessions whether another program may want them, until ctx ends. With
// graceful restart, a router gives the session to the program that comes second (RFC 4724, section
// 5). Otherwise it refuses that program, whose connections are too short to be seen. The speaker
// cannot know the routers of that program, so it ends no session.
func (s *Speaker) reportDoubts(ctx context.Context) {
	for wake.Pause(ctx, doubtInterval) {
		sessions := s.allSessions()
		if len(sessions) == 0 {
			continue
		}
		doubt := s.kernel.doubt()
		for _, session := range sessions {
			session.status.update(func(state *lb.SessionState) { state.Doubt = doubt })
		}
	}
}

// doubt returns why another program may want a session of this speaker, or "".
func (k kernel) doubt() string {
	listeners, err := k.otherSockets(socketQuery{states: listening, localPort: bgpPort})
	switch {
	case err != nil:
		return err.Error()
	case len(listeners) > 0:
		return errPortInUse.Error()
	}
	return ""
}
