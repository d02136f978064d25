package chaos

import (
	"fmt"
	"math/rand/v2"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/herald-lb/herald/e2e/internal/herald"
)

const (
	poolAnnotation      = "metallb.io/address-pool"
	addressesAnnotation = "metallb.io/loadBalancerIPs"
)

// mutation changes one property of a Service.
type mutation func(*corev1.Service)

// newService returns a Service for the web pods. A label makes kube-proxy ignore the Service, so
// that kube-proxy does not disturb the measurements.
func newService(name string, mutations ...mutation) *corev1.Service {
	svc := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{
			Name: name, Annotations: map[string]string{}, Labels: map[string]string{"service.kubernetes.io/service-proxy-name": "none"},
		},
		Spec: corev1.ServiceSpec{
			Type: corev1.ServiceTypeLoadBalancer, Selector: map[string]string{"app": "web"},
			Ports: []corev1.ServicePort{{Name: "http", Protocol: corev1.ProtocolTCP, Port: 80, TargetPort: intstr.FromString("http")}},
		},
	}
	for _, mutate := range mutations {
		mutate(svc)
	}
	return svc
}

// families sets the IP families of a new Service. It does not change an existing Service, because
// the first family is immutable.
func families(policy corev1.IPFamilyPolicy, families ...corev1.IPFamily) mutation {
	return func(svc *corev1.Service) {
		if svc.Spec.ClusterIP == "" {
			svc.Spec.IPFamilyPolicy, svc.Spec.IPFamilies = &policy, families
		}
	}
}

var (
	ipv4      = families(corev1.IPFamilyPolicySingleStack, corev1.IPv4Protocol)
	ipv6      = families(corev1.IPFamilyPolicySingleStack, corev1.IPv6Protocol)
	dualStack = families(corev1.IPFamilyPolicyRequireDualStack)
)

// toSingleStack and toDualStack also work for an existing Service.
func toSingleStack(svc *corev1.Service) {
	policy := corev1.IPFamilyPolicySingleStack
	svc.Spec.IPFamilyPolicy = &policy
	if len(svc.Spec.ClusterIPs) > 1 {
		svc.Spec.ClusterIPs, svc.Spec.IPFamilies = svc.Spec.ClusterIPs[:1], svc.Spec.IPFamilies[:1]
	}
}

func toDualStack(svc *corev1.Service) {
	policy := corev1.IPFamilyPolicyPreferDualStack
	svc.Spec.IPFamilyPolicy = &policy
}

func localTraffic(svc *corev1.Service) {
	svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal
}

func clusterTraffic(svc *corev1.Service) {
	svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyCluster
}

func toLoadBalancer(svc *corev1.Service) { svc.Spec.Type = corev1.ServiceTypeLoadBalancer }

func toClusterIP(svc *corev1.Service) { svc.Spec.Type = corev1.ServiceTypeClusterIP }

// removeInvalidFields removes fields that the API server accepts only for the type LoadBalancer.
func removeInvalidFields(svc *corev1.Service) {
	if svc.Spec.Type == corev1.ServiceTypeLoadBalancer {
		return
	}
	svc.Spec.ExternalTrafficPolicy = ""
	svc.Spec.HealthCheckNodePort = 0
	svc.Spec.AllocateLoadBalancerNodePorts = nil
	for i := range svc.Spec.Ports {
		svc.Spec.Ports[i].NodePort = 0
	}
}

func port(number int32) mutation {
	return func(svc *corev1.Service) { svc.Spec.Ports[0].Port = number }
}

func sharing(key string) mutation { return annotation(herald.SharingAnnotation, key) }

func fromPool(name string) mutation { return annotation(poolAnnotation, name) }

func requesting(addresses string) mutation { return annotation(addressesAnnotation, addresses) }

func label(key, value string) mutation {
	return func(svc *corev1.Service) { metav1.SetMetaDataLabel(&svc.ObjectMeta, key, value) }
}

func annotation(key, value string) mutation {
	return func(svc *corev1.Service) { metav1.SetMetaDataAnnotation(&svc.ObjectMeta, key, value) }
}

func withoutAnnotation(key string) mutation {
	return func(svc *corev1.Service) { delete(svc.Annotations, key) }
}

// initialMutations returns random mutations for a new Service.
func initialMutations(random *rand.Rand) []mutation {
	mutations := []mutation{choose(random, ipv4, ipv6, dualStack, toDualStack)}
	for range random.IntN(3) {
		mutations = append(mutations, randomMutation(random))
	}
	return mutations
}

// randomMutation returns a mutation that is possible for new and existing Services.
func randomMutation(random *rand.Rand) mutation {
	key := fmt.Sprintf("key-%d", random.IntN(3))
	return choose(random,
		port(int32(80+random.IntN(3))), sharing(key), sharing(key), withoutAnnotation(herald.SharingAnnotation), localTraffic, clusterTraffic,
		fromPool("shared"), fromPool("second"), fromPool("changing"), fromPool("routed"), fromPool("routed"), withoutAnnotation(poolAnnotation),
		toSingleStack, toDualStack, toClusterIP, toLoadBalancer, toLoadBalancer,
	)
}

func choose[T any](random *rand.Rand, from ...T) T { return from[random.IntN(len(from))] }
