package lb

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"time"
)

// Service is the part of a Kubernetes Service of type LoadBalancer that Herald uses.
type Service struct {
	Key ServiceKey
	// UID distinguishes a Service from an earlier Service with the same name.
	UID string
	// Created is the creation time. The oldest Service gets an address first.
	Created time.Time
	Labels  map[string]string

	// ClusterIPs determine the IP families. A headless Service has none.
	ClusterIPs   []netip.Addr
	FamilyPolicy FamilyPolicy
	Ports        []Port
	// LocalTraffic is true with externalTrafficPolicy Local.
	LocalTraffic bool
	// PrefersSameNode is true with trafficDistribution PreferSameNode, unless LocalTraffic is. A
	// node with a ready endpoint then forwards only to its own.
	PrefersSameNode bool
	// HealthCheckPort is the healthCheckNodePort of a Service with local traffic, or 0.
	HealthCheckPort uint16
	// PodSelector is the canonical text of spec.selector.
	PodSelector string
	// SourceRanges lists the networks of the permitted clients. If it is empty, all are permitted.
	// A range that cannot be read is the zero Prefix, which contains no address.
	SourceRanges []netip.Prefix

	Request Request
	// Remembered lists the addresses that the Service has had last, according to an annotation.
	// Users can write it, so it is only a preference.
	Remembered []netip.Addr
	// Displaced lists the addresses that changes of pools have taken from the Service, the latest
	// first. It is a preference, too.
	Displaced []netip.Addr
	// ExternalIPs is spec.externalIPs. The Service prefers these addresses, and others avoid them.
	ExternalIPs []netip.Addr

	// Addresses lists the addresses in the Service's status, in the same order. If another program
	// has overwritten them, this field lists the addresses that Herald assigned.
	Addresses []netip.Addr
	// Unassigned lists the addresses that the status shows, although Herald has not assigned them
	// to the Service, or no longer handles it.
	Unassigned []netip.Addr
	// Homes is empty unless the Service has several addresses of one family, or has had them.
	Homes Homes
	// OnNodes means that the Service has its ports on the addresses of the nodes of its pool.
	// NodeAddresses then holds the addresses in its status. Addresses is empty, so that no speaker
	// announces them.
	OnNodes       bool
	NodeAddresses []netip.Addr
	// Pool is the pool that the Service records as the source of its addresses. It is empty if
	// Foreign is true.
	Pool PoolName
	// OtherPools holds the recorded pools that differ from Pool. Only a Service with several
	// addresses of a family has any. See [Service.RecordedPool].
	OtherPools map[netip.Addr]PoolName
	// Foreign is true if the status shows an address or a host name that Herald did not assign.
	Foreign bool
	// StatusReplaced is true if another program has replaced the whole status, including Herald's
	// record of the assigned addresses.
	StatusReplaced bool
}

// LastAddressesAnnotation holds [Service.Remembered]. Its prefix is not metallb.io/, because
// format 3 warns about unknown names there.
const LastAddressesAnnotation = "herald-lb.io/last-addresses"

// DisplacedAddressesAnnotation holds [Service.Displaced].
const DisplacedAddressesAnnotation = "herald-lb.io/displaced-addresses"

// ProxyNameLabel makes kube-proxy ignore a Service, whatever its value.
const ProxyNameLabel = "service.kubernetes.io/service-proxy-name"

// Holds reports whether the Service has addresses, or ports on the addresses of nodes.
func (s Service) Holds() bool { return len(s.Addresses) > 0 || s.OnNodes }

// RecordedPool returns the pool that the Service records as the source of one of its addresses.
func (s Service) RecordedPool(a netip.Addr) PoolName { return cmp.Or(s.OtherPools[a], s.Pool) }

// RecordedPools returns all pools that the Service records, sorted.
func (s Service) RecordedPools() []PoolName {
	if s.Pool == "" {
		return nil
	}
	return SortedSet(append(slices.Collect(maps.Values(s.OtherPools)), s.Pool))
}

// PublishedAddresses returns the addresses on which clients connect to the Service.
func (s Service) PublishedAddresses() []netip.Addr {
	if s.OnNodes {
		return s.NodeAddresses
	}
	return s.Addresses
}

// CompareAge sorts the oldest Service first. Services of the same age are sorted by namespace and name.
func CompareAge(a, b *Service) int {
	return cmp.Or(a.Created.Compare(b.Created), a.Key.Compare(b.Key))
}

// Request holds what a Service requests through annotations and spec.loadBalancerIP.
type Request struct {
	// Addresses holds at most MaxAddresses distinct addresses of each family. If it is empty,
	// Herald chooses the addresses.
	Addresses []netip.Addr
	// Count is the number of addresses of each family, including those in Addresses. It is 0 if the
	// Service does not say.
	Count int
	Pool  PoolName
	// SharingKey allows Services with the same key to use one address on different ports. Empty
	// means no sharing.
	SharingKey string
	// HasSharingKey is true if the Service has the annotation, even with an empty value.
	HasSharingKey bool
	// InvalidReason says what is wrong with the request. It is empty for a valid request.
	InvalidReason string
	// Deprecated lists the annotations with the old prefix metallb.universe.tf/, sorted.
	Deprecated []string
	// Warnings names unknown annotations, addresses in an unusual spelling, and unannounced
	// externalIPs. They do not make the request invalid.
	Warnings []string
}

