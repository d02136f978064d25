package webhook

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	"github.com/google/go-cmp/cmp"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	applyv1 "k8s.io/client-go/applyconfigurations/admissionregistration/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/kube/status"
)

const configurationName = "metallb-webhook-configuration"

var (
	secretName  = types.NamespacedName{Namespace: "metallb-system", Name: "metallb-webhook-cert"}
	serviceName = types.NamespacedName{Namespace: "metallb-system", Name: "metallb-webhook-service"}

	forbidden = apierrors.NewForbidden(schema.GroupResource{Resource: "secrets"}, secretName.Name, nil)
)

// apiServer is an in-memory API server. Its webhook configuration has two webhooks: Herald's and
// that of another program. It also has MetalLB's CRD for BGPPeers.
type apiServer struct {
	client.WithWatch
	t      *testing.T
	writes int
	// reported lists the objects that Certificates has reported as written.
	reported []string
	// contested lists the names of objects that must not be restored now.
	contested []string
	// Each read fails with readError. Each write of a caBundle fails with applyError.
	readError, applyError error
	// errorsEnd is when both errors end; the zero time means never.
	errorsEnd time.Time
}

func (a *apiServer) answer(err error) error {
	if !a.errorsEnd.IsZero() && !time.Now().Before(a.errorsEnd) {
		return nil
	}
	return err
}

func newAPIServer(t *testing.T) *apiServer {
	a := &apiServer{t: t}
	hook := func(name, service string) admissionregistrationv1.ValidatingWebhook {
		none := admissionregistrationv1.SideEffectClassNone
		return admissionregistrationv1.ValidatingWebhook{
			Name: name, SideEffects: &none, AdmissionReviewVersions: []string{"v1"},
			ClientConfig: admissionregistrationv1.WebhookClientConfig{
				Service:  &admissionregistrationv1.ServiceReference{Namespace: serviceName.Namespace, Name: service},
				CABundle: []byte("original"),
			},
		}
	}
	known := runtime.NewScheme()
	if err := errors.Join(scheme.AddToScheme(known), apiextensionsv1.AddToScheme(known)); err != nil {
		t.Fatal(err)
	}
	a.WithWatch = fake.NewClientBuilder().WithScheme(known).WithObjects(peerCRD(serviceName.Name), &admissionregistrationv1.ValidatingWebhookConfiguration{
		ObjectMeta: metav1.ObjectMeta{Name: configurationName, UID: "4711"},
		Webhooks:   []admissionregistrationv1.ValidatingWebhook{hook("herald.metallb.io", serviceName.Name), hook("other.example.com", "other")},
	}).WithInterceptorFuncs(interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, obj client.Object, o ...client.GetOption) error {
			if err := a.answer(a.readError); err != nil {
				return err
			}
			return c.Get(ctx, key, obj, o...)
		},
		Create: func(ctx context.Context, c client.WithWatch, obj client.Object, o ...client.CreateOption) error {
			a.writes++
			return c.Create(ctx, obj, o...)
		},
		Update: func(ctx context.Context, c client.WithWatch, obj client.Object, o ...client.UpdateOption) error {
			a.writes++
			return c.Update(ctx, obj, o...)
		},
		Patch: func(ctx context.Context, c client.WithWatch, obj client.Object, patch client.Patch, o ...client.PatchOption) error {
			if err := a.answer(a.applyError); err != nil {
				return err
			}
			a.writes++
			return c.Patch(ctx, obj, patch, o...)
		},
		Apply: func(ctx context.Context, c client.WithWatch, obj runtime.ApplyConfiguration, o ...client.ApplyOption) error {
			if _, ok := obj.(*applyv1.ValidatingWebhookConfigurationApplyConfiguration); ok {
				t.Error("server-side apply was used on the webhook configuration: Helm 4 could no longer remove a webhook")
			}
			if err := a.answer(a.applyError); err != nil {
				return err
			}
			a.writes++
			return c.Apply(ctx, obj, o...)
		},
	}).Build()
	return a
}

// peerCRD returns the CRD of BGPPeers, with the given Service as its conversion webhook.
func peerCRD(service string) *apiextensionsv1.CustomResourceDefinition {
	crd := &apiextensionsv1.CustomResourceDefinition{ObjectMeta: metav1.ObjectMeta{Name: ConvertedCRD, UID: "4712"}}
	crd.Spec.Conversion = &apiextensionsv1.CustomResourceConversion{
		Strategy: apiextensionsv1.WebhookConverter,
		Webhook: &apiextensionsv1.WebhookConversion{ClientConfig: &apiextensionsv1.WebhookClientConfig{
			Service:  &apiextensionsv1.ServiceReference{Namespace: serviceName.Namespace, Name: service},
			CABundle: []byte("original"),
		}},
	}
	return crd
}

