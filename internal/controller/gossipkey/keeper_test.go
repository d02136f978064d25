package gossipkey

import (
	"encoding/base64"
	"testing"

	"github.com/go-kit/log"
	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/kube/status"
)

// ensured returns a client and a function. The function makes the controller check the Secret, and
// returns the stored Secret.
func ensured(t *testing.T, objects ...client.Object) (client.Client, func() *corev1.Secret) {
	t.Helper()
	c := fake.NewClientBuilder().WithObjects(objects...).Build()
	name := types.NamespacedName{Namespace: "metallb-system", Name: "memberlist"}
	s := NewKeeper(Options{
		Logger: log.NewNopLogger(), Client: c, Guard: status.NewGuard(c, clustertest.New(t).NewRecorder()),
		Namespace: name.Namespace, Name: name.Name, Deployment: "herald-controller",
	})
	return c, func() *corev1.Secret {
		t.Helper()
		out := &corev1.Secret{}
		if err := s.ensure(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := c.Get(t.Context(), name, out); err != nil {
			t.Fatal(err)
		}
		return out
	}
}

// During a migration, MetalLB's speakers also read the Secret. MetalLB's key is 16 random bytes,
// encoded as 22 characters.
func TestTheSecretHasTheFormatOfMetalLB(t *testing.T) {
	_, ensure := ensured(t)
	one := ensure()
	key, err := base64.RawStdEncoding.DecodeString(string(one.Data["secretkey"]))
	if err != nil || len(key) != 16 || len(one.Data["secretkey"]) != 22 || len(one.Data) != 1 {
		t.Errorf("data %q, %v, want 16 bytes in secretkey", one.Data, err)
	}
	if _, ensure := ensured(t); string(ensure().Data["secretkey"]) == string(one.Data["secretkey"]) {
		t.Error("two clusters have the same key")
	}
}

func TestADeletedSecretIsCreatedAgainWithTheSameKey(t *testing.T) {
	c, ensure := ensured(t)
	before := ensure()
	if err := c.Delete(t.Context(), before); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(before.Data, ensure().Data); diff != "" {
		t.Errorf("(-before +after):\n%s", diff)
	}
}

func TestASecretThatAnotherProgramKeepsDeletingIsReported(t *testing.T) {
	c := clustertest.New(t)
	s := NewKeeper(Options{
		Logger: log.NewNopLogger(), Client: c.API, Guard: status.NewGuard(c.API, c.NewRecorder()), Namespace: "metallb-system", Name: "memberlist",
	})
	created := 0
	for range 10 {
		if err := s.ensure(t.Context()); err != nil {
			t.Fatal(err)
		}
		err := c.API.Delete(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "memberlist"}})
		if client.IgnoreNotFound(err) != nil {
			t.Fatal(err)
		}
		if err == nil {
			created++
		}
	}
	if created != 4 {
		t.Errorf("the Secret was created %d times without a pause, want 4", created)
	}
	c.WantEvents("Warning memberlist: statusContested: another program keeps changing this object; Herald restores it at most once every 30s")
}

func TestAnOwnerThatAnotherProgramKeepsAddingIsRemovedWithPauses(t *testing.T) {
	c, ensure := ensured(t)
	secret, removed := ensure(), 0
	for range 10 {
		secret.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "Deployment", Name: "controller", UID: "2"}}
		if err := c.Update(t.Context(), secret); err != nil {
			t.Fatal(err)
		}
		if secret = ensure(); len(secret.OwnerReferences) == 0 {
			removed++
		}
	}
	if removed != 3 {
		t.Errorf("the owner was removed %d times without a pause, want 3", removed)
	}
}

func TestAMissingKeyIsRestored(t *testing.T) {
	c, ensure := ensured(t)
	before := ensure()
	empty := before.DeepCopy()
	empty.Data = map[string][]byte{"secretkey": {}}
	if err := c.Update(t.Context(), empty); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(before.Data, ensure().Data); diff != "" {
		t.Errorf("(-before +after):\n%s", diff)
	}
}

func TestAUserDefinedKeyIsKept(t *testing.T) {
	c, ensure := ensured(t)
	changed := ensure()
	changed.Data["secretkey"] = []byte("chosen by hand")
	if err := c.Update(t.Context(), changed); err != nil {
		t.Fatal(err)
	}
	ensure()
	if err := c.Delete(t.Context(), changed); err != nil {
		t.Fatal(err)
	}
	if got := string(ensure().Data["secretkey"]); got != "chosen by hand" {
		t.Errorf("the key is %q", got)
	}
}

// Kubernetes deletes an object together with its owner. The Secret must outlive the Deployment, so
// that speakers that start later get the same key.
func TestOnlyDeploymentsAreRemovedFromTheOwnersOfAnExistingSecret(t *testing.T) {
	other := metav1.OwnerReference{APIVersion: "bitnami.com/v1alpha1", Kind: "SealedSecret", Name: "memberlist", UID: "1"}
	_, ensure := ensured(t, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "memberlist", OwnerReferences: []metav1.OwnerReference{
			{APIVersion: "apps/v1", Kind: "Deployment", Name: "controller", UID: "2"},
			other,
			{APIVersion: "apps/v1", Kind: "Deployment", Name: "herald-controller", UID: "3"},
		}},
		Data: map[string][]byte{"secretkey": []byte("chosen by hand")},
	})
	got := ensure()
	if diff := cmp.Diff([]metav1.OwnerReference{other}, got.OwnerReferences); diff != "" {
		t.Errorf("owners (-want +got):\n%s", diff)
	}
	if string(got.Data["secretkey"]) != "chosen by hand" {
		t.Errorf("the key is now %q", got.Data["secretkey"])
	}
}
