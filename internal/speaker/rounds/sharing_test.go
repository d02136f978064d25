package rounds

import (
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

// A change of one Service also changes the verdicts of the Services that share its address.
func TestServicesThatShareAnAddressAreDecidedTogether(t *testing.T) {
	sharing := func(name string, addresses ...string) *corev1.Service {
		svc := speakertest.Service(name, addresses...)
		svc.Annotations = map[string]string{"metallb.io/allow-shared-ip": "key"}
		svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal
		return svc
	}
	thisNode, otherNode := "node-a", "node-b"
	tcp, udp := sharing("tcp", "192.0.2.9"), sharing("udp", "192.0.2.9")
	elsewhere := speakertest.Endpoints("udp")
	elsewhere.Endpoints[0].NodeName = &otherNode
	others := &corev1.Node{}
	others.Name = otherNode
	s := newTestSpeaker(t, interceptor.Funcs{}, append(ordinary()[:3], others, tcp, speakertest.Endpoints("tcp"), udp, elsewhere)...)
	round := func(when string, changed string, want map[string]lb.Reason) {
		t.Helper()
		s.mustRound(t, changed)
		if diff := gocmp.Diff(want, s.reasons()); diff != "" {
			t.Errorf("verdicts %s (-want +got):\n%s", when, diff)
		}
	}
	s.mustRound(t)
	first := s.reasons()
	if first["tcp"] != lb.NotOwner && first["udp"] != lb.NotOwner {
		t.Fatalf("this node is the owner for both Services: %v", first)
	}

	elsewhere.Endpoints[0].NodeName = &thisNode
	if err := s.api.Update(t.Context(), elsewhere); err != nil {
		t.Fatal(err)
	}
	round("when both Services have endpoints on this node", "udp", map[string]lb.Reason{"tcp": lb.AnnounceFailed, "udp": lb.AnnounceFailed})

	elsewhere.Endpoints[0].NodeName = &otherNode
	if err := s.api.Update(t.Context(), elsewhere); err != nil {
		t.Fatal(err)
	}
	round("after the endpoint of the UDP Service moved away", "udp", first)

	if err := s.api.Delete(t.Context(), udp); err != nil {
		t.Fatal(err)
	}
	round("after the UDP Service was deleted", "udp", map[string]lb.Reason{"tcp": lb.AnnounceFailed})
}
