package bgp

import (
	"hash/fnv"
	"net/netip"

	"github.com/herald-lb/herald/internal/lb"
)

// identifier returns the BGP identifier of the speaker: the IPv4 address of the node, or else a
// hash of the node's name. A hash is enough, because the identifier only has to be unique in the
// autonomous system (RFC 6286).
func identifier(c Config) netip.Addr {
	if isRouterID(c.Address) {
		return c.Address
	}
	h := fnv.New32a()
	for {
		_, _ = h.Write([]byte(c.Node)) // never fails
		sum := [4]byte(h.Sum(nil))
		sum[3] |= 1 // a last byte of 0 would look like a network address
		if id := netip.AddrFrom4(sum); isRouterID(id) {
			return id
		}
	}
}

// routerID returns the BGP identifier for a peer: the configured identifier, or else the speaker's.
// The speaker's identifier is the same for all peers (RFC 4271, section 4.2).
func routerID(p lb.Peer, speaker netip.Addr) netip.Addr {
	if isRouterID(p.RouterID) {
		return p.RouterID
	}
	return speaker
}

// isRouterID reports whether routers accept the address as a BGP identifier, which has to be a
// unicast host address (RFC 4271, section 4.2).
func isRouterID(a netip.Addr) bool {
	return a.Is4() && a.As4()[0] != 0 && a.As4()[0] < 224 && !a.IsLoopback()
}