// conversion returns the conversion webhook in the CRD.
func (a *apiServer) conversion() *apiextensionsv1.WebhookClientConfig {
	a.t.Helper()
	crd := &apiextensionsv1.CustomResourceDefinition{}
	if err := a.Get(a.t.Context(), types.NamespacedName{Name: ConvertedCRD}, crd); err != nil {
		a.t.Fatal(err)
	}
	return crd.Spec.Conversion.Webhook.ClientConfig
}

func (a *apiServer) newCertificates() *Certificates {
	return NewCertificates(log.NewNopLogger(), a, secretName, serviceName, configurationName, a)
}

// Write implements [Guard].
func (a *apiServer) Write(_ context.Context, c status.Change, write func() (status.Outcome, error)) (time.Duration, error) {
	if slices.Contains(a.contested, c.Object.GetName()) {
		return time.Minute, nil
	}
	_, err := write()
	if err == nil {
		a.reported = append(a.reported, c.Object.GetName())
	}
	return 0, err
}

// replica returns the Certificates of a replica that has started.
func (a *apiServer) replica() *Certificates {
	a.t.Helper()
	c := a.newCertificates()
	a.update(c)
	return c
}

func (a *apiServer) update(c *Certificates) {
	a.t.Helper()
	if err := c.update(a.t.Context()); err != nil {
		a.t.Fatal(err)
	}
}

func (a *apiServer) secret() *corev1.Secret {
	a.t.Helper()
	s := &corev1.Secret{}
	if err := a.Get(a.t.Context(), secretName, s); err != nil {
		a.t.Fatal(err)
	}
	return s
}

// caBundle returns the caBundle of a webhook.
func (a *apiServer) caBundle(webhook string) []byte {
	a.t.Helper()
	var c admissionregistrationv1.ValidatingWebhookConfiguration
	if err := a.Get(a.t.Context(), types.NamespacedName{Name: configurationName}, &c); err != nil {
		a.t.Fatal(err)
	}
	for _, w := range c.Webhooks {
		if w.Name == webhook {
			return w.ClientConfig.CABundle
		}
	}
	return nil
}

// wantTrusted checks that the API server accepts the certificates that the replicas serve.
func (a *apiServer) wantTrusted(replicas ...*Certificates) {
	a.t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(a.caBundle("herald.metallb.io"))
	for i, c := range replicas {
		served, err := c.Get(nil)
		if err != nil {
			a.t.Fatal(err)
		}
		if _, err := served.Leaf.Verify(x509.VerifyOptions{DNSName: dnsName, Roots: roots, CurrentTime: time.Now()}); err != nil {
			a.t.Errorf("certificate of replica %d: %s", i, err)
		}
	}
}

func TestReplicasShareACertificateThatTheAPIServerTrusts(t *testing.T) {
	a := newAPIServer(t)
	first, second := a.replica(), a.replica()
	a.wantTrusted(first, second)
	if b := a.caBundle("other.example.com"); string(b) != "original" {
		t.Errorf("the caBundle of the other webhook was changed to %q", b)
	}
	a.writes = 0
	a.update(first)
	a.update(second)
	a.wantTrusted(first, second, a.replica())
	if a.writes != 0 {
		t.Errorf("%d writes although nothing has changed", a.writes)
	}
}

func TestTheAPIServerTrustsTheConversionOfBGPPeers(t *testing.T) {
	a := newAPIServer(t)
	a.replica()
	if got := a.conversion(); !bytes.Equal(got.CABundle, a.caBundle("herald.metallb.io")) || got.Service.Name != serviceName.Name {
		t.Errorf("conversion webhook %+v, want the caBundle %q", got, a.caBundle("herald.metallb.io"))
	}
}

func TestTheConversionOfAnotherServiceIsLeftAlone(t *testing.T) {
	a := newAPIServer(t)
	crd := peerCRD("other")
	if err := errors.Join(a.Delete(t.Context(), crd), a.Create(t.Context(), crd)); err != nil {
		t.Fatal(err)
	}
	a.replica()
	if got := a.conversion().CABundle; string(got) != "original" {
		t.Errorf("caBundle %q", got)
	}
}

