package bfd

import (
	"testing"
	"time"
)

const ms = time.Millisecond

func TestDesiredMinTx(t *testing.T) { // RFC 5880 section 6.8.3
	for _, tt := range []struct {
		state            state
		configured, want time.Duration
	}{
		{stateUp, 50 * ms, 50 * ms},
		{stateInit, 50 * ms, time.Second},
		{stateDown, 50 * ms, time.Second},
		{stateAdminDown, 50 * ms, time.Second},
		{stateDown, 5 * time.Second, 5 * time.Second},
	} {
		if got := desiredMinTx(tt.state, tt.configured); got != tt.want {
			t.Errorf("%s with %s: got %s, want %s", tt.state.status(), tt.configured, got, tt.want)
		}
	}
}

func TestDetectionTime(t *testing.T) { // RFC 5880 section 6.8.4
	for _, tt := range []struct {
		multiplier       uint8
		required, remote time.Duration
		want             time.Duration
	}{
		{3, 300 * ms, 300 * ms, 900 * ms},
		{5, 300 * ms, 50 * ms, 1500 * ms},
		{2, 50 * ms, time.Second, 2 * time.Second},
		{1, 50 * ms, 50 * ms, 50 * ms},
		{255, time.Minute, 10 * ms, 255 * time.Minute},
	} {
		if got := detectionTime(tt.multiplier, tt.required, tt.remote); got != tt.want {
			t.Errorf("multiplier %d, intervals %s and %s: got %s, want %s", tt.multiplier, tt.required, tt.remote, got, tt.want)
		}
	}
}

func TestJitter(t *testing.T) { // RFC 5880 section 6.8.7
	for _, tt := range []struct {
		multiplier int
		random     float64
		want       time.Duration
	}{
		{3, 0, 750 * ms},
		{3, 0.5, 875 * ms},
		{3, 1, 1000 * ms},
		{2, 1, 1000 * ms},
		{1, 0, 750 * ms},
		{1, 1, 900 * ms},
	} {
		if got := jitter(time.Second, tt.multiplier, tt.random).Round(time.Microsecond); got != tt.want {
			t.Errorf("multiplier %d, random %.1f: got %s, want %s", tt.multiplier, tt.random, got, tt.want)
		}
	}
}

func TestNextTransmission(t *testing.T) {
	due := time.Unix(1000, 0)
	for _, tt := range []struct {
		name       string
		late, want time.Duration // when the packet was sent, and when the next packet is due; both relative to the due time
		random     float64
	}{
		{name: "the packet was sent on time", want: 900 * ms, random: 0.6},
		{name: "a short delay does not move the next packet", late: 100 * ms, want: 900 * ms, random: 0.6},
		{name: "a long delay moves the next packet, to keep the minimum interval", late: 200 * ms, want: 950 * ms, random: 0.6},
		{name: "a delay longer than the interval causes no burst of packets", late: 5 * time.Second, want: 5750 * ms, random: 0.6},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := nextTransmission(due, due.Add(tt.late), time.Second, 3, tt.random).Sub(due).Round(time.Microsecond)
			if got != tt.want {
				t.Errorf("got %s, want %s", got, tt.want)
			}
		})
	}
}

// RFC 5880 section 6.5: after a change during a Poll Sequence, the next Final may answer a packet
// from before the change. That Final confirms nothing, and a second sequence follows.
func TestPollSequence(t *testing.T) {
	var p poll
	if p.finish() {
		t.Error("a Final without a Poll confirms the intervals")
	}
	p.start()
	if !p.finish() || p.active {
		t.Error("the Final does not end the sequence")
	}
	p.start()
	p.start()
	if p.finish() || !p.active {
		t.Error("the first Final after a change confirms the new intervals")
	}
	if !p.finish() || p.active {
		t.Error("the second Final after a change does not confirm the new intervals")
	}
}
