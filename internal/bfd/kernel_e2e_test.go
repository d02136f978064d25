//go:build e2e

package bfd

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
)

func is(status lb.BFDStatus) func(lb.BFDState) bool {
	return func(s lb.BFDState) bool { return s.Status == status }
}

// singleHopSessions returns the different ways to configure a single-hop session. Each entry has
// the sessions of both ends.
func singleHopSessions(w *world) map[string][2]lb.BFDSession {
	leftLocal, rightLocal := w.linkLocal(0, "r0"), w.linkLocal(1, "l0")
	profile := profileOf(100*ms, 3)
	echo := profile
	echo.EchoMode = true
	return map[string][2]lb.BFDSession{
		"IPv4":            {{Peer: address(0, 2), Profile: profile}, {Peer: address(0, 1), Profile: profile}},
		"IPv6":            {{Peer: address6(0, 2), Profile: profile}, {Peer: address6(0, 1), Profile: profile}},
		"bound to a link": {{Peer: address(0, 2), Interface: "r0", Profile: profile}, {Peer: address(0, 1), Interface: "l0", Profile: profile}},
		"with a local address": {
			{Peer: address(0, 2), Local: address(0, 1), Profile: profile},
			{Peer: address(0, 1), Local: address(0, 2), Profile: profile},
		},
		"unnumbered": {{Peer: rightLocal.WithZone("r0"), Profile: profile}, {Peer: leftLocal.WithZone("l0"), Profile: profile}},
		"unnumbered, link by name": {
			{Peer: rightLocal, Interface: "r0", Profile: profile},
			{Peer: leftLocal.WithZone("l0"), Interface: "l0", Profile: profile},
		},
		"with the Echo function":             {{Peer: address(0, 2), Profile: echo}, {Peer: address(0, 1), Profile: echo}},
		"with the Echo function, IPv6":       {{Peer: address6(0, 2), Profile: echo}, {Peer: address6(0, 1), Profile: echo}},
		"with the Echo function, unnumbered": {{Peer: rightLocal.WithZone("r0"), Profile: echo}, {Peer: leftLocal.WithZone("l0"), Profile: echo}},
		// An ordinary link can act as the VRF device, because the sockets bind to both in the same way.
		"in a VRF": {{Peer: address(0, 2), VRF: "r0", Profile: profile}, {Peer: address(0, 1), VRF: "l0", Profile: profile}},
	}
}

func TestSingleHopSessions(t *testing.T) {
	w := newWorld(t, 2)
	for name, sessions := range singleHopSessions(w) {
		t.Run(name, func(t *testing.T) {
			w := &world{t: t, hosts: w.hosts}
			left, right := w.start(0), w.start(1)
			left.Set(sessions[:1])
			right.Set(sessions[1:])
			left.awaitStatus(sessions[0].Peer, lb.BFDUp)
			right.awaitStatus(sessions[1].Peer, lb.BFDUp)
			left.await(sessions[0].Peer, "up with a Detection Time of 300 ms", func(s lb.BFDState) bool { return s.DetectionTime == 300*ms })
			if sessions[0].Profile.EchoMode {
				eventually(t, "echo packets come back", func() bool { return left.Stats().Sessions[sessions[0].Key()].EchoPacketsReceived > 20 })
			}

			w.in(1, "ip link set l0 down")
			got := left.awaitStatus(sessions[0].Peer, lb.BFDDown)
			if got.Diagnostic != "Control Detection Time Expired" && got.Diagnostic != "Echo Function Failed" {
				t.Errorf("after the link went down: got %+v", got)
			}
			w.in(1, "ip link set l0 up")
			w.in(1, fmt.Sprintf("ip address replace %s/64 dev l0 nodad", address6(0, 2)))
			left.awaitStatus(sessions[0].Peer, lb.BFDUp)

			right.Set(nil)
			got = left.await(sessions[0].Peer, "AdminDown at the peer", func(s lb.BFDState) bool { return s.RemoteStatus == lb.BFDAdminDown })
			if got.Status != lb.BFDDown || got.RemoteDiagnostic != "Administratively Down" {
				t.Errorf("after the peer removed its session: got %+v", got)
			}
		})
	}
}

