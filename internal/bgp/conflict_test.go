package bgp

import (
	"errors"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/herald-lb/herald/internal/lb"
)

func TestIsSession(t *testing.T) {
	router, otherPort := netip.MustParseAddrPort("10.0.0.1:179"), netip.MustParseAddrPort("10.0.0.1:1790")
	unnumbered := netip.MustParseAddrPort("[fe80::1%eth1]:179")
	for _, c := range []struct {
		name          string
		router        netip.AddrPort
		local, remote string
		want          bool
	}{
		{"connection to the router", router, "10.0.0.9:40000", "10.0.0.1:179", true},
		{"connection to a router on its configured port 1790", otherPort, "10.0.0.9:40000", "10.0.0.1:1790", true},
		{"connection from a BGP program on the router", router, "10.0.0.9:179", "10.0.0.1:40000", false},
		{"connection to another BGP program on the router", router, "10.0.0.9:40000", "10.0.0.1:1790", false},
		{"connection to an unnumbered router", unnumbered, "[fe80::9]:40000", "[fe80::1]:179", true},
		{"connection from another address of the node", router, "10.0.0.8:40000", "10.0.0.1:179", false},
		{"connection to another router", router, "10.0.0.9:40000", "10.0.0.2:179", false},
		{"connection to another service of the router", router, "10.0.0.9:40000", "10.0.0.1:443", false},
		{"connection to port 179 when port 1790 is configured", otherPort, "10.0.0.9:40000", "10.0.0.1:179", false},
	} {
		own := netip.MustParseAddr("10.0.0.9")
		if c.router == unnumbered {
			own = netip.MustParseAddr("fe80::9")
		}
		local, remote := netip.MustParseAddrPort(c.local), netip.MustParseAddrPort(c.remote)
		socket := &netlink.Socket{State: netlink.TCP_ESTABLISHED, ID: netlink.SocketID{
			Source: local.Addr().AsSlice(), SourcePort: local.Port(), Destination: remote.Addr().AsSlice(), DestinationPort: remote.Port(),
		}}
		if got := isSession(socket, own, c.router); got != c.want {
			t.Errorf("%s: %t, want %t", c.name, got, c.want)
		}
		socket.State = netlink.TCP_TIME_WAIT
		if isSession(socket, own, c.router) {
			t.Errorf("%s: true for a closed connection", c.name)
		}
	}
}

func TestSessionWaitsForAConflictingSession(t *testing.T) {
	router := startFakeRouter(t, "127.0.0.2", readOnly)
	s := newSpeaker(t)
	var removed atomic.Bool
	s.kernel.findConflict = func(lb.Peer, netip.AddrPort) (netip.Addr, error) {
		if removed.Load() {
			return netip.Addr{}, errors.New("netlink is not available")
		}
		return netip.MustParseAddr("127.0.0.1"), nil
	}
	s.Set([]lb.Session{{Peer: peerAt("tor", router)}})
	run(t, s)
	st := awaitState(t, s, "tor", down(lb.ConflictingSession))
	if st.Status != lb.Idle || !strings.Contains(st.LastError, "another program on this node has a session with the router, from 127.0.0.1") {
		t.Errorf("the state is %+v", st)
	}
	if n := st.Messages.TotalSent; n != 0 {
		t.Errorf("the router received %d messages", n)
	}
	removed.Store(true)
	awaitState(t, s, "tor", established(0))
}

func TestFindConflict(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	router := listener.Addr().(*net.TCPAddr).AddrPort()
	find := func(p lb.Peer) netip.Addr {
		t.Helper()
		from, err := findConflict(p, router)
		if err != nil {
			t.Fatal(err)
		}
		return from
	}
	if from := find(lb.Peer{}); from.IsValid() {
		t.Errorf("without a connection: found a conflict from %s", from)
	}
	conn, err := net.Dial("tcp", router.String())
	if err != nil {
		t.Fatal(err)
	}
	if from := find(lb.Peer{}); from != netip.MustParseAddr("127.0.0.1") {
		t.Errorf("with a connection: found a conflict from %s", from)
	}
	if from := find(lb.Peer{Remote: lb.Remote{VRF: "lo"}}); from.IsValid() {
		t.Errorf("with a connection that is not bound to the device: found a conflict from %s", from)
	}
	conn.Close()
	if from := find(lb.Peer{}); from.IsValid() {
		t.Errorf("with a closed connection: found a conflict from %s", from)
	}
}

// The router's address is not known when the session starts. The speaker must check for a conflict as soon as the router has advertised itself.
func TestUnnumberedSessionWaitsForAConflictingSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &pipeRouter{open: routerOpenWith(func(o *openParams) { o.families = bothFamilies })}
		s, peer := newPipeSpeaker(t, r.dial)
		router := netip.MustParseAddr("fe80::1%none")
		var removed atomic.Bool
		s.kernel.findConflict = func(_ lb.Peer, to netip.AddrPort) (netip.Addr, error) {
			if removed.Load() || to.Addr() != router {
				return netip.Addr{}, nil
			}
			return netip.MustParseAddr("fe80::9"), nil
		}
		peer.Address, peer.Interface = netip.Addr{}, "none"
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		synctest.Wait()
		s.session("tor").routers.add(router)
		time.Sleep(time.Minute)
		wantSessionOnlyAfterTheConflict(t, s, &removed)
	})
}

// BFD may stay down because the router has stopped using it. Without bfdStrict, the session then continues without BFD. In both modes, the
// session must still wait until the conflicting session has ended.
func TestSessionKeepsWaitingForAConflictingSessionAfterBFDFails(t *testing.T) {
	for name, strict := range map[string]bool{"without bfdStrict": false, "with bfdStrict": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := &pipeRouter{open: routerOpen}
				s, peer := newPipeSpeaker(t, r.dial)
				var removed atomic.Bool
				s.kernel.findConflict = func(lb.Peer, netip.AddrPort) (netip.Addr, error) {
					if removed.Load() {
						return netip.Addr{}, nil
					}
					return netip.MustParseAddr("192.0.2.1"), nil
				}
				peer.BFD, peer.BFDStrict = &lb.BFDProfile{}, strict
				s.Set([]lb.Session{{Peer: peer}})
				run(t, s)
				s.PathUp("tor")
				time.Sleep(time.Second)
				s.PathDown("tor", "Control Detection Time Expired")
				time.Sleep(2 * maxPathWait)
				if strict {
					s.PathUp("tor")
				}
				time.Sleep(2 * conflictInterval)
				wantSessionOnlyAfterTheConflict(t, s, &removed)
			})
		})
	}
}

// wantSessionOnlyAfterTheConflict checks that the speaker has sent nothing. It then ends the conflict by setting the flag "removed",
// and checks that the session is established.
func wantSessionOnlyAfterTheConflict(t *testing.T, s *Speaker, removed *atomic.Bool) {
	t.Helper()
	if st := s.States()[0]; st.DownReason != lb.ConflictingSession || st.Messages.TotalSent != 0 {
		t.Errorf("while the other program has a session, the state is %+v", st)
	}
	removed.Store(true)
	time.Sleep(2 * conflictInterval)
	if st := s.States()[0]; st.Status != lb.Established {
		t.Errorf("after the other program has gone, the state is %+v", st)
	}
}
