package guards

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/process/wake"
)

// The pauses between two tests for the reports: while all is well, and otherwise. Each removal of pods has its own tests.
const policyRest, policyRetry = 10 * time.Minute, 10 * time.Second

// Policies tests whether the admission policies confine what the controller can do to pods and to EndpointSlices.
type Policies struct {
	api client.Client
	// own is the pod of this replica. It is nil if the removal of dead pods is off.
	own *corev1.Pod
	// These hold the last results. changed signals a new one.
	missingForPods, missingForSlices atomic.Bool
	changed                          wake.Signal
}

// NewPolicies returns a Policies. "own" is the pod of this replica, with which the reports test the policies. Without a name, they test nothing.
func NewPolicies(api client.Client, own types.NamespacedName) *Policies {
	p := &Policies{api: api, changed: wake.New()}
	if own.Name != "" {
		p.own = &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: own.Namespace, Name: own.Name}}
	}
	return p
}

// CheckPod returns nil if the policy has just refused a forbidden change of the pod.
func (p *Policies) CheckPod(ctx context.Context, pod *corev1.Pod) error {
	err := kube.TryPodPolicy(ctx, p.api, pod)
	p.record(&p.missingForPods, err)
	return err
}

// CheckSlice returns nil if the policy has just refused forbidden changes of the slice.
func (p *Policies) CheckSlice(ctx context.Context, slice *discoveryv1.EndpointSlice) error {
	err := kube.TrySlicePolicy(ctx, p.api, slice)
	p.record(&p.missingForSlices, err)
	return err
}

func (p *Policies) record(last *atomic.Bool, result error) {
	missing := errors.Is(result, kube.ErrUnconfined)
	conclusive := result == nil || missing || apierrors.IsForbidden(result) // without the role, there is nothing to confine
	if !conclusive {
		return
	}
	before := last.Swap(missing)
	if before != missing {
		p.changed.Notify()
	}
}

// refresh tests both policies. It returns the pause before the next test.
func (p *Policies) refresh(ctx context.Context) time.Duration {
	if p.own == nil {
		return policyRest
	}
	ctx, cancel := context.WithTimeout(ctx, policyRetry)
	defer cancel()
	for _, err := range []error{p.CheckPod(ctx, p.own), p.checkSomeSlice(ctx)} {
		isSettled := err == nil || apierrors.IsForbidden(err) || apierrors.IsNotFound(err)
		if !isSettled {
			return policyRetry
		}
	}
	return policyRest
}

// checkSomeSlice prefers a slice of Herald's own namespace, which has the Service of the webhook.
func (p *Policies) checkSomeSlice(ctx context.Context) error {
	for _, namespace := range []string{p.own.Namespace, metav1.NamespaceAll} {
		slice, err := kube.SliceForTest(ctx, p.api, namespace)
		if err != nil {
			return err
		}
		if slice != nil {
			return p.CheckSlice(ctx, slice)
		}
	}
	return nil
}
