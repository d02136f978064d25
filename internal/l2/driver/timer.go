package driver

import (
	"fmt"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// timer is a kernel timer: see timerfd_create(2). It saves CPU time: its expiry wakes one thread,
// whereas a timer of the Go runtime wakes three threads, one of them twice.
type timer struct {
	// file owns the timer's descriptor. Closing it ends run.
	file *os.File
	// conn lets the Go runtime wait for the descriptor without reading it.
	conn syscall.RawConn
}

func newTimer() (timer, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return timer{}, fmt.Errorf("create timer: %w", err)
	}
	file := os.NewFile(uintptr(fd), "timer")
	conn, err := file.SyscallConn()
	return timer{file, conn}, err
}

func (t timer) close() { _ = t.file.Close() }

// set makes the timer expire once, after the given time.
func (t timer) set(after time.Duration) {
	next := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(max(after, 1)))} // zero would stop the timer
	_ = t.conn.Control(func(fd uintptr) { _ = unix.TimerfdSettime(int(fd), 0, &next, nil) })
}

// run calls tick at once, and each time the timer expires, until the timer is closed. It never
// reads the timer: the runtime reports each expiry once, and setting the timer clears it.
func (t timer) run(tick func()) {
	_ = t.conn.Read(func(uintptr) (done bool) {
		tick()
		return false
	})
}
