// Package router runs BGP routers on hosts of a lab: FRR, BIRD, OpenBGPD and ExaBGP from Debian's
// packages. All take the same type of configuration ([Config]), and all report their state in the
// same types: sessions, routes, BFD sessions and the routes in the kernel. A [Peer] is a BGP router
// that follows a script, for tests with unusual or invalid messages.
package router

import (
	"cmp"
	"math"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// Config is the configuration of a router. The router does not connect to its neighbours, but waits
// for them.
type Config struct {
	ASN        uint32
	Port       uint16 // default: 179
	Neighbours []Neighbour
	Extra      string // appended, in the syntax of the router

	// Text is a complete configuration in the syntax of the router. If set, it replaces the
	// configuration that is generated from the fields above.
	Text string
}

// LocalPort returns the port on which the router listens.
func (c Config) LocalPort() uint16 { return cmp.Or(c.Port, 179) }

// Neighbour is the configuration of a session.
type Neighbour struct {
	Address   netip.Addr
	Interface string // for an unnumbered session, instead of Address

	ASN             uint32 // 0 accepts any external ASN
	Password        string // for TCP MD5 signatures (RFC 2385)
	HoldTime        time.Duration
	MultiHop        bool
	TTLSecurity     bool // RFC 5082
	DualStack       bool // both address families over one session
	ExtendedNextHop bool // IPv4 routes with IPv6 next hops (RFC 8950)
	BFD             *BFD
	MaxPrefixes     int // for each address family; the router ends the session if it receives more prefixes
}

// BFD is the configuration of BFD for a session. The defaults are those of FRR: 300 ms and 3 packets.
type BFD struct {
	Interval   time.Duration
	Multiplier int
	Passive    bool
	Echo       bool // FRR only
	KeepRoutes bool // makes BIRD keep the routes if BFD goes down during a graceful restart; other routers always keep them
}

// NodeNeighbours returns a neighbour for each node of the lab. Each neighbour is a copy of "common"
// with the node's IPv4 address.
func NodeNeighbours(l *lab.Lab, common Neighbour) (all []Neighbour) {
	for _, node := range l.NodeNames() {
		common.Address = lab.AddressesOf(node).V4
		all = append(all, common)
	}
	return all
}

// Session is the state of a session in the router.
type Session struct {
	Neighbour    string // the address, or in FRR the interface of an unnumbered session
	State        string // as in RFC 4271
	Established  bool
	ASN          uint32        // of the neighbour
	RouterID     netip.Addr    // of the neighbour; invalid before its OPEN
	HoldTime     time.Duration // negotiated
	Keepalive    time.Duration
	LastError    string   // as FRR or BIRD prints it
	Capabilities []string // of the neighbour: GracefulRestart and ExtendedNextHop
	Ups, Downs   int      // how often the session was established, and how often it ended; FRR only
	Received     int      // accepted prefixes
}

// Offers reports whether the neighbour has the capability.
func (s Session) Offers(capability string) bool { return slices.Contains(s.Capabilities, capability) }

// The capabilities in Session.Capabilities.
const (
	GracefulRestart = "graceful-restart"
	ExtendedNextHop = "extended-nexthop"
)

// Route is a path to a prefix from one neighbour.
type Route struct {
	Prefix           netip.Prefix
	From             string       // the neighbour, as in Session
	NextHops         []netip.Addr // an IPv6 path can have a global and a link-local address
	Path             []uint32     // AS numbers
	LocalPref        *uint32
	MED              *uint32
	Communities      []string // sorted, in the form 64512:100; well-known communities are numeric, too
	LargeCommunities []string // sorted, in the form 64512:1:2
	LinkBandwidth    float64  // in bytes per second, from the transitive extended community (RFC 10005)
	Best             bool     // the best path, or part of its multipath group
	Stale            bool     // kept during the graceful restart of the neighbour (RFC 4724); FRR and GoBGP only
}

// transitiveLinkBandwidth is the type and subtype of the extended community with a link bandwidth
// (RFC 10005).
const transitiveLinkBandwidth = 0x0004

// linkBandwidth returns the bandwidth in an extended community with this type and value, or 0 for
// other kinds of community.
func linkBandwidth(kind, value uint32) float64 {
	if kind != transitiveLinkBandwidth {
		return 0
	}
	return float64(math.Float32frombits(value))
}

// BFDSession is the state of a BFD session in the router.
type BFDSession struct {
	Peer     netip.Addr
	Up       bool
	State    string // up, down, init or admin-down
	MultiHop bool   // FRR only
}

// RoutesTo returns the routes to the prefix.
func RoutesTo(routes []Route, prefix netip.Prefix) (found []Route) {
	for _, r := range routes {
		if r.Prefix == prefix {
			found = append(found, r)
		}
	}
	return found
}

// SessionWith returns the session with the neighbour, or the zero Session if there is none.
func SessionWith(sessions []Session, neighbour netip.Addr) Session {
	for _, s := range sessions {
		if s.Neighbour == neighbour.String() {
			return s
		}
	}
	return Session{}
}

func sortRoutes(routes []Route) {
	slices.SortFunc(routes, func(a, b Route) int {
		return cmp.Or(a.Prefix.Addr().Compare(b.Prefix.Addr()), cmp.Compare(a.Prefix.Bits(), b.Prefix.Bits()), cmp.Compare(a.From, b.From))
	})
}
