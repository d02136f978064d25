package bfd

import "github.com/herald-lb/herald/internal/lb"

// state is the state of a session, numbered as on the wire (RFC 5880 section 4.1).
type state uint8

const (
	stateAdminDown state = iota
	stateDown
	stateInit
	stateUp
)

var statuses = [...]lb.BFDStatus{lb.BFDAdminDown, lb.BFDDown, lb.BFDInit, lb.BFDUp}

func (s state) status() lb.BFDStatus { return statuses[s] }

// event is an input of the state machine.
type event uint8

const (
	// The first four events mean that a valid packet arrived. The value of each event equals the
	// state in that packet.
	receivedAdminDown event = iota
	receivedDown
	receivedInit
	receivedUp
	// detectionExpired: no valid packet arrived within the Detection Time.
	detectionExpired
	// echoLost: too many echo packets in a row did not come back.
	echoLost
	// disable and enable are local administrative actions.
	disable
	enable
)

// transition holds the next state, and the diagnostic that the session sends to the peer in that state.
type transition struct {
	next       state
	diagnostic diagnostic
}

// transitions is the complete state machine (RFC 5880 section 6.2). An event that is not listed
// for a state changes nothing.
var transitions = map[state]map[event]transition{
	stateAdminDown: { // all packets are ignored: section 6.8.6
		enable: {stateDown, diagNone}, // 6.8.16
	},
	stateDown: {
		receivedDown: {stateInit, diagKeep},                  // 6.8.6
		receivedInit: {stateUp, diagNone},                    // 6.8.6
		disable:      {stateAdminDown, diagAdministratively}, // 6.8.16
	},
	stateInit: {
		receivedAdminDown: {stateDown, diagNeighborDown},          // 6.8.6
		receivedInit:      {stateUp, diagNone},                    // 6.8.6
		receivedUp:        {stateUp, diagNone},                    // 6.8.6
		detectionExpired:  {stateDown, diagExpired},               // 6.8.4
		disable:           {stateAdminDown, diagAdministratively}, // 6.8.16
	},
	stateUp: {
		receivedAdminDown: {stateDown, diagNeighborDown},          // 6.8.6
		receivedDown:      {stateDown, diagNeighborDown},          // 6.8.6
		detectionExpired:  {stateDown, diagExpired},               // 6.8.4
		echoLost:          {stateDown, diagEchoFailed},            // 6.8.5
		disable:           {stateAdminDown, diagAdministratively}, // 6.8.16
	},
}

// diagnostic is the reason for the last state change (RFC 5880 section 4.1).
type diagnostic uint8

const (
	diagNone diagnostic = iota
	diagExpired
	diagEchoFailed
	diagNeighborDown
	diagForwardingReset
	diagPathDown
	diagConcatenatedDown
	diagAdministratively
	diagReverseConcatenatedDown

	// diagKeep is never sent. A transition with diagKeep keeps the previous diagnostic, so while
	// the session is coming up again, the peer can still read why the session went down.
	diagKeep diagnostic = 0xff
)

// String returns the text of RFC 5880 section 4.1, or "" for no diagnostic.
func (d diagnostic) String() string {
	texts := [...]string{
		diagNone:                    "",
		diagExpired:                 "Control Detection Time Expired",
		diagEchoFailed:              "Echo Function Failed",
		diagNeighborDown:            "Neighbor Signaled Session Down",
		diagForwardingReset:         "Forwarding Plane Reset",
		diagPathDown:                "Path Down",
		diagConcatenatedDown:        "Concatenated Path Down",
		diagAdministratively:        "Administratively Down",
		diagReverseConcatenatedDown: "Reverse Concatenated Path Down",
	}
	if int(d) < len(texts) {
		return texts[d]
	}
	return "Reserved"
}
