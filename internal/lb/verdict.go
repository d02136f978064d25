package lb

import (
	"net/netip"
	"slices"
)

// PoolVerdict says whether a pool could give an address now to a Service that has none.
type PoolVerdict struct {
	Pool PoolName `json:"pool"`
	// WhyNot is empty if the Service could get an address.
	WhyNot string `json:"whyNot,omitempty"`
}

// Layer2Verdict is the decision of one node about announcing a Service over layer 2.
type Layer2Verdict struct {
	// Announcements are the addresses that this node announces.
	Announcements []Announcement
	// Unreachable are the addresses that this node owns, although no client seems to reach them.
	// The node still answers for them, in case it is wrong.
	Unreachable []Announcement
	// Skipped holds the addresses that no node announces, if this node announces another address of
	// the Service.
	Skipped []SkippedAddress
	// Links are the names of the permitted links, sorted. Nil permits all links.
	Links   []string
	Reason  Reason
	Message string
	// Owners are the nodes that announce the addresses of the Service.
	Owners []AddressOwner
	// Holders are the other nodes that keep clients at the addresses that this node announces.
	Holders []AddressHolder
}

// AddressHolder is a node that keeps its clients at an address that another node announces.
type AddressHolder struct {
	Address netip.Addr
	Node    NodeName
}

// AddressOwner is the node that announces an address.
type AddressOwner struct {
	Address netip.Addr
	Node    NodeName
}

// Owner returns the node that announces an address, or "".
func (v Layer2Verdict) Owner(a netip.Addr) NodeName {
	for _, o := range v.Owners {
		if o.Address == a {
			return o.Node
		}
	}
	return ""
}

// SkippedAddress is an address of a Service that no node announces, although this node announces
// another one.
type SkippedAddress struct {
	Address netip.Addr
	Reason  Reason
	Message string
}

// Announces reports whether this node announces the Service.
func (v Layer2Verdict) Announces() bool { return v.Reason == Announced }

// Equal reports whether all fields are equal.
func (v Layer2Verdict) Equal(o Layer2Verdict) bool {
	sameExplanation := v.Reason == o.Reason && v.Message == o.Message && slices.Equal(v.Skipped, o.Skipped)
	sameNodes := slices.Equal(v.Owners, o.Owners) && slices.Equal(v.Holders, o.Holders)
	if !sameExplanation || !sameNodes || !sameLinks(v.Links, o.Links) {
		return false
	}
	return slices.EqualFunc(v.Announcements, o.Announcements, Announcement.Equal) &&
		slices.EqualFunc(v.Unreachable, o.Unreachable, Announcement.Equal)
}

// BGPVerdict is the decision of one node about advertising a Service over BGP.
type BGPVerdict struct {
	// Routes lists the routes that this node advertises, sorted by prefix. A draining node still
	// has routes, but its Reason is not Announced.
	Routes []AdvertisedRoute
	// Skipped holds the addresses that this node cannot advertise, if it advertises another address
	// of the Service.
	Skipped []SkippedAddress
	// LastChoice holds the addresses whose routes are the last choice because this node is not fit.
	LastChoice []netip.Addr
	Reason     Reason
	Message    string
}

// AdvertisedRoute is one route of a Service, together with the peers that get the route.
type AdvertisedRoute struct {
	// Peers is sorted and never empty.
	Peers []PeerName
	Route
}

// Advertises reports whether this node advertises the Service.
func (v BGPVerdict) Advertises() bool { return len(v.Routes) > 0 }

// Peers returns all peers that get a route, sorted.
func (v BGPVerdict) Peers() []PeerName {
	if len(v.Routes) == 1 {
		return v.Routes[0].Peers
	}
	var out []PeerName
	for _, r := range v.Routes {
		out = append(out, r.Peers...)
	}
	return SortedSet(out)
}

// Equal reports whether all fields are equal.
func (v BGPVerdict) Equal(o BGPVerdict) bool {
	sameReason := v.Reason == o.Reason && v.Message == o.Message
	sameAddresses := slices.Equal(v.Skipped, o.Skipped) && slices.Equal(v.LastChoice, o.LastChoice)
	return sameReason && sameAddresses && slices.EqualFunc(v.Routes, o.Routes, AdvertisedRoute.Equal)
}

// Equal reports whether route and peers are equal.
func (r AdvertisedRoute) Equal(o AdvertisedRoute) bool {
	return r.Route.Equal(o.Route) && slices.Equal(r.Peers, o.Peers)
}
