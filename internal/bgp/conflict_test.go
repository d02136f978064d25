package bgp

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"

	"github.com/herald-lb/herald/internal/lb"
)

func socketBetween(local, remote string) tcpSocket {
	return tcpSocket{state: netlink.TCP_ESTABLISHED, local: netip.MustParseAddrPort(local), remote: netip.MustParseAddrPort(remote)}
}

func (s tcpSocket) boundTo(link int) tcpSocket {
	s.link = link
	return s
}

// The sockets of another program, on the node of newPipeSpeaker.
var (
	dialedByNode   = socketBetween("192.0.2.1:40000", "192.0.2.2:179")
	dialedByRouter = socketBetween("192.0.2.1:179", "192.0.2.2:40000")
	otherListener  = tcpSocket{state: netlink.TCP_LISTEN, local: netip.MustParseAddrPort("0.0.0.0:179")}
)

// socketTable stands in for the sockets of other programs.
type socketTable struct {
	mu      sync.Mutex
	sockets []tcpSocket
	err     error
}

func (t *socketTable) set(err error, sockets ...tcpSocket) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sockets, t.err = sockets, err
}

func (t *socketTable) query(q socketQuery) ([]tcpSocket, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	differs := func(want, got uint16) bool { return want != 0 && want != got }
	return slices.DeleteFunc(slices.Clone(t.sockets), func(s tcpSocket) bool {
		return q.states&(1<<s.state) == 0 || differs(q.localPort, s.local.Port()) || differs(q.remotePort, s.remote.Port())
	}), t.err
}

// besideAnotherProgram returns a speaker that has not started, on a node with these sockets.
func besideAnotherProgram(t *testing.T, sockets ...tcpSocket) (*Speaker, lb.Peer, *socketTable) {
	r := &pipeRouter{open: routerOpenWith(func(o *openParams) { o.families = bothFamilies })}
	s, peer := newPipeSpeaker(t, r.dial)
	table := &socketTable{sockets: sockets}
	s.kernel.otherSockets = table.query
	s.kernel.pathTo = func(_ lb.Peer, router netip.Addr) (path, error) {
		if router.Is6() {
			return path{local: netip.MustParseAddr("fe80::9")}, nil
		}
		return path{local: netip.MustParseAddr("192.0.2.1")}, nil
	}
	s.kernel.interfaces = func() ([]interfaceAddresses, error) {
		return []interfaceAddresses{{name: "eth0", index: 2}, {name: "none", index: 3}, {name: "red", index: 4, vrf: "red"}, {name: "eth2", index: 5, vrf: "red"}}, nil
	}
	return s, peer, table
}

