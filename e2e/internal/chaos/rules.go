package chaos

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net/netip"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// This file implements the documented rules a second time, independently of Herald.

// addresses returns the addresses of a Service. An invalid status counts as no address.
func addresses(svc *corev1.Service) []netip.Addr {
	all, err := herald.AddressesOf(svc)
	if err != nil {
		return nil
	}
	return all
}

func isLocal(svc *corev1.Service) bool {
	return svc.Spec.ExternalTrafficPolicy == corev1.ServiceExternalTrafficPolicyLocal
}

// sameRequest reports whether two versions of a Service request the same addresses.
func sameRequest(a, b *corev1.Service) bool {
	return equality.Semantic.DeepEqual(addressRequest(a), addressRequest(b))
}

// addressRequest copies only those fields of a Service that affect its addresses. Ports and pods
// matter only for a Service that may share an address. Namespace and labels do not matter, because
// users do not change them.
func addressRequest(svc *corev1.Service) *corev1.Service {
	request := &corev1.Service{Spec: corev1.ServiceSpec{
		Type: svc.Spec.Type, LoadBalancerClass: svc.Spec.LoadBalancerClass, LoadBalancerIP: svc.Spec.LoadBalancerIP,
		ClusterIPs: svc.Spec.ClusterIPs, IPFamilies: svc.Spec.IPFamilies, IPFamilyPolicy: svc.Spec.IPFamilyPolicy,
	}}
	for _, key := range []string{herald.SharingAnnotation, poolAnnotation, addressesAnnotation} {
		if value := svc.Annotations[key]; value != "" {
			metav1.SetMetaDataAnnotation(&request.ObjectMeta, key, value)
		}
	}
	if svc.Annotations[herald.SharingAnnotation] == "" {
		return request
	}
	if isLocal(svc) {
		request.Spec.ExternalTrafficPolicy, request.Spec.Selector = svc.Spec.ExternalTrafficPolicy, svc.Spec.Selector
	}
	for _, p := range svc.Spec.Ports {
		request.Spec.Ports = append(request.Spec.Ports, corev1.ServicePort{Protocol: p.Protocol, Port: p.Port})
	}
	return request
}

const (
	// An event can seem older than the change that it explains, because timestamps are truncated to
	// seconds and a watch shows changes with a delay. eventTolerance is the largest accepted
	// difference.
	eventTolerance = 5 * time.Second
	// maxEvents is the number of events that a program can record for one object in a burst.
	// client-go drops most further events: https://pkg.go.dev/k8s.io/client-go/tools/record,
	// defaultSpamBurst.
	maxEvents = 25
)

// isExplained returns true if a ClearAssignment event explains the loss, or if there are so many
// events that client-go may have dropped one.
func (l addressLoss) isExplained(events []corev1.Event) bool {
	written := 0
	for i := range events {
		e := &events[i]
		if e.Reason == "ClearAssignment" && lastOccurrence(e).After(l.lastSeen.Add(-eventTolerance)) {
			return true
		}
		if e.Source.Component == "metallb-controller" {
			written += max(1, int(e.Count))
		}
	}
	return written >= maxEvents
}

func lastOccurrence(e *corev1.Event) time.Time {
	times := []time.Time{e.FirstTimestamp.Time, e.LastTimestamp.Time, e.EventTime.Time}
	if e.Series != nil {
		times = append(times, e.Series.LastObservedTime.Time)
	}
	return slices.MaxFunc(times, time.Time.Compare)
}

// snapshot contains everything that determines the expected responders and routes.
type snapshot struct {
	services []corev1.Service
	slices   []discoveryv1.EndpointSlice
	eligible []lab.Host // nodes that are not excluded from load balancers
	// disconnected maps a network to the node that has lost that network and cannot announce in it.
	disconnected map[lab.Network]lab.Host
}

// Pools in configuration.yaml: "changing" gets other ranges during the run, "routed" is announced
// by BGP only.
var (
	changingPool = []netip.Prefix{netip.MustParsePrefix("192.168.12.0/24"), netip.MustParsePrefix("fd00:12::/64")}
	routedPool   = []netip.Prefix{netip.MustParsePrefix("198.51.100.0/24"), netip.MustParsePrefix("2001:db8:51::/120")}
)

func contains(pool []netip.Prefix, address netip.Addr) bool {
	return slices.ContainsFunc(pool, func(p netip.Prefix) bool { return p.Contains(address) })
}

