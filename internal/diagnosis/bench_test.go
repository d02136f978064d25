package diagnosis_test

import (
	"fmt"
	"net/netip"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// large returns a cluster with 100 nodes and 10,000 Services. Every tenth Service waits for an address.
func large() diagnosis.Cluster {
	c := diagnosis.Cluster{Namespace: "metallb-system", Unreadable: []diagnosis.Unreadable{{Kind: "Pod"}}, Ready: map[lb.NodeName]bool{}, Endpoints: map[lb.ServiceKey][]lb.Endpoint{}}
	for i := range 100 {
		node := lb.Node{Name: lb.NodeName(fmt.Sprintf("node-%d", i))}
		c.Objects.Nodes, c.Ready[node.Name] = append(c.Objects.Nodes, node), true
	}
	pool, ad := v1beta1.IPAddressPool{}, v1beta1.L2Advertisement{}
	pool.Name, pool.Namespace, pool.Spec.Addresses = "lan", c.Namespace, []string{"10.0.0.0-10.0.35.39"} // 9,000 addresses
	ad.Name, ad.Namespace = "lan", c.Namespace
	c.Objects.Pools, c.Objects.L2Advertisements = []v1beta1.IPAddressPool{pool}, []v1beta1.L2Advertisement{ad}
	next := netip.MustParseAddr("10.0.0.0")
	for i := range 10_000 {
		s := lb.Service{Key: lb.ServiceKey{Namespace: "default", Name: fmt.Sprintf("service-%d", i)}, ClusterIPs: []netip.Addr{netip.MustParseAddr("10.96.0.1")}}
		assigned, reason := metav1.ConditionFalse, "AllocationFailed"
		if i%10 != 0 {
			s.Addresses, s.Pool, next = []netip.Addr{next}, "lan", next.Next()
			assigned, reason = metav1.ConditionTrue, "IPAllocated"
		}
		c.Services = append(c.Services, diagnosis.Service{
			Service: s, Announced: &metav1.Condition{Status: metav1.ConditionTrue},
			Assigned: &metav1.Condition{Status: assigned, Reason: reason},
		})
		c.Endpoints[s.Key] = []lb.Endpoint{{Node: "node-1", Serving: true}}
	}
	return c
}

func BenchmarkOverview(b *testing.B) {
	c := large()
	for b.Loop() {
		diagnosis.New(c).Overview()
	}
}

// The predicted change replaces all addresses of the pool, so all routes change too.
func BenchmarkPredict(b *testing.B) {
	before := large()
	peer, ad := v1beta2.BGPPeer{}, v1beta1.BGPAdvertisement{}
	peer.Name, peer.Namespace, ad.Name, ad.Namespace = "tor", before.Namespace, "wan", before.Namespace
	peer.Spec = v1beta2.BGPPeerSpec{MyASN: 64512, PeerASN: 64513, PeerAddress: "192.0.2.1"}
	before.Objects.Peers, before.Objects.BGPAdvertisements = []v1beta2.BGPPeer{peer}, []v1beta1.BGPAdvertisement{ad}
	after := before
	after.Objects.Pools = []v1beta1.IPAddressPool{*before.Objects.Pools[0].DeepCopy()}
	after.Objects.Pools[0].Spec.Addresses = []string{"10.1.0.0/16"}
	for b.Loop() {
		diagnosis.Predict(before, after)
	}
}

// Services that fail for the same cause share one Problem, so the overview of a large cluster stays short.
func TestOverviewIsShort(t *testing.T) {
	o := diagnosis.New(large()).Overview()
	if o.Services.WithoutAddress != 1000 || len(o.Problems) > 10 {
		t.Errorf("%d Services without an address, problems %+v", o.Services.WithoutAddress, o.Problems)
	}
}
