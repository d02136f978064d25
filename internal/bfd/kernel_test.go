package bfd

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// A packet with a TTL below 255 came from behind a router, so it may be forged. A session can use
// only packets from the configured routers. This test uses free ports on the loopback link, and
// needs no privileges.
func TestKernelDropsPacketsThatNoSessionCanUse(t *testing.T) {
	for name, tt := range map[string]struct {
		local       netip.Addr
		level, name int
	}{
		"IPv4": {netip.MustParseAddr("127.0.0.1"), unix.IPPROTO_IP, unix.IP_TTL},
		"IPv6": {netip.IPv6Loopback(), unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS},
	} {
		t.Run(name, func(t *testing.T) {
			ipv6 := tt.local.Is6()
			l := &listener{listenerKey: listenerKey{kind: singleHop, ipv6: ipv6}, routers: []netip.Addr{tt.local}}
			sender, err := openUDP(ipv6)
			if err != nil {
				t.Fatal(err)
			}
			defer unix.Close(sender)
			if l.fd, err = openReceiver(l.listenerKey, l.routers); err != nil {
				t.Fatal(err)
			}
			defer unix.Close(l.fd)
			if err := unix.Bind(l.fd, sockaddr(netip.AddrPortFrom(tt.local, 0), 0)); err != nil {
				t.Skip(err) // a host without IPv6
			}
			to, err := unix.Getsockname(l.fd)
			if err != nil {
				t.Fatal(err)
			}
			others := manyAddresses(maxFiltered, ipv6)
			drops := uint64(0)
			for _, c := range []struct {
				what     string
				routers  []netip.Addr
				ttl      int
				received bool
			}{
				{"from behind a router", []netip.Addr{tt.local}, 254, false},
				{"from the router", []netip.Addr{tt.local}, 255, true},
				{"from far away", []netip.Addr{tt.local}, 1, false},
				{"from a host that is not the router", others[:1], 255, false},
				{"from a host that is not one of many routers", others, 255, false},
				{"from one of many routers", append(others[:maxFiltered-1:maxFiltered-1], tt.local), 255, true},
				{"from a router when there are too many routers for the filter", append(slices.Clone(others), tt.local), 255, true},
			} {
				l.routers = c.routers
				if err := l.updateFilter(); err != nil {
					t.Fatalf("%s: %v", c.what, err)
				}
				if err := setOptions(sender, []option{{tt.level, tt.name, c.ttl}}); err != nil {
					t.Fatal(err)
				}
				if err := sendTo(sender, validBytes, to); err != nil {
					t.Fatal(err)
				}
				received := 0
				for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline) && received == 0 && l.kernelDrops() == drops; time.Sleep(ms) {
					l.receive(func(*arrival) { received++ })
				}
				if drops = l.kernelDrops(); (received == 1) != c.received {
					t.Errorf("a packet %s: received %t, want %t", c.what, received == 1, c.received)
				}
			}
			if drops != 4 {
				t.Errorf("%d packets are counted as dropped, want 4", drops)
			}
		})
	}
}

// manyAddresses returns n addresses from the ranges reserved for documentation.
func manyAddresses(n int, ipv6 bool) (all []netip.Addr) {
	for i := range n {
		number := binary.BigEndian.AppendUint32(nil, 192<<24|2<<8|uint32(i)) // 192.0.2.0/24
		if ipv6 {
			number = append(netip.MustParseAddr("2001:db8::").AsSlice()[:12], number...)
		}
		address, _ := netip.AddrFromSlice(number)
		all = append(all, address)
	}
	return all
}
