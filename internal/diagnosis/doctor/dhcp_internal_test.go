package doctor

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

func poolWithRanges(t *testing.T, ranges string) []lb.Pool {
	t.Helper()
	pool := lb.Pool{Name: "lan"}
	for text := range strings.FieldsSeq(ranges) {
		r, err := config.ParseRange(text)
		if err != nil {
			t.Fatal(err)
		}
		pool.Ranges = append(pool.Ranges, r)
	}
	return []lb.Pool{pool}
}

func TestDHCPSample(t *testing.T) {
	networks := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/24"), netip.MustParsePrefix("fd00::/64")}
	used := []netip.Addr{netip.MustParseAddr("10.0.0.200")}
	for _, c := range []struct{ ranges, want string }{
		{"10.0.0.200-10.0.0.250", "[10.0.0.201 10.0.0.250]"},
		{"10.0.0.190-10.0.0.200", "[10.0.0.190 10.0.0.199]"},
		{"10.0.0.200/32", "[10.0.0.200]"},
		{"10.0.0.0/8", "[10.0.0.1 10.0.0.254]"},
		{"10.0.1.0/24 fd00::/120", "[]"},
		{
			"10.0.0.8/30 10.0.0.16/30 10.0.0.24/30 10.0.0.32/30",
			"[10.0.0.8 10.0.0.11 10.0.0.16 10.0.0.24 10.0.0.27 10.0.0.35]",
		},
	} {
		got := fmt.Sprint(DHCPSample(poolWithRanges(t, c.ranges), used, networks))
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.ranges, got, c.want)
		}
	}
}

func TestOnlyAnOfferInAPoolIsAProblem(t *testing.T) {
	offer := func(a string) map[netip.Addr]netip.Addr {
		return map[netip.Addr]netip.Addr{netip.MustParseAddr(a): netip.MustParseAddr("10.0.0.1")}
	}
	down := errors.New("network is down")
	for name, c := range map[string]struct {
		dhcp     DHCP
		problems int
		skipped  bool
	}{
		"silence":                {DHCP{}, 0, true},
		"outside":                {DHCP{Offers: offer("10.0.0.199")}, 0, false},
		"inside":                 {DHCP{Offers: offer("10.0.0.222")}, 1, false},
		"outside, then an error": {DHCP{offer("10.0.0.199"), down}, 0, true},
		"inside, then an error":  {DHCP{offer("10.0.0.222"), down}, 1, false},
	} {
		got := checkDHCP(poolWithRanges(t, "10.0.0.200-10.0.0.250"), &c.dhcp)
		if len(got.Problems) != c.problems || (got.Skipped != "") != c.skipped {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestTheAddressesOfNodesMayComeFromDHCP(t *testing.T) {
	node := netip.MustParseAddr("10.0.0.10")
	nodes := &lb.NodePool{Addresses: []lb.NodeAddress{{Node: "a", Address: node}}}
	pools := append(poolWithRanges(t, "10.0.0.200/32"), lb.Pool{Name: "nodes", Nodes: nodes})

	sample := DHCPSample(pools, nil, []netip.Prefix{netip.MustParsePrefix("10.0.0.0/24")})
	if got := fmt.Sprint(sample); got != "[10.0.0.200]" {
		t.Errorf("DHCP is asked for %s, want only the range", got)
	}
	offers := map[netip.Addr]netip.Addr{node: netip.MustParseAddr("10.0.0.1")}
	got := checkDHCP(pools, &DHCP{Offers: offers})
	if len(got.Problems) > 0 || got.Skipped != "" {
		t.Errorf("an offer of a node's address does not pass: %+v", got)
	}
}
