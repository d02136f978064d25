package main

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// A program that replaces the whole status also removes the condition that records the addresses. The controller may need 30 seconds to restore the status.
func TestAddressesStayWhileAnotherProgramReplacesTheWholeStatus(t *testing.T) {
	scheme := kube.Scheme()
	theirs := func(svc *corev1.Service) {
		svc.Status = corev1.ServiceStatus{LoadBalancer: corev1.LoadBalancerStatus{Ingress: []corev1.LoadBalancerIngress{{IP: "203.0.113.9"}}}}
	}
	decided := func(svc *corev1.Service) {
		theirs(svc)
		kube.SetConditions(svc, kube.Condition{Type: kube.AddressAssigned, Status: metav1.ConditionFalse, Reason: lb.AllocationFailed})
	}
	for name, tc := range map[string]struct {
		change func(*corev1.Service)
		want   string
	}{
		"another program writes another address":  {theirs, "192.0.2.1"},
		"another program clears the status":       {func(svc *corev1.Service) { svc.Status = corev1.ServiceStatus{} }, "192.0.2.1"},
		"Herald has given up the address":         {decided, "203.0.113.9"},
		"Herald has released the Service":         {func(svc *corev1.Service) { svc.Annotations = nil; theirs(svc) }, "203.0.113.9"},
		"the Service was created again":           {func(svc *corev1.Service) { svc.UID = "new"; theirs(svc) }, "203.0.113.9"},
		"the Service is for another class":        {func(svc *corev1.Service) { svc.Spec.LoadBalancerClass = new("cloud"); theirs(svc) }, ""},
		"the Service is no longer a LoadBalancer": {func(svc *corev1.Service) { svc.Spec.Type = corev1.ServiceTypeClusterIP; theirs(svc) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			api := fake.NewClientBuilder().WithScheme(scheme).WithReturnManagedFields().
				WithIndex(&discoveryv1.EndpointSlice{}, sliceByService, func(o client.Object) []string { return []string{serviceOf(o).Name} }).Build()
			web := service("web", "192.0.2.1")
			web.UID, web.Annotations = "old", map[string]string{"metallb.io/ip-allocated-from-pool": "blue"}
			kube.SetConditions(web, kube.Condition{Type: kube.AddressAssigned, Status: metav1.ConditionTrue, Reason: lb.IPAllocated, Message: kube.AssignmentMessage(nil, "blue", "")})
			if err := api.Create(t.Context(), web, client.FieldOwner("herald")); err != nil {
				t.Fatal(err)
			}
			s := services{cache: api, rules: newProxyRules(nil, nil)}
			read := func() string {
				t.Helper()
				found, _, err := s.read(t.Context(), batch{services: keys("web")})
				if err != nil {
					t.Fatal(err)
				}
				if found[key("web")] == nil {
					return ""
				}
				return lb.JoinAddresses(found[key("web")].Service.Addresses)
			}
			if got := read(); got != "192.0.2.1" {
				t.Fatalf("at first, the Service has %q", got)
			}
			for range 2 { // in the second pass, the speaker knows the address only from its own memory
				tc.change(web)
				status := web.Status
				err := api.Update(t.Context(), web)
				web.Status = status
				if err = errors.Join(err, api.Status().Update(t.Context(), web, client.FieldOwner("k3s"))); err != nil {
					t.Fatal(err)
				}
				if got := read(); got != tc.want {
					t.Errorf("the Service has %q, want %q", got, tc.want)
				}
			}
		})
	}
}
