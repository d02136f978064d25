package lab

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	steadyStreams = 8
	// burstStreams is so high that their initial windows fill the default queue at once.
	burstStreams = 32
	// burstInterval is not in step with the timers of other programs.
	burstInterval = 937 * time.Millisecond
	chunkSize     = 64 << 10
)

// transfer sends bulk data to a node, like a backup. The sender is behind a router: on the LAN, its
// kernel would count the queue of the switch as its own, and keep it short.
type transfer struct {
	lab  *Lab
	load Load
	sink net.Listener
}

func (l *Lab) newTransfer(ctx context.Context, node Host, load Load) (transfer, error) {
	address := AddressesOf(node).V4
	if l.families == IPv6Only {
		address = AddressesOf(node).V6
	}
	sink, err := l.Listen(ctx, node, "tcp", netip.AddrPortFrom(address, 0).String())
	return transfer{lab: l, load: load, sink: sink}, err
}

// run returns when the context has ended, and all sockets are closed.
func (t transfer) run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	streams := steadyStreams
	if t.load.Bursts {
		streams = burstStreams
	}
	for range streams {
		running.Go(func() {
			for pause(ctx, 100*time.Millisecond) {
				_ = t.send(ctx) // the node may be off; BusyLink notices if the traffic stays away
			}
		})
	}
	context.AfterFunc(ctx, func() { _ = t.sink.Close() })
	for {
		conn, err := t.sink.Accept()
		if err != nil {
			return
		}
		running.Go(func() { discard(ctx, conn.(*net.TCPConn)) })
	}
}

// send uses one connection until it fails. A burst of all streams is twice as large as the queue.
func (t transfer) send(ctx context.Context) error {
	conn, err := t.lab.Dial(ctx, Far2, "tcp", t.sink.Addr().String())
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	err = setOptions(conn.(*net.TCPConn), func(fd int) error {
		return errors.Join(
			// The default of the machine may be BBR, which avoids queues.
			unix.SetsockoptString(fd, unix.IPPROTO_TCP, unix.TCP_CONGESTION, "cubic"),
			// After a reboot of the node, a new connection is quicker than TCP's backoff.
			unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, 5000),
			// The traffic must end with the socket.
			unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1}),
		)
	})
	data := make([]byte, chunkSize)
	if t.load.Bursts {
		data = make([]byte, 2*t.load.queueBytes()/burstStreams)
	}
	for err == nil {
		if t.load.Bursts {
			pause(ctx, time.Until(time.Now().Truncate(burstInterval).Add(burstInterval)))
		}
		_, err = conn.Write(data)
	}
	return err
}

func discard(ctx context.Context, conn *net.TCPConn) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	err := setOptions(conn, func(fd int) error { // saves a wake-up for each packet
		return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVLOWAT, chunkSize)
	})
	buffer := make([]byte, 2*chunkSize)
	for err == nil {
		_, err = conn.Read(buffer)
	}
}

func setOptions(conn syscall.Conn, set func(fd int) error) error {
	socket, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	failure := socket.Control(func(fd uintptr) { err = set(int(fd)) })
	return errors.Join(failure, err)
}
