package forwarder

import (
	"os"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// cable returns both ends of a connection that preserves packet boundaries.
func cable(t *testing.T) (near, far *os.File) {
	t.Helper()
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	near, far = os.NewFile(uintptr(fds[0]), "near"), os.NewFile(uintptr(fds[1]), "far")
	t.Cleanup(func() { near.Close(); far.Close() })
	return near, far
}

func TestForwardDeliversEachCopy(t *testing.T) {
	sender, from := cable(t)
	to, receiver := cable(t)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		forward(from, to, Delivery{{}, {Jitter: time.Millisecond}})
	}()
	for _, packet := range []string{"a", "b"} {
		if _, err := sender.WriteString(packet); err != nil {
			t.Fatal(err)
		}
	}
	received := make([]string, 4)
	for i := range received {
		buffer := make([]byte, 10)
		n, err := receiver.Read(buffer)
		if err != nil {
			t.Fatal(err)
		}
		received[i] = string(buffer[:n])
	}
	if slices.Sort(received); !slices.Equal(received, []string{"a", "a", "b", "b"}) {
		t.Errorf("got %q", received)
	}
	from.Close()
	<-ended
}
