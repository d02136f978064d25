package bfd

import "time"

// slowInterval is the shortest Desired Min TX Interval of a session that is not up. This minimum limits
// the cost of sessions that never come up (RFC 5880 section 6.8.3).
const slowInterval = time.Second

// desiredMinTx returns the Desired Min TX Interval for a state (RFC 5880 section 6.8.3).
func desiredMinTx(s state, configured time.Duration) time.Duration {
	if s == stateUp {
		return configured
	}
	return max(configured, slowInterval)
}

// detectionTime returns how long the peer may be silent: the peer's negotiated transmit interval
// times the peer's multiplier (RFC 5880 section 6.8.4, Asynchronous mode).
func detectionTime(remoteMultiplier uint8, requiredMinRx, remoteDesiredMinTx time.Duration) time.Duration {
	return time.Duration(remoteMultiplier) * max(requiredMinRx, remoteDesiredMinTx)
}

// jitter shortens an interval to 75–100 % of its length, or to 75–90 % with a multiplier of 1 (RFC 5880
// section 6.8.7). random is in [0, 1).
func jitter(interval time.Duration, multiplier int, random float64) time.Duration {
	longest := 1.0
	if multiplier == 1 {
		longest = 0.9
	}
	return time.Duration(float64(interval) * (0.75 + (longest-0.75)*random))
}

// nextTransmission returns when to send the next packet. The interval starts when the last packet
// was due, not when it was sent, so that a late packet does not lower the rate. Two packets are never
// closer than the shortest interval that jitter allows.
func nextTransmission(due, sent time.Time, interval time.Duration, multiplier int, random float64) time.Time {
	next, earliest := due.Add(jitter(interval, multiplier, random)), sent.Add(jitter(interval, multiplier, 0))
	if next.Before(earliest) {
		return earliest
	}
	return next
}

// negotiated is our transmit or receive interval. Some changes take effect only when the peer has
// confirmed them in a Poll Sequence (RFC 5880 section 6.8.3).
type negotiated struct {
	// Our packets carry the advertised interval. Our timers use the current interval.
	advertised, current time.Duration
}

// set changes the advertised interval. It also changes the current interval, unless the peer has to
// confirm the change first.
func (n *negotiated) set(interval time.Duration, confirmFirst bool) {
	n.advertised = interval
	if !confirmFirst {
		n.current = interval
	}
}

func (n *negotiated) confirm() { n.current = n.advertised }

// poll is a Poll Sequence (RFC 5880 section 6.5).
type poll struct {
	active bool
	// repeat is true if an interval changed during the sequence. The next Final may answer a packet
	// from before the change, so a second sequence is needed.
	repeat bool
}

func (p *poll) start() {
	p.repeat = p.active
	p.active = true
}

// finish handles a packet with the Final bit: it ends the sequence, or starts the repeat. The
// result says whether the packet confirms our advertised intervals.
func (p *poll) finish() (confirmed bool) {
	confirmed = p.active && !p.repeat
	p.active = p.repeat
	p.repeat = false
	return confirmed
}

// reached reports whether a timer has expired. A zero timer never expires.
func reached(t, now time.Time) bool { return !t.IsZero() && !now.Before(t) }

// earliest returns the earliest of the timers. It ignores zero timers, which never expire.
func earliest(timers ...time.Time) time.Time {
	var first time.Time
	for _, t := range timers {
		if first.IsZero() || !t.IsZero() && t.Before(first) {
			first = t
		}
	}
	return first
}
