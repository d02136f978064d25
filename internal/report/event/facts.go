package event

import (
	"fmt"
	"net/netip"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/lb"
)

// Facts says what happened. At most one field is set. The event itself names the object and the time.
type Facts struct {
	AllocationFailure *AllocationFailure `json:"allocationFailure,omitempty"`
	Announcement      *Announcement      `json:"announcement,omitempty"`
	Takeover          *Takeover          `json:"takeover,omitempty"`
	PodRemoval        *PodRemoval        `json:"podRemoval,omitempty"`
	Filtering         *Filtering         `json:"filtering,omitempty"`
	SessionLoss       *SessionLoss       `json:"sessionLoss,omitempty"`
	SessionRecovery   *SessionRecovery   `json:"sessionRecovery,omitempty"`
}

// AllocationFailure says why a Service did not get an address.
type AllocationFailure struct {
	Cause lb.Cause `json:"cause"`
}

// Announcement says that a node has begun to announce a Service.
type Announcement struct {
	Node lb.NodeName `json:"node"`
	// Protocol is [Layer2] or "bgp".
	Protocol string `json:"protocol"`
	// Several means that the Service has several addresses of one family, so other nodes may go on
	// announcing it over layer 2.
	Several bool `json:"several,omitempty"`
}

// Layer2 is the Protocol of an Announcement by ARP and NDP.
const Layer2 = "layer2"

// Takeover says that addresses of a Service have moved to another node.
type Takeover struct {
	// Addresses is set only if the Service has several addresses of one family.
	Addresses []netip.Addr `json:"addresses,omitempty"`
	From      lb.NodeName  `json:"from"`
	To        lb.NodeName  `json:"to"`
	// Reason says why the previous owner lost the addresses. It is empty if that node is still a
	// candidate.
	Reason lb.Reason `json:"reason,omitempty"`
	// Outage says how long no node answered. It is nil if the speaker did not measure that.
	Outage *metav1.Duration `json:"outage,omitempty"`
}

// PodRemoval says that the controller has taken the pods of a dead node out of a Service.
type PodRemoval struct {
	Node lb.NodeName `json:"node"`
	// Witnesses are the nodes that reported the dead node.
	Witnesses Names `json:"witnesses"`
	Pods      Names `json:"pods"`
	// After is the time since the last answer of the node, without the time for which the reports
	// were under way.
	After metav1.Duration `json:"after"`
}

// Filtering says that the other nodes have kept clients away from the pods of a dead node.
type Filtering struct {
	// Node is the dead node.
	Node lb.NodeName `json:"node"`
	// Witnesses are the nodes that reported the dead node.
	Witnesses Names `json:"witnesses"`
	// Endpoints counts the filtered pairs of address and port.
	Endpoints int `json:"endpoints"`
	// ResetAfter is how long open connections waited for the node, after its pause tolerance. It
	// is nil if no connection was reset.
	ResetAfter *metav1.Duration `json:"resetAfter,omitempty"`
	// LeftOut is nil if the filter had room for all endpoints.
	LeftOut *LeftOut `json:"leftOut,omitempty"`
}

// LeftOut describes the endpoints of a dead node that the filter had no room for.
type LeftOut struct {
	Endpoints int   `json:"endpoints"`
	Services  Names `json:"services"`
}

// String returns a text for people.
func (l LeftOut) String() string {
	return fmt.Sprintf("the filter had no room for %d endpoints of %s", l.Endpoints, l.Services)
}

// SessionLoss says that the session of a node with a BGPPeer went down. The reason of the event
// says why.
type SessionLoss struct {
	Node lb.NodeName `json:"node"`
}

// SessionRecovery says that the session of a node with a BGPPeer is established again.
type SessionRecovery struct {
	Node lb.NodeName `json:"node"`
	// Reason says why the session went down.
	Reason lb.Reason       `json:"reason"`
	Outage metav1.Duration `json:"outage"`
}

// Names is a list of names with a bounded length.
type Names struct {
	First []string `json:"first"`
	// More counts the names that are left out.
	More int `json:"more,omitempty"`
}

// NamesOf shortens a list as [lb.JoinNames] does.
func NamesOf[N any](names []N) Names {
	first, more := lb.FirstNames(names)
	out := Names{More: more}
	for _, name := range first {
		out.First = append(out.First, fmt.Sprint(name))
	}
	return out
}

// String returns the list as text for people.
func (n Names) String() string {
	text := strings.Join(n.First, ", ")
	if n.More == 0 {
		return text
	}
	return fmt.Sprintf("%s and %d more", text, n.More)
}
