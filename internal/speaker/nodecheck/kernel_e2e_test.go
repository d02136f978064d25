//go:build e2e

package nodecheck

import (
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/nstest"
)

// These tests use the real kernel, in new network namespaces. They need root, iproute2 and ping.

func TestMain(m *testing.M) {
	nstest.Main(func() int {
		_ = exec.Command("ip", "link", "set", "lo", "up").Run() // the other tests of the package need it, and fail without it
		return m.Run()
	})
}

func sysctl(t *testing.T, name, value string) {
	t.Helper()
	if err := os.WriteFile("/proc/sys/net/ipv4/"+name, []byte(value), 0o644); err != nil {
		t.Fatal(err)
	}
}

// The default route is on lan0. lan1 has a client of its own, and a router with another client
// behind it.
func TestOnlyDroppedClientsOfAServiceAreReported(t *testing.T) {
	const near, far, service, node = "198.51.100.2", "203.0.113.7", "198.51.100.200", "198.51.100.1"
	nstest.NewNeighbor(t, "lan0")
	clients := nstest.NewNeighbor(t, "lan1")
	for _, command := range []string{
		"address add 192.0.2.1/24 dev lan0", "route add default via 192.0.2.254",
		"address add " + node + "/24 dev lan1", "address add " + service + " dev lan1",
	} {
		nstest.IP(t, command)
	}
	clients.IP(t, "address add "+near+"/24 dev eth0")
	clients.IP(t, "address add "+far+" dev eth0")
	sysctl(t, "conf/all/rp_filter", "1")
	links := []lb.Link{{Name: "lan0", Index: indexOf(t, "lan0"), ARP: true}, {Name: "lan1", Index: indexOf(t, "lan1"), ARP: true}}
	addresses := []serviceAddress{holds("api", "198.51.100.199", "lan1"), holds("web", service, "lan1"), holds("zoo", "198.51.100.201", "lan1")}
	var r reversePath
	defer r.close()
	check := func() []nodeProblem {
		settings := readNodeSettings("/", links)
		r.update(settings, links, addresses, time.Now())
		return r.problems(settings, addresses)
	}
	answers := func(from, to string) bool { return clients.Succeeds("ping -c 1 -W 1 -I " + from + " " + to) }

	for range 2 {
		if !answers(near, node) || !answers(near, service) || answers(far, node) {
			t.Fatal("the kernel does not filter as expected")
		}
		if got := check(); len(got) > 0 {
			t.Fatalf("no client of a Service was dropped, but got %+v", got)
		}
	}
	if answers(far, service) {
		t.Fatal("the client behind the router is served")
	}
	got := check()
	if len(got) != 1 || got[0].unforwarded.String() != service || !strings.Contains(got[0].message, "lan1.rp_filter is 1") || !strings.Contains(got[0].message, far) {
		t.Fatalf("got %+v", got)
	}
	if len(check()) != 1 {
		t.Error("the problem is forgotten as soon as the client pauses")
	}
	sysctl(t, "conf/lan1/rp_filter", "2")
	if got := check(); len(got) > 0 {
		t.Errorf("after the remedy, got %+v", got)
	}
}

func indexOf(t *testing.T, name string) int {
	t.Helper()
	link, err := net.InterfaceByName(name)
	if err != nil {
		t.Fatal(err)
	}
	return link.Index
}