func TestADeletedSecretIsReplaced(t *testing.T) {
	skipIfShort(t)
	a := newAPIServer(t)
	first, second := a.replica(), a.replica()
	before := a.secret()
	if err := a.Delete(t.Context(), before); err != nil {
		t.Fatal(err)
	}
	a.update(second)
	a.update(first)
	a.wantTrusted(first, second)
	if bytes.Contains(a.secret().Data[keyCA], before.Data[keyCA]) {
		t.Error("the CA of the deleted Secret is still trusted")
	}
}

func TestADeletedCABundleIsRestored(t *testing.T) {
	a := newAPIServer(t)
	c := a.replica()
	var stored admissionregistrationv1.ValidatingWebhookConfiguration
	if err := a.Get(t.Context(), types.NamespacedName{Name: configurationName}, &stored); err != nil {
		t.Fatal(err)
	}
	stored.Webhooks[0].ClientConfig.CABundle = nil
	if err := a.Update(t.Context(), &stored); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{secretName.Name, configurationName, ConvertedCRD}, a.reported); diff != "" {
		t.Errorf("reported as written (-want +got):\n%s", diff)
	}
	a.reported = nil
	a.update(c)
	a.wantTrusted(c)
	if diff := cmp.Diff([]string{configurationName}, a.reported); diff != "" {
		t.Errorf("reported as written again (-want +got):\n%s", diff)
	}
}

func TestAContestedObjectIsNotRestoredImmediately(t *testing.T) {
	skipIfShort(t)
	a := newAPIServer(t)
	c := a.replica()
	a.contested, a.writes = []string{secretName.Name, configurationName, ConvertedCRD}, 0
	webhooks, crd := &admissionregistrationv1.ValidatingWebhookConfiguration{}, &apiextensionsv1.CustomResourceDefinition{}
	err := errors.Join(
		a.Get(t.Context(), types.NamespacedName{Name: configurationName}, webhooks), a.Get(t.Context(), types.NamespacedName{Name: ConvertedCRD}, crd))
	if err != nil {
		t.Fatal(err)
	}
	webhooks.Webhooks[0].ClientConfig.CABundle, crd.Spec.Conversion.Webhook.ClientConfig.CABundle = nil, nil
	if err := errors.Join(a.Update(t.Context(), webhooks), a.Update(t.Context(), crd)); err != nil {
		t.Fatal(err)
	}
	before := served(t, c)
	a.writes = 0
	if err := c.update(t.Context()); !errors.Is(err, errContested) {
		t.Errorf("with a deleted caBundle: %v", err)
	}
	if err := a.Delete(t.Context(), a.secret()); err != nil {
		t.Fatal(err)
	}
	if err := c.update(t.Context()); !errors.Is(err, errContested) {
		t.Errorf("with a deleted Secret: %v", err)
	}
	if a.writes != 0 || served(t, c) != before {
		t.Errorf("%d writes, or another certificate is served", a.writes)
	}
	a.contested = nil
	a.update(c)
	a.wantTrusted(c)
}

// Unlike Herald, MetalLB stores the private key of its CA in the Secret. The renewal must remove
// that key.
func TestTheCertificateOfMetalLBIsUsedUntilItsRenewal(t *testing.T) {
	skipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer(t)
		existing := renew(t, credentials{})
		s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: secretName.Namespace, Name: secretName.Name}}
		existing.putInto(s)
		s.Data[keyCAPrivate] = []byte("private key of the CA")
		if err := a.Create(t.Context(), s); err != nil {
			t.Fatal(err)
		}
		c := a.replica()
		a.wantTrusted(c)
		if !credentialsIn(a.secret()).equal(existing) {
			t.Error("the valid certificate was replaced")
		}
		time.Sleep(validity - renewal + time.Hour)
		a.update(c)
		a.wantTrusted(c)
		if key := a.secret().Data[keyCAPrivate]; credentialsIn(a.secret()).equal(existing) || key != nil {
			t.Errorf("the certificate was not renewed, or the private key of the CA was kept: %q", key)
		}
	})
}

