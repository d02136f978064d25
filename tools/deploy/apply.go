package main

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/util/csaupgrade"
	"k8s.io/client-go/util/retry"
)

// The field managers of kubectl. This program shares them, so that users can change between
// "make deploy" and both kinds of "kubectl apply". Each then removes the fields that only the
// previous manifest had.
// https://kubernetes.io/docs/reference/using-api/server-side-apply/#migration-between-client-side-and-server-side-apply
const serverSideManager, clientSideManager = "kubectl", "kubectl-client-side-apply"

func (c *cluster) apply(ctx context.Context, m manifest) error {
	for _, object := range m {
		if err := c.applyObject(ctx, object.DeepCopy()); err != nil {
			return c.explain("apply "+nameOf(object), err)
		}
	}
	return nil
}

func (c *cluster) applyObject(ctx context.Context, object *unstructured.Unstructured) error {
	if err := retry.RetryOnConflict(retry.DefaultBackoff, func() error { return c.takeOverFields(ctx, object) }); err != nil {
		return err
	}
	// Client-side apply finds the previous manifest in this annotation.
	text, err := object.MarshalJSON()
	if err != nil {
		return err
	}
	if err := unstructured.SetNestedField(object.Object, string(text), "metadata", "annotations", corev1.LastAppliedConfigAnnotation); err != nil {
		return err
	}
	_, err = c.resource(object).Apply(ctx, object.GetName(), object, metav1.ApplyOptions{FieldManager: serverSideManager, Force: true})
	return err
}

// takeOverFields moves the fields of client-side apply to server-side apply. Otherwise, MetalLB's
// FRR containers would stay in the pods.
func (c *cluster) takeOverFields(ctx context.Context, object *unstructured.Unstructured) error {
	live, err := c.resource(object).Get(ctx, object.GetName(), metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	} else if err != nil {
		return err
	}
	patch, err := csaupgrade.UpgradeManagedFieldsPatch(live, sets.New(clientSideManager), serverSideManager)
	if err != nil || patch == nil {
		return err
	}
	_, err = c.resource(object).Patch(ctx, object.GetName(), types.JSONPatchType, patch, metav1.PatchOptions{})
	return err
}

// pullSecret is the name of the Secret with which the nodes log in to the registry. It is optional.
const pullSecret = "herald-registry"

// usePullSecret adds the Secret to the workloads of the manifest, if the Secret exists.
func (c *cluster) usePullSecret(ctx context.Context, m manifest) error {
	_, err := c.client.CoreV1().Secrets(namespace).Get(ctx, pullSecret, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	} else if err != nil {
		return c.explain("read the Secret "+pullSecret, err)
	}
	for _, workload := range m.ofKind("Deployment", "DaemonSet") {
		secrets := []any{map[string]any{"name": pullSecret}}
		if err := unstructured.SetNestedSlice(workload.Object, secrets, "spec", "template", "spec", "imagePullSecrets"); err != nil {
			return err
		}
	}
	return nil
}
