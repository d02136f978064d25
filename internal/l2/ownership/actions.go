package ownership

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/l2/conflict"
	"github.com/herald-lb/herald/internal/l2/liveness"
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
	Pings []liveness.Target
	// Probes are the speakers to ping over gossip.
	Probes []liveness.Peer
	// AskProxies need the event [ProxyAnswer].
	AskProxies []ProxyQuestion
	// Publish is the new gossip metadata, unless it is nil.
	Publish *liveness.Report
	Send    []Send
	// Reunited means that this speaker has been out of touch with others, which may have acted in its place.
	Reunited bool
	// Rejoin asks gossip to look for missing speakers now.
	Rejoin bool
	// Nodes replaces the addresses of the other nodes, unless it is nil. It asks for the event [Neighbors].
	Nodes []liveness.NodeAddress

	Notes []liveness.Note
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
		Send: a.Send[:0], Notes: a.Notes[:0],
	}
}

// maxKept limits the buffers that the next step reuses.
const maxKept = 256

// ProxyQuestion asks for an HTTP request to the healthCheckNodePort of a Service on another node.
type ProxyQuestion struct {
	Node lb.NodeName
	Addr netip.AddrPort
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
	To      []liveness.Peer
	Message Message
}

// addActions adds the actions of the tracker. Each State gets what the other parts have to tell its receiver.
func (m *Machine) addActions(a *liveness.Actions) {
	out := &m.out
	out.MACs = a.MACs
	out.Refresh = a.Refresh
	out.Pings = a.Pings
	out.Probes = a.Probes
	out.Publish = a.Publish
	out.Reunited = a.Reunited
	out.Rejoin = a.Rejoin
	out.Nodes = a.Nodes
	out.Notes = append(out.Notes, a.Notes...)
	out.StatusChanged = out.StatusChanged || a.StatusChanged
	out.Next = a.Next
	for _, s := range a.Send {
		message := Message{Notice: s.Notice}
		if s.State != nil {
			message.State = m.stateFor(m.nodes.Node(s.To[0].Name), s.State)
		}
		out.Send = append(out.Send, Send{s.To, message})
	}
	out.Resting = a.Resting
}

// askProxy asks at the port of a Service that depends on the pods of a node. If there is no such Service, a freeze changes nothing.
func (m *Machine) askProxy(n liveness.Peer) {
	isHere := func(e lb.Endpoint) bool { return e.Serving && e.Node == n.Name }
	for _, s := range m.services.list {
		port := s.ServiceEndpoints.Service.HealthCheckPort
		if port != 0 && slices.ContainsFunc(s.Endpoints, isHere) {
			m.out.AskProxies = append(m.out.AskProxies, ProxyQuestion{n.Name, netip.AddrPortFrom(n.Addr.Addr(), port)})
			return
		}
	}
}
