package kube

import (
	"context"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
)

// ErrUnconfined means that the API server accepts a request that one of Herald's admission policies must refuse.
var ErrUnconfined = errors.New("no admission policy confines this service account")

// TryPodPolicy tests the policy in config/deadpods: it changes a label through the status of a pod, as a dry run. It returns nil if the policy refuses that.
func TryPodPolicy(ctx context.Context, c client.Client, pod *corev1.Pod) error {
	patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata": {"labels": {"metallb.io/test-of-the-policy": "dry-run"}}}`))
	err := c.Status().Patch(ctx, pod.DeepCopy(), patch, client.DryRunAll)
	return refusedByPolicy(err, "Herald may ")
}

// TryReportPolicy tests the policy in config/rbac: it creates the ConfigurationState of a node that does not exist, as a dry run. It returns nil if
// the policy refuses that.
func TryReportPolicy(ctx context.Context, c client.Client, namespace string) error {
	state := &v1beta1.ConfigurationState{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "speaker-test-of-the-policy"}}
	err := c.Create(ctx, state, client.DryRunAll)
	return refusedByPolicy(err, "A speaker may ")
}

// refusedByPolicy recognizes a policy by the beginning of its messages, because its name depends on the installation.
func refusedByPolicy(answer error, message string) error {
	switch {
	case answer == nil:
		return ErrUnconfined
	case strings.Contains(answer.Error(), "denied request: "+message):
		return nil
	}
	return fmt.Errorf("test the admission policy: %w", answer)
}
