package ipam_test

import (
	"net/netip"
	"testing"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

// following returns a pool with a fixed IPv4 range, and three host parts in a network. The first
// network is 2001:db8:1::/64.
func following(network string) lb.Pool {
	p, hosts := pool("home", "192.0.2.1-192.0.2.9"), pool("", "::200-::202").Ranges
	f := lb.Followed{Within: netip.MustParsePrefix("2000::/3"), Hosts: hosts, Network: netip.MustParsePrefix(network)}
	if first := netip.MustParsePrefix("2001:db8:1::/64"); f.Network != first {
		f.Earlier = []netip.Prefix{first}
	}
	p.Followed, p.Ranges = []lb.Followed{f}, append(p.Ranges, f.Ranges()...)
	return p
}

func TestServicesKeepTheirHostParts(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		c := newController(following("2001:db8:1::/64"))
		c.apply(service("first", created(3), dual(lb.RequireDualStack)))
		c.apply(service("pinned", created(2), ipv6(), requests("::202")))
		c.apply(service("second", created(4), ipv6()))
		c.apply(service("waiting", created(1), dual(lb.PreferDualStack))) // the oldest, so it is decided first
		if c.grace = true; restarted {
			c.allocator = ipam.NewAllocator()
		}
		c.load(following("2001:db8:2::/64"))
		c.want(t, "first", "192.0.2.1,2001:db8:2::200 home", "in place of 2001:db8:1::200, because the network has changed")
		c.want(t, "second", "2001:db8:2::201 home", "")
		c.want(t, "pinned", "2001:db8:2::202 home", "")
		c.want(t, "waiting", "192.0.2.2 home", "no free IPv6 address")
	}
}

func TestServicesThatShareAnAddressMoveTogether(t *testing.T) {
	c := newController(following("2001:db8:1::/64"))
	c.apply(service("gone", ipv6()))
	c.apply(service("tcp", ipv6(), shares("dns", "TCP/53")))
	c.apply(service("udp", ipv6(), shares("dns", "UDP/53")))
	c.remove("gone")
	c.load(following("2001:db8:200::/56"))
	c.want(t, "tcp", "2001:db8:200::201 home", "")
	c.want(t, "udp", "2001:db8:200::201 home", "")
}

func TestAServiceDoesNotMoveToAnAddressOfTheCluster(t *testing.T) {
	c := newController(following("2001:db8:1::/64"))
	c.apply(service("first", created(1), dual(lb.RequireDualStack)))
	c.apply(service("second", created(2), ipv6()))
	next := following("2001:db8:2::/64")
	next.ClusterAddresses = map[netip.Addr]lb.AddressUse{netip.MustParseAddr("2001:db8:2::200"): {Kind: lb.UsedByGateway}}
	c.grace = true
	c.load(next)
	c.want(t, "first", "192.0.2.1,2001:db8:2::202 home", "the network has changed, and 2001:db8:2::200 is not available")
	c.want(t, "second", "2001:db8:2::201 home", "")
}

func TestRequestedHostParts(t *testing.T) {
	c := newController(pool("home", "192.0.2.1-192.0.2.9"))
	c.apply(service("web", dual(lb.RequireDualStack), requests("192.0.2.5", "::201")))
	c.want(t, "web", "", `the host part "::201" is not among the hosts`)
	c.load(following("2001:db8:1::/64"))
	c.want(t, "web", "192.0.2.5,2001:db8:1::201 home", "")
	c.apply(service("late", ipv6(), requests("::201")))
	c.want(t, "late", "", `can't share "2001:db8:1::201" with default/web`)
	c.remove("web")
	c.want(t, "late", "2001:db8:1::201 home", "")
}

func TestAnEditIsNoChangeOfTheNetwork(t *testing.T) {
	before := following("2001:db8:2::/64")
	before.Ranges = append(pool("", "2001:db8:9::200").Ranges, before.Ranges...)
	c := newController(before)
	c.apply(service("web", ipv6()))
	c.grace = true
	c.load(following("2001:db8:2::/64"))
	c.want(t, "web", "2001:db8:9::200 home", "when the grace period for pool changes ends")
}
