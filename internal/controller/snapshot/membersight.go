package snapshot

import (
	"sync/atomic"
	"time"
)

// memberRetry is the pause before the pods for the address of the API server are read again, while
// no address is assigned without them.
const memberRetry = 3 * time.Second

// memberSight holds whether the controller knows all pods that provide an address for the API server.
type memberSight struct {
	// required is the flag --protect-api-server-address.
	required bool
	// current is true if the pods were read after their last known change.
	current bool
	// timeout is that of the next attempt, or 0 for the usual one.
	timeout time.Duration
	// unwatched is true while RBAC forbids the watch, so that changes go unnoticed.
	unwatched atomic.Bool
	// retrying is true while a timer waits for the next attempt.
	retrying atomic.Bool
}

// noteMembers takes the result of an attempt to read the pods. A failure matters only if they have
// changed, or were never read.
func (s *Source) noteMembers(read, changed bool) {
	s.members.current = read || s.members.current && !changed
}

// missesMembers reports whether the assignment of addresses has to wait. MetalLB's roles never
// permit to read the pods, and must keep working.
func (s *Source) missesMembers() bool {
	required := s.members.required && s.complete
	return required && (!s.members.current || s.members.unwatched.Load())
}

// retryMembers causes another attempt soon, if the assignment of addresses waits for one.
func (s *Source) retryMembers() {
	if !s.missesMembers() || s.members.current || s.members.retrying.Load() {
		return
	}
	s.members.retrying.Store(true)
	time.AfterFunc(memberRetry, func() {
		s.members.retrying.Store(false)
		s.LookAgain()
	})
}

// SetUnwatched says whether RBAC forbids the watch of the pods for the address of the API server.
// It may be called from any goroutine.
func (s *Source) SetUnwatched(unwatched bool) {
	before := s.members.unwatched.Swap(unwatched)
	if before != unwatched {
		s.LookAgain()
	}
}
