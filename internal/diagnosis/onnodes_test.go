package diagnosis

import (
	"cmp"
	"net/netip"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
)

func TestAConditionOfAnEarlierGenerationDoesNotCount(t *testing.T) {
	for generation, want := range map[int64]string{1: "no node", 2: ""} {
		pool := v1beta1.IPAddressPool{ObjectMeta: metav1.ObjectMeta{Name: "nodes", Generation: generation}}
		pool.Status.Conditions = []metav1.Condition{{Type: "AddressesFound", Message: "no node", ObservedGeneration: 1}}
		c := Cluster{Unreadable: []Unreadable{{Kind: "Node"}}}
		c.Objects.Pools = []v1beta1.IPAddressPool{pool}
		if got := New(c).found(lb.Pool{Name: "nodes"}).Message; got != want {
			t.Errorf("generation %d: got %q, want %q", generation, got, want)
		}
	}
}

func TestAnOutdatedListOfNodesFailsClients(t *testing.T) {
	addresses := []netip.Addr{netip.MustParseAddr("192.0.2.1")}
	for want, tc := range map[lb.Reason]struct{ local, dead bool }{
		"":                  {},
		lb.NoLocalEndpoints: {local: true},
		lb.NodeDead:         {dead: true},
	} {
		s := Service{SpecPorts: []corev1.ServicePort{{Port: 80}}}
		s.Service = lb.Service{OnNodes: true, NodeAddresses: addresses, LocalTraffic: tc.local}
		c := Cluster{PortEndpoints: map[PortName][]lb.Endpoint{{Protocol: "TCP"}: {{Node: "b", Serving: true}}}}
		c.Objects.Nodes = []lb.Node{{Name: "a", Addresses: addresses}}
		d := New(c)
		if tc.dead {
			d.Survey = new(outlook.Observer).Observe(outlook.Input{Dead: map[lb.NodeName]bool{"a": true}}, 1)
		}
		if got := cmp.Or(d.Why(s).Problem, &Problem{}); got.Reason != string(want) {
			t.Errorf("got %+v, want the reason %q", got, want)
		}
	}
}
