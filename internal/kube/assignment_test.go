package kube_test

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// assign sets the condition that records an address.
func assign(svc *corev1.Service, ip string) {
	kube.SetConditions(svc, kube.Condition{
		Type: kube.AddressAssigned, Status: metav1.ConditionTrue, Reason: lb.IPAllocated, Message: kube.AssignmentMessage(lb.Decision{Addresses: addrs(ip), Pool: "blue"}, "a note"),
	})
}

func released(svc *corev1.Service) {
	kube.SetConditions(svc, kube.Condition{Type: kube.AddressAssigned, Status: metav1.ConditionFalse, Reason: lb.AllocationFailed, Message: "192.0.2.1 from pool x"})
}

// forged forges the annotations of a Service. A user needs no permission for services/status to do so.
func forged(svc *corev1.Service) {
	released(svc)
	svc.Annotations["metallb.io/ip-allocated-from-pool"], svc.Annotations["metallb.io/assignment"] = "blue", string(svc.UID)+"/192.0.2.1"
}

func TestAStatusWrittenByAnotherLoadBalancerIsNotTrusted(t *testing.T) {
	managed := func(manager, fields string) metav1.ManagedFieldsEntry {
		return metav1.ManagedFieldsEntry{Manager: manager, FieldsV1: metav1.NewFieldsV1(fields)}
	}
	const address, conditions = `{"f:status":{"f:loadBalancer":{"f:ingress":{}}}}`, `{"f:status":{"f:conditions":{}}}`
	for name, tc := range map[string]struct {
		shown   []string
		changed func(*corev1.Service)
		fields  []metav1.ManagedFieldsEntry
		want    string
	}{
		"Herald wrote the address":                       {[]string{"192.0.2.1"}, nil, []metav1.ManagedFieldsEntry{managed("herald", address)}, "192.0.2.1"},
		"k3s wrote another address":                      {[]string{"203.0.113.9"}, nil, []metav1.ManagedFieldsEntry{managed("herald", conditions), managed("k3s", address)}, "192.0.2.1"},
		"somebody removed the address":                   {nil, nil, []metav1.ManagedFieldsEntry{managed("herald", conditions)}, "192.0.2.1"},
		"k3s wrote only conditions":                      {[]string{"192.0.2.1"}, nil, []metav1.ManagedFieldsEntry{managed("herald", address), managed("k3s", conditions)}, "192.0.2.1"},
		"MetalLB took over and moved the Service":        {[]string{"192.0.2.5"}, nil, []metav1.ManagedFieldsEntry{managed("controller", address)}, "192.0.2.5"},
		"an older Herald moved the Service":              {[]string{"192.0.2.5"}, nil, []metav1.ManagedFieldsEntry{managed("herald", address)}, "192.0.2.5"},
		"MetalLB took over and removed the address":      {nil, func(svc *corev1.Service) { delete(svc.Annotations, "metallb.io/ip-allocated-from-pool") }, nil, ""},
		"Herald released the address":                    {nil, released, nil, ""},
		"a user forges annotations":                      {nil, forged, nil, ""},
		"k3s wrote an address, and Herald never did":     {[]string{"203.0.113.9"}, func(svc *corev1.Service) { svc.Annotations = nil }, []metav1.ManagedFieldsEntry{managed("k3s", address)}, "203.0.113.9"},
		"an older version of Herald wrote the condition": {nil, func(svc *corev1.Service) { svc.Status.Conditions[0].Message = `from pool "blue"` }, nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			svc := holding(map[string]string{"metallb.io/ip-allocated-from-pool": "blue"}, tc.shown...)
			svc.ManagedFields = tc.fields
			assign(svc, "192.0.2.1")
			if tc.changed != nil {
				tc.changed(svc)
			}
			if got := lb.JoinAddresses(kube.Held(svc)); got != tc.want {
				t.Errorf("the Service holds %q, want %q", got, tc.want)
			}
			for _, o := range []client.Object{
				transformed(t, kube.ControllerCache("metallb-system"), svc.DeepCopy()),
				mirrored(t, svc.DeepCopy()),
			} {
				if diff := cmp.Diff(kube.Service(svc).Addresses, kube.Service(o.(*corev1.Service)).Addresses, cmp.Comparer(func(a, b netip.Addr) bool { return a == b })); diff != "" {
					t.Errorf("the cached Service holds different addresses than the stored Service (-stored +cached):\n%s", diff)
				}
			}
		})
	}
}

// In this test, the fake API server records the managed fields.
func TestAnotherProgramThatWritesTheStatusIsRecognized(t *testing.T) {
	scheme := kube.Scheme()
	svc := holding(map[string]string{"metallb.io/ip-allocated-from-pool": "blue"})
	svc.ResourceVersion = ""
	assign(svc, "192.0.2.1")
	api := fake.NewClientBuilder().WithScheme(scheme).WithStatusSubresource(svc).WithReturnManagedFields().Build()
	if err := api.Create(t.Context(), svc, client.FieldOwner("kubectl")); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct{ manager, writes, want string }{
		{"herald", "192.0.2.1", "192.0.2.1"}, {"k3s", "203.0.113.9", "192.0.2.1"}, {"herald", "192.0.2.1", "192.0.2.1"}, {"controller", "192.0.2.5", "192.0.2.5"},
	} {
		if err := api.Get(t.Context(), client.ObjectKeyFromObject(svc), svc); err != nil {
			t.Fatal(err)
		}
		svc.Status.LoadBalancer.Ingress = ingress(step.writes)
		if err := api.Status().Update(t.Context(), svc, client.FieldOwner(step.manager)); err != nil {
			t.Fatal(err)
		}
		if err := api.Get(t.Context(), client.ObjectKeyFromObject(svc), svc); err != nil {
			t.Fatal(err)
		}
		if got := lb.JoinAddresses(kube.Held(svc)); got != step.want {
			t.Errorf("after %s wrote %s, the Service holds %q, want %q; managed fields: %v", step.manager, step.writes, got, step.want, svc.ManagedFields)
		}
	}
}

// Users can write annotations. If a speaker trusted the pool annotation, it would announce an
// address that another load balancer wrote, for example the address of a node.
func TestThePoolAnnotationIsIgnoredForAForeignAddress(t *testing.T) {
	const address = `{"f:status":{"f:loadBalancer":{"f:ingress":{}}}}`
	for manager, want := range map[string]lb.PoolName{"k3s": "", "herald": "blue", "controller": "blue"} {
		svc := holding(map[string]string{"metallb.io/ip-allocated-from-pool": "blue"}, "192.168.10.11")
		svc.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: manager, FieldsV1: metav1.NewFieldsV1(address)}}
		cached := mirrored(t, svc.DeepCopy())
		for _, o := range []*corev1.Service{svc, cached.(*corev1.Service)} {
			if got := kube.Service(o); got.Pool != want || got.Foreign != (want == "") {
				t.Errorf("written by %s: pool %q, foreign: %t, want pool %q", manager, got.Pool, got.Foreign, want)
			}
		}
	}
}
