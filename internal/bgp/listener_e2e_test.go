//go:build e2e

package bgp

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
)

func passivePeer(address string) lb.Peer {
	p := routerPeer(address)
	p.Passive = true
	return p
}

func TestFRRThatOnlyConnects(t *testing.T) {
	const neighbor = " neighbor %[1]s remote-as 64500\n neighbor %[1]s timers connect 1\n address-family ipv6 unicast\n neighbor %[1]s activate\n exit-address-family\n"
	for _, c := range []struct {
		name, node, router, options string
		change                      func(*lb.Peer)
	}{
		{"IPv4", "192.0.2.1", "192.0.2.2", "", func(*lb.Peer) {}},
		{"IPv4 with password and ttlSecurity", "192.0.2.1", "192.0.2.2", " neighbor %[1]s password secret\n neighbor %[1]s ttl-security hops 1\n", func(p *lb.Peer) {
			p.Password, p.TTLSecurity = "secret", true
		}},
		{"IPv6", "2001:db8::1", "2001:db8::2", "", func(*lb.Peer) {}},
		{"IPv6 with password and ttlSecurity", "2001:db8::1", "2001:db8::2", " neighbor %[1]s password secret\n neighbor %[1]s ttl-security hops 1\n", func(p *lb.Peer) {
			p.Password, p.TTLSecurity = "secret", true
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := startFRROnPort(t, "0", fmt.Sprintf(neighbor+c.options, c.node))
			p := passivePeer(c.router)
			c.change(&p)
			s, _ := start(t, lb.Session{Peer: p, Routes: []lb.Route{plain4, rich6}})
			awaitState(t, s, "tor", established(1))
			f.await("show bgp summary", "64500")
		})
	}
}

func TestUnnumberedFRRThatOnlyConnects(t *testing.T) {
	startFRROnPort(t, "0", unnumberedFRR+" neighbor lan1 timers connect 1\n")
	p := passivePeer("::")
	p.Address, p.Interface = netip.Addr{}, "lan0"
	s, _ := start(t, lb.Session{Peer: p, Routes: []lb.Route{plain4, rich6}})
	awaitState(t, s, "tor", established(2))
}

// Both sides connect at the same time, again and again.
func TestFRRThatAlsoConnects(t *testing.T) {
	f := startFRR(t, " neighbor 192.0.2.1 remote-as 64500\n neighbor 192.0.2.1 timers connect 1\n")
	s, _ := start(t, lb.Session{Peer: passivePeer("192.0.2.2"), Routes: []lb.Route{plain4}})
	for range 5 {
		since := awaitState(t, s, "tor", established(1)).Since
		f.await("show bgp ipv4 unicast", "198.51.100.1/32")
		f.vtysh("clear bgp *")
		awaitState(t, s, "tor", func(st lb.SessionState) bool { return established(1)(st) && st.Since != since })
	}
}

func TestOtherHostsAreDisconnected(t *testing.T) {
	startFRROnPort(t, "0", " neighbor 192.0.2.1 remote-as 64500\n neighbor 192.0.2.1 timers connect 1\n")
	s, stop := start(t, lb.Session{Peer: passivePeer("192.0.2.2")})
	awaitState(t, s, "tor", established(0))
	conn, err := net.Dial("tcp", "192.0.2.1:179") // from 192.0.2.1
	if err == nil {
		_, err = conn.Read(make([]byte, 1))
	}
	if !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("an unknown host got the error %v, want a reset", err)
	}
	stop()
	if l, err := net.Listen("tcp4", ":179"); err != nil {
		t.Errorf("after the speaker has stopped, the port is in use: %v", err)
	} else {
		l.Close()
	}
}

func TestPortThatAnotherProgramUses(t *testing.T) {
	startFRR(t, " neighbor 192.0.2.1 remote-as 64500\n")
	other, err := net.Listen("tcp4", ":179")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	p := passivePeer("192.0.2.2")
	s, _ := start(t, lb.Session{Peer: p})
	st := awaitState(t, s, "tor", func(st lb.SessionState) bool { return established(0)(st) && st.ListenProblem != "" })
	if want := "another program on the node listens on TCP port 179"; st.ListenProblem != want {
		t.Errorf("the problem is %q, want %q", st.ListenProblem, want)
	}
	other.Close()
	awaitState(t, s, "tor", func(st lb.SessionState) bool { return established(0)(st) && st.ListenProblem == "" })
}

func TestListenerWithoutPermission(t *testing.T) {
	runtime.LockOSThread() // never unlocked: the thread loses its capabilities, so it must end with the test
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var none [2]unix.CapUserData
	if err := unix.Capset(&header, &none[0]); err != nil {
		t.Fatal(err)
	}
	_, err := listen(listenerKey{}, nil, nil)
	if err == nil || !strings.Contains(err.Error(), "NET_BIND_SERVICE") {
		t.Errorf("the error is %v", err)
	}
}

// The router's kernel forgets the connection, and the router connects again.
func TestRouterThatLostPower(t *testing.T) {
	connections := make(chan *net.TCPConn, 10)
	router := startFakeRouter(t, "127.0.0.9", func(conn net.Conn) {
		if from, err := establish(conn, routerOpen); err == nil {
			connections <- conn.(*net.TCPConn)
			_, _ = io.Copy(io.Discard, from)
		}
	})
	p := peerAt("tor", router)
	p.Passive = true
	s, _ := start(t, lb.Session{Peer: p})
	before := awaitState(t, s, "tor", established(0))
	forget(t, <-connections)

	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 9)}}
	conn, err := dialer.Dial("tcp", "127.0.0.1:179")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := establish(conn, routerOpen); err != nil {
		t.Fatal(err)
	}
	st := awaitState(t, s, "tor", func(st lb.SessionState) bool { return established(0)(st) && st.Since != before.Since })
	if !strings.Contains(st.LastError, "reset the connection") {
		t.Errorf("the last error is %q", st.LastError)
	}
}

// forget removes a connection from the kernel without sending a packet to the other side: see
// TCP_REPAIR in linux/tcp.h.
func forget(t *testing.T, conn *net.TCPConn) {
	t.Helper()
	socket, err := conn.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	var optionErr error
	err = socket.Control(func(fd uintptr) { optionErr = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_REPAIR, 1) })
	if err := errors.Join(err, optionErr, conn.Close()); err != nil {
		t.Fatal(err)
	}
}
