package speakertest

import (
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/lb"
)

// Key returns the key of a Service in the namespace "default".
func Key(name string) lb.ServiceKey { return lb.ServiceKey{Namespace: "default", Name: name} }

// Service returns a Service of type LoadBalancer that has these addresses in its status.
func Service(name string, addresses ...string) *corev1.Service {
	svc := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}, Spec: corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer}}
	for _, a := range addresses {
		svc.Status.LoadBalancer.Ingress = append(svc.Status.LoadBalancer.Ingress, corev1.LoadBalancerIngress{IP: a})
	}
	return svc
}

// Endpoints returns an EndpointSlice with one endpoint on node-a.
func Endpoints(of string) *discoveryv1.EndpointSlice {
	node := "node-a"
	return &discoveryv1.EndpointSlice{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: of + "-1", Labels: map[string]string{discoveryv1.LabelServiceName: of}},
		Endpoints:  []discoveryv1.Endpoint{{NodeName: &node, Addresses: []string{"10.244.0.5"}}},
	}
}

// Node returns node-a, after a change.
func Node(change func(*corev1.Node)) *corev1.Node {
	n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node-a", Labels: map[string]string{"zone": "z1"}}}
	change(n)
	return n
}

// Keys returns a set of keys of Services in the namespace "default".
func Keys(names ...string) map[lb.ServiceKey]struct{} {
	out := map[lb.ServiceKey]struct{}{}
	for _, name := range names {
		out[Key(name)] = struct{}{}
	}
	return out
}
