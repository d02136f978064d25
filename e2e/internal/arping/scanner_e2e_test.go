//go:build e2e

package arping

import (
	"maps"
	"net/netip"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/nstest"
)

// This test uses the real kernel, in new network namespaces. It needs root and iproute2.

func TestMain(m *testing.M) { nstest.Main(m.Run) }

func TestAScannerReportsOnlyAnswers(t *testing.T) {
	const mac = "02:00:00:00:00:02"
	address := netip.MustParseAddr
	neighbor := nstest.NewNeighbor(t, "lan0")
	neighbor.IP(t, "link set eth0 address "+mac)
	neighbor.IP(t, "address add 192.0.2.2/24 dev eth0")
	neighbor.IP(t, "address add 2001:db8::2/64 dev eth0 nodad")
	// A second host on the link sends gratuitous ARP replies.
	nstest.IP(t, "link add link lan0 name scanner type macvlan mode bridge")
	nstest.IP(t, "link add link lan0 name other type macvlan mode bridge")
	nstest.IP(t, "link set scanner up")
	nstest.IP(t, "link set other up")
	nstest.IP(t, "address add 2001:db8::3/64 dev scanner nodad")
	other, err := open("other", 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer other.close()
	unused := address("192.0.2.99")
	gratuitous := frame(opReply, broadcast, packet{mac: other.mac, address: unused, receiver: unused})

	s, err := NewScanner("scanner", address("192.0.2.1"), address("2001:db8::3"))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	want := map[netip.Addr]string{address("192.0.2.2"): mac, address("2001:db8::2"): mac}
	got := map[netip.Addr]string{}
	deadline := time.Now().Add(time.Minute)
	for len(got) < len(want) && time.Now().Before(deadline) {
		if _, err := unix.Write(other.fd, gratuitous); err != nil {
			t.Fatal(err)
		}
		for _, target := range []netip.Addr{unused, address("2001:db8::99"), address("192.0.2.2"), address("2001:db8::2")} {
			if err := s.Ask(target); err != nil {
				t.Fatal(err)
			}
		}
		for range 10 {
			answers, err := s.Receive(10 * time.Millisecond)
			if err != nil {
				t.Fatal(err)
			}
			for _, a := range answers {
				got[a.Address] = a.MAC
			}
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
