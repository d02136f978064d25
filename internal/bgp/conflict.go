package bgp

import (
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/go-kit/log/level"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// conflictInterval is how often the speaker checks whether a conflicting session has ended. It is short, because the router has no
// route through this node until the speaker has connected.
const conflictInterval = 500 * time.Millisecond

// suspectsConflict reports whether another program on this node may have a session with the router. That is possible before the first
// attempt to connect, and after the router has ended a connection.
func (c *connector) suspectsConflict() bool {
	reason := c.session.status.snapshot().DownReason
	ended := reason == lb.ConnectionLost || reason == lb.NotificationReceived
	return !c.dialed || ended && c.cut == nil // c.cut is our own old connection, which would look like a conflict
}

// awaitEndOfConflict keeps the session idle while another program on this node has a session with the router, for example an frr-k8s
// that remained after a migration from MetalLB. A router accepts only one session from each address. The router would refuse our session, or
// the two sessions would keep replacing each other (RFC 4724, section 5). The result is true if there was a conflict.
func (c *connector) awaitEndOfConflict() (waited bool) {
	s, p := c.session, c.session.peer()
	_, _ = c.beginAttempt(p, func(error) {}) // a change of a link does not end a conflict
	for len(s.incoming) == 0 {
		router, stopped := c.awaitRouter(s.ctx, p)
		if stopped != nil {
			break
		}
		from, err := s.speaker.kernel.findConflict(p, router)
		if err != nil {
			level.Debug(s.status.logger).Log("msg", "cannot look for a conflicting BGP session", "error", err)
		}
		if !from.IsValid() {
			break
		}
		s.status.wait(lb.ConflictingSession, fmt.Sprintf("another program on this node has a session with the router, from %s. "+
			"If the program is MetalLB's frr-k8s, remove it: see the Migrate page of the documentation", from))
		waited = true
		if !wake.Pause(s.ctx, conflictInterval) {
			break
		}
		if s.status.pathError() != nil {
			c.awaitPath()
		}
	}
	return waited
}

// findConflict returns the local address of a BGP session that another program has with the router. The address is invalid if there is
// no such session. Call findConflict only while this process has no connection to the router.
func findConflict(p lb.Peer, router netip.AddrPort) (netip.Addr, error) {
	local, err := localAddressTo(p, router.Addr())
	if err != nil {
		return netip.Addr{}, err
	}
	deviceIndex := 0
	if name := device(p); name != "" {
		link, err := net.InterfaceByName(name)
		if err != nil {
			return netip.Addr{}, fmt.Errorf("find interface %s: %w", name, err)
		}
		deviceIndex = link.Index
	}
	for _, family := range []uint8{unix.AF_INET, unix.AF_INET6} {
		sockets, err := netlink.SocketDiagTCP(family)
		if err != nil {
			return netip.Addr{}, fmt.Errorf("list TCP sockets: %w", err)
		}
		for _, socket := range sockets {
			if int(socket.ID.Interface) == deviceIndex && isSession(socket, local, router) {
				return local, nil
			}
		}
	}
	return netip.Addr{}, nil
}

// isSession reports whether a socket of another program is an established BGP connection between the local address and the
// router. A connection that the router has opened does not count. It may come from a second BGP daemon on the router. That daemon uses
// another port and does not conflict with our session.
func isSession(s *netlink.Socket, local netip.Addr, router netip.AddrPort) bool {
	return s.State == netlink.TCP_ESTABLISHED && s.ID.Source.Equal(local.AsSlice()) &&
		s.ID.Destination.Equal(router.Addr().AsSlice()) && s.ID.DestinationPort == router.Port()
}

// localAddressTo returns this node's address for a connection to the router: the configured source address, or else the address that
// the kernel chooses.
func localAddressTo(p lb.Peer, router netip.Addr) (netip.Addr, error) {
	if p.SourceAddress.IsValid() && p.Interface == "" {
		return p.SourceAddress, nil
	}
	path, err := pathTo(p, router)
	return path.local, err
}
