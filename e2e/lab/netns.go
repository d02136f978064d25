package lab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// inNamespace runs a function on a thread in a network namespace. Sockets that the function opens
// stay in that namespace, even if other threads use them later. The function must not start
// goroutines that open sockets.
func inNamespace(ns string, run func() error) error {
	return startInNamespace(ns, func(func()) error { return run() })
}

// startInNamespace is like inNamespace, but the function can leave the namespace early.
func startInNamespace(ns string, run func(leave func()) error) error {
	target, err := os.Open(netnsFile(ns))
	if err != nil {
		return fmt.Errorf("open network namespace: %w", err)
	}
	defer target.Close()
	done := make(chan error, 1)
	go func() { done <- runInNamespace(target, run) }()
	return <-done
}

// runInNamespace must run on a new goroutine. If the thread cannot return to its old namespace, the
// thread stays locked, and the Go runtime ends the thread together with the goroutine.
func runInNamespace(target *os.File, run func(leave func()) error) error {
	runtime.LockOSThread()
	original, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return err
	}
	defer original.Close()
	if err := unix.Setns(int(target.Fd()), unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("enter network namespace %s: %w", target.Name(), err)
	}
	leave := sync.OnceFunc(func() {
		if unix.Setns(int(original.Fd()), unix.CLONE_NEWNET) == nil {
			runtime.UnlockOSThread()
		}
	})
	defer leave()
	return run(leave)
}

// Inside runs a function on a thread in the network namespace of a host, for sockets that Dial and
// Listen cannot open. The function must not start goroutines that open sockets.
func (l *Lab) Inside(host Host, run func() error) error {
	return inNamespace(namespace(l.Name, host), run)
}

// Dial connects from a host. The address must be an IP address and port: a name lookup could open
// sockets in another namespace.
func (l *Lab) Dial(ctx context.Context, host Host, network, address string) (conn net.Conn, err error) {
	for range 3 { // the source port may be in use by a listening program
		conn, err = dialOnce(ctx, namespace(l.Name, host), network, address)
		if !errors.Is(err, unix.EADDRINUSE) {
			break
		}
	}
	return conn, err
}

// dialOnce leaves the namespace as soon as the socket exists. A goroutine that waits on a locked
// thread needs two switches of threads, and a busy machine then cannot keep up with the probes.
func dialOnce(ctx context.Context, ns, network, address string) (conn net.Conn, err error) {
	err = startInNamespace(ns, func(leave func()) error {
		d := net.Dialer{Control: func(_, _ string, socket syscall.RawConn) error {
			leave()
			return reuseAddress(socket)
		}}
		if strings.HasPrefix(network, "tcp") {
			d.LocalAddr = &net.TCPAddr{Port: nextSourcePort()} // with a fixed port, the dialer opens no second socket
		}
		conn, err = d.DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// sourcePorts counts the connections. Its start value comes from the clock, so that a new process
// does not reuse the ports of earlier processes.
var sourcePorts atomic.Int64

func init() { sourcePorts.Store(time.Now().UnixMilli() * 2 / 5) }

// firstSourcePort is above the ports of Herald and Kubernetes. A test that drops the packets of
// such a port drops them in both directions.
const firstSourcePort = 16384

// nextSourcePort returns the source ports in turn. With up to 400 connections per second, no port
// is reused within two minutes. The kernel would reuse some ports after 20 seconds, and a reused
// port can make a connection fail. If a connection reaches a node before kube-proxy knows the
// Service address, conntrack misroutes all connections from that source port to that address for
// two minutes.
func nextSourcePort() int {
	return firstSourcePort + int(sourcePorts.Add(1)%(65536-firstSourcePort))
}

// reuseAddress allows connections from one port to several addresses.
func reuseAddress(socket syscall.RawConn) (err error) {
	failure := socket.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEADDR, 1) })
	return errors.Join(failure, err)
}

// DialFrom returns a function that dials from the given host. http.Transport and probes use it.
func (l *Lab) DialFrom(host Host) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		return l.Dial(ctx, host, network, address)
	}
}

// Listen opens a listener on a host.
func (l *Lab) Listen(ctx context.Context, host Host, network, address string) (listener net.Listener, err error) {
	err = inNamespace(namespace(l.Name, host), func() error {
		var c net.ListenConfig
		listener, err = c.Listen(ctx, network, address)
		return err
	})
	return listener, err
}
