package kube

import (
	"fmt"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/lb"
)

// maxExternalIPs limits the work for one Service. Kubernetes has no limit.
const maxExternalIPs = 256

// ExternalIPs returns the addresses in spec.externalIPs of a Service of any type.
func ExternalIPs(svc *corev1.Service) []netip.Addr {
	texts := svc.Spec.ExternalIPs
	return parseable(texts[:min(len(texts), maxExternalIPs)])
}

// externalIPWarnings names the externalIPs that a Service neither has nor requests. A Service
// without an address may still get one of them.
func externalIPWarnings(svc *corev1.Service, r lb.Request) (warnings []string) {
	external := ExternalIPs(svc)
	if len(external) == 0 || len(svc.Status.LoadBalancer.Ingress) == 0 {
		return nil
	}
	own := slices.Concat(Ingress(svc), r.Addresses)
	for _, addr := range external {
		if !slices.Contains(own, addr) {
			warnings = append(warnings, fmt.Sprintf("spec.externalIPs: Herald does not announce %s "+
				"for this Service; to get an address of a pool, request it with the annotation %s",
				addr, prefix+annotationAddresses))
		}
	}
	return lb.FirstWarnings(warnings)
}