func TestARenewedCertificateIsServedWhenTheAPIServerTrustsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer(t)
		c := a.replica()
		previous := served(t, c)
		time.Sleep(validity - renewal + time.Hour)
		a.applyError = apierrors.NewInternalError(errors.New("etcd has no leader"))
		for range 2 {
			if err := c.update(t.Context()); err == nil {
				t.Error("no error although the caBundle was not written")
			}
			a.wantTrusted(c)
		}
		if served(t, c) != previous {
			t.Error("the new certificate is served before the API server trusts it")
		}
		a.applyError = nil
		a.update(c)
		a.wantTrusted(c)
		if served(t, c) == previous {
			t.Error("the previous certificate is still served")
		}
	})
}

func TestARenewedCertificateWaitsForAContestedCABundle(t *testing.T) {
	skipIfShort(t)
	for _, name := range []string{configurationName, ConvertedCRD} {
		synctest.Test(t, func(t *testing.T) {
			a := newAPIServer(t)
			c := a.replica()
			previous := served(t, c)
			time.Sleep(validity - renewal + time.Hour)
			a.contested = []string{name}
			if err := c.update(t.Context()); !errors.Is(err, errContested) || served(t, c) != previous {
				t.Errorf("%s: error %v, or the new certificate is served before the API server trusts it", name, err)
			}
			a.wantTrusted(c)
		})
	}
}

// If Herald may not write the caBundle, the user has to copy the CA there from the Secret. Herald
// does not wait for the user.
func TestARenewedCertificateIsServedWithoutPermissionToWriteTheCABundle(t *testing.T) {
	skipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer(t)
		c := a.replica()
		previous := served(t, c)
		time.Sleep(validity - renewal + time.Hour)
		a.applyError = forbidden
		if err := c.update(t.Context()); !access.Denied(err) {
			t.Errorf("error %v, want %v", err, forbidden)
		}
		if served(t, c) == previous {
			t.Error("the previous certificate is still served")
		}
	})
}

// served returns the served certificate as text.
func served(t *testing.T, c *Certificates) string {
	t.Helper()
	pair, err := c.Get(nil)
	if err != nil {
		t.Fatal(err)
	}
	return string(pair.Certificate[0])
}

func TestPermissionsThatAreGrantedLaterAreUsed(t *testing.T) {
	for name, denied := range map[string]func(*apiServer) *error{
		"for the Secret":                func(a *apiServer) *error { return &a.readError },
		"for the webhook configuration": func(a *apiServer) *error { return &a.applyError },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newAPIServer(t)
				*denied(a), a.errorsEnd = forbidden, time.Now().Add(time.Second)
				c := a.newCertificates()
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				go func() { _ = c.Start(ctx) }()
				time.Sleep(time.Minute)
				synctest.Wait()
				a.wantTrusted(c)
			})
		})
	}
}

func TestAMissingWebhookConfigurationIsNoError(t *testing.T) {
	a := newAPIServer(t)
	if err := a.Delete(t.Context(), &admissionregistrationv1.ValidatingWebhookConfiguration{ObjectMeta: metav1.ObjectMeta{Name: configurationName}}); err != nil {
		t.Fatal(err)
	}
	if err := a.replica().Ready(nil); err != nil {
		t.Errorf("not ready: %s", err)
	}
}

func TestReadiness(t *testing.T) {
	for name, tc := range map[string]struct {
		readError error
		ready     bool
	}{
		"with a certificate":                      {nil, true},
		"while the API server does not answer":    {apierrors.NewServiceUnavailable("starting"), false},
		"without permission for the certificates": {forbidden, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newAPIServer(t)
				a.readError = tc.readError
				c := a.newCertificates()
				if err := c.Ready(&http.Request{}); err == nil {
					t.Error("ready before the first check")
				}
				go func() { _ = c.Start(t.Context()) }()
				time.Sleep(checkPeriod)
				if err := c.Ready(&http.Request{}); (err == nil) != tc.ready {
					t.Errorf("ready: %v, want %t", err, tc.ready)
				}
			})
		})
	}
}

// An API server that has just started denies everything until it has read the roles.
func TestAShortDenialDoesNotMakeAReplicaReadyWithoutACertificate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPIServer(t)
		a.readError, a.errorsEnd = forbidden, time.Now().Add(1500*time.Millisecond)
		c := a.newCertificates()
		go func() { _ = c.Start(t.Context()) }()
		for c.Ready(nil) != nil {
			time.Sleep(100 * time.Millisecond)
		}
		if _, err := c.Get(nil); err != nil {
			t.Errorf("the replica is ready, but %v", err)
		}
	})
}
