package gossip

import (
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// Memberlist has two tickers that cannot be changed: one for probes, and one to pass on news. Each tick wakes several threads, also if there is no
// news. But a ticker that nobody waits for costs nothing. So at rest, the delegate holds up both goroutines, in calls that they make without a lock.

const (
	// restingProbePause is the time between two answered probes at rest.
	restingProbePause = 3 * time.Second
	// newsTime is how long gossip stays awake after a sign of news. Each packet that passes the news on is another such sign.
	newsTime = 500 * time.Millisecond
	// doubtTime is how long it stays awake after a probe without an answer. The member becomes suspect within that time.
	doubtTime = 5 * time.Second
	forever   = 100 * 365 * 24 * time.Hour
)

// rest decides when the two goroutines of memberlist sleep.
type rest struct{ news, probes sleeper }

func (r *rest) permit(permitted bool) {
	r.news.permit(permitted)
	r.probes.permit(permitted)
}

// end ends the rest for good.
func (r *rest) end() {
	r.news.stir(forever)
	r.probes.stir(forever)
}

func (r *rest) noteNews() { r.news.stir(newsTime) }

func (r *rest) noteDoubt() {
	r.news.stir(doubtTime)
	r.probes.stir(doubtTime)
}

// awaitNews holds up the goroutine that passes on news.
func (r *rest) awaitNews() {
	if alarm := r.news.nextAlarm(); alarm != nil {
		<-alarm
	}
}

// delayProbe holds up the goroutine that probes.
func (r *rest) delayProbe() {
	if alarm := r.probes.nextAlarm(); alarm != nil {
		select {
		case <-alarm:
		case <-time.After(restingProbePause):
		}
	}
}

// sleeper is the state of one of these goroutines.
type sleeper struct {
	mu         sync.Mutex
	permitted  bool
	awakeUntil time.Time
	// alarm is closed to wake the goroutine. It may be nil.
	alarm chan struct{}
}

// wake needs the lock.
func (s *sleeper) wake() {
	if s.alarm != nil {
		close(s.alarm)
		s.alarm = nil
	}
}

func (s *sleeper) permit(permitted bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.permitted = permitted
	s.wake()
}

// stir keeps the goroutine awake for some time.
func (s *sleeper) stir(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if until := time.Now().Add(d); until.After(s.awakeUntil) {
		s.awakeUntil = until
	}
	s.wake()
}

// nextAlarm returns a channel that is closed when the sleep ends, or nil if the goroutine has to stay awake.
func (s *sleeper) nextAlarm() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.permitted || time.Now().Before(s.awakeUntil) {
		return nil
	}
	if s.alarm == nil {
		s.alarm = make(chan struct{})
	}
	return s.alarm
}

// The first byte of a message of memberlist is its type. A checksum stands before another message.
const (
	pingType, ackType, checksumType = 0, 2, 12
	checksumSize                    = 5
)

// notePacket takes each packet, in either direction, for a sign of news, except a bare probe or its answer. Memberlist adds its news to these,
// so none stays unnoticed for longer than until the next probe.
func (r *rest) notePacket(message []byte) {
	if len(message) > checksumSize && message[0] == checksumType {
		message = message[checksumSize:]
	}
	isBare := len(message) > 0 && (message[0] == pingType || message[0] == ackType)
	if !isBare {
		r.noteNews()
	}
}

// emptyRoom returns the room that memberlist offers to the delegate in a round of gossip without news. All other packets leave less room.
func emptyRoom(c *memberlist.Config) int {
	const compoundHeader = 2
	return c.UDPBufferSize - compoundHeader
}
