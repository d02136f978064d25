package webhook

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	applycrdv1 "k8s.io/apiextensions-apiserver/pkg/client/applyconfiguration/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/kube/status"
)

// ConvertedCRD needs the webhook to convert between the two versions of BGPPeer.
const ConvertedCRD = "bgppeers.metallb.io"

// fieldManager owns only the caBundles in that CRD and in the ValidatingWebhookConfiguration. This
// avoids conflicts with the tool that manages their other fields.
const fieldManager = "herald-certificates"

// checkPeriod is how often a replica reads the Secret and the caBundles if it may not watch them.
// Another replica may have renewed the certificate, and a user may have deleted the Secret or a
// caBundle.
const checkPeriod = 5 * time.Second

// Certificates manages the certificate of the webhook server. It serves the certificate, and stores
// it in a Secret that all replicas share. It also writes the CA into the caBundle of each object
// that refers to the server. Every replica does this; optimistic locking resolves conflicts.
type Certificates struct {
	logger log.Logger
	// client reads from the API server and not from a cache.
	client  client.WithWatch
	secret  types.NamespacedName
	service types.NamespacedName
	// configuration is the name of the ValidatingWebhookConfiguration.
	configuration string
	guard         Guard

	served atomic.Pointer[tls.Certificate]
	denied atomic.Bool // RBAC does not allow the controller to manage certificates
}

// Guard limits how often Herald restores an object that another program keeps changing: see
// [status.Guard].
type Guard interface {
	Write(ctx context.Context, c status.Change, write func() (status.Outcome, error)) (wait time.Duration, err error)
}

// NewCertificates returns the Certificates for the server behind a Service. The client must not
// read from a cache.
func NewCertificates(l log.Logger, c client.WithWatch, secret, service types.NamespacedName, configuration string, guard Guard) *Certificates {
	return &Certificates{logger: l, client: c, secret: secret, service: service, configuration: configuration, guard: guard}
}

var (
	errNoCertificate = errors.New("the webhook has no certificate yet")
	// errContested means that another program keeps changing the Secret or a caBundle. The server
	// keeps its certificate in the meantime.
	errContested = errors.New("another program keeps changing the Secret or a caBundle")
)

// Get is the GetCertificate function for a tls.Config.
func (c *Certificates) Get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	if served := c.served.Load(); served != nil {
		return served, nil
	}
	return nil, errNoCertificate
}

// Ready is a readiness check: a replica must have a certificate before the API server calls it. A
// replica without the permission to manage certificates may never get a certificate, and counts as
// ready anyway.
func (c *Certificates) Ready(*http.Request) error {
	if c.served.Load() == nil && !c.denied.Load() {
		return errNoCertificate
	}
	return nil
}

// NeedLeaderElection returns false: all replicas serve the webhook.
func (c *Certificates) NeedLeaderElection() bool { return false }

// Start keeps the certificate valid and trusted until ctx ends.
func (c *Certificates) Start(ctx context.Context) error {
	var err error
	check := func(ctx context.Context) error {
		err = c.update(ctx)
		switch {
		case access.Denied(err):
			return err
		case errors.Is(err, errContested): // an event already reports this
		case err != nil && ctx.Err() == nil:
			level.Error(c.logger).Log("msg", "cannot update the webhook certificate", "error", err)
		}
		return nil
	}
	denied := func() {
		wasDenied := c.denied.Swap(true)
		if !wasDenied {
			level.Info(c.logger).Log("msg", "the webhook may not work: RBAC does not allow the controller to manage the webhook's certificate or caBundle", "error", err)
		}
	}
	return access.Recheck(ctx, checkPeriod, nil, func(ctx context.Context) error {
		access.Await(ctx, check, denied)
		return nil
	},
		access.Named(c.client, &corev1.SecretList{}, c.secret),
		access.Named(c.client, &admissionregistrationv1.ValidatingWebhookConfigurationList{}, types.NamespacedName{Name: c.configuration}),
		access.Named(c.client, &apiextensionsv1.CustomResourceDefinitionList{}, types.NamespacedName{Name: ConvertedCRD}))
}

// update reads or renews the certificate, adds its CA to the webhook configuration, and then serves
// the certificate. Until the API server trusts the new CA, the webhook server keeps the previous
// certificate, if there is one.
func (c *Certificates) update(ctx context.Context) error {
	stored, err := c.credentials(ctx)
	if err != nil {
		return err
	}
	certificate, err := tls.X509KeyPair(stored.certificate, stored.key)
	if err != nil {
		return fmt.Errorf("parse the certificate in Secret %s: %w", c.secret, err)
	}
	c.served.CompareAndSwap(nil, &certificate)
	err = c.writeCABundle(ctx, stored.ca)
	if err == nil || access.Denied(err) { // without permission, the user has to write the caBundle
		c.served.Store(&certificate)
	}
	return err
}

