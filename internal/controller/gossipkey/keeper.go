package gossipkey

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"slices"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/kube/status"
)

// Keeper keeps the Secret with the key in existence.
type Keeper struct {
	options Options
	key     []byte // the last known key
}

// Options are the dependencies of a [Keeper].
type Options struct {
	Logger log.Logger
	// Client reads Secrets from the API server, and writes only while this replica leads.
	Client  client.Client
	Watcher client.WithWatch
	Guard   *status.Guard
	// Namespace and Name are those of the Secret. If Name is empty, no Secret is created.
	Namespace, Name string
	// Deployment is the name of the controller's Deployment.
	Deployment string
}

// NewKeeper returns a Keeper that has seen no key yet.
func NewKeeper(o Options) *Keeper { return &Keeper{options: o} }

const (
	// secretCheckInterval is the time between two reads of the Secret if it cannot be watched.
	secretCheckInterval = 10 * time.Second
	// secretKey is the name of the key in the Secret.
	secretKey = "secretkey"
	// manifestDeployment is the name of the controller's Deployment in the manifests of MetalLB and
	// Herald. The chart uses another name.
	manifestDeployment = "controller"
)

// Start runs until ctx ends, and creates the Secret or its key whenever one of them is missing. The
// elector calls Start again after an error.
func (s *Keeper) Start(ctx context.Context) error {
	if s.options.Name == "" {
		level.Info(s.options.Logger).Log("msg", "the controller keeps no Secret for gossip: --ml-secret-name is not set")
		return nil
	}
	secret := access.Named(s.options.Watcher, &corev1.SecretList{}, client.ObjectKey{Namespace: s.options.Namespace, Name: s.options.Name})
	if err := access.Recheck(ctx, secretCheckInterval, nil, s.ensure, secret); err != nil {
		return fmt.Errorf("ensure that Secret %s exists: %w", s.options.Name, err)
	}
	return nil
}

// ensure creates the Secret or its key if needed. MetalLB and Herald 0.1 made the controller's
// Deployment the owner of the Secret. The function removes this owner reference, unless older RBAC
// roles forbid the change.
func (s *Keeper) ensure(ctx context.Context) error {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.options.Namespace, Name: s.options.Name}}
	err := s.options.Client.Get(ctx, client.ObjectKeyFromObject(secret), secret)
	missing := apierrors.IsNotFound(err)
	if err != nil && !missing {
		return err
	}
	hasKey := len(secret.Data[secretKey]) > 0
	if hasKey {
		s.key = secret.Data[secretKey]
	} else if s.key == nil {
		s.key = newGossipKey()
	}
	if hasKey && !slices.ContainsFunc(secret.OwnerReferences, s.isOwnDeployment) {
		return nil
	}
	change := status.Change{Object: secret, Part: status.Settings, Content: string(s.key)}
	_, err = s.options.Guard.Write(ctx, change, func() (status.Outcome, error) { return status.Written, s.write(ctx, secret, missing) })
	if hasKey && apierrors.IsForbidden(err) {
		return nil
	}
	return client.IgnoreAlreadyExists(err)
}

// write stores the Secret with the key, and without the Deployment as its owner.
func (s *Keeper) write(ctx context.Context, stored *corev1.Secret, missing bool) (err error) {
	want := stored.DeepCopy()
	want.OwnerReferences = slices.DeleteFunc(want.OwnerReferences, s.isOwnDeployment)
	if want.Data == nil {
		want.Data = map[string][]byte{}
	}
	want.Data[secretKey] = s.key
	operation := "updated"
	if missing {
		operation = "created"
		err = s.options.Client.Create(ctx, want)
	} else {
		err = s.options.Client.Patch(ctx, want, client.MergeFrom(stored))
	}
	if err == nil {
		level.Info(s.options.Logger).Log("msg", "memberlist Secret written", "secret", want.Name, "operation", operation)
	}
	return err
}

func (s *Keeper) isOwnDeployment(o metav1.OwnerReference) bool {
	return o.Kind == "Deployment" && (o.Name == s.options.Deployment || o.Name == manifestDeployment)
}

// newGossipKey returns 16 random bytes in base64, the format that MetalLB uses.
func newGossipKey() []byte {
	random := make([]byte, 16)
	_, _ = rand.Read(random) // documented never to return an error
	return []byte(base64.RawStdEncoding.EncodeToString(random))
}
