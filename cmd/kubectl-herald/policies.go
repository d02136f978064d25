package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/transport"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/clusterreader"
	"github.com/herald-lb/herald/internal/kube/policy"
)

func withPolicies(ctx context.Context, r *clusterreader.Reader) error {
	r.Cluster.Policies = tryPolicies(ctx, r)
	return nil
}

// tryPolicies sends forbidden requests in the names of Herald's service accounts, as dry runs.
func tryPolicies(ctx context.Context, r *clusterreader.Reader) (out diagnosis.Policies) {
	if pod := r.Cluster.PodOf("controller"); pod != nil {
		out.Controller = confinement(policy.TryPod(as(ctx, identityOf(pod)), r.WithWatch, pod))
	}
	if pod := r.Cluster.PodOf("speaker"); pod != nil {
		out.Speaker = confinement(policy.TryReport(as(ctx, identityOf(pod)), r.WithWatch, pod.Namespace))
	}
	out.WithoutRBAC = policy.LacksRBAC(ctx, r.WithWatch)
	return out
}

// identityOf returns what the API server reads from the token of a pod.
func identityOf(pod *corev1.Pod) transport.ImpersonationConfig {
	return transport.ImpersonationConfig{
		UserName: fmt.Sprintf("system:serviceaccount:%s:%s", pod.Namespace, pod.Spec.ServiceAccountName),
		Extra:    map[string][]string{"authentication.kubernetes.io/node-name": {pod.Spec.NodeName}},
	}
}

func confinement(result error) diagnosis.Confinement {
	accountLacksRole := apierrors.IsForbidden(result) && !strings.Contains(result.Error(), "cannot impersonate")
	switch {
	case result == nil, accountLacksRole:
		return diagnosis.Confined
	case errors.Is(result, policy.ErrUnconfined):
		return diagnosis.Unconfined
	}
	return diagnosis.Untested
}
