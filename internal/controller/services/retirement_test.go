package services

import (
	"testing"

	"github.com/go-kit/log"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/herald-lb/herald/internal/kube"
)

func TestConditionsAreRemovedOnlyWhenMetalLBTakesOver(t *testing.T) {
	controller := func(name string, labels map[string]string) *corev1.Pod {
		return &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: name, Labels: labels},
			Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "controller", Env: []corev1.EnvVar{{Name: "METALLB_BGP_TYPE"}}}}},
		}
	}
	service := func(name, class string) *corev1.Service {
		svc := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}, Spec: corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer}}
		if class != "" {
			svc.Spec.LoadBalancerClass = &class
		}
		for _, condition := range []string{kube.AddressAssigned, kube.Announced, "example.com/Other"} {
			svc.Status.Conditions = append(svc.Status.Conditions, metav1.Condition{Type: condition, Status: metav1.ConditionTrue})
		}
		return svc
	}
	herald := map[string]string{"herald-lb.io/leader-election": "lease"}
	for name, test := range map[string]struct {
		successor *corev1.Pod
		want      int // the number of conditions that the Service keeps
	}{
		"another replica of Herald": {controller("next", herald), 3},
		"MetalLB's controller":      {controller("next", nil), 1},
	} {
		t.Run(name, func(t *testing.T) {
			web, other := service("web", ""), service("other", "example.com/lb")
			api := fake.NewClientBuilder().WithStatusSubresource(web).WithObjects(controller("self", herald), test.successor, web, other).Build()
			Retire(api, log.NewNopLogger(), types.NamespacedName{Namespace: "metallb-system", Name: "self"}, "")
			for svc, want := range map[*corev1.Service]int{web: test.want, other: 3} {
				if err := api.Get(t.Context(), client.ObjectKeyFromObject(svc), svc); err != nil {
					t.Fatal(err)
				}
				if len(svc.Status.Conditions) != want {
					t.Errorf("Service %s has the conditions %v, want %d", svc.Name, svc.Status.Conditions, want)
				}
			}
		})
	}
}
