package speakertest

import (
	"slices"
	"sync"

	"github.com/herald-lb/herald/internal/lb"
)

// BGP is a BGP speaker that only remembers its sessions and the calls from BFD.
type BGP struct {
	mu       sync.Mutex
	sessions []lb.Session
	states   []lb.SessionState
	calls    []string
}

// Set remembers the sessions.
func (b *BGP) Set(sessions []lb.Session) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.sessions = sessions
}

// Sessions returns the sessions from the last call of Set.
func (b *BGP) Sessions() []lb.Session {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.sessions
}

// SetStates sets the result of States.
func (b *BGP) SetStates(states []lb.SessionState) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.states = states
}

// States returns the states from the last call of SetStates.
func (b *BGP) States() []lb.SessionState {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.states)
}

// Changed never signals.
func (b *BGP) Changed() <-chan struct{} { return nil }

// PathDown records the call.
func (b *BGP) PathDown(peer lb.SessionName, why string) { b.call("down " + string(peer) + ": " + why) }

// PathUp records the call.
func (b *BGP) PathUp(peer lb.SessionName) { b.call("up " + string(peer)) }

func (b *BGP) call(text string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.calls = append(b.calls, text)
}

// TakeCalls returns the recorded calls and clears the list.
func (b *BGP) TakeCalls() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := b.calls
	b.calls = nil
	return out
}

// BFD is a BFD speaker without sessions.
type BFD struct{}

// Set does nothing.
func (*BFD) Set([]lb.BFDSession) {}

// States returns no states.
func (*BFD) States() map[lb.BFDKey]lb.BFDState { return nil }

// Changed never signals.
func (*BFD) Changed() <-chan struct{} { return nil }