// MaxAddresses limits the addresses of one family that a Service can have.
const MaxAddresses = 16

// AsksForSeveral reports whether the request is for more than one address of a family.
func (r Request) AsksForSeveral() bool { return r.Count > 1 || HasSeveral(r.Addresses) }

// CountFor returns how many addresses of one family the request is for.
func (r Request) CountFor(v4 bool) int { return max(1, r.Count, len(OfFamily(r.Addresses, v4))) }

// OfFamily returns the IPv4 addresses or the IPv6 addresses, in the same order.
func OfFamily(addrs []netip.Addr, v4 bool) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(addrs), func(a netip.Addr) bool { return a.Is4() != v4 })
}

// HasSeveral reports whether there is more than one address of a family.
func HasSeveral(addrs []netip.Addr) bool {
	return len(addrs) > 2 || len(addrs) == 2 && addrs[0].Is4() == addrs[1].Is4()
}

// FirstOfEachFamily returns the first IPv4 address and the first IPv6 address, in the same order.
// The other addresses of a Service are its further ones.
func FirstOfEachFamily(addrs []netip.Addr) (first []netip.Addr) {
	for _, a := range addrs {
		if len(first) == 0 || len(first) == 1 && first[0].Is4() != a.Is4() {
			first = append(first, a)
		}
	}
	return first
}

// FamilyPolicy is a Service's ipFamilyPolicy.
type FamilyPolicy string

// The values of spec.ipFamilyPolicy.
const (
	SingleStack      FamilyPolicy = "SingleStack"
	PreferDualStack  FamilyPolicy = "PreferDualStack"
	RequireDualStack FamilyPolicy = "RequireDualStack"
)

// Port is a port on which clients connect to a Service.
type Port struct {
	Protocol string
	Number   uint16
}

// String returns "TCP/443".
func (p Port) String() string { return p.Protocol + "/" + strconv.Itoa(int(p.Number)) }

// Endpoint is an endpoint of a Service.
type Endpoint struct {
	Node   NodeName
	Target Target
	// IPv6 is true if the endpoint has an IPv6 address. Traffic to a Service reaches only endpoints
	// of the same family.
	IPv6 bool
	// Serving is true if the endpoint is ready, or terminating but still serving (KEP-1672).
	Serving bool
	// Terminating is true if the endpoint is shutting down. If it still serves, it gets new
	// connections only while no other endpoint is ready.
	Terminating bool
	// Placeholder is true if the endpoint only says that a proxy on the nodes serves the Service
	// itself. It has no Node and no Target.
	Placeholder bool
}

// HasPlaceholder reports whether the endpoints prove nothing about the ports of their Service.
func HasPlaceholder(endpoints []Endpoint) bool {
	return slices.ContainsFunc(endpoints, func(e Endpoint) bool { return e.Placeholder })
}

// Target is where a proxy sends the connections for an endpoint.
type Target struct {
	Address netip.Addr
	// Ports is a checksum of the endpoint's ports.
	Ports uint32
}

// Decision is the result of address assignment for one Service.
type Decision struct {
	// Addresses lists the addresses that the Service has from now on, in the order of its status.
	Addresses []netip.Addr
	// OnNodes means that the Service has its ports on the addresses of the pool's nodes instead. If
	// Only is set, it has them only on these addresses.
	OnNodes bool
	Only    []netip.Addr
	// Pool and OtherPools are like those of [Service].
	Pool       PoolName
	OtherPools map[netip.Addr]PoolName
	Reason     Reason
	// Cause is set if Reason is AllocationFailed, or if a Service lacks one of several addresses.
	Cause   Cause
	Message string
	// ClearMessage says why the Service lost addresses. It is empty otherwise.
	ClearMessage string
	// Displaced is what [Service.Displaced] lists once the Service has these addresses. Only the
	// controller sets it.
	Displaced []netip.Addr
	// KeepStatus means that Herald assigns no address to the Service. The address from another load
	// balancer must stay in the status.
	KeepStatus bool
	// Probing means that the status must stay as it is, until a speaker has probed the new addresses.
	Probing bool
	// ValidFor is the time after which the Service has to be decided again, even if nothing
	// changes. It is 0 if there is no such time.
	ValidFor time.Duration
}

// Cause tells the failures apart that share the reason AllocationFailed, as they do in MetalLB.
// Package ipam has the values and their remedies.
type Cause string

// Assigned reports whether the Service has addresses from now on, or ports on the addresses of nodes.
func (d Decision) Assigned() bool { return len(d.Addresses) > 0 || d.OnNodes }

// JoinAddresses returns "192.0.2.1,2001:db8::1".
func JoinAddresses(addrs []netip.Addr) string { return join(addrs, ",", netip.Addr.String) }

// Reservation is a free address that one or more Services had until recently. If one of these
// Services is created again, it gets the address back.
type Reservation struct {
	Address netip.Addr
	// Services lists the Services that had the address, sorted. The list omits a Service that has
	// since released another address, so it may be empty.
	Services []ServiceKey
	Until    time.Time
}
