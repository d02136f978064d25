package podnetwork

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"syscall"
)

// knockPort is the port of the discard service (RFC 863). It is closed nearly everywhere, so the
// kernel answers and no program notices.
const knockPort = 9

// knocker finds out whether addresses answer TCP. A refusal is an answer.
type knocker struct {
	running sync.WaitGroup

	mu       sync.Mutex
	answered []netip.Addr
}

// knock does not block.
func (k *knocker) knock(ctx context.Context, to netip.Addr) {
	k.running.Go(func() {
		dialer := net.Dialer{Timeout: answerTime}
		conn, err := dialer.DialContext(ctx, "tcp", netip.AddrPortFrom(to, knockPort).String())
		if err == nil {
			_ = conn.Close()
		}
		if err == nil || errors.Is(err, syscall.ECONNREFUSED) {
			k.mu.Lock()
			defer k.mu.Unlock()
			k.answered = append(k.answered, to)
		}
	})
}

// takeAnswers returns the addresses that have answered since the last call.
func (k *knocker) takeAnswers() []netip.Addr {
	k.mu.Lock()
	defer k.mu.Unlock()
	answered := k.answered
	k.answered = nil
	return answered
}
