package conflict

import (
	"iter"
	"net/netip"

	"github.com/herald-lb/herald/internal/lb"
)

// Cluster is everything that a [Detector] knows about this node, the other nodes and the Services.
// No method changes anything.
type Cluster interface {
	// Watched returns the addresses that this node has to watch, in any order: those that it owns,
	// and those that it keeps because they have no owner.
	Watched() (owned, reserved []netip.Addr)
	// HasService reports whether some Service has an address.
	HasService(a netip.Addr) bool

	// Links returns the links of this node.
	Links() []lb.Link
	// Networks returns the networks in which this node forwards packets.
	Networks() []lb.Network
	// ProbeLinks returns the names of the links on which another machine may have an address.
	ProbeLinks(a netip.Addr) []string
	// CanAsk reports whether a link works, and has a socket for the family of an address.
	CanAsk(a netip.Addr, link string) bool

	// NodeWith returns the node that is known to have one of two MAC addresses, or "".
	NodeWith(mac, source lb.MAC) lb.NodeName
	// HasSpeaker reports whether a node is this node, has a speaker, or waits for its next speaker.
	HasSpeaker(node lb.NodeName) bool
	// UnidentifiedNodes yields the other nodes whose speakers may not have told their current MAC
	// addresses.
	UnidentifiedNodes() iter.Seq[lb.Node]
}
