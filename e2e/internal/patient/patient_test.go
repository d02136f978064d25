package patient

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/e2e/internal/must"
)

// server imitates the lab's web server on loopback.
type server struct {
	*httptest.Server
	// silence holds back all answers while it is locked.
	silence sync.RWMutex
	// conns has the accepted connections as keys.
	conns sync.Map
}

func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/node":
		s.send(w, "node1")
	case "/client":
		s.send(w, r.RemoteAddr)
	case "/clock":
		for r.Context().Err() == nil {
			s.send(w, time.Now().Format(time.RFC3339Nano))
			w.(http.Flusher).Flush()
			time.Sleep(10 * time.Millisecond)
		}
	}
}

func (s *server) send(w http.ResponseWriter, line string) {
	s.silence.RLock()
	defer s.silence.RUnlock()
	fmt.Fprintln(w, line)
}

func (s *server) resetAll(t *testing.T) {
	for conn := range s.conns.Range {
		must.Succeed(t, conn.(*net.TCPConn).SetLinger(0))
		must.Succeed(t, conn.(*net.TCPConn).Close())
	}
}

// open returns a server with one client of each kind.
func open(t *testing.T) (*server, *Clients) {
	s := &server{}
	s.Server = httptest.NewUnstartedServer(s)
	s.Config.ConnState = func(conn net.Conn, _ http.ConnState) { s.conns.Store(conn, true) }
	s.Start()
	t.Cleanup(s.Close)
	clients := must.Get(Open(t.Context(), Options{
		Dial:      new(net.Dialer).DialContext,
		Addresses: []netip.AddrPort{netip.MustParseAddrPort(s.Listener.Addr().String())},
		Kinds:     Kinds,
		Count:     1,
	}))(t)
	t.Cleanup(clients.Close)
	return s, clients
}

func await(t *testing.T, clients *Clients, done func(Connections) bool) {
	t.Helper()
	deadline := time.Now().Add(time.Minute)
	for !done(clients.Connections()) {
		if time.Now().After(deadline) {
			t.Fatalf("the connections stay at: %s", clients.Connections())
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func TestClientsHangUntilTheServerAnswersAgain(t *testing.T) {
	s, clients := open(t)
	s.silence.Lock()
	fault := time.Now()
	clients.Wake()
	time.Sleep(2 * busyPause)
	hanging := clients.Connections().To("node1").Hanging(fault)
	s.silence.Unlock()
	if len(hanging) != len(Kinds) {
		t.Errorf("only these hang: %s", hanging)
	}
	await(t, clients, func(all Connections) bool { return len(all.Hanging(fault)) == 0 })
	clients.Close()
	if ended := clients.Connections().Ended(); len(ended) > 0 {
		t.Errorf("these have ended: %s", ended)
	}
	if delay := clients.Connections().LongestDelay(fault); delay < busyPause/2 {
		t.Errorf("the longest delay is only %s", delay)
	}
	if delay := clients.Connections().LongestDelay(time.Now()); delay != 0 {
		t.Errorf("an earlier delay of %s counts", delay)
	}
}

func TestAnIdleClientNoticesAResetAtItsNextRequest(t *testing.T) {
	s, clients := open(t)
	s.resetAll(t)
	await(t, clients, func(all Connections) bool { return len(all.Ended()) >= 2 })
	if early := clients.Connections().OfKind(Idle).Ended(); len(early) > 0 {
		t.Errorf("ended without a request: %s", early)
	}
	clients.Wake()
	await(t, clients, func(all Connections) bool { return len(all.Where(Connection.Reset)) == 3 })
}

func TestClientsSendNoKeepalives(t *testing.T) {
	_, clients := open(t)
	for _, c := range clients.all {
		socket := must.Get(c.conn.SyscallConn())(t)
		must.Succeed(t, socket.Control(func(fd uintptr) {
			on, err := unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_KEEPALIVE)
			if on != 0 || err != nil {
				t.Errorf("SO_KEEPALIVE is %d, error %v", on, err)
			}
		}))
	}
}
