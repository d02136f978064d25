package lb

import (
	"net/netip"
	"slices"
	"strings"
)

// Announcement means that this node answers ARP and NDP for an address now.
type Announcement struct {
	Address netip.Addr
	// Links are the names of the links on which the node may answer, sorted. Nil means all usable
	// links.
	Links []string
	Role  Role
	// Bursts counts the bursts of this node for the address. With the role Owner, each change
	// starts another burst.
	Bursts uint32
	// StandInFor names the node whose MAC address is given out, unless that is this node. Usually,
	// that node's speaker is gone for a moment.
	StandInFor NodeName
}

// Role defines how a node answers for an address.
type Role uint8

const (
	// Owner answers all requests, and sends gratuitous frames to redirect all clients.
	Owner Role = iota
	// QuietOwner answers all requests, but sends no gratuitous frames: they would move the clients
	// of other nodes.
	QuietOwner
	// PreviousOwner answers only unicast requests. These requests come from clients that already
	// know the MAC address of this node.
	PreviousOwner
)

// String returns the name of the role.
func (r Role) String() string { return [...]string{"owner", "quiet owner", "previous owner"}[r] }

// AllowsLink reports whether the node may answer on the link with that name.
func (a Announcement) AllowsLink(link string) bool {
	return a.Links == nil || slices.Contains(a.Links, link)
}

// Equal reports whether all fields are equal.
func (a Announcement) Equal(o Announcement) bool {
	return a.Address == o.Address && sameLinks(a.Links, o.Links) && a.sameRole(o)
}

func (a Announcement) sameRole(o Announcement) bool {
	return a.Role == o.Role && a.Bursts == o.Bursts && a.StandInFor == o.StandInFor
}

// sameLinks compares two lists of link names. Nil means all links, so it differs from an empty list.
func sameLinks(a, b []string) bool {
	return (a == nil) == (b == nil) && slices.Equal(a, b)
}

// String returns "192.0.2.1 on eth0,eth1" or "192.0.2.1 on all links". It appends the role unless
// it is Owner, and the absent node if there is one.
func (a Announcement) String() string {
	links := "all links"
	if a.Links != nil {
		links = strings.Join(a.Links, ",")
	}
	if a.Role != Owner {
		links += " as " + a.Role.String()
	}
	if a.StandInFor != "" {
		links += " for " + string(a.StandInFor)
	}
	return a.Address.String() + " on " + links
}