func TestMultihopSessions(t *testing.T) {
	w := newWorld(t, 3)
	for _, ends := range [][2]netip.Addr{{address(0, 1), address(1, 2)}, {address6(0, 1), address6(1, 2)}} {
		profile := profileOf(100*ms, 3) // its minimum TTL of 254 allows one router
		left, right := w.start(0), w.start(2)
		left.Set([]lb.BFDSession{{Peer: ends[1], Local: ends[0], MultiHop: true, Profile: profile}})
		right.Set([]lb.BFDSession{{Peer: ends[0], MultiHop: true, Profile: profile}})
		left.awaitStatus(ends[1], lb.BFDUp)

		strict := profile
		strict.MinimumTTL = 255
		left.Set([]lb.BFDSession{{Peer: ends[1], Local: ends[0], MultiHop: true, Profile: strict}})
		left.awaitStatus(ends[1], lb.BFDDown)
		if left.dropped(dropTTL) == 0 {
			t.Error("packets below the minimum TTL are not counted")
		}
		left.stop()
		right.stop()
	}
}

// Single-hop packets from behind a router are dropped (RFC 5881 section 5).
func TestSingleHopSessionRejectsRoutedPackets(t *testing.T) {
	w := newWorld(t, 3)
	left, right := w.start(0), w.start(2)
	left.Set([]lb.BFDSession{{Peer: address(1, 2), Profile: profileOf(100*ms, 3)}})
	right.Set([]lb.BFDSession{{Peer: address(0, 1), Profile: profileOf(100*ms, 3)}})
	eventually(t, "packets are dropped for their TTL", func() bool { return left.dropped(dropFiltered) > 2 && right.dropped(dropFiltered) > 2 })
	if got := left.await(address(1, 2), "Down", is(lb.BFDDown)); got.RemoteStatus != lb.BFDDown {
		t.Errorf("got %+v", got)
	}
}

func TestChildProcessIsRestarted(t *testing.T) {
	w := newWorld(t, 2)
	left, right := w.start(0), w.start(1)
	left.Set([]lb.BFDSession{{Peer: address(0, 2), Profile: profileOf(100*ms, 10)}})
	right.Set([]lb.BFDSession{{Peer: address(0, 1), Profile: profileOf(100*ms, 10)}})
	left.awaitStatus(address(0, 2), lb.BFDUp)
	w.in(1, "ip link set l0 down")
	left.awaitStatus(address(0, 2), lb.BFDDown)
	w.in(1, "ip link set l0 up")
	left.awaitStatus(address(0, 2), lb.BFDUp)

	left.newDowns()
	pids := strings.Fields(w.run("ip netns pids " + w.hosts[0]))
	if len(pids) != 1 {
		t.Fatalf("processes are %v, want one", pids)
	}
	w.run("kill -KILL " + pids[0])
	got := left.awaitStatus(address(0, 2), lb.BFDDown)
	if got.Problem == "" || len(left.newDowns()) > 0 {
		t.Errorf("after the child process was killed: got %+v", got)
	}
	left.awaitStatus(address(0, 2), lb.BFDUp)

	left.stop()
	got = right.await(address(0, 1), "AdminDown at the peer", func(s lb.BFDState) bool { return s.RemoteStatus == lb.BFDAdminDown })
	if got.Status != lb.BFDDown {
		t.Errorf("after the local process stopped, the peer has %+v", got)
	}
}

func TestPortInUse(t *testing.T) {
	w := newWorld(t, 2)
	first, second, right := w.start(0), w.start(0), w.start(1)
	session := lb.BFDSession{Peer: address(0, 2), Profile: profileOf(100*ms, 3)}
	right.Set([]lb.BFDSession{{Peer: address(0, 1), Profile: profileOf(100*ms, 3)}})
	first.Set([]lb.BFDSession{session})
	first.awaitStatus(address(0, 2), lb.BFDUp)
	second.Set([]lb.BFDSession{session})
	got := second.await(address(0, 2), "a problem", func(s lb.BFDState) bool { return s.Problem != "" })
	if want := "listen on UDP port 3784: the port is in use, probably by another BFD daemon on this node"; got.Problem != want {
		t.Errorf("the problem is %q, want %q", got.Problem, want)
	}
	first.stop()
	second.awaitStatus(address(0, 2), lb.BFDUp)
}

