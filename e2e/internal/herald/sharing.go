package herald

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// SharingAnnotation contains the sharing key of a Service.
const SharingAnnotation = "metallb.io/allow-shared-ip"

// MayShare reports whether two Services may have the same address. They need the same sharing key
// and different ports. If either has externalTrafficPolicy Local, both must have this policy and
// select the same pods.
func MayShare(a, b *corev1.Service) bool {
	key := a.Annotations[SharingAnnotation]
	return key != "" && key == b.Annotations[SharingAnnotation] && localPods(a) == localPods(b) && !portsOverlap(a.Spec.Ports, b.Spec.Ports)
}

// localPods returns the pod selector of a Service with externalTrafficPolicy Local, and "" for
// other Services.
func localPods(svc *corev1.Service) string {
	if svc.Spec.ExternalTrafficPolicy != corev1.ServiceExternalTrafficPolicyLocal {
		return ""
	}
	return labels.FormatLabels(svc.Spec.Selector)
}

func portsOverlap(a, b []corev1.ServicePort) bool {
	return slices.ContainsFunc(a, func(p corev1.ServicePort) bool {
		return slices.ContainsFunc(b, func(q corev1.ServicePort) bool { return p.Protocol == q.Protocol && p.Port == q.Port })
	})
}
