//go:build e2e

package lab_test

import (
	"context"
	"net/netip"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// One of two next hops drops all packets. A connection that meets it must not get through by
// repeating its SYN. So both next hops together see as many source ports as there are connections.
func TestARepeatedSYNTakesTheSameNextHop(t *testing.T) {
	l := up(t, lab.Options{Name: "labhash", NetworkOnly: true})
	listener := must.Get(l.Listen(t.Context(), "node1", "tcp", ":80"))(t)
	defer listener.Close()
	for _, address := range []netip.Addr{netip.MustParseAddr("198.51.100.1"), netip.MustParseAddr("2001:db8::1")} {
		routeToTwoNodes(t, l, address)
		const connections = 60
		var answered atomic.Int64
		var dialing sync.WaitGroup
		for range connections {
			dialing.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
				defer cancel()
				if conn, err := l.Dial(ctx, lab.Far, "tcp", netip.AddrPortFrom(address, 80).String()); err == nil {
					answered.Add(1)
					conn.Close()
				}
			})
		}
		dialing.Wait()
		dropped := droppedPorts(t, l)
		if dropped == 0 || answered.Load() == 0 {
			t.Fatalf("%s: the router uses only one next hop", address)
		}
		if escaped := dropped + int(answered.Load()) - connections; escaped > 0 {
			t.Errorf("%s: %d of %d dropped connections took the other next hop later", address, escaped, dropped)
		}
	}
}

// routeToTwoNodes gives the router two next hops. node1 answers, and node2 drops each SYN and
// remembers its source port.
func routeToTwoNodes(t *testing.T, l *lab.Lab, address netip.Addr) {
	ctx := t.Context()
	hopOf := func(node lab.Host) string {
		if address.Is4() {
			return lab.AddressesOf(node).V4.String()
		}
		return lab.AddressesOf(node).V6.String()
	}
	must.Get(l.Exec(ctx, lab.Router, "ip", "route", "add", address.String(),
		"nexthop", "via", hopOf("node1"), "nexthop", "via", hopOf("node2")))(t)
	must.Get(l.Exec(ctx, "node1", "ip", "route", "add", "local", address.String(), "dev", "lo"))(t)
	must.Get(l.Exec(ctx, "node2", "nft", `flush ruleset
table inet lost {
	set ports { type inet_service; flags dynamic; }
	chain syns { type filter hook prerouting priority 0; tcp dport 80 add @ports { tcp sport } drop; }
}`))(t)
}

func droppedPorts(t *testing.T, l *lab.Lab) int {
	set := must.Get(l.Exec(t.Context(), "node2", "nft", "list set inet lost ports"))(t)
	_, elements, _ := strings.Cut(set, "elements")
	return len(regexp.MustCompile(`\d+`).FindAllString(elements, -1))
}
