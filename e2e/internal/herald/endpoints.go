package herald

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/lab"
)

// SetEndpoints creates or replaces the endpoints of a Service that has no selector. It gives the
// endpoints addresses that belong to no pod. Kubernetes deletes the EndpointSlices when the Service
// is deleted.
func SetEndpoints(ctx context.Context, l *lab.Lab, svc *corev1.Service, endpoints ...discoveryv1.Endpoint) error {
	all := l.Client().DiscoveryV1().EndpointSlices(svc.Namespace)
	for _, slice := range endpointSlices(svc, endpoints) {
		_, err := all.Create(ctx, slice, metav1.CreateOptions{})
		if apierrors.IsAlreadyExists(err) {
			_, err = all.Update(ctx, slice, metav1.UpdateOptions{})
		}
		if err != nil {
			return fmt.Errorf("write EndpointSlice %s: %w", slice.Name, err)
		}
	}
	return nil
}

// endpointSlices returns one EndpointSlice for each family of the Service, like the EndpointSlice
// controller of Kubernetes.
func endpointSlices(svc *corev1.Service, endpoints []discoveryv1.Endpoint) (slices []*discoveryv1.EndpointSlice) {
	port := int32(8080)
	for _, family := range svc.Spec.IPFamilies {
		slice := &discoveryv1.EndpointSlice{
			ObjectMeta: metav1.ObjectMeta{
				Name:            svc.Name + "-" + strings.ToLower(string(family)),
				Labels:          map[string]string{discoveryv1.LabelServiceName: svc.Name},
				OwnerReferences: []metav1.OwnerReference{{APIVersion: "v1", Kind: "Service", Name: svc.Name, UID: svc.UID}},
			},
			AddressType: discoveryv1.AddressType(family),
			Ports:       []discoveryv1.EndpointPort{{Name: &svc.Spec.Ports[0].Name, Port: &port}},
		}
		for i, e := range endpoints {
			e.Addresses = []string{fmt.Sprintf("192.0.2.%d", i+1)}
			if family == corev1.IPv6Protocol {
				e.Addresses = []string{fmt.Sprintf("2001:db8::%x", i+1)}
			}
			slice.Endpoints = append(slice.Endpoints, e)
		}
		slices = append(slices, slice)
	}
	return slices
}
