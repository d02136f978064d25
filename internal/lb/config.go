package lb

import (
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"
)

// Config is the valid part of what users configured. Names are resolved, and selectors are
// evaluated. All lists except Pool.Ranges are sorted.
type Config struct {
	// Pools is sorted by priority (ascending, 0 last), then by name.
	Pools []Pool
	// PoolsIncomplete means that a pool is missing from Pools because it has never been valid. An
	// address outside all valid pools may belong to that pool.
	PoolsIncomplete  bool
	L2Advertisements []L2Advertisement
	// Peers includes those of other nodes. A speaker has the passwords from Secrets only for its own.
	Peers []Peer
	// BGPAdvertisements has a further entry with the same name for each pool to which an
	// advertisement applies only on some of its nodes.
	BGPAdvertisements []BGPAdvertisement
	// UnusedPeers and UnusedAdvertisements only explain why a Service is not announced. Speakers
	// leave them empty.
	UnusedPeers, UnusedAdvertisements []Unused
}

// Unused is an object that has no effect because of a problem.
type Unused struct {
	// Problem is one of the problems of the object.
	Problem Problem
	// Pools are those that an advertisement would select.
	Pools []PoolName
}

// String returns "Kind name is invalid: " and the problem, in one line.
func (u Unused) String() string {
	object := u.Problem.Object
	detail, _, _ := strings.Cut(u.Problem.Detail(), "\n")
	return object.Kind + " " + object.Name + " is invalid: " + strings.TrimSpace(detail)
}

// Pool returns the pool with a name, or nil.
func (c Config) Pool(name PoolName) *Pool {
	if i := slices.IndexFunc(c.Pools, func(p Pool) bool { return p.Name == name }); i >= 0 {
		return &c.Pools[i]
	}
	return nil
}

// IsAnnouncedExternally reports whether Herald leaves the announcement of a pool to another program.
// An advertisement takes precedence, because older speakers would follow it anyway.
func (c Config) IsAnnouncedExternally(name PoolName) bool {
	pool := c.Pool(name)
	if pool == nil || !pool.AnnouncedExternally {
		return false
	}
	overLayer2 := func(ad L2Advertisement) bool { return slices.Contains(ad.Pools, name) }
	overBGP := func(ad BGPAdvertisement) bool { return slices.Contains(ad.Pools, name) }
	return !slices.ContainsFunc(c.L2Advertisements, overLayer2) &&
		!slices.ContainsFunc(c.BGPAdvertisements, overBGP)
}

// Equal reports whether both configurations are equal.
func (c Config) Equal(o Config) bool { return reflect.DeepEqual(c, o) }

// Pool is a set of address ranges with the rules for their assignment.
type Pool struct {
	Name PoolName
	// Ranges are used in this order, each from its lowest address.
	Ranges []Range
	// Followed lists the networks from which the last ranges come.
	Followed []Followed
	// Nodes is set if the pool offers the addresses of nodes. It has no ranges then.
	Nodes *NodePool
	// Omitted describes the addresses that would come from Followed or Nodes, but belong to other
	// pools.
	Omitted []string
	// AutoAssign allows assignment to Services that do not request this pool.
	AutoAssign bool
	// AvoidBuggyIPs excludes IPv4 addresses that end in .0 or .255.
	AvoidBuggyIPs bool
	// ServiceAllocation reserves the pool for some Services. Nil allows all Services.
	ServiceAllocation *ServiceAllocation
	// ClusterAddresses holds the addresses in the ranges that the cluster depends on, each with its
	// use. See [Pool.Withholds].
	ClusterAddresses      map[netip.Addr]AddressUse
	AllowClusterAddresses bool
	// Paused stops the assignment of new addresses from the ranges: see [APIAddressUnknown].
	// Services keep their addresses.
	Paused bool
	// IgnoreConflicts turns off the search for other machines that use the addresses.
	IgnoreConflicts bool
	// Routed means that a router leads to the addresses, so a node outside their network can own them.
	Routed bool
	// AnswerPing lets the speakers answer echo requests for the announced addresses.
	AnswerPing bool
	// AnnouncedExternally is the field of the pool. See [Config.IsAnnouncedExternally] for its effect.
	AnnouncedExternally bool
	// MaxAddressesPerService is 0 unless the user has set it. See [Pool.AddressLimit].
	MaxAddressesPerService int
}

// AddressLimit returns how many addresses of one family the pool assigns to one Service.
func (p Pool) AddressLimit() int { return max(1, p.MaxAddressesPerService) }

// Describe returns the ranges of the pool, or the addresses of its nodes.
func (p Pool) Describe() (out []string) {
	for _, r := range p.Ranges {
		if r.First == r.Last {
			out = append(out, r.First.String())
		} else {
			out = append(out, r.String())
		}
	}
	if p.Nodes != nil {
		for _, a := range p.Nodes.Addresses {
			out = append(out, a.Address.String())
		}
	}
	return out
}

