package proposal

import (
	"net/netip"
	"strings"
	"testing"

	"go4.org/netipx"
)

// The imitated server offers the wanted address if it is in its range, and otherwise its first.
func TestTheRangeAvoidsDHCP(t *testing.T) {
	for _, c := range []struct {
		name, network, dhcp, want string
		discovers                 int
	}{
		{"no server", "10.0.0.0/24", "", "10.0.0.231-10.0.0.250", 1},
		{"below", "10.0.0.0/24", "10.0.0.20-10.0.0.200", "10.0.0.231-10.0.0.250", 2},
		{"first address", "10.0.0.0/24", "10.0.0.100-10.0.0.231", "10.0.0.5-10.0.0.24", 3},
		{"last address", "10.0.0.0/24", "10.0.0.250-10.0.0.254", "10.0.0.5-10.0.0.24", 3},
		{"inside", "10.0.0.0/24", "10.0.0.235-10.0.0.240", "10.0.0.5-10.0.0.24", 3},
		{"large network", "10.0.0.0/16", "10.0.1.0-10.0.255.254", "10.0.0.5-10.0.0.24", 3},
		{"small network", "10.0.0.0/28", "10.0.0.8-10.0.0.14", "10.0.0.1-10.0.0.4", 3},
		{"everywhere", "10.0.0.0/24", "10.0.0.6-10.0.0.254", "found no range in 10.0.0.0/24", 2},
		{"IPv6", "fd00::/64", "", "fd00::ffec-fd00::ffff", 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			discovers := 0
			p := proposer{taken: &netipx.IPSet{}}
			p.wish.Ask = func(netip.Prefix, []netip.Addr, []netip.Addr) Answers { return Answers{} }
			p.wish.AskDHCP = func(_ netip.Prefix, a netip.Addr) map[netip.Addr]netip.Addr {
				discovers++
				if c.dhcp == "" {
					return nil
				}
				if r := netipx.MustParseIPRange(c.dhcp); !r.Contains(a) {
					a = r.From()
				}
				return map[netip.Addr]netip.Addr{a: netip.MustParseAddr("10.1.0.1")}
			}
			network := netip.MustParsePrefix(c.network)
			found, _, err := p.findOutsideDHCP(nodeNetwork{prefix: network}, defaultSize(network))
			var got string
			if err != nil {
				got, _, _ = strings.Cut(err.Error(), " that ")
			} else {
				got = rangeOf(found).String()
			}
			if got != c.want || discovers != c.discovers {
				t.Errorf("got %q with %d DISCOVERs, want %q with %d", got, discovers, c.want, c.discovers)
			}
		})
	}
}
