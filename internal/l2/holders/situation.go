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

// Situation is the input for one address. The zero value is an address that no Service has.
type Situation struct {
	// Exists means that some Service has the address.
	Exists bool
	// Owner is the elected node, or "".
	Owner lb.NodeName
	// ServingNode is the node that should get the clients. It is the owner, unless that has no pod
	// for them, and "" if no node can serve them.
	ServingNode lb.NodeName
	// Announces means that this node is the owner, and has a link to answer on.
	Announces bool
	// Links names the links on which this node may answer as the owner. It is nil for all links.
	Links []string
	// ProxyPending means that this node is the owner, but its kube-proxy does not forward yet.
	ProxyPending bool
	// DrainTime is how long other holders may keep their clients before a burst moves them.
	DrainTime time.Duration

	// LinkSuspect means that clients may not receive what this node sends.
	LinkSuspect bool
	// Resyncing forbids gratuitous frames: this node may have missed the claims of the others.
	Resyncing bool
	// Isolated means that this node hears no other speaker, and that the fault may be here.
	Isolated bool

	// Nodes has this node, the owner, the serving node, and the nodes of [Table.Nodes].
	Nodes []Node
}

// Node is what this speaker knows about a node, with regard to one address.
type Node struct {
	// Name identifies the node within Situation.Nodes.
	Name lb.NodeName
	// SpeakerUp means that its speaker runs, so that its last claim is valid.
	SpeakerUp bool
	// Reachable means that packets of clients reach the node.
	Reachable bool
	// Serves means that these packets also reach a pod.
	Serves bool
	// Stale means that its speaker has lost the API server, and may have missed changes.
	Stale bool
	// StandInUntil is the time until which its clients may broadcast requests, because their
	// unicast requests got no answer. It is Never while no speaker answers there.
	StandInUntil Time
	// NewMAC means that its MAC address has just changed. It is true for only one step.
	NewMAC bool
	// UnknownMAC means that this node does not know that node's MAC address, and cannot give it
	// out.
	UnknownMAC bool
}

func (s *Situation) node(name lb.NodeName) Node {
	if i := slices.IndexFunc(s.Nodes, func(n Node) bool { return n.Name == name }); i >= 0 {
		return s.Nodes[i]
	}
	return Node{}
}

// Result is what follows from a Situation.
type Result struct {
	// Answer is how this node answers. Its Address is invalid if the node does not answer.
	Answer lb.Announcement
	// Changed means that Answer differs from the one before.
	Changed bool
	// Burst means that the answer starts a burst.
	Burst bool
	// Failed is a holder whose clients need a burst, or "".
	Failed lb.NodeName
	// Keepers are the other nodes that keep their clients while this one is the owner, sorted.
	Keepers []lb.NodeName
	// GainedFrom is the node that had the address, if this node has just become its owner.
	GainedFrom lb.NodeName
	// TakenBy is the node that has taken the address while this one hears no other speaker.
	TakenBy lb.NodeName
	// Released means that the last Service has just given up the address.
	Released bool
}