func TestWhichSocketsAreASessionWithTheRouter(t *testing.T) {
	const usual, second, linkLocal = "192.0.2.2:179", "192.0.2.2:1790", "[fe80::1%none]:179"
	unnumbered := socketBetween("[fe80::9]:40000", "[fe80::1]:179")
	for name, c := range map[string]struct {
		router string
		remote lb.Remote
		socket tcpSocket
		want   bool
	}{
		"the node has dialed":                    {usual, lb.Remote{}, dialedByNode, true},
		"the router has dialed":                  {usual, lb.Remote{}, dialedByRouter, true},
		"bound to the interface":                 {usual, lb.Remote{}, dialedByNode.boundTo(2), true},
		"bound to another VRF":                   {usual, lb.Remote{}, dialedByNode.boundTo(4), false},
		"bound to an interface of another VRF":   {usual, lb.Remote{}, dialedByNode.boundTo(5), false},
		"bound to the VRF":                       {usual, lb.Remote{VRF: "red"}, dialedByNode.boundTo(4), true},
		"bound to an interface of the VRF":       {usual, lb.Remote{VRF: "red"}, dialedByRouter.boundTo(5), true},
		"outside the VRF":                        {usual, lb.Remote{VRF: "red"}, dialedByNode, false},
		"unnumbered":                             {linkLocal, lb.Remote{Interface: "none"}, unnumbered.boundTo(3), true},
		"unnumbered on another link":             {linkLocal, lb.Remote{Interface: "none"}, unnumbered.boundTo(2), false},
		"with a second daemon":                   {usual, lb.Remote{}, socketBetween("192.0.2.1:40000", second), false},
		"both use the second daemon":             {second, lb.Remote{}, socketBetween("192.0.2.1:40000", second), true},
		"only Herald uses the second daemon":     {second, lb.Remote{}, dialedByNode, false},
		"the same, and the first one has dialed": {second, lb.Remote{}, dialedByRouter, false},
		"from another address of the node":       {usual, lb.Remote{}, socketBetween("192.0.2.8:40000", usual), false},
		"with another node":                      {usual, lb.Remote{}, socketBetween("192.0.2.1:179", "192.0.2.3:40000"), false},
		"with another service of the router":     {usual, lb.Remote{}, socketBetween("192.0.2.1:40000", "192.0.2.2:443"), false},
		"a listener":                             {usual, lb.Remote{}, otherListener, false},
	} {
		s, _, _ := besideAnotherProgram(t, c.socket)
		_, found := s.kernel.otherSession(lb.Peer{Remote: c.remote}, netip.MustParseAddrPort(c.router))
		if found != c.want {
			t.Errorf("%s: found a session: %t, want %t", name, found, c.want)
		}
	}
}

func TestOtherSocketsAreThoseOfOtherProcesses(t *testing.T) {
	for _, address := range []string{"127.0.0.1:0", "[::1]:0"} {
		listener, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close()
		router := listener.Addr().(*net.TCPAddr).AddrPort()
		conn, err := net.Dial("tcp", router.String())
		if err != nil {
			t.Fatal(err)
		}
		q := socketQuery{states: connected, remotePort: router.Port()}
		if got, err := otherSockets(q); err != nil || len(got) > 0 {
			t.Errorf("with a connection of this process: %+v, %v", got, err)
		}
		want := socketBetween(conn.LocalAddr().String(), router.String())
		handOver(t, conn.(*net.TCPConn))
		got, err := otherSockets(q)
		if err != nil || len(got) != 1 {
			t.Fatalf("with a connection of another process: %+v, %v", got, err)
		}
		want.inode = got[0].inode
		want.sentNoOpen = true
		if got[0] != want {
			t.Errorf("the socket is %+v, want %+v", got[0], want)
		}
	}
}

func TestOnlyAConnectionWithAnOpenIsASession(t *testing.T) {
	shortest := strings.Repeat("\xff", 16) + "\x00\x1d\x01\x04\xfc\x00\x00\x5a\xc0\x00\x02\x01\x00"
	for name, c := range map[string]struct {
		sent   string
		closed bool
		want   bool
	}{
		"a port check":        {"", false, false},
		"a typed line":        {"show version\r\n", false, false},
		"an OPEN":             {shortest, false, true},
		"a closed connection": {shortest, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			router := startFakeRouter(t, "127.0.0.1", func(conn net.Conn) {
				_, _ = io.CopyN(conn, conn, int64(len(c.sent)))
				_, _ = io.Copy(io.Discard, conn)
			})
			conn, err := net.DialTCP("tcp", nil, net.TCPAddrFromAddrPort(router))
			if err != nil {
				t.Fatal(err)
			}
			if _, err := io.WriteString(conn, c.sent); err != nil {
				t.Fatal(err)
			}
			// The echo acknowledges the bytes.
			if _, err := io.CopyN(io.Discard, conn, int64(len(c.sent))); err != nil {
				t.Fatal(err)
			}
			if c.closed {
				_ = conn.CloseWrite()
			}
			handOver(t, conn)
			_, found := newSpeaker(t).kernel.otherSession(peerAt("tor", router), router)
			if found != c.want {
				t.Errorf("found a session: %t, want %t", found, c.want)
			}
		})
	}
}

