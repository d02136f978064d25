package kube

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/lb"
)

// The annotations of a Service. Users may also set them with the prefix metallb.universe.tf/. If
// both forms are set, the metallb.io/ form takes precedence.
const (
	prefix       = "metallb.io/"
	legacyPrefix = "metallb.universe.tf/"

	annotationPool          = "address-pool"
	annotationAddresses     = "loadBalancerIPs"
	annotationCount         = "address-count"
	annotationSharingKey    = "allow-shared-ip"
	annotationAllocatedFrom = prefix + "ip-allocated-from-pool"
)

// Key returns the key of a Service.
func Key(svc metav1.Object) lb.ServiceKey {
	return lb.ServiceKey{Namespace: svc.GetNamespace(), Name: svc.GetName()}
}

// Handled reports whether Herald handles a Service. The Service must be a LoadBalancer with the
// given loadBalancerClass. If the given class is empty, the Service must have no class (KEP-1959).
func Handled(svc *corev1.Service, class string) bool {
	if svc.Spec.Type != corev1.ServiceTypeLoadBalancer {
		return false
	}
	if svc.Spec.LoadBalancerClass == nil {
		return class == ""
	}
	return class != "" && *svc.Spec.LoadBalancerClass == class
}

// Created estimates the creation time of a Service, given the time when this process first saw the
// Service. Kubernetes stores only whole seconds. The result is never too early, and less than a
// second too late.
func Created(svc *corev1.Service, seen time.Time) time.Time {
	// The result keeps the monotonic reading of the argument "seen". A later jump of the clock then
	// cannot make a duration negative.
	return seen.Add(min(0, svc.CreationTimestamp.Add(time.Second).Sub(seen)))
}

// Service converts a Service.
func Service(svc *corev1.Service) lb.Service {
	out := lb.Service{
		Key:             Key(svc),
		UID:             string(svc.UID),
		Created:         svc.CreationTimestamp.Time,
		Labels:          svc.Labels,
		ClusterIPs:      clusterIPs(svc),
		LocalTraffic:    svc.Spec.ExternalTrafficPolicy == corev1.ServiceExternalTrafficPolicyLocal,
		HealthCheckPort: uint16(svc.Spec.HealthCheckNodePort),
		PodSelector:     labels.SelectorFromSet(svc.Spec.Selector).String(),
		SourceRanges:    sourceRanges(svc),
		Request:         request(svc),
		Remembered:      remembered(svc, lb.LastAddressesAnnotation),
		Displaced:       remembered(svc, lb.DisplacedAddressesAnnotation),
		ExternalIPs:     ExternalIPs(svc),
		Addresses:       Held(svc),
		Unassigned:      Unassigned(svc),
		Pool:            lb.PoolName(svc.Annotations[annotationAllocatedFrom]),
		Homes:           homes(svc),
		FamilyPolicy:    lb.SingleStack,
		StatusReplaced:  AssignmentLost(svc),
	}
	if pool := nodePool(svc); pool != "" {
		out.OnNodes = true
		out.Pool = pool
		out.NodeAddresses = Ingress(svc)
	} else if isForeign(svc) {
		out.Foreign = true
		out.Pool = "" // do not trust the annotation: users can write it
	} else if lb.HasSeveral(out.Addresses) {
		out.OtherPools = otherPools(svc)
	}
	if d := svc.Spec.TrafficDistribution; d != nil && !out.LocalTraffic {
		out.PrefersSameNode = *d == corev1.ServiceTrafficDistributionPreferSameNode
	}
	if svc.Spec.IPFamilyPolicy != nil {
		out.FamilyPolicy = lb.FamilyPolicy(*svc.Spec.IPFamilyPolicy)
	}
	for _, p := range svc.Spec.Ports {
		out.Ports = append(out.Ports, lb.Port{Protocol: string(cmp.Or(p.Protocol, corev1.ProtocolTCP)), Number: uint16(p.Port)})
	}
	return out
}

// Unhandled converts a Service that Herald does not handle.
func Unhandled(svc *corev1.Service) lb.Service {
	out := Service(svc)
	out.Unassigned = Ingress(svc)
	return out
}

// Unassigned returns the addresses that another program has written into the status of a Service.
func Unassigned(svc *corev1.Service) []netip.Addr {
	switch {
	case nodePool(svc) != "":
		return nil
	case isForeign(svc):
		return Ingress(svc)
	case len(foreignIngress(svc.ManagedFields)) == 0:
		return nil
	}
	held := Held(svc)
	return slices.DeleteFunc(Ingress(svc), func(a netip.Addr) bool { return slices.Contains(held, a) })
}

// isForeign reports whether the status shows an address or a host name of another load balancer,
// and Herald has assigned no address.
func isForeign(svc *corev1.Service) bool {
	notRecorded := svc.Annotations[annotationAllocatedFrom] == "" || assignment(svc) == nil && len(foreignIngress(svc.ManagedFields)) > 0
	return len(svc.Status.LoadBalancer.Ingress) > 0 && notRecorded
}

func clusterIPs(svc *corev1.Service) []netip.Addr {
	texts := svc.Spec.ClusterIPs
	if len(texts) == 0 {
		texts = []string{svc.Spec.ClusterIP}
	}
	return parseable(texts)
}

// sourceRanges reads spec.loadBalancerSourceRanges, or else the annotation that preceded the field.
func sourceRanges(svc *corev1.Service) (out []netip.Prefix) {
	texts := svc.Spec.LoadBalancerSourceRanges
	annotated := strings.TrimSpace(svc.Annotations[corev1.AnnotationLoadBalancerSourceRangesKey])
	if len(texts) == 0 && annotated != "" {
		texts = strings.Split(annotated, ",")
	}
	for _, text := range texts {
		prefix, _ := netip.ParsePrefix(strings.TrimSpace(text)) // the zero Prefix permits nobody
		out = append(out, prefix.Masked())
	}
	return out
}

// Held returns the addresses in the status of a Service. If another program has overwritten them,
// it returns the addresses that Herald assigned. The addresses of nodes do not count.
func Held(svc *corev1.Service) []netip.Addr {
	if nodePool(svc) != "" {
		return nil
	}
	if assigned := assignment(svc); assigned != nil && overwritten(svc) {
		return assigned
	}
	return Ingress(svc)
}

// Ingress returns all addresses in the status of a Service.
func Ingress(svc *corev1.Service) []netip.Addr {
	var texts []string
	for _, in := range svc.Status.LoadBalancer.Ingress {
		texts = append(texts, in.IP)
	}
	return parseable(texts)
}

// parseable parses the texts that are IP addresses. It skips "None", "" and host names.
func parseable(texts []string) []netip.Addr {
	var out []netip.Addr
	for _, t := range texts {
		if a, err := netip.ParseAddr(t); err == nil {
			out = append(out, a.Unmap())
		}
	}
	return out
}

// RecordedPools returns the pool names that are recorded in Services, without duplicates. These
// pools may no longer exist.
func RecordedPools(ctx context.Context, cache client.Reader) ([]string, error) {
	var list corev1.ServiceList
	if err := cache.List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list Services: %w", err)
	}
	pools := map[string]bool{}
	for i := range list.Items {
		if name := list.Items[i].Annotations[annotationAllocatedFrom]; name != "" {
			pools[name] = true
		}
		for _, name := range otherPools(&list.Items[i]) {
			pools[string(name)] = true
		}
	}
	return slices.Sorted(maps.Keys(pools)), nil
}
