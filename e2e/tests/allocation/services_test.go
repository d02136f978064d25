//go:build e2e

package allocation

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// option changes a Service before it is created or updated.
type option func(*corev1.Service)

func inNamespace(namespace string) option {
	return func(svc *corev1.Service) { svc.Namespace = namespace }
}

func withAnnotation(key, value string) option {
	return func(svc *corev1.Service) { metav1.SetMetaDataAnnotation(&svc.ObjectMeta, key, value) }
}

func withoutAnnotation(key string) option {
	return func(svc *corev1.Service) { delete(svc.Annotations, key) }
}

func withLabel(key, value string) option {
	return func(svc *corev1.Service) { metav1.SetMetaDataLabel(&svc.ObjectMeta, key, value) }
}

func fromPool(name string) option { return withAnnotation("metallb.io/address-pool", name) }
func requestAddresses(addresses string) option {
	return withAnnotation("metallb.io/loadBalancerIPs", addresses)
}
func sharing(key string) option { return withAnnotation("metallb.io/allow-shared-ip", key) }
func withClass(name string) option {
	return func(svc *corev1.Service) { svc.Spec.LoadBalancerClass = &name }
}

func requestLoadBalancerIP(address string) option {
	return func(svc *corev1.Service) { svc.Spec.LoadBalancerIP = address }
}

func withType(t corev1.ServiceType) option { return func(svc *corev1.Service) { svc.Spec.Type = t } }

// defaultNodePorts clears allocateLoadBalancerNodePorts, which newService sets. The field is valid
// only for the type LoadBalancer.
func defaultNodePorts(svc *corev1.Service) { svc.Spec.AllocateLoadBalancerNodePorts = nil }

func port(number int32) option {
	return func(svc *corev1.Service) {
		svc.Spec.Ports = []corev1.ServicePort{{Name: "main", Port: number, Protocol: corev1.ProtocolTCP}}
	}
}

func udp(svc *corev1.Service) { svc.Spec.Ports[0].Protocol = corev1.ProtocolUDP }

func local(svc *corev1.Service) {
	svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal
}

func withSelector(app string) option {
	return func(svc *corev1.Service) { svc.Spec.Selector = map[string]string{"app": app} }
}

func families(policy corev1.IPFamilyPolicy, families ...corev1.IPFamily) option {
	return func(svc *corev1.Service) { svc.Spec.IPFamilyPolicy, svc.Spec.IPFamilies = &policy, families }
}

var (
	ipv4            = families(corev1.IPFamilyPolicySingleStack, corev1.IPv4Protocol)
	ipv6            = families(corev1.IPFamilyPolicySingleStack, corev1.IPv6Protocol)
	dualStack       = families(corev1.IPFamilyPolicyRequireDualStack)
	preferDualStack = families(corev1.IPFamilyPolicyPreferDualStack)
)

// newService returns a Service of type LoadBalancer without node ports, because a cluster has only
// a limited number of node ports.
func newService(name string, options ...option) *corev1.Service {
	no := false
	svc := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: "default"},
		Spec: corev1.ServiceSpec{
			Type: corev1.ServiceTypeLoadBalancer, Selector: map[string]string{"app": "web"},
			Ports:                         []corev1.ServicePort{{Name: "main", Port: 80, Protocol: corev1.ProtocolTCP}},
			AllocateLoadBalancerNodePorts: &no,
		},
	}
	for _, change := range options {
		change(svc)
	}
	return svc
}
