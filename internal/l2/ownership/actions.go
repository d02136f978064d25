package ownership

import (
	"net/netip"

	"github.com/herald-lb/herald/internal/l2/conflict"
	"github.com/herald-lb/herald/internal/lb"
)

// Actions is what the caller of [Machine.Step] has to do, in the order of the fields. The caller may keep the elements of the slices, but not the slices.
type Actions struct {
	// MACs replaces the known MAC addresses of the other nodes, unless it is nil.
	MACs []lb.Neighbor
	// Verdicts and Takeovers are for users.
	Verdicts  []Verdict
	Takeovers []Takeover
	// Answer holds the addresses for which this node answers differently from now on. Withdraw holds those for which it stops answering.
	// An address that gets the role [lb.Owner], or another MAC address or number of bursts in that role, needs a burst.
	Answer   []lb.Announcement
	Withdraw []netip.Addr
	// Refresh asks for a gratuitous frame for each address with the role [lb.Owner], at each of the times in [RefreshTimes].
	Refresh bool

	// Frames are for the detection of conflicts.
	conflict.Frames

	// Pings need the event [Unsent] if they cannot be sent.
	Pings []Target
	// Probes are the speakers to ping over gossip.
	Probes []Peer
	// AskProxies need the event [ProxyAnswer].
	AskProxies []ProxyQuestion
	// Publish is the new gossip metadata, unless it is nil.
	Publish *Report
	Send    []Send
	// Reunited means that this speaker has been out of touch with others, which may have acted in its place.
	Reunited bool
	// Rejoin asks gossip to look for missing speakers now.
	Rejoin bool
	// Nodes replaces the addresses of the other nodes, unless it is nil. It asks for the event [Neighbors].
	Nodes []NodeAddress

	Notes []Note
	// StatusChanged means that [Machine.Status] has changed, apart from Pinged and the counters.
	StatusChanged bool
	// Regraded means that [Machine.Grades] has changed.
	Regraded bool
	// Resting means that all is well, and that this speaker would notice a failure that matters before gossip does. Each step sets it.
	Resting bool
	// Next is the time of the next step, if no event comes earlier.
	Next Time
}

// reset empties the actions, and keeps the memory of small slices.
func (a *Actions) reset() {
	if cap(a.Verdicts)+cap(a.Answer) > maxKept {
		*a = Actions{}
	}
	clear(a.Send) // messages can be large
	*a = Actions{
		Verdicts: a.Verdicts[:0], Takeovers: a.Takeovers[:0], Answer: a.Answer[:0], Withdraw: a.Withdraw[:0],
		Pings: a.Pings[:0], Probes: a.Probes[:0], Send: a.Send[:0], Notes: a.Notes[:0],
	}
}

// maxKept limits the buffers that the next step reuses.
const maxKept = 256

// NodeAddress is an address of another node.
type NodeAddress struct {
	Node lb.NodeName
	Addr netip.Addr
}

// Verdict is a changed decision of this node about a Service.
type Verdict struct {
	Key lb.ServiceKey
	// Service is nil if the Service was deleted.
	Service     *lb.Service
	Before, Now lb.Layer2Verdict
}

// Takeover is an address whose ownership or clients this node has taken from another node.
type Takeover struct {
	Service *lb.Service
	Address netip.Addr
	From    lb.NodeName
	// Reason is empty if the other node can still announce, but the election prefers this node.
	Reason lb.Reason
	// Gained means that this node has just become the owner. Burst means that it moves the clients.
	Gained, Burst bool
	// Since estimates when the other node failed.
	Since Time
}

// Send is a message with its receivers. A message with a State needs TCP. Other messages may be lost.
type Send struct {
	To      []Peer
	Message Message
}

// Note is a line for the log.
type Note struct {
	Text string
	// Node and Link are empty if the note is not about another node or a link.
	Node lb.NodeName
	Link string
}

func (m *Machine) note(text string, node lb.NodeName, link string) {
	m.out.Notes = append(m.out.Notes, Note{text, node, link})
}

// sendTo sends a message to one speaker.
func (m *Machine) sendTo(n *node, message Message) {
	m.out.Send = append(m.out.Send, Send{[]Peer{n.Peer}, message})
}

// broadcast sends a message to all speakers that may run.
func (m *Machine) broadcast(message Message) {
	to := make([]Peer, 0, len(m.peers))
	for _, n := range m.peers {
		if m.inGossip(n) {
			to = append(to, n.Peer)
		}
	}
	m.out.Send = append(m.out.Send, Send{to, message})
}
