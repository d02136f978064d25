package bgp

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
)

func TestRouterID(t *testing.T) {
	for _, c := range []struct{ name, configured, node, want string }{
		{"configured", "192.0.2.50", "192.0.2.1", "192.0.2.50"},
		{"the address of the node", "", "192.0.2.1", "192.0.2.1"},
		{"a node without IPv4", "", "2001:db8::1", "15.78.40.117"},
		{"the configured address is not a host address", "0.0.0.0", "192.0.2.1", "192.0.2.1"},
		{"invalid configuration", "2001:db8::9", "192.0.2.1", "192.0.2.1"},
	} {
		var p lb.Peer
		if c.configured != "" {
			p.RouterID = netip.MustParseAddr(c.configured)
		}
		if got := routerID(p, identifier(Config{Node: "node1", Address: netip.MustParseAddr(c.node)})); got.String() != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestHashedRouterIDIsAUnicastAddress(t *testing.T) {
	ids := map[netip.Addr]bool{}
	for i := range 1000 {
		id := identifier(Config{Node: lb.NodeName(fmt.Sprintf("node%d", i))})
		if first := id.As4()[0]; first == 0 || first == 127 || first > 223 {
			t.Errorf("node%d has the router ID %s", i, id)
		}
		ids[id] = true
	}
	if len(ids) != 1000 {
		t.Errorf("1000 nodes have %d different router IDs", len(ids))
	}
}
