package redirect

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/herald-lb/herald/internal/net/nft"
)

// Nudge makes each connection from this node to the address send one packet, and returns their
// number. A new owner resets a connection that it does not know, but only if it gets a packet. An
// idle watch of kube-proxy would send the next one after 30 s.
//
// A connection that still works takes no harm. The kernel could also destroy the socket, but after
// that error, client-go waits and lists all objects again.
func (r *Redirect) Nudge() (int, error) {
	all, err := r.connections()
	if err != nil || len(all) == 0 {
		return 0, err
	}
	for _, c := range all {
		failure := nft.Nudge(c.client, c.server, nft.ACK)
		if failure != nil {
			err = failure
		}
	}
	return len(all), err
}

// connection is a TCP connection as its client sees it.
type connection struct{ client, server netip.AddrPort }

// connections returns the established connections to the delivered ports. It does not see those of
// pods that have their own network.
func (r *Redirect) connections() (all []connection, err error) {
	sockets, err := netlink.SocketDiagTCP(nft.FamilyOf(r.Address).Number)
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return nil, fmt.Errorf("list the TCP sockets: %w", err)
	}
	for _, s := range sockets {
		c := connection{endpoint(s.ID.Source, s.ID.SourcePort), endpoint(s.ID.Destination, s.ID.DestinationPort)}
		delivered := c.server.Addr() == r.Address && slices.Contains(r.Ports, c.server.Port())
		if delivered && s.State == netlink.TCP_ESTABLISHED {
			all = append(all, c)
		}
	}
	return all, nil
}

func endpoint(ip net.IP, port uint16) netip.AddrPort {
	address, _ := netip.AddrFromSlice(ip) // an invalid address matches no connection
	return netip.AddrPortFrom(address.Unmap(), port)
}
