package members

import (
	"context"
	"encoding/json"
	"net/netip"
	"time"

	"github.com/hashicorp/memberlist"
)

// message is sent directly to other members, and gets no answer. Each message carries only one report or request. Speakers of MetalLB ignore these messages.
type message struct {
	// Leaving is the name of a member that is about to leave. Memberlist itself does not report whether a member left or failed.
	Leaving string `json:"leaving,omitempty"`
	// Returns is true if the leaving member expects a new speaker to start on its node.
	Returns bool `json:"returns,omitempty"`
	// Crashed is the name of a member whose speaker has exited or hangs, although the member's node works.
	// Silent is how long that speaker has not answered.
	Crashed string        `json:"crashed,omitempty"`
	Silent  time.Duration `json:"silent,omitempty"`
	// Check is an address of a node that may have failed. From is the name of the member that suspects the node.
	Check netip.Addr `json:"check,omitzero"`
	From  string     `json:"from,omitempty"`
	// Works refutes a suspicion: the node with this address still answers the pings of some member.
	Works netip.Addr `json:"works,omitzero"`
	// Interrupted is a network in which the receiver did not answer for a moment. Other nodes have taken over the receiver's addresses in that
	// network.
	Interrupted netip.Prefix `json:"interrupted,omitzero"`
}

// outgoing is a message and the name of its receiver. An empty name means all other members.
type outgoing struct {
	message
	to string
}

// Pinger pings nodes. No method may block.
type Pinger interface {
	// Check checks a node that another member suspects, and calls refute if the node answers.
	Check(node netip.Addr, refute func())
	// Refute is called when another member reports that a suspected node answers pings.
	Refute(node netip.Addr)
	// Interrupted reports whether this node recently lost contact with the other nodes of a network. If the result is
	// false, this member ignores messages that report an interruption in that network.
	Interrupted(network netip.Prefix) bool
	// Answers reports whether a node answers pings. This member checks whether another speaker hangs only while that speaker's node answers.
	Answers(node netip.Addr) bool
}

// Suspect asks all other members to check a node.
func (m *Members) Suspect(node netip.Addr) {
	m.outbox.add(outgoing{message: message{Check: node, From: m.config.Name}})
}

// Refute tells all other members that a suspected node works.
func (m *Members) Refute(node netip.Addr) { m.outbox.add(outgoing{message: message{Works: node}}) }

// ReportInterruption tells a member that other nodes have taken its addresses in a network, because the member did not answer there.
func (m *Members) ReportInterruption(member string, network netip.Prefix) {
	m.outbox.add(outgoing{message{Interrupted: network}, member})
}

// outbox holds the messages that still have to be sent.
type outbox chan outgoing

// add queues a message, or drops it if the queue is full. No message is essential.
func (b outbox) add(o outgoing) {
	select {
	case b <- o:
	default:
	}
}

// sendMessages sends messages until ctx ends.
func (m *Members) sendMessages(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case o := <-m.outbox:
			m.send(o)
		}
	}
}

func (m *Members) send(o outgoing) {
	text, err := json.Marshal(o.message)
	if err != nil {
		return
	}
	if o.to == m.config.Name {
		m.delegate.NotifyMsg(text)
	}
	for _, other := range m.others() { // not m.list.Members(): memberlist modifies the returned nodes concurrently
		if o.to == "" || o.to == other.Name {
			_ = m.list.SendToAddress(memberlist.Address{Addr: other.Addr.String(), Name: other.Name}, text)
		}
	}
}