// credentials returns the content of the Secret, after creating or renewing it if necessary.
func (c *Certificates) credentials(ctx context.Context) (credentials, error) {
	for {
		secret := &corev1.Secret{}
		err := c.client.Get(ctx, c.secret, secret)
		missing := apierrors.IsNotFound(err)
		if err != nil && !missing {
			return credentials{}, fmt.Errorf("read Secret %s: %w", c.secret, err)
		}
		stored := credentialsIn(secret)
		wanted, err := stored.renewed(c.service.Name + "." + c.service.Namespace + ".svc")
		if err != nil || wanted.equal(stored) {
			return wanted, err
		}
		secret.Name, secret.Namespace = c.secret.Name, c.secret.Namespace
		// There is no content to compare: each write has a newly generated certificate.
		err = c.restore(ctx, secret, "", func() error {
			wanted.putInto(secret)
			if missing {
				return c.client.Create(ctx, secret)
			}
			return c.client.Update(ctx, secret)
		})
		if apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) {
			continue // another replica was faster
		}
		if err != nil {
			return credentials{}, fmt.Errorf("write Secret %s: %w", c.secret, err)
		}
		level.Info(c.logger).Log("msg", "webhook certificate created", "secret", c.secret)
		return wanted, nil
	}
}

// writeCABundle writes the CA certificates into all objects that tell the API server to call this
// Service.
func (c *Certificates) writeCABundle(ctx context.Context, ca []byte) error {
	var denied, contested error
	for _, write := range []func(context.Context, []byte) error{c.trustReviews, c.trustConversions} {
		switch err := write(ctx, ca); {
		case errors.Is(err, errContested):
			contested = err
		case access.Denied(err):
			denied = errors.Join(denied, err)
		case err != nil:
			return err
		}
	}
	return cmp.Or(contested, denied)
}

// trustReviews writes the CA certificates into the webhooks that review changes.
func (c *Certificates) trustReviews(ctx context.Context, ca []byte) error {
	stored := &admissionregistrationv1.ValidatingWebhookConfiguration{}
	if found, err := c.read(ctx, c.configuration, stored); !found {
		return err
	}
	before, changed := stored.DeepCopy(), false
	for i := range stored.Webhooks {
		called := &stored.Webhooks[i].ClientConfig
		if s := called.Service; s == nil || s.Namespace != c.service.Namespace || s.Name != c.service.Name {
			continue
		}
		changed = changed || !bytes.Equal(called.CABundle, ca)
		called.CABundle = ca
	}
	if !changed {
		return nil
	}
	// Do not use server-side apply: Herald would then own the caBundle of each webhook. After a
	// Helm 4 rollback to a chart that names a webhook differently, the old entry would remain with
	// only its caBundle, and the API server would reject that entry as incomplete.
	return c.restoreCABundle(ctx, stored, ca, func() error {
		return c.client.Patch(ctx, stored, client.StrategicMergeFrom(before), client.FieldOwner(fieldManager))
	})
}

// trustConversions writes the CA certificates into the CRD whose objects the webhook converts.
func (c *Certificates) trustConversions(ctx context.Context, ca []byte) error {
	stored := &apiextensionsv1.CustomResourceDefinition{}
	if found, err := c.read(ctx, ConvertedCRD, stored); !found {
		return err
	}
	conversion := stored.Spec.Conversion
	if conversion == nil || conversion.Webhook == nil || conversion.Webhook.ClientConfig == nil {
		return nil
	}
	called := conversion.Webhook.ClientConfig
	if s := called.Service; s == nil || s.Namespace != c.service.Namespace || s.Name != c.service.Name || bytes.Equal(called.CABundle, ca) {
		return nil
	}
	webhook := applycrdv1.WebhookConversion().WithClientConfig(applycrdv1.WebhookClientConfig().WithCABundle(ca...))
	spec := applycrdv1.CustomResourceDefinitionSpec().WithConversion(applycrdv1.CustomResourceConversion().WithWebhook(webhook))
	// The UID makes the request fail if the CRD was deleted in the meantime. Without the UID, the
	// request would try to create the CRD.
	wanted := applycrdv1.CustomResourceDefinition(stored.Name).WithUID(stored.UID).WithSpec(spec)
	return c.restoreCABundle(ctx, stored, ca, func() error {
		return c.client.Apply(ctx, wanted, client.FieldOwner(fieldManager), client.ForceOwnership)
	})
}

// read reads a cluster-scoped object. A missing object is not an error: it means that the cluster
// does not use the webhook.
func (c *Certificates) read(ctx context.Context, name string, object client.Object) (found bool, err error) {
	err = c.client.Get(ctx, types.NamespacedName{Name: name}, object)
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("read %s: %w", name, err)
	}
	return true, nil
}

// restoreCABundle calls write() to store the caBundle of an object, and logs a success.
func (c *Certificates) restoreCABundle(ctx context.Context, o client.Object, ca []byte, write func() error) error {
	if err := c.restore(ctx, o, string(ca), write); err != nil {
		return fmt.Errorf("write the caBundle of %s: %w", o.GetName(), err)
	}
	level.Info(c.logger).Log("msg", "webhook caBundle updated", "object", o.GetName())
	return nil
}

// restore calls write() if the guard allows it now, and returns errContested otherwise.
func (c *Certificates) restore(ctx context.Context, o client.Object, content string, write func() error) error {
	change := status.Change{Object: o, Part: status.Settings, Content: content}
	wait, err := c.guard.Write(ctx, change, func() (status.Outcome, error) { return status.Written, write() })
	if wait > 0 {
		return errContested
	}
	return err
}
