package guards

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/process/wake"
)

// The pauses between two tests for the reports: while all is well, and otherwise. Each removal of pods has its own test.
const policyRest, policyRetry = 10 * time.Minute, 10 * time.Second

// PodPolicy tests whether the admission policy confines what the controller can do to pods.
type PodPolicy struct {
	api client.Client
	// own is the pod of this replica. It is nil if the removal of dead pods is off.
	own *corev1.Pod
	// missing is the last result. changed signals a new one.
	missing atomic.Bool
	changed wake.Signal
}

// NewPodPolicy returns a PodPolicy. "own" is the pod of this replica, with which the reports test the policy. Without a name, they test nothing.
func NewPodPolicy(api client.Client, own types.NamespacedName) *PodPolicy {
	p := &PodPolicy{api: api, changed: wake.New()}
	if own.Name != "" {
		p.own = &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: own.Namespace, Name: own.Name}}
	}
	return p
}

// Check returns nil if the policy has just refused a forbidden change of the pod.
func (p *PodPolicy) Check(ctx context.Context, pod *corev1.Pod) error {
	err := kube.TryPodPolicy(ctx, p.api, pod)
	missing := errors.Is(err, kube.ErrUnconfined)
	conclusive := err == nil || missing || apierrors.IsForbidden(err) // without the role, there is nothing to confine
	if !conclusive {
		return err
	}
	before := p.missing.Swap(missing)
	if before != missing {
		p.changed.Notify()
	}
	return err
}

// refresh tests the policy with the controller's own pod. It returns the pause before the next test.
func (p *PodPolicy) refresh(ctx context.Context) time.Duration {
	if p.own == nil {
		return policyRest
	}
	ctx, cancel := context.WithTimeout(ctx, policyRetry)
	defer cancel()
	err := p.Check(ctx, p.own)
	if err == nil || apierrors.IsForbidden(err) || apierrors.IsNotFound(err) {
		return policyRest
	}
	return policyRetry
}
