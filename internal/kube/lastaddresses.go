package kube

import (
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/lb"
)

// Backups keep annotations, but no statuses. So a Service has its last addresses in an annotation,
// too: "default/web=192.0.2.1,2001:db8::1". The value names the Service, so that a copy of its
// manifest under another name remembers nothing. A second annotation of the same form has the
// addresses that changes of pools have taken away.

// maxLastAddresses limits the length of the annotation that is read, in bytes.
const maxLastAddresses = 2048

// remembered returns the addresses in one of the two annotations. It ignores an annotation that is
// not valid as a whole.
func remembered(svc *corev1.Service, annotation string) []netip.Addr {
	value := svc.Annotations[annotation]
	name, list, found := strings.Cut(value, "=")
	if !found || len(value) > maxLastAddresses || name != Key(svc).String() {
		return nil
	}
	texts := strings.Split(list, ",")
	addrs := parseable(texts)
	hasZone := slices.ContainsFunc(addrs, func(a netip.Addr) bool { return a.Zone() != "" })
	if len(addrs) < len(texts) || hasZone {
		return nil
	}
	return addrs
}

// Remember records the addresses of a decision in the annotations. A Service that waits for more
// addresses goes on remembering that many of the last ones.
func Remember(svc *corev1.Service, d lb.Decision) {
	if d.OnNodes {
		Forget(svc)
	}
	if len(d.Addresses) == 0 {
		return
	}
	asked := ownRequest(svc)
	all := slices.Clone(d.Addresses)
	for _, a := range remembered(svc, lb.LastAddressesAnnotation) {
		isAwaited := len(lb.OfFamily(clusterIPs(svc), a.Is4())) > 0 && len(lb.OfFamily(all, a.Is4())) < asked.CountFor(a.Is4())
		if isAwaited && !slices.Contains(all, a) {
			all = append(all, a)
		}
	}
	setRemembered(svc, lb.LastAddressesAnnotation, all)
	setRemembered(svc, lb.DisplacedAddressesAnnotation, d.Displaced)
}

func setRemembered(svc *corev1.Service, annotation string, addrs []netip.Addr) {
	if len(addrs) == 0 {
		delete(svc.Annotations, annotation)
		return
	}
	metav1.SetMetaDataAnnotation(&svc.ObjectMeta, annotation, Key(svc).String()+"="+lb.JoinAddresses(addrs))
}

// Forget removes the annotations.
func Forget(svc *corev1.Service) {
	delete(svc.Annotations, lb.LastAddressesAnnotation)
	delete(svc.Annotations, lb.DisplacedAddressesAnnotation)
}
