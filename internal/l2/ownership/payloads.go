package ownership

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// A program that runs without a cluster has no Nodes and no EndpointSlices. Its members tell each
// other what these objects would say. Each member publishes a Payload, and Config.Inputs turns all
// payloads into events. That happens within the step, so no election uses outdated payloads.

// Payload is a short text that this node publishes. The Machine does not look into it.
type Payload string

// Participant is this node, or a node that gossip has found at some time.
type Participant struct {
	// Name is the name of the node.
	Name lb.NodeName
	// Payload is what the node has published last.
	Payload Payload
	// SpeakerUp means that the node can answer ARP and NDP requests now.
	SpeakerUp bool
	// SpeakerSilent is described in [liveness.Node].
	SpeakerSilent bool
}

type payloads struct {
	// inputs is Config.Inputs. It is nil for a speaker.
	inputs func([]Participant) []Event
	// participants is the last argument of inputs, which runs again only if that changes.
	participants []Participant
	// own is the last event Payload. The next update publishes it.
	own Payload
}

func (l Payload) apply(m *Machine) {
	m.payloads.own = l
	m.recheck = m.now
}

// updateInputs applies the events of Config.Inputs if the participants have changed.
func (m *Machine) updateInputs() {
	if m.payloads.inputs == nil {
		return
	}
	var all []Participant
	for n := range m.nodes.All {
		all = append(all, Participant{n.Name, Payload(n.Payload), n.SpeakerUp, n.SpeakerSilent})
	}
	if slices.Equal(all, m.payloads.participants) {
		return
	}
	m.payloads.participants = all
	m.out.StatusChanged = true
	for _, e := range m.payloads.inputs(all) {
		m.handle(e)
	}
}

// Participates reports whether a MAC address belongs to this node, or to a participant that answers.
func (m *Machine) Participates(mac lb.MAC) bool {
	n := m.nodes.Node(m.tracker.NodeWith(mac))
	return n == m.nodes.Self || n != nil && n.SpeakerUp
}

// Participants returns this node and then the others, read-only. It is nil without Config.Inputs.
func (m *Machine) Participants() []Participant { return m.payloads.participants }

// Connected reports whether other nodes or hosts reply in the network of an address.
func (m *Machine) Connected(a netip.Addr) bool {
	return len(m.nodes.Others) > 0 && !m.tracker.LinkSuspect(a)
}