// No session is taken from a program only because the kernel does not say what it has sent.
func TestAConnectionWithoutCountersMayHaveSentAnOpen(t *testing.T) {
	for name, c := range map[string]struct {
		attributes []byte
		want       bool
	}{
		"no tcp_info":       {nil, false},
		"that of Linux 4.0": {nl.NewRtAttr(netlink.INET_DIAG_INFO, make([]byte, 120)).Serialize(), false},
		"that of Linux 4.1": {nl.NewRtAttr(netlink.INET_DIAG_INFO, make([]byte, 136)).Serialize(), true},
	} {
		got := decodeSocket(slices.Concat(make([]byte, 72), c.attributes))
		if got.sentNoOpen != c.want {
			t.Errorf("%s: sentNoOpen is %t, want %t", name, got.sentNoOpen, c.want)
		}
	}
}

// An operator checks the router's port from the node while the session is down.
func TestAPortCheckDoesNotKeepTheSessionDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, peer, table := besideAnotherProgram(t)
		peer.ASN++ // a typo
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		time.Sleep(2 * predecessorOverlap)
		check := dialedByNode
		check.sentNoOpen = true
		table.set(nil, check)
		time.Sleep(5 * time.Minute)
		peer.ASN--
		s.Set([]lb.Session{{Peer: peer}})
		wantSessionSoon(t, s)
	})
}

// handOver leaves a connection to another process, which ends with the test.
func handOver(t *testing.T, conn *net.TCPConn) {
	t.Helper()
	defer conn.Close()
	file, err := conn.File()
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	other := exec.CommandContext(t.Context(), "sleep", "600")
	other.Stdin = file
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = other.Wait() })
}

func TestASessionStaysWithTheOtherProgramWhileItIsAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, peer, table := besideAnotherProgram(t, dialedByNode)
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		for _, step := range []struct {
			sockets []tcpSocket
			err     error
			want    string
		}{
			{[]tcpSocket{dialedByNode}, nil, "has a session with the router, from 192.0.2.1"},
			{nil, nil, "restart the speaker"},
			{[]tcpSocket{dialedByRouter}, nil, "has a session"},
			{nil, errors.New("no netlink"), "had a session"},
		} {
			table.set(step.err, step.sockets...)
			time.Sleep(time.Hour)
			wantWaiting(t, s, step.want)
		}
		table.set(nil)
		peer.HoldTime += time.Second
		s.Set([]lb.Session{{Peer: peer}})
		time.Sleep(time.Minute)
		wantWaiting(t, s, "had a session")

		peer.SourceAddress = netip.MustParseAddr("192.0.2.8")
		s.Set([]lb.Session{{Peer: peer}})
		wantSessionSoon(t, s)
	})
}

func TestASpeakerFollowsAPredecessorThatEndsLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, peer, table := besideAnotherProgram(t, dialedByNode)
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		time.Sleep(3 * time.Second)
		wantWaiting(t, s, "from 192.0.2.1")
		table.set(nil)
		wantSessionSoon(t, s)
	})
}

func TestEachAttemptLooksForTheOtherProgram(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, peer, table := besideAnotherProgram(t)
		s.kernel.dial = func(context.Context, lb.Peer, netip.AddrPort) (net.Conn, error) { return nil, os.ErrDeadlineExceeded }
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		time.Sleep(time.Minute)
		table.set(nil, dialedByNode)
		time.Sleep(time.Minute)
		wantWaiting(t, s, "has a session")
	})
}

func TestADoubtIsReportedAndEndsNoSession(t *testing.T) {
	for doubt, err := range map[string]error{errPortInUse.Error(): nil, "no netlink": errors.New("no netlink")} {
		synctest.Test(t, func(t *testing.T) {
			s, peer, table := besideAnotherProgram(t)
			table.set(err, otherListener, socketBetween("192.0.2.1:179", "192.0.2.3:40000"))
			s.Set([]lb.Session{{Peer: peer}})
			run(t, s)
			for _, want := range []string{doubt, ""} {
				time.Sleep(doubtInterval + time.Second)
				if st := s.States()[0]; st.Status != lb.Established || st.Doubt != want {
					t.Errorf("the state is %+v, want an established session with the doubt %q", st, want)
				}
				table.set(nil)
			}
		})
	}
}

