package bgp

import (
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// maxHoldDown is how long a router may refuse a node after a failure (DampPeerOscillations in RFC
// 4271, section 8.1.1). BIRD's default limit is 300 s.
const maxHoldDown = 5 * time.Minute

// loss is the failure that ended an established session. The settings of that session were right.
// So for a while, failed attempts are reported as consequences of the loss, without guesses about
// the settings. The zero value explains nothing.
type loss struct {
	cause *sessionError
	at    time.Time
}

// lossOf returns the loss if the error ends an established session whose settings stay the same,
// and otherwise the zero value.
func lossOf(state lb.SessionState, err *sessionError) loss {
	if state.Status != lb.Established || err.reconfigured {
		return loss{}
	}
	return loss{cause: err, at: time.Now()}
}

// explains reports whether the error may be a consequence of the loss.
func (l loss) explains(err *sessionError) bool {
	if l.cause == nil || time.Since(l.at) >= maxHoldDown {
		return false
	}
	hasOwnCause := isExplained(err.reason) && !err.vague
	// A router that ends the session itself, and then ignores signed packets, may have got a new
	// password.
	hasNewPassword := isExplained(l.cause.reason) && err.reason == lb.PasswordSuspected
	return !hasOwnCause && !hasNewPassword
}

// followedBy returns the reason and the text for an attempt that failed after the loss.
func (l loss) followedBy(err *sessionError) (lb.Reason, string) {
	reason, first := err.reason, l.cause.Error()
	switch {
	case err.vague && isExplained(l.cause.reason):
		reason = l.cause.reason
	case reason == lb.PasswordSuspected:
		reason = lb.NoAnswer
	}
	switch {
	case err.reason == lb.ConnectionRefused:
		return reason, first + nowRefuses
	case err.vague:
		return reason, first + "; the router closes new connections, and may be holding the session down after this failure"
	case err.text == l.cause.text:
		return reason, first
	}
	return reason, first + "; now: " + err.text
}
