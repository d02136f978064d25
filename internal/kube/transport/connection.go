package transport

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/process/wake"
)

// A connection is left before the silenceLimit if its data have no acknowledgment, while a new
// connection succeeds. The kernel of a busy API server still acknowledges, and a node that is cut
// off gets no new connection. If only packets were lost, the open requests fail, and the watches
// resume.
const (
	// patience outlasts one lost packet, which TCP repeats after 200 ms. urgentPatience outlasts
	// only a delayed acknowledgment.
	patience       = 400 * time.Millisecond
	urgentPatience = 100 * time.Millisecond
	// youth is the age before which a connection is not left early. It limits how often a network
	// that loses packets causes a change. And if a watch ends within a second, client-go lists all
	// objects again.
	youth = 3 * time.Second
)

// connector opens connections that end soon after their API server has died.
type connector struct {
	logger log.Logger
	dial   dialFunc
	// silence tells for how long the other end has acknowledged nothing. It returns 0 if no data
	// wait for that.
	silence func(net.Conn) time.Duration
	// hurried reports whether the urgentPatience applies.
	hurried func() bool
	// left is notified when a connection has been left. It may be nil.
	left wake.Signal
}

func (c connector) connect(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := c.dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	w := &watchedConn{Conn: conn, connector: c, network: network, address: address, opened: time.Now()}
	w.timer = time.AfterFunc(youth, w.check)
	w.timer.Stop()
	return w, nil
}

func (c connector) patience() time.Duration {
	if c.hurried() {
		return urgentPatience
	}
	return patience
}

// watchedConn checks the other end if a write is not followed by a read.
type watchedConn struct {
	net.Conn
	connector        connector
	network, address string
	opened           time.Time
	timer            *time.Timer
	// checking lets one check run at a time.
	checking sync.Mutex

	mu sync.Mutex
	// since is the time of the first write after the last sign of life, or zero.
	since time.Time
}

func (w *watchedConn) Write(data []byte) (int, error) {
	w.expectAnswer()
	return w.Conn.Write(data)
}

func (w *watchedConn) Read(data []byte) (int, error) {
	n, err := w.Conn.Read(data)
	w.forget()
	return n, err
}

func (w *watchedConn) expectAnswer() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if time.Since(w.opened) < youth {
		return
	}
	if w.since.IsZero() {
		w.since = time.Now()
	}
	w.timer.Reset(w.connector.patience() - time.Since(w.since))
}

func (w *watchedConn) forget() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.since = time.Time{}
	w.timer.Stop()
}

// isSilent reports whether the other end has acknowledged nothing since the write. If it has, and
// later data wait, the time begins again.
func (w *watchedConn) isSilent() bool {
	const kernelTick = 10 * time.Millisecond
	w.mu.Lock()
	defer w.mu.Unlock()
	silence := w.connector.silence(w.Conn)
	left := w.connector.patience() - time.Since(w.since)
	switch {
	case w.since.IsZero() || silence == 0:
		w.since = time.Time{}
		return false
	case left > 0:
		w.timer.Reset(left)
		return false
	case silence+kernelTick < time.Since(w.since):
		w.since = time.Now()
		w.timer.Reset(w.connector.patience())
		return false
	}
	return true
}

func (w *watchedConn) check() {
	w.checking.Lock()
	defer w.checking.Unlock()
	if !w.isSilent() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), silenceLimit)
	defer cancel()
	other, err := w.connector.dial(ctx, w.network, w.address)
	if err != nil {
		return
	}
	_ = other.Close()
	if w.isSilent() {
		level.Info(w.connector.logger).Log("msg", "API server silent, changing to a new connection")
		_ = w.Close() // for client-go, that is a normal end of its watches
		w.connector.left.Notify()
	}
}

// silenceOf asks the kernel, whose answer does not depend on when this process gets to run.
func silenceOf(conn net.Conn) (silence time.Duration) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return 0
	}
	socket, err := tcp.SyscallConn()
	if err != nil {
		return 0
	}
	_ = socket.Control(func(fd uintptr) { // it fails if the connection is closed
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		if err == nil && info.Unacked > 0 {
			silence = time.Duration(max(1, info.Last_ack_recv)) * time.Millisecond
		}
	})
	return silence
}