func TestAPassiveSessionLeavesTheRoutersConnectionsAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, peer, table := besideAnotherProgram(t, dialedByNode)
		peer.Passive = true
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		time.Sleep(time.Minute)
		for range 2 { // while the other program has its session, and while it restarts
			node, router := net.Pipe()
			s.session("tor").offer(node)
			if n, err := router.Read(make([]byte, 1)); err == nil {
				t.Fatalf("the router has received %d bytes", n)
			}
			table.set(nil)
		}
	})
}

func TestTheListenerTakesThePortOnlyFromAPredecessor(t *testing.T) {
	for inUseFor, want := range map[time.Duration]bool{3 * time.Second: true, time.Minute: false} {
		synctest.Test(t, func(t *testing.T) {
			s, peer, _ := besideAnotherProgram(t)
			start := time.Now()
			var taken atomic.Bool
			s.kernel.listen = func(listenerKey, []caller, []net.Listener) (net.Listener, error) {
				if time.Since(start) < inUseFor {
					return nil, errPortInUse
				}
				taken.Store(true)
				return nil, errors.New("pipes have no listener")
			}
			peer.Passive = true
			s.Set([]lb.Session{{Peer: peer}})
			run(t, s)
			time.Sleep(time.Hour)
			if taken.Load() != want {
				t.Errorf("the port was in use for %s; taken: %t, want %t", inUseFor, taken.Load(), want)
			}
		})
	}
}

// The router's address is not known when the session starts. The speaker must check for a conflict
// as soon as the router has advertised itself.
func TestUnnumberedSessionWaitsForAConflictingSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, peer, table := besideAnotherProgram(t, socketBetween("[fe80::9]:40000", "[fe80::1]:179").boundTo(3))
		peer.Address, peer.Interface = netip.Addr{}, "none"
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		synctest.Wait()
		s.session("tor").routers.add(netip.MustParseAddr("fe80::1%none"))
		time.Sleep(time.Minute)
		wantWaiting(t, s, "from fe80::9")
		table.set(nil)
		time.Sleep(time.Hour)
		wantWaiting(t, s, "had a session")
	})
}

// Even a session with bfdStrict looks for another program before it lets BFD start.
func TestSessionIsWithheldWhileAnotherProgramHasIt(t *testing.T) {
	for name, strict := range map[string]bool{"without bfdStrict": false, "with bfdStrict": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, peer, table := besideAnotherProgram(t, dialedByNode)
				peer.BFD, peer.BFDStrict = &lb.BFDProfile{}, strict
				s.Set([]lb.Session{{Peer: peer}})
				run(t, s)
				time.Sleep(2 * maxPathWait)
				wantWaiting(t, s, "has a session")
				if !s.States()[0].Withheld {
					t.Error("the session is not withheld")
				}
				table.set(nil)
				time.Sleep(time.Hour)
				if !s.States()[0].Withheld {
					t.Error("the session is not withheld while the other program is away")
				}
			})
		})
	}
}

// wantWaiting checks that the speaker has sent nothing, and gives this text as the cause.
func wantWaiting(t *testing.T, s *Speaker, text string) {
	t.Helper()
	st := s.States()[0]
	waits := st.Status == lb.Idle && st.DownReason == lb.ConflictingSession && st.Messages.TotalSent == 0
	if !waits || !strings.Contains(st.LastError, text) {
		t.Fatalf("the state is %+v, want a conflict with %q", st, text)
	}
}

func wantSessionSoon(t *testing.T, s *Speaker) {
	t.Helper()
	time.Sleep(2 * conflictInterval)
	if st := s.States()[0]; st.Status != lb.Established {
		t.Errorf("the state is %+v, want an established session", st)
	}
}
