package arping

import (
	"net/netip"
	"runtime"
	"sync/atomic"
	"time"
)

// Requests describes ARP requests for several targets in turn.
type Requests struct {
	Link string
	// Senders are the sender addresses, used in turn. A reply is matched to its request by the
	// sender address.
	Senders  []netip.Addr
	Targets  []netip.Addr
	Interval time.Duration
	Duration time.Duration
}

// Latencies is the result for one target: the latency of each reply, and the number of requests
// without a reply.
type Latencies struct {
	Target netip.Addr
	Took   []time.Duration
	Lost   int
}

// MeasureLatencies sends the requests, and returns the latencies of each target. A request counts
// as lost if it still has no reply when the same sender sends the next request for the same target.
func MeasureLatencies(r Requests) ([]Latencies, error) {
	s, err := open(r.Link, opReply, replyTimeout)
	if err != nil {
		return nil, err
	}
	defer s.close()
	m := newMeasurement(r)
	ended := make(chan error, 1)
	go func() { ended <- m.receive(s) }()
	for sent, start := 0, time.Now(); time.Since(start) < r.Duration; sent++ {
		time.Sleep(time.Until(start.Add(time.Duration(sent) * r.Interval)))
		target, sender := sent%len(r.Targets), sent/len(r.Targets)%len(r.Senders)
		m.sending(target, sender)
		if err := s.send(r.Senders[sender], r.Targets[target]); err != nil {
			return nil, err
		}
	}
	m.ending.Store(true)
	if err := <-ended; err != nil {
		return nil, err
	}
	return m.latencies(), nil
}

// replyTimeout is how long to wait for the last replies.
const replyTimeout = 200 * time.Millisecond

// measurement matches replies to requests. pending holds the send time of each request, by target
// and sender. The value 0 means that no request is pending.
type measurement struct {
	Requests
	start   time.Time
	pending [][]atomic.Int64
	lost    []int
	took    [][]time.Duration
	ending  atomic.Bool
}

func newMeasurement(r Requests) *measurement {
	m := &measurement{Requests: r, start: time.Now(), lost: make([]int, len(r.Targets)), took: make([][]time.Duration, len(r.Targets))}
	for range r.Targets {
		m.pending = append(m.pending, make([]atomic.Int64, len(r.Senders)))
	}
	return m
}

func (m *measurement) sending(target, sender int) {
	if m.pending[target][sender].Swap(int64(time.Since(m.start))) != 0 {
		m.lost[target]++
	}
}

// receive records replies until a read times out after the last request. It runs on a separate thread.
func (m *measurement) receive(s *socket) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	for {
		r, ok, err := s.read()
		if err != nil || !ok && m.ending.Load() {
			return err
		}
		if ok {
			m.record(r, time.Since(m.start))
		}
	}
}

func (m *measurement) record(r packet, now time.Duration) {
	for t, target := range m.Targets {
		for i, sender := range m.Senders {
			if target != r.address || sender != r.receiver {
				continue
			}
			if sent := m.pending[t][i].Swap(0); sent != 0 {
				m.took[t] = append(m.took[t], now-time.Duration(sent))
			}
		}
	}
}

func (m *measurement) latencies() []Latencies {
	var out []Latencies
	for t, target := range m.Targets {
		lost := m.lost[t]
		for i := range m.pending[t] {
			if m.pending[t][i].Load() != 0 {
				lost++
			}
		}
		out = append(out, Latencies{Target: target, Took: m.took[t], Lost: lost})
	}
	return out
}