func TestLocalAddressIsAddedLater(t *testing.T) {
	w := newWorld(t, 2)
	left, right := w.start(0), w.start(1)
	local := netip.MustParseAddr("10.0.0.9")
	left.Set([]lb.BFDSession{{Peer: address(0, 2), Local: local, Profile: profileOf(100*ms, 3)}})
	right.Set([]lb.BFDSession{{Peer: local, Profile: profileOf(100*ms, 3)}})
	left.await(address(0, 2), "a problem", func(s lb.BFDState) bool { return strings.Contains(s.Problem, "bind to 10.0.0.9") })
	w.in(0, "ip address add 10.0.0.9/24 dev r0")
	left.awaitStatus(address(0, 2), lb.BFDUp)
}

// The kernel does not bind the sockets of a deleted link to a new link with the same name, so the
// session has to open new sockets.
func TestLinkIsDeletedAndCreated(t *testing.T) {
	w := newWorld(t, 2)
	left, right := w.start(0), w.start(1)
	profile := profileOf(100*ms, 3)
	profile.EchoMode = true
	left.Set([]lb.BFDSession{{Peer: address(0, 2), Interface: "r0", Profile: profile}})
	right.Set([]lb.BFDSession{{Peer: address(0, 1), Profile: profile}})
	left.awaitStatus(address(0, 2), lb.BFDUp)
	w.in(0, "ip link delete r0")
	left.await(address(0, 2), "a problem", func(s lb.BFDState) bool { return s.Status == lb.BFDDown && s.Problem != "" })
	w.in(1, "ip link add dummy99 type veth peer name dummy98") // so that r0 gets another index
	w.connect(0)
	left.awaitStatus(address(0, 2), lb.BFDUp)
	right.awaitStatus(address(0, 1), lb.BFDUp)
}

// Sessions in one VRF share the receiving sockets. In this test, an ordinary link acts as the VRF
// device.
func TestVRFIsDeletedAndCreated(t *testing.T) {
	w := newWorld(t, 2)
	left, right := w.start(0), w.start(1)
	profile, second := profileOf(100*ms, 3), netip.MustParseAddr("10.0.0.12")
	w.in(1, "ip address add 10.0.0.12/24 dev l0")
	left.Set([]lb.BFDSession{
		{Peer: address(0, 2), VRF: "r0", Profile: profile}, {Peer: second, VRF: "r0", Profile: profile}, {Peer: address6(0, 2), VRF: "r0", Profile: profile},
	})
	right.Set([]lb.BFDSession{
		{Peer: address(0, 1), Local: address(0, 2), Profile: profile},
		{Peer: address(0, 1), Local: second, Profile: profile},
		{Peer: address6(0, 1), Profile: profile},
	})
	peers := []netip.Addr{address(0, 2), second, address6(0, 2)}
	for _, peer := range peers {
		left.awaitStatus(peer, lb.BFDUp)
	}
	w.in(0, "ip link delete r0")
	for _, peer := range peers {
		left.awaitStatus(peer, lb.BFDDown)
	}
	w.in(1, "ip link add dummy99 type veth peer name dummy98") // so that r0 gets another index
	w.connect(0)
	w.in(1, "ip address add 10.0.0.12/24 dev l0")
	for _, peer := range peers {
		left.await(peer, "up without a problem", func(s lb.BFDState) bool { return s.Status == lb.BFDUp && s.Problem == "" })
	}
}

func TestHundredsOfSessions(t *testing.T) {
	const count = 300
	w := newWorld(t, 2)
	left, right := w.startMany(count, profileOf(300*ms, 10))
	for _, h := range []*host{left, right} {
		eventually(t, "all are up", func() bool { return h.up() == count })
		h.newDowns()
	}
	time.Sleep(5 * time.Second)
	if l, r := left.newDowns(), right.newDowns(); len(l)+len(r) > 0 {
		t.Errorf("%d and %d changes within five seconds without a fault", len(l), len(r))
	}
	w.in(0, "ip link set r0 down")
	for _, h := range []*host{left, right} {
		eventually(t, "all are down", func() bool { return h.up() == 0 })
	}
}

