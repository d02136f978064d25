package members

// State is the state of this member on one network. ARCHITECTURE.md describes the states.
type State uint8

// The states of a member on a network.
const (
	CutOff State = iota
	Starting
	Joined
	Serving
	Rejoining
	Recovering
	Leaving
)

// String returns the name of the state.
func (s State) String() string {
	return [...]string{"CutOff", "Starting", "Joined", "Serving", "Rejoining", "Recovering", "Leaving"}[s]
}

// takesAddresses reports whether this node counts itself among the candidates for an address of the network.
func (s State) takesAddresses() bool { return s == Joined || s == Serving || s == Leaving }

// serves reports whether the other members can rely on this node for the addresses of the network.
func (s State) serves() bool { return s == Serving }

// event is anything that can change the state on a network.
type event uint8

const (
	// connected: the node was connected to the network when the speaker started.
	connected event = iota
	// reconnected: the node is connected to the network again, or for the first time since the speaker started.
	reconnected
	// searched: each known speaker has either been reached or failed to answer.
	searched
	// recovered: the node can reach its neighbors again, or no other node announces in the network.
	recovered
	// inPlace: this node answers for all addresses that it owns.
	inPlace
	// disconnected: the node is no longer connected to the network.
	disconnected
	// stop: the speaker was told to stop.
	stop
)

func (e event) String() string {
	return [...]string{"connected", "reconnected", "other speakers found", "recovered", "answering", "disconnected", "stopping"}[e]
}

// transitions is the whole state machine. If a state has no entry for an event, the state does not change.
var transitions = map[State]map[event]State{
	CutOff:     {connected: Starting, reconnected: Rejoining},
	Starting:   {searched: Joined, disconnected: CutOff, stop: CutOff},
	Joined:     {inPlace: Serving, disconnected: CutOff, stop: Leaving},
	Serving:    {disconnected: CutOff, stop: Leaving},
	Rejoining:  {searched: Recovering, disconnected: CutOff, stop: CutOff},
	Recovering: {recovered: Joined, disconnected: CutOff, stop: CutOff},
}

// after returns the state that an event leads to.
func (s State) after(e event) State {
	if next, ok := transitions[s][e]; ok {
		return next
	}
	return s
}
