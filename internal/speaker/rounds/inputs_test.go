package rounds

import (
	"context"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

// peerWithSecret is a BGPPeer for the nodes of a zone, or for all nodes if the zone is empty.
func peerWithSecret(name, secret, zone string) *v1beta2.BGPPeer {
	p := &v1beta2.BGPPeer{ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: name}}
	p.Spec = v1beta2.BGPPeerSpec{MyASN: 64512, PeerASN: 64513, PeerAddress: "10.0.0.1", PasswordSecret: corev1.SecretReference{Name: secret}}
	if zone != "" {
		p.Spec.NodeSelectors = []v1beta1.LabelSelector{{MatchLabels: map[string]string{"zone": zone}}}
	}
	return p
}

func TestTheSpeakerReadsOnlyThePasswordsOfItsOwnPeers(t *testing.T) {
	s := newTestSpeaker(t, interceptor.Funcs{},
		speakertest.Node(func(*corev1.Node) {}), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node-b", Labels: map[string]string{"zone": "z2"}}},
		peerWithSecret("here", "one", "z1"), peerWithSecret("everywhere", "two", ""), peerWithSecret("elsewhere", "three", "z2"),
		peerWithSecret("again", "one", "z1"), peerWithSecret("open", "", ""))
	objects, err := kube.Configuration(t.Context(), s.api, "metallb-system", "node-a")
	if err != nil {
		t.Fatal(err)
	}
	if diff := gocmp.Diff([]string{"one", "two"}, objects.OwnPasswordSecrets()); diff != "" {
		t.Errorf("secrets (-want +got):\n%s", diff)
	}
}

// Layer 2 must not wait for the password of a router.
func TestRoundsGoOnWhileAPasswordIsRead(t *testing.T) {
	answer := make(chan struct{})
	slow := interceptor.Funcs{Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
		if _, ok := o.(*corev1.Secret); ok {
			<-answer
		}
		return c.Get(ctx, key, o, opts...)
	}}
	s := newTestSpeaker(t, slow, append(routed(), &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "password"},
		Type:       corev1.SecretTypeBasicAuth, Data: map[string][]byte{"password": []byte("secret")},
	})...)
	go func() { _ = s.inputs.secrets.Start(t.Context()) }()
	s.mustRound(t)

	added := peerWithSecret("new", "password", "")
	added.Spec.PeerAddress = "10.0.0.2"
	if err := s.api.Create(t.Context(), added); err != nil {
		t.Fatal(err)
	}
	if err := s.api.Delete(t.Context(), speakertest.Service("web")); err != nil {
		t.Fatal(err)
	}
	s.mustRound(t)
	if diff := gocmp.Diff(map[lb.PeerName][]string{"tor": {}}, s.offered()); diff != "" {
		t.Errorf("routes while the password is read (-want +got):\n%s", diff)
	}
	close(answer)
	<-s.inputs.changes.pending
	if err := s.round(t.Context()); err != nil {
		t.Fatal(err)
	}
	if diff := gocmp.Diff(map[lb.PeerName][]string{"tor": {}, "new": {}}, s.offered()); diff != "" {
		t.Errorf("routes after the password was read (-want +got):\n%s", diff)
	}
}
