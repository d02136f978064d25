//go:build e2e

package signs

import (
	"fmt"
	"net/netip"
	"os/exec"
	"testing"

	"github.com/herald-lb/herald/internal/net/nstest"
)

func TestMain(m *testing.M) {
	nstest.Main(func() int {
		if out, err := exec.Command("ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
			fmt.Printf("set up the loopback interface: %v: %s\n", err, out)
			return 1
		}
		return m.Run()
	})
}

// Nothing answers here. Another table keeps NAT and connection tracking alive, as the filter's do.
func TestTheKernelShowsTheTranslation(t *testing.T) {
	nft := func(commands string) {
		t.Helper()
		if out, err := exec.Command("nft", commands).CombinedOutput(); err != nil {
			t.Fatalf("nft %s: %v: %s", commands, err, out)
		}
	}
	const chain = "{ chain out { type nat hook output priority -100; %s; }; }"
	nft("table inet other " + fmt.Sprintf(chain, "ct state invalid counter"))
	for family, c := range map[string]struct{ own, gateway, service, pod string }{
		"ip":  {"192.0.2.2/24", "192.0.2.1", "10.96.0.9", "10.244.0.1"},
		"ip6": {"2001:db8::2/64 nodad", "2001:db8::1", "fd00:96::9", "fd00:244::1"},
	} {
		link := "to-" + family
		nstest.NewNeighbor(t, link)
		nstest.IP(t, "address add "+c.own+" dev "+link)
		nstest.IP(t, "neighbor add "+c.gateway+" lladdr 02:00:00:00:00:01 dev "+link)
		nstest.IP(t, "route add default via "+c.gateway)
		tracer := newKernelTracer()
		check := func(want string) {
			t.Helper()
			got, err := tracer.trace(netip.AddrPortFrom(netip.MustParseAddr(c.service), 80))
			if got.String() != want {
				t.Errorf("the packet to %s goes to %v (%v), want %s", c.service, got, err, want)
			}
		}
		table := "table " + family + " proxy "
		rules := table + fmt.Sprintf(chain, "tcp dport 80 dnat to "+c.pod)
		nft(rules)
		check(c.pod)
		nft("delete " + table)
		check(c.service)
		nft(rules)
		check(c.pod)
	}
}
