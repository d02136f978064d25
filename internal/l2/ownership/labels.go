package ownership

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// A program that runs without a cluster has no Nodes and no EndpointSlices. Its members tell each other what these objects would say. Each member
// publishes a Label, and Config.Inputs turns all labels into events. That happens within the step, so no election uses outdated labels.

// Label is a short text that this node publishes. The Machine does not look into it.
type Label string

// Participant is this node, or a node that gossip has found at some time.
type Participant struct {
	Name lb.NodeName
	// Label is the last label of the node.
	Label Label
	// Answers means that the node can answer ARP and NDP requests now.
	Answers bool
	// Unheard means that the node answers pings, but its member has fallen silent without having stopped. It hangs, or a firewall drops its gossip.
	Unheard bool
}

func (l Label) apply(m *Machine) {
	m.own.label = l
	m.changed = true
}

// updateInputs applies the events of Config.Inputs if the participants have changed.
func (m *Machine) updateInputs() {
	if m.config.Inputs == nil {
		return
	}
	var all []Participant
	m.eachNode(func(n *node) {
		all = append(all, Participant{n.Name, n.report.Label, n.standing.speaks, m.fallenSilent(n)})
	})
	if slices.Equal(all, m.participants) {
		return
	}
	m.participants = all
	m.out.StatusChanged = true
	for _, e := range m.config.Inputs(all) {
		e.apply(m)
	}
}

// fallenSilent returns the value for Participant.Unheard.
func (m *Machine) fallenSilent(n *node) bool {
	crashed := n.stoppedAt != 0 && !n.hangs
	stopped := n.leaving || crashed
	return n != m.me && !m.alive(n) && !stopped && n.gossipPath.answers()
}

// Participates reports whether a MAC address belongs to this node, or to a participant that answers.
func (m *Machine) Participates(mac lb.MAC) bool {
	return m.me.hasMAC(mac) || slices.ContainsFunc(m.peers, func(n *node) bool { return n.standing.speaks && n.hasMAC(mac) })
}

// Participants returns this node, followed by the others. It returns nil unless Config.Inputs is set. The caller must not change the result.
func (m *Machine) Participants() []Participant { return m.participants }

// Connected reports whether this node has evidence that it is not cut off from the network of an address: other nodes or hosts answer there.
func (m *Machine) Connected(a netip.Addr) bool { return len(m.peers) > 0 && !m.unheard(a) }