func (h *host) up() (n int) {
	for _, s := range h.States() {
		if s.Status == lb.BFDUp {
			n++
		}
	}
	return n
}

// startMany starts two hosts with many sessions between them. Each session has its own pair of
// addresses. More than 25 addresses on each side could exceed the neighbor table
// (net.ipv4.neigh.default.gc_thresh3).
func (w *world) startMany(count int, profile lb.BFDProfile) (left, right *host) {
	w.t.Helper()
	for i := range 25 {
		w.in(0, fmt.Sprintf("ip address add 10.9.0.%d/15 dev r0", 1+i))
		w.in(1, fmt.Sprintf("ip address add 10.8.0.%d/15 dev l0", 1+i))
	}
	var l, r []lb.BFDSession
	for i := range count {
		a, b := netip.AddrFrom4([4]byte{10, 9, 0, byte(1 + i%25)}), netip.AddrFrom4([4]byte{10, 8, 0, byte(1 + i/25)})
		l = append(l, lb.BFDSession{Peer: b, Local: a, Profile: profile})
		r = append(r, lb.BFDSession{Peer: a, Local: b, Profile: profile})
	}
	left, right = w.start(0), w.start(1)
	left.Set(l)
	right.Set(r)
	return left, right
}

func TestInvalidPacketsFromTheNetwork(t *testing.T) {
	w := newWorld(t, 2)
	left, right := w.start(0), w.start(1)
	left.Set([]lb.BFDSession{{Peer: address(0, 2), Profile: profileOf(300*ms, 50)}})
	right.Set([]lb.BFDSession{{Peer: address(0, 1), Profile: profileOf(300*ms, 50)}})
	left.awaitStatus(address(0, 2), lb.BFDUp)
	w.in(1, "ip address add 10.0.0.66/24 dev l0")
	left.newDowns()

	down := packet{state: stateDown, multiplier: 3, myDiscriminator: 66}
	unknown := down
	unknown.yourDiscriminator = 66
	for _, tt := range []struct {
		reason  drop
		from    netip.Addr
		ttl     int
		payload []byte
	}{
		{dropFiltered, address(0, 2), 254, down.append(nil)},
		{dropMalformed, address(0, 2), 255, down.append(nil)[:23]},
		{dropMalformed, address(0, 2), 255, nil},
		{dropMalformed, address(0, 2), 255, make([]byte, 1400)},
		{dropUnknownDiscriminator, address(0, 2), 255, unknown.append(nil)},
		{dropFiltered, netip.MustParseAddr("10.0.0.66"), 255, down.append(nil)},
	} {
		before := left.dropped(tt.reason)
		w.sendFrom(1, tt.from, tt.ttl, tt.payload)
		eventually(t, "the packet is counted as "+tt.reason.String(), func() bool { return left.dropped(tt.reason) == before+1 })
	}
	if changes := left.newDowns(); len(changes) > 0 {
		t.Errorf("the session went down: %v", changes)
	}
}

// sendFrom sends a packet to port 3784 of host 0.
func (w *world) sendFrom(host int, from netip.Addr, ttl int, payload []byte) {
	w.t.Helper()
	err := inNamespace(w.hosts[host], func() error {
		fd, err := openUDP(false)
		if err != nil {
			return err
		}
		defer unix.Close(fd)
		if err := setOptions(fd, []option{{unix.IPPROTO_IP, unix.IP_TTL, ttl}}); err != nil {
			return err
		}
		if err := unix.Bind(fd, sockaddr(netip.AddrPortFrom(from, 0), 0)); err != nil {
			return err
		}
		return sendTo(fd, payload, sockaddr(netip.AddrPortFrom(address(0, 1), singleHopPort), 0))
	})
	if err != nil {
		w.t.Fatalf("send from %s: %v", from, err)
	}
}
