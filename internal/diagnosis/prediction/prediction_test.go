package prediction_test

import (
	"testing"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/diagnosistest"
	"github.com/herald-lb/herald/internal/diagnosis/prediction"
)

// The first Service has the only address of the pool, and the second Service waits for that
// address. Both Services are deleted.
func TestPredictTheDeletionOfAllServices(t *testing.T) {
	before := diagnosistest.Large()
	before.Objects.Pools[0].Spec.Addresses = []string{"10.0.0.0/32"}
	before.Services = []diagnosis.Service{before.Services[1], before.Services[10]}
	after := before
	after.Services = nil
	if p := prediction.Predict(before, after); len(p.Services) != 1 || p.Services[0].Why != "it is deleted" {
		t.Errorf("changes %+v, want only the deletion of the first Service", p.Services)
	}
}

// The predicted change replaces all addresses of the pool, so all routes change too.
func BenchmarkPredict(b *testing.B) {
	before := diagnosistest.Large()
	peer, ad := v1beta2.BGPPeer{}, v1beta1.BGPAdvertisement{}
	peer.Name, peer.Namespace, ad.Name, ad.Namespace = "tor", before.Namespace, "wan", before.Namespace
	peer.Spec = v1beta2.BGPPeerSpec{MyASN: 64512, PeerASN: 64513, PeerAddress: "192.0.2.1"}
	before.Objects.Peers, before.Objects.BGPAdvertisements = []v1beta2.BGPPeer{peer}, []v1beta1.BGPAdvertisement{ad}
	after := before
	after.Objects.Pools = []v1beta1.IPAddressPool{*before.Objects.Pools[0].DeepCopy()}
	after.Objects.Pools[0].Spec.Addresses = []string{"10.1.0.0/16"}
	for b.Loop() {
		prediction.Predict(before, after)
	}
}