// Withholds reports whether the pool assigns an address to no Service, although a Service that has
// it may keep it.
func (p Pool) Withholds(a netip.Addr) bool {
	use := p.ClusterAddresses[a]
	if use.Kind == ProvidedForAPIServer || use.Refusal != "" {
		return true
	}
	return use.Kind != NotInUse && !p.AllowClusterAddresses
}

// DetectsConflicts reports whether it is a conflict if another machine uses an address of the pool.
func (p Pool) DetectsConflicts(a netip.Addr) bool {
	return !p.IgnoreConflicts && p.ClusterAddresses[a].Kind == NotInUse
}

// ServiceAllocation selects the Services that a pool is reserved for.
type ServiceAllocation struct {
	// Priority orders reserved pools: the pool with the lowest value is tried first. Pools with 0
	// are tried last.
	Priority int
	// AnyNamespace is true if the user set neither namespaces nor namespaceSelectors.
	AnyNamespace bool
	// Namespaces lists the selected namespaces, sorted.
	Namespaces []string
	// ServiceSelectors match the labels of Services. If the list is empty, all Services match.
	ServiceSelectors Selectors
}

// Allows reports whether the pool may be used for a Service with that namespace and these labels.
func (a *ServiceAllocation) Allows(namespace string, labels map[string]string) bool {
	if a == nil {
		return true
	}
	inNamespace := a.AnyNamespace || slices.Contains(a.Namespaces, namespace)
	return inNamespace && a.ServiceSelectors.EmptyOrMatch(labels)
}

// Contains reports whether the pool can assign the address.
func (p Pool) Contains(a netip.Addr) bool {
	return !p.Excludes(a) && slices.ContainsFunc(p.Ranges, func(r Range) bool { return r.Contains(a) })
}

// Excludes reports whether the pool never assigns the address, even if it is in a range.
func (p Pool) Excludes(a netip.Addr) bool { return p.AvoidBuggyIPs && IsBuggyIP(a) }

// IsBuggyIP reports whether an IPv4 address ends in .0 or .255. Some clients treat such an address
// as a network or broadcast address, and refuse to connect.
func IsBuggyIP(a netip.Addr) bool {
	if !a.Is4() {
		return false
	}
	last := a.As4()[3]
	return last == 0 || last == 255
}

// Range is a range of addresses of one family, including both ends.
type Range struct {
	First netip.Addr
	Last  netip.Addr
}

// Contains reports whether the address is in the range.
func (r Range) Contains(a netip.Addr) bool {
	return a.BitLen() == r.First.BitLen() && r.First.Compare(a) <= 0 && a.Compare(r.Last) <= 0
}

// Overlaps reports whether the ranges have an address in common.
func (r Range) Overlaps(o Range) bool {
	return r.First.BitLen() == o.First.BitLen() && r.First.Compare(o.Last) <= 0 && o.First.Compare(r.Last) <= 0
}

// String returns "first-last".
func (r Range) String() string { return r.First.String() + "-" + r.Last.String() }

// L2Advertisement is a rule: the selected nodes announce the addresses of the selected pools with
// ARP and NDP, on the permitted links.
type L2Advertisement struct {
	Name string
	// Pools lists the selected pools, sorted. It includes invalid and deleted pools, because
	// Services may still have their addresses.
	Pools []PoolName
	// Nodes lists the selected nodes, sorted.
	Nodes []NodeName
	// Links are the names of the permitted links, sorted. Nil permits all links.
	Links []string
	// ServiceSelectors match the labels of Services. If the list is empty, all Services match.
	ServiceSelectors Selectors
	// Preferences add to the score of nodes in the election.
	Preferences []Preference
	// After an address has moved, some clients still use the previous owner's MAC address.
	// DrainTime is how long that node serves these clients. Nil means the speakers' default.
	DrainTime *time.Duration
}

// Preference adds a weight to the score of some nodes.
type Preference struct {
	// Weight is 1 to 100.
	Weight int
	// Nodes lists the selected nodes, sorted.
	Nodes []NodeName
}

// Node holds the fields of a Kubernetes Node that Herald uses.
type Node struct {
	Name   NodeName
	Labels map[string]string
	// Annotations has only the beginning of long values. A speaker knows only the annotations of
	// its own node, and the controller none.
	Annotations map[string]string
	// NetworkUnavailable is the Node condition of the same name. Cloud and network controllers set
	// this condition.
	NetworkUnavailable bool
	// Excluded means that the node has the label
	// node.kubernetes.io/exclude-from-external-load-balancers.
	Excluded bool
	// Cordoned means that the node is unschedulable, for example after kubectl drain.
	Cordoned bool
	// PauseTolerance is the value of the annotation metallb.io/pause-tolerance, or nil.
	PauseTolerance *string
	// Addresses are the InternalIPs of the node, and ExternalAddresses its ExternalIPs.
	Addresses, ExternalAddresses []netip.Addr
	PodRanges                    []netip.Prefix
	KubeletPort                  uint16
}
