package rounds

import (
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

// routed returns the objects from [ordinary], a BGPPeer, and a BGPAdvertisement for all addresses.
func routed() []client.Object {
	return append(ordinary(),
		&v1beta2.BGPPeer{
			ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "tor"},
			Spec:       v1beta2.BGPPeerSpec{MyASN: 64512, PeerASN: 64513, PeerAddress: "10.0.0.1"},
		},
		&v1beta1.BGPAdvertisement{ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "wan"}},
	)
}

// offered returns the routes for each peer.
func (s *testSpeaker) offered() map[lb.PeerName][]string {
	out := map[lb.PeerName][]string{}
	for _, session := range s.bgp.Sessions() {
		out[session.Peer.Name] = []string{}
		for _, route := range session.Routes {
			text := route.Prefix.String()
			if slices.Contains(route.Communities, lb.GracefulShutdown) {
				text += " to be withdrawn"
			}
			out[session.Peer.Name] = append(out[session.Peer.Name], text)
		}
	}
	return out
}

func TestRoundsOfferRoutes(t *testing.T) {
	s := newTestSpeaker(t, interceptor.Funcs{}, routed()...)
	s.inputs.drain.time = time.Hour
	update := func(change func(*corev1.Node)) {
		t.Helper()
		if err := s.api.Update(t.Context(), speakertest.Node(change)); err != nil {
			t.Fatal(err)
		}
	}
	nodeAssigned := `Normal nodeAssigned announcing from node "node-a" with protocol "bgp"`
	for _, step := range []struct {
		name    string
		do      func()
		changed []string // the changed Services; nil means that everything changed
		want    []string
		events  []string
	}{
		{"at the start", func() {}, nil, []string{"192.0.2.1/32"}, []string{nodeAssigned}},
		{"without a change", func() {}, nil, []string{"192.0.2.1/32"}, nil},
		{"after an endpoint was added", func() {
			if err := s.api.Create(t.Context(), speakertest.Endpoints("dark")); err != nil {
				t.Fatal(err)
			}
		}, []string{"dark"}, []string{"192.0.2.1/32", "192.0.2.2/32"}, nil},
		{"after a Service was deleted", func() {
			if err := s.api.Delete(t.Context(), speakertest.Service("dark")); err != nil {
				t.Fatal(err)
			}
		}, []string{"dark"}, []string{"192.0.2.1/32"}, nil},
		{"after the node was excluded", func() {
			update(func(n *corev1.Node) {
				n.Labels = map[string]string{corev1.LabelNodeExcludeBalancers: ""}
			})
		}, nil, []string{"192.0.2.1/32 to be withdrawn"}, nil},
		{"after the drain time has ended", func() { s.inputs.drain.until = time.Time{} }, nil, []string{}, nil},
		{"after the exclude label was removed", func() {
			update(func(n *corev1.Node) { n.Labels = nil })
		}, nil, []string{"192.0.2.1/32"}, []string{nodeAssigned}},
		{"after the address has changed", func() {
			var web corev1.Service
			if err := s.api.Get(t.Context(), client.ObjectKeyFromObject(speakertest.Service("web")), &web); err != nil {
				t.Fatal(err)
			}
			web.Status.LoadBalancer.Ingress[0].IP = "192.0.2.3"
			if err := s.api.Status().Update(t.Context(), &web); err != nil {
				t.Fatal(err)
			}
		}, []string{"web"}, []string{"192.0.2.3/32"}, []string{nodeAssigned}},
	} {
		step.do()
		s.mustRound(t, step.changed...)
		if diff := gocmp.Diff(map[lb.PeerName][]string{"tor": step.want}, s.offered()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", step.name, diff)
		}
		events := slices.DeleteFunc(s.events.Take("web"), func(text string) bool { return !strings.Contains(text, "bgp") })
		if diff := gocmp.Diff(step.events, events, cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s, events (-want +got):\n%s", step.name, diff)
		}
	}
	want := []metrics.Announced{{Service: "default/web", Protocol: "bgp", Node: "node-a", IP: "192.0.2.3"}}
	if diff := gocmp.Diff(want, s.reporter.Announced()); diff != "" {
		t.Errorf("metrics (-want +got):\n%s", diff)
	}
}