// endpointNodes returns the nodes with a ready or serving endpoint of a Service.
func endpointNodes(all []discoveryv1.EndpointSlice, service string) (nodes []lab.Host) {
	for _, s := range all {
		if s.Labels[discoveryv1.LabelServiceName] != service {
			continue
		}
		for _, e := range s.Endpoints {
			ready := e.Conditions.Ready == nil || *e.Conditions.Ready
			serving := e.Conditions.Serving != nil && *e.Conditions.Serving
			if e.NodeName != nil && (ready || serving) {
				nodes = append(nodes, lab.Host(*e.NodeName))
			}
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// candidates returns the nodes that may announce a Service.
func (s snapshot) candidates(svc *corev1.Service) []lab.Host {
	nodes := endpointNodes(s.slices, svc.Name)
	switch {
	case len(nodes) == 0:
		return nil
	case !isLocal(svc):
		return s.eligible
	}
	return slices.DeleteFunc(slices.Clone(s.eligible), func(h lab.Host) bool { return !slices.Contains(nodes, h) })
}

// candidatesOfAny returns the nodes that may announce at least one of the Services.
func (s snapshot) candidatesOfAny(services []*corev1.Service) (nodes []lab.Host) {
	for _, svc := range services {
		nodes = append(nodes, s.candidates(svc)...)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// holders returns, for each address, the Services that have it.
func (s snapshot) holders() map[netip.Addr][]*corev1.Service {
	all := map[netip.Addr][]*corev1.Service{}
	for i := range s.services {
		for _, a := range addresses(&s.services[i]) {
			all[a] = append(all[a], &s.services[i])
		}
	}
	return all
}

// expectedResponders returns a list of nodes for each address on the LAN. Exactly one of these
// nodes must answer. If the list is empty, no node may answer. Usually the list contains only the
// winner of the election. If the address belongs to a Service that shares any address, the list
// contains all candidates, because the election also depends on other Services.
func (s snapshot) expectedResponders() map[netip.Addr][]lab.Host {
	all := map[netip.Addr][]lab.Host{}
	for address, holders := range s.holders() {
		if contains(routedPool, address) {
			continue
		}
		nodes := slices.DeleteFunc(s.candidatesOfAny(holders), func(h lab.Host) bool { return h == s.disconnected[lab.NetworkOf(address)] })
		if len(nodes) > 0 && !slices.ContainsFunc(holders, s.sharesAddress) {
			nodes = []lab.Host{electedNode(addresses(holders[0])[0], nodes)}
		}
		all[address] = nodes
	}
	return all
}

// electedNode returns the node with the lowest SHA-256 hash of the string "<node>#<address>".
func electedNode(address netip.Addr, nodes []lab.Host) lab.Host {
	hash := func(h lab.Host) []byte { s := sha256.Sum256(fmt.Appendf(nil, "%s#%s", h, address)); return s[:] }
	return slices.MinFunc(nodes, func(a, b lab.Host) int { return bytes.Compare(hash(a), hash(b)) })
}

// sharesAddress reports whether svc shares one of its addresses with another Service.
func (s snapshot) sharesAddress(svc *corev1.Service) bool {
	holders := s.holders()
	return slices.ContainsFunc(addresses(svc), func(a netip.Addr) bool { return len(holders[a]) > 1 })
}

// expectedRoutes returns the next hops of each prefix on the router.
func (s snapshot) expectedRoutes() map[netip.Prefix][]lab.Host {
	all := map[netip.Prefix][]lab.Host{}
	for address, holders := range s.holders() {
		if nodes := s.candidatesOfAny(holders); len(nodes) > 0 && contains(routedPool, address) {
			all[netip.PrefixFrom(address, address.BitLen())] = nodes
		}
	}
	return all
}

// forbiddenSharing reports Services that have the same address but may not share it.
func (s snapshot) forbiddenSharing() (violations []string) {
	for address, holders := range s.holders() {
		for i, a := range holders {
			for _, b := range holders[:i] {
				if !herald.MayShare(a, b) {
					violations = append(violations, fmt.Sprintf("Services %s and %s both have %s but may not share it", a.Name, b.Name, address))
				}
			}
		}
	}
	return violations
}

// wrongAddressCount reports Services with too few or too many addresses. The pools have enough
// addresses for all Services.
func (s snapshot) wrongAddressCount() (violations []string) {
	for i := range s.services {
		svc, want := &s.services[i], 0
		if svc.Spec.Type == corev1.ServiceTypeLoadBalancer {
			want = len(svc.Spec.ClusterIPs)
		}
		got, least := addresses(svc), want
		if policy := svc.Spec.IPFamilyPolicy; policy != nil && *policy == corev1.IPFamilyPolicyPreferDualStack {
			least = min(want, 1) // a Service with one address keeps it, even if another pool could provide both families
		}
		if len(got) < least || len(got) > want {
			violations = append(violations, fmt.Sprintf("Service %s has the addresses %v, want %d (families %v)", svc.Name, got, want, svc.Spec.IPFamilies))
		}
	}
	return violations
}

// missingConditions reports Services that have addresses but lack the matching condition or annotation.
func (s snapshot) missingConditions() (violations []string) {
	for i := range s.services {
		svc := &s.services[i]
		if len(addresses(svc)) == 0 {
			continue
		}
		if svc.Annotations[poolOfAddresses] == "" {
			violations = append(violations, fmt.Sprintf("Service %s lacks the annotation %s", svc.Name, poolOfAddresses))
		}
		if !meta.IsStatusConditionTrue(svc.Status.Conditions, addressCondition) {
			violations = append(violations, fmt.Sprintf("the condition %s of Service %s is not True", addressCondition, svc.Name))
		}
	}
	return violations
}
