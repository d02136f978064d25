package webhook

import (
	"errors"
	"net"
	"time"

	"golang.org/x/sys/unix"
)

func threadTime() time.Duration {
	var usage unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_THREAD, &usage) // cannot fail with these arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// limitWaiting limits how many connections may wait until the program accepts them. The kernel
// ignores further connection attempts, and the clients retry after a second.
func limitWaiting(l *net.TCPListener, limit int) error {
	socket, err := l.SyscallConn()
	if err != nil {
		return err
	}
	var failure error
	err = socket.Control(func(fd uintptr) { failure = unix.Listen(int(fd), limit) })
	return errors.Join(err, failure)
}
