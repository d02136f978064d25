package holders

import (
	"math"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Time is a reading of a monotonic clock. It must be positive, because zero stands for "not set".
type Time = time.Duration

// Never is later than any other Time.
const Never = Time(math.MaxInt64)

// Situation is what this speaker knows about an address, apart from its holders. The zero value is an address that no Service has.
type Situation struct {
	Exists bool
	// Owner is the elected node, or "". Server is the node that should get the clients: the owner, unless that has no pod for them.
	Owner, Server lb.NodeName
	// Announces means that this node is the owner, and has a link to answer on. Links is nil for all links.
	Announces bool
	Links     []string
	// Pending means that this node is the owner, but does not forward packets for the address yet.
	Pending   bool
	DrainTime time.Duration

	// Unheard means that clients may not receive what this node sends.
	Unheard bool
	// Quiet means that this node has been out of touch, and has to read the words of the others before it sends a gratuitous frame.
	Quiet bool
	// Deaf means that this node hears no other speaker, and that the fault may be here.
	Deaf bool

	// Nodes has this node, the owner, the server, and the nodes of [Table.Nodes].
	Nodes []Node
}

// Node is what this speaker knows about a node, with regard to one address.
type Node struct {
	Name lb.NodeName
	// Speaks means that its speaker runs, so that its last word still counts.
	Speaks bool
	// Reachable means that the packets of clients arrive at the node. Serves means that they also arrive at a pod.
	Reachable, Serves bool
	// Stale means that its speaker has lost the API server, and may have missed changes.
	Stale bool
	// AbsentUntil is the time until which its clients may ask all nodes, because their checks got no answer. It is Never while nobody answers there.
	AbsentUntil Time
	// NewMAC means that its MAC address has just changed. UnknownMAC means that this node cannot give it out.
	NewMAC, UnknownMAC bool
}

// node returns the zero value for a node that is unknown.
func (s *Situation) node(name lb.NodeName) Node {
	if i := slices.IndexFunc(s.Nodes, func(n Node) bool { return n.Name == name }); i >= 0 {
		return s.Nodes[i]
	}
	return Node{}
}

// Result is what follows from a Situation.
type Result struct {
	// Answer is how this node answers. Its Address is invalid if the node does not answer. Changed means that it differs from the last one.
	Answer  lb.Announcement
	Changed bool
	// Burst means that the answer starts a burst. Failed is a holder that has made it necessary, or "".
	Burst  bool
	Failed lb.NodeName
	// GainedFrom is the node that had the address, if this node has just become its owner.
	GainedFrom lb.NodeName
	// TakenBy is the node that has taken the address while this one hears no other speaker.
	TakenBy lb.NodeName
	// Released means that the last Service has just given up the address.
	Released bool
}
