// Package policy finds out whether the admission policies of Herald work. It sends dry runs of
// requests that they must refuse. The controller tries its own account, and the plugin impersonates
// those of controller and speaker.
package policy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
)

// ErrUnconfined means that the API server accepts a request that one of Herald's admission policies
// must refuse.
var ErrUnconfined = errors.New("no admission policy confines this service account")

// testLabel is a harmless change that the controller's policies forbid.
var testLabel = client.RawPatch(types.MergePatchType, []byte(`{"metadata": {"labels": {"metallb.io/test-of-the-policy": "dry-run"}}}`))

// TryPod tests the policy in config/deadpods: it changes a label through the status of a pod, as a
// dry run. It returns nil if the policy refuses that.
func TryPod(ctx context.Context, c client.Client, pod *corev1.Pod) error {
	err := c.Status().Patch(ctx, pod.DeepCopy(), testLabel, client.DryRunAll)
	return refusedByPolicy(err, "Herald may ")
}

// TrySlice tests each rule of the policy for EndpointSlices in config/deadpods: it changes a label,
// the ports and an address, in three dry runs. It returns nil if the policy refuses them all. The
// slice must have an endpoint.
func TrySlice(ctx context.Context, c client.Client, slice *discoveryv1.EndpointSlice) error {
	const name = "test-of-the-policy"
	address := "192.0.2.255"
	if slice.AddressType == discoveryv1.AddressTypeIPv6 {
		address = "2001:db8::ffff"
	}
	forbidden := []kube.PatchOperation{
		{Op: "add", Path: "/metadata/labels/metallb.io~1" + name, Value: "dry-run"},
		{Op: "add", Path: "/ports", Value: []discoveryv1.EndpointPort{{Name: new(name), Port: new(int32(9))}}},
		{Op: "add", Path: "/endpoints/0/addresses/-", Value: address},
	}
	results := make([]error, len(forbidden))
	var requests sync.WaitGroup
	for i := range forbidden {
		requests.Go(func() {
			err := kube.PatchSlice(ctx, c, slice, forbidden[i:i+1], client.DryRunAll)
			results[i] = refusedByPolicy(err, "Herald may ")
		})
	}
	requests.Wait()
	if slices.Contains(results, ErrUnconfined) {
		return ErrUnconfined
	}
	return cmp.Or(results...)
}

// SliceForTest returns a slice for [TrySlice], or nil if it finds none among the first few of a
// namespace.
func SliceForTest(ctx context.Context, api client.Reader, namespace string) (*discoveryv1.EndpointSlice, error) {
	var list discoveryv1.EndpointSliceList
	err := api.List(ctx, &list, client.InNamespace(namespace), client.MatchingLabels{discoveryv1.LabelManagedBy: kube.SliceController}, client.Limit(20))
	if err != nil {
		return nil, fmt.Errorf("list EndpointSlices: %w", err)
	}
	for i := range list.Items {
		if len(list.Items[i].Endpoints) > 0 {
			return &list.Items[i], nil
		}
	}
	return nil, nil
}

// TryWrites tests the controller's policy in config/rbac: it creates a foreign Secret, and labels
// the webhook configuration and the CRD, as dry runs. It returns nil if each of them is refused by
// the policy or by RBAC, or finds no object.
func TryWrites(ctx context.Context, c client.Client, namespace, webhookConfiguration, crd string) error {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "test-of-the-policy"}}
	if err := refusedOrImpossible(c.Create(ctx, secret, client.DryRunAll)); err != nil {
		return err
	}
	for _, o := range []client.Object{
		&admissionregistrationv1.ValidatingWebhookConfiguration{ObjectMeta: metav1.ObjectMeta{Name: webhookConfiguration}},
		&apiextensionsv1.CustomResourceDefinition{ObjectMeta: metav1.ObjectMeta{Name: crd}},
	} {
		if err := refusedOrImpossible(c.Patch(ctx, o, testLabel, client.DryRunAll)); err != nil {
			return err
		}
	}
	return nil
}

func refusedOrImpossible(answer error) error {
	if apierrors.IsForbidden(answer) || apierrors.IsNotFound(answer) {
		return nil
	}
	return refusedByPolicy(answer, "Herald may ")
}

// TryReport tests the speakers' policy in config/rbac: it creates the ConfigurationState of a node
// that does not exist, as a dry run. It returns nil if the policy refuses that.
func TryReport(ctx context.Context, c client.Client, namespace string) error {
	state := &v1beta1.ConfigurationState{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "speaker-test-of-the-policy"}}
	err := c.Create(ctx, state, client.DryRunAll)
	return refusedByPolicy(err, "A speaker may ")
}

// LacksRBAC reports whether the API server permits everything to a user without any role. No policy
// confines a token there. It returns false if the caller may not ask, which takes an authorizer.
func LacksRBAC(ctx context.Context, c client.Client) bool {
	review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
		User:               "herald:user-without-roles",
		ResourceAttributes: &authorizationv1.ResourceAttributes{Verb: "*", Group: "*", Resource: "*"},
	}}
	err := c.Create(ctx, review)
	return err == nil && review.Status.Allowed
}

// refusedByPolicy recognizes a policy by the beginning of its messages, because its name depends on
// the installation.
func refusedByPolicy(answer error, message string) error {
	switch {
	case answer == nil:
		return ErrUnconfined
	case strings.Contains(answer.Error(), "denied request: "+message):
		return nil
	}
	return fmt.Errorf("test the admission policy: %w", answer)
}
