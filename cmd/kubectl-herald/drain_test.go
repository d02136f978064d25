package main

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
)

func TestDrainCountsAServiceOnceIfBothProtocolsAnnounceIt(t *testing.T) {
	scheme := kube.Scheme()
	named := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: "herald", Name: name, Labels: kube.StatusLabelsOfNode("node1")}
	}
	layer2, bgp, other := &v1beta1.ServiceL2Status{ObjectMeta: named("a")}, &v1beta1.ServiceBGPStatus{ObjectMeta: named("b")}, &v1beta1.ServiceBGPStatus{ObjectMeta: named("c")}
	layer2.Status.ServiceName, bgp.Status.ServiceName, other.Status.ServiceName = "web", "web", "mail"
	c := fake.NewClientBuilder().WithScheme(scheme).WithObjects(layer2, bgp, other).Build()
	if count, err := countAnnounced(t.Context(), c, "herald", "node1"); count != 2 || err != nil {
		t.Errorf("got %d Services and error %v, want 2 Services", count, err)
	}
}
