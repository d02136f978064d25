package bgp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
)

// bgpPort is the TCP port on which BGP speakers listen (RFC 4271, section 8.2.1).
const bgpPort = 179

// listenerKey identifies a listener. Each address family and VRF has its own listener. The key
// includes the VRF's interface index, so that a recreated VRF gets a new listener.
type listenerKey struct {
	ipv6  bool
	vrf   string
	index int
}

// caller is a router that may open a connection to this node.
type caller struct {
	address  netip.Addr
	password lb.Secret
	minTTL   int
}

// listener accepts connections from its callers.
type listener struct {
	net.Listener
	callers []caller
}

// listenRetryInterval is the pause after a listener could not be opened, for example because
// another program uses the port.
const listenRetryInterval = 10 * time.Second

// listeners accept connections from the routers of passive peers. Without passive peers, no port is
// open.
type listeners struct {
	speaker *Speaker
	open    map[listenerKey]listener
	// taken holds the listeners whose port another program has had. It needs the port again after
	// a restart, which can take any time.
	taken map[listenerKey]bool
}

var errPortInUse = fmt.Errorf("another program on the node listens on TCP port %d", bgpPort)

// runListeners accepts connections until ctx ends.
func runListeners(ctx context.Context, s *Speaker) {
	l := &listeners{speaker: s, open: map[listenerKey]listener{}, taken: map[listenerKey]bool{}}
	for ctx.Err() == nil {
		var retry <-chan time.Time
		if !l.update(passiveSessions(s.allSessions())) {
			retry = time.After(listenRetryInterval)
		}
		select {
		case <-ctx.Done():
		case <-s.callersChanged:
		case <-retry:
		}
	}
	l.update(nil)
}

// update opens and closes listeners as the sessions need them. It returns false if a listener could
// not be opened.
func (l *listeners) update(sessions map[listenerKey][]*session) (ok bool) {
	for key, open := range l.open {
		if !slices.Equal(open.callers, callers(sessions[key])) {
			_ = open.Close()
			delete(l.open, key)
		}
	}
	maps.DeleteFunc(l.taken, func(key listenerKey, _ bool) bool { return len(sessions[key]) == 0 })
	ok = true
	for key, waiting := range sessions {
		problem := l.listen(key, callers(waiting))
		for _, session := range waiting {
			session.status.setListenProblem(problem)
		}
		ok = ok && problem == ""
	}
	return ok
}

// listen opens a listener unless it is already open. It returns the error text, or "" on success.
func (l *listeners) listen(key listenerKey, callers []caller) (problem string) {
	if _, isOpen := l.open[key]; isOpen {
		return ""
	}
	if l.taken[key] {
		return errPortInUse.Error() + ", or did so: if it has been removed, restart the speaker"
	}
	var samePort []net.Listener
	for other, open := range l.open {
		if other.ipv6 == key.ipv6 {
			samePort = append(samePort, open.Listener)
		}
	}
	opened, err := l.speaker.kernel.listen(key, callers, samePort)
	if errors.Is(err, errPortInUse) && !l.speaker.mayHavePredecessor() {
		l.taken[key] = true
	}
	if err != nil {
		return err.Error()
	}
	l.open[key] = listener{opened, callers}
	l.speaker.running.Go(func() { l.accept(opened, key.vrf) })
	return ""
}

// passiveSessions returns the sessions of passive peers, grouped by listener. It leaves out
// sessions whose router address is unknown.
func passiveSessions(all []*session) map[listenerKey][]*session {
	sessions := map[listenerKey][]*session{}
	for _, session := range all {
		p, router := session.peer(), session.router()
		if !p.Passive {
			session.status.setListenProblem("")
			continue
		}
		key := listenerKey{ipv6: router.Is6(), vrf: p.VRF}
		if link, err := net.InterfaceByName(p.VRF); err == nil {
			key.index = link.Index
		}
		if router.IsValid() {
			sessions[key] = append(sessions[key], session)
		}
	}
	return sessions
}

// callers returns the routers of the sessions, sorted.
func callers(sessions []*session) []caller {
	var out []caller
	for _, session := range sessions {
		p := session.peer()
		out = append(out, caller{address: session.router().WithZone(""), password: p.Password, minTTL: minTTL(p)})
	}
	slices.SortFunc(out, func(a, b caller) int {
		return cmp.Or(a.address.Compare(b.address), cmp.Compare(a.password, b.password))
	})
	return out
}

