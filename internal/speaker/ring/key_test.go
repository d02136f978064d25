package ring

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

// testKey is a KeyUpdater with its key file, the Secret, and its log.
type testKey struct {
	*KeyUpdater
	*testing.T
	client client.Client
	secret *corev1.Secret
	log    strings.Builder
}

// newTestKey returns a testKey for a speaker that uses the key "old". The speaker's pod mounts the
// Secret.
func newTestKey(t *testing.T) *testKey {
	t.Helper()
	k := &testKey{T: t, secret: &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "herald-memberlist"}, Data: map[string][]byte{"secretkey": []byte("old")},
	}}
	s := Settings{Namespace: "metallb-system", PodName: "speaker-x", SecretKeyPath: t.TempDir()}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: s.Namespace, Name: s.PodName}, Spec: corev1.PodSpec{
		Containers: []corev1.Container{{VolumeMounts: []corev1.VolumeMount{
			{Name: "metrics", MountPath: "/etc/metrics"}, {Name: "gossip", MountPath: s.SecretKeyPath + "/"},
		}}},
		Volumes: []corev1.Volume{
			{Name: "metrics", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "other"}}},
			{Name: "gossip", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: k.secret.Name}}},
		},
	}}
	k.client = fake.NewClientBuilder().WithObjects(pod, k.secret).
		WithIndex(&corev1.Pod{}, "metadata.name", func(o client.Object) []string { return []string{o.GetName()} }).Build()
	k.KeyUpdater = &KeyUpdater{logger: log.NewLogfmtLogger(&k.log), settings: s, members: idleMembers(t, "old"), api: k.client}
	return k
}

func (k *testKey) writeFile(content string) {
	k.Helper()
	if err := os.WriteFile(filepath.Join(k.settings.SecretKeyPath, "secretkey"), []byte(content), 0o600); err != nil {
		k.Fatal(err)
	}
}

// expect checks what was logged since the last call. If text is empty, the log must be empty.
func (k *testKey) expect(when, text string) {
	k.Helper()
	if got := k.log.String(); !strings.Contains(got, text) || text == "" && got != "" {
		k.Errorf("%s, the log is %q, want %q", when, got, text)
	}
	k.log.Reset()
}

func TestTheKeyFileIsReadAgain(t *testing.T) {
	k := newTestKey(t)
	k.readFile()
	k.expect("without a file", "cannot reload")
	for _, step := range []struct{ content, log string }{{"old", ""}, {"new", "key changed"}, {"new", ""}} {
		k.writeFile(step.content)
		k.readFile()
		k.expect("with the key "+step.content, step.log)
	}
}

// The kubelet updates the key file some time after the Secret has changed.
func TestTheKeyInTheSecretIsNewerThanThatInTheFile(t *testing.T) {
	k := newTestKey(t)
	k.writeFile("old")
	k.readFile()
	k.readSecret(t.Context())
	k.expect("with the same key in the file and the Secret", "")

	k.secret.Data["secretkey"] = []byte("new")
	if err := k.client.Update(t.Context(), k.secret); err != nil {
		t.Fatal(err)
	}
	k.readSecret(t.Context())
	k.expect("with a new key in the Secret", "key changed")
	k.readFile()
	k.expect("with the old key in the file", "")
	k.writeFile("new")
	k.readFile()
	k.expect("with the new key in the file and the Secret", "")
	k.writeFile("newer")
	k.readFile()
	k.expect("with a newer key in the file", "key changed")
}

// slowReader simulates an API server that answers after three seconds.
type slowReader struct{ client.Reader }

func (r slowReader) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(3 * time.Second):
		return r.Reader.Get(ctx, key, o, opts...)
	}
}

func TestTheKeyIsReadFromASlowAPIServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newTestKey(t)
		k.secret.Data["secretkey"] = []byte("new")
		if err := k.client.Update(t.Context(), k.secret); err != nil {
			t.Fatal(err)
		}
		k.api = slowReader{k.client}
		k.readSecret(t.Context())
		k.expect("after three seconds", "key changed")
	})
}

func TestAMissingSecretChangesNothing(t *testing.T) {
	k := newTestKey(t)
	if err := k.client.Delete(t.Context(), k.secret); err != nil {
		t.Fatal(err)
	}
	k.readSecret(t.Context())
	k.expect("without a Secret", "cannot read the Secret")
}

func TestTheKeyFileIsNeededIfItsDirectoryIsSet(t *testing.T) {
	dir := t.TempDir()
	if key, err := readKey(""); err != nil || key != nil {
		t.Errorf("without a directory, the key is %q, %v", key, err)
	}
	if _, err := readKey(dir); !os.IsNotExist(err) {
		t.Errorf("error %v, want a not-exist error: a missing key file must not turn off gossip encryption", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "secretkey"), []byte("key\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if key, err := readKey(dir); err != nil || string(key) != "key\n" {
		t.Errorf("the key is %q, %v, want the unchanged content of the file", key, err)
	}
}
