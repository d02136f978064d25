package ownership

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/herald-lb/herald/internal/l2/grading"
	"github.com/herald-lb/herald/internal/l2/holders"
	"github.com/herald-lb/herald/internal/l2/liveness"
	"github.com/herald-lb/herald/internal/lb"
)

// Message is what speakers send each other directly, as JSON. It has a Notice or a State.
type Message struct {
	liveness.Notice
	State *State `json:"state,omitempty"`
}

// State is everything that a speaker has to tell another speaker.
type State struct {
	liveness.State
	// Says is nil while the sender starts.
	Says *holders.Statement `json:"says,omitempty"`
	// FormerSigns tells a new speaker the last signs of its predecessor, if they were bad.
	FormerSigns string  `json:"formerSigns,omitempty"`
	Advice      *Advice `json:"advice,omitempty"`
}

// ParseMessage reads a message. The transport limits its size.
func ParseMessage(text []byte) (m Message, err error) {
	err = json.Unmarshal(text, &m)
	if err == nil && m.State != nil {
		err = m.State.check()
	}
	if err != nil {
		return Message{}, err
	}
	return m, nil
}

func (s *State) check() error {
	if a := s.Advice; a != nil && max(len(a.Owned), len(a.Kept), len(a.Outdated)) > maxAdvised {
		return fmt.Errorf("advice has more than %d addresses in a list", maxAdvised)
	}
	if s.Says != nil {
		return errors.Join(s.Check(), s.Says.Check())
	}
	return s.Check()
}

func (message Message) apply(m *Machine) {
	s := message.State
	if s == nil {
		m.tracker.Handle(message.Notice)
		return
	}
	if current := m.tracker.Receive(&s.State); !current {
		return
	}
	m.noteRun(s.From, s.Report.Run)
	if s.FormerSigns != "" && !m.nodes.Started {
		m.grader.Inherit(m.now, s.FormerSigns)
	}
	m.advice.receive(s.From, s.Advice)
	if s.Says != nil {
		m.holders.Hear(m.now, s.From, s.Says)
	}
}

// stateFor completes the State for another speaker. The first few speakers tell a new one which holders they remember.
func (m *Machine) stateFor(to *liveness.Node, ofNode *liveness.State) *State {
	s := &State{State: *ofNode, FormerSigns: grading.Legacy(to), Advice: m.advice.given[to.Name]}
	if !m.nodes.Started {
		return s
	}
	s.Says = m.holders.StatementFor(to.Name)
	remembers := func(n *liveness.Node) bool { return n.Speaks && m.holders.HasHeard(n.Name) }
	if to.Starting && m.isAmongFirst(remembers) {
		s.Says.Memory = m.holders.Memory()
	}
	return s
}

// noteRuns forgets what speakers have said that have a successor, or whose nodes have been deleted.
func (m *Machine) noteRuns() {
	for _, n := range m.nodes.Peers {
		m.noteRun(n.Name, n.Run)
	}
	if len(m.runs) == len(m.nodes.Peers) {
		return
	}
	for name := range m.runs {
		if m.nodes.Node(name) == nil {
			m.noteRun(name, 0)
			delete(m.runs, name)
			delete(m.advice.given, name)
		}
	}
}

func (m *Machine) noteRun(name lb.NodeName, run uint32) {
	if before, known := m.runs[name]; !known || before != run {
		m.runs[name] = run
		m.holders.Forget(name)
		delete(m.advice.received, name)
	}
}