// listen opens a listener for the callers. samePort lists our listeners in other VRFs. With
// net.ipv4.tcp_l3mdev_accept=1, a listener in the default VRF can share its port with these only if
// all have SO_REUSEPORT. The option is set only for a moment, so that no other BGP daemon can take
// our connections.
func listen(key listenerKey, callers []caller, samePort []net.Listener) (net.Listener, error) {
	sharePort(true, samePort...)
	defer sharePort(false, samePort...)
	config := net.ListenConfig{
		KeepAlive: -1, // BGP has its own keepalives
		Control: func(_, _ string, c syscall.RawConn) error {
			return withRawFD(c, func(fd int) error {
				return errors.Join(setListenerOptions(fd, key, callers), setReusePort(fd, len(samePort) > 0))
			})
		},
	}
	config.SetMultipathTCP(false) // Multipath TCP does not support TCP MD5 signatures
	network := "tcp4"
	if key.ipv6 {
		network = "tcp6"
	}
	l, err := config.Listen(context.Background(), network, fmt.Sprintf(":%d", bgpPort))
	switch {
	case err == nil:
		sharePort(false, l)
	case errors.Is(err, unix.EADDRINUSE):
		return nil, errPortInUse
	case errors.Is(err, unix.EACCES):
		return nil, fmt.Errorf("the speaker has no permission to listen on TCP port %d: set the chart value speaker.allowPassivePeers, "+
			"or add the capability NET_BIND_SERVICE to the container", bgpPort)
	}
	return l, err
}

// sharePort sets or clears SO_REUSEPORT. If it cannot set the option, the next listener reports
// that the port is in use.
func sharePort(on bool, listeners ...net.Listener) {
	for _, l := range listeners {
		if socket, err := l.(*net.TCPListener).SyscallConn(); err == nil {
			_ = withRawFD(socket, func(fd int) error { return setReusePort(fd, on) })
		}
	}
}

func setReusePort(fd int, on bool) error {
	value := 0
	if on {
		value = 1
	}
	return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, value)
}

func setListenerOptions(fd int, key listenerKey, callers []caller) error {
	if err := setDeviceAndPasswords(fd, key.vrf, callers...); err != nil {
		return err
	}
	// The SYN-ACK to a router must already have the maximum TTL (RFC 5082, section 3).
	return setHopOptions(fd, !key.ipv6, maxTTL, lowestTTL(callers))
}

// lowestTTL returns the listener's minimum TTL: the lowest minTTL of all callers.
// setAcceptedOptions later sets each connection's own minimum.
func lowestTTL(callers []caller) int {
	lowest := maxTTL
	for _, c := range callers {
		lowest = min(lowest, c.minTTL)
	}
	return lowest
}

// acceptPause is the pause after a listener has passed a connection to a session, because a faulty
// router may connect again and again. The listener also pauses after an error, such as too many
// open files.
const acceptPause = 10 * time.Millisecond

// accept passes each connection to the session of its router, until the listener is closed.
func (l *listeners) accept(from net.Listener, vrf string) {
	for {
		conn, err := from.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil || l.pass(conn.(*net.TCPConn), vrf) {
			time.Sleep(acceptPause)
		}
	}
}

// pass gives a connection to the session of its router. If no session takes the connection, this
// method resets it and returns false.
func (l *listeners) pass(conn *net.TCPConn, vrf string) bool {
	session := sessionFor(l.speaker.allSessions(), address(conn.RemoteAddr()), address(conn.LocalAddr()), vrf)
	if session == nil || setAcceptedOptions(conn, session.peer()) != nil {
		_ = conn.SetLinger(0)
		_ = conn.Close()
		return false
	}
	session.offer(conn)
	return true
}

// sessionFor returns the session for a connection that a router has opened, or nil.
func sessionFor(sessions []*session, router, local netip.Addr, vrf string) *session {
	for _, session := range sessions {
		p := session.peer()
		anyLocal := !p.SourceAddress.IsValid() || p.Interface != ""
		acceptsLocal := anyLocal || p.SourceAddress == local
		if p.Passive && p.VRF == vrf && session.router() == router && acceptsLocal {
			return session
		}
	}
	return nil
}

func address(a net.Addr) netip.Addr {
	if tcp, ok := a.(*net.TCPAddr); ok {
		return tcp.AddrPort().Addr().Unmap()
	}
	return netip.Addr{}
}

// setAcceptedOptions sets the socket options that depend on the peer. The connection cannot inherit
// them from the listener.
func setAcceptedOptions(conn *net.TCPConn, p lb.Peer) error {
	return withFD(conn, func(fd int) error { return setHopOptions(fd, address(conn.RemoteAddr()).Is4(), ttl(p), minTTL(p)) })
}
